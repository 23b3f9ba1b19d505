// What retention does to the records of a seed.
import { expect, test } from 'vitest'
import { load, startTarget } from './harness.ts'

const RECORDS = 'records: [{value: a}]'
const seedOf = (topics: string) => load({ 'seed.yaml': `topics: {${topics}}` })

test('records outlive the default retention, and a later start names those that are gone', async () => {
  const { started, apply, records, warnings } = await startTarget()
  await apply(await seedOf('unused: 1, own: {config: {retention.ms: 1000}}'))
  const seed = await seedOf(
    `fresh: {${RECORDS}}, unused: {${RECORDS}}, own: {${RECORDS}}, ` +
      `short: {${RECORDS}, config: {retention.ms: 1000}}`,
  )
  await apply(seed, { keepsRecords: true })
  started.instruments.clock.advance(8 * 86_400_000)
  await started.broker.logs.retain()
  const left = await Promise.all(seed.topics.map(async ({ name }) => (await records(name)).length))
  expect([left, warnings]).toEqual([[1, 1, 0, 0], []])
  await apply(seed, { keepsRecords: true })
  expect(warnings).toEqual([
    expect.stringMatching(
      /^Topic own .*oldest records.\n +Topic short .*oldest records.\n.*seed \/seed --reload --bootstrap-server \S+$/,
    ),
  ])
})
