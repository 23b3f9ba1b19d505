// Tests the records that a seed generates from its schemas.
import { expect, onTestFinished, test, vi } from 'vitest'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { Link } from '../../../src/client/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { load, NOW, startTarget, text } from './harness.ts'

const DAY_MS = 86_400_000
const properties = { id: { type: 'integer' }, at: { format: 'date-time' }, zip: { type: 'string' } }

function seedOf(records: string, nowMs = NOW) {
  const files = {
    'seed.yaml': `
schemas: { t-value: value.json, t-key: key.avsc }
topics:
  t: { partitions: 3, config: { max.message.bytes: 500 }, records: ${records} }`,
    'value.json': JSON.stringify({ properties, required: Object.keys(properties) }),
    'key.avsc': '"string"',
  }
  return load(files, {}, [], nowMs)
}

test('generates records that end at the time of loading, or start at startTime', async () => {
  const { topics } = await seedOf(
    '[{ generate: 2, rate: 0.5, set: { zip: 12345 } }, { generate: 1, startTime: 2025-05-05 }]',
  )
  const values = topics[0].data.records.map(({ value }) => JSON.parse(text(value.subarray(5))))
  expect(values).toMatchObject([
    { at: '2025-12-31T23:59:58.000Z', zip: '12345' },
    { at: '2026-01-01T00:00:00.000Z', zip: '12345' },
    { at: '2025-05-05T00:00:00.000Z' },
  ])
  expect(new Set(values.map(({ id }) => id)).size).toBe(3)
})

fullTest('writes the same records after a reset, and when it resumes a day later', async () => {
  const target = await startTarget({ schemaRegistry: true })
  // With a time as the key, even the partitions depend on the time of loading.
  const item = '{ generate: 40, keyField: at }'
  const contents = async () =>
    (await target.records('t')).map(({ key, value, partition }) => [
      text(key),
      text(value),
      partition,
    ])
  const seed = await seedOf(item)
  await target.apply(seed)
  const expected = await contents()
  expect(expected).toHaveLength(40)
  await deleteTopics(target.client, ['t'])
  await target.apply(seed, { nowMs: NOW + DAY_MS })
  expect(await contents()).toEqual(expected)

  await deleteTopics(target.client, ['t'])
  const { call } = Link.prototype
  const sent = []
  const spy = vi.spyOn(Link.prototype, 'call').mockImplementation(async function (
    this: Link,
    request,
  ) {
    if (request.api.name !== 'Produce') return call.call(this, request)
    if (sent.length < 4) return sent[sent.push(call.call(this, request)) - 1]
    await Promise.allSettled(sent)
    throw new Error('killed')
  })
  onTestFinished(() => spy.mockRestore())
  await expect(target.apply(seed)).rejects.toThrow('killed')
  spy.mockRestore()
  const { writtenRecords } = await target.apply(await seedOf(item, NOW + DAY_MS))
  expect(writtenRecords).toBeLessThan(40)
  expect(await contents()).toEqual(expected)

  await target.apply(await seedOf(item, NOW + 2 * DAY_MS))
  expect(target.warnings).toEqual([])
  await target.apply(await seedOf('{ generate: 40, keyField: at, randomSeed: 5 }'))
  expect(target.warnings).toEqual([expect.stringContaining('differs from the seed')])
})

test.each([
  ['{ generate: 1, set: { id: x } }', /seed.yaml:4.*Invalid value for the field "id"/],
  ['{ generate: 1, rate: fast }', /records per second/],
  ['{ generate: 1, startTime: soon }', /not a valid timestamp/],
  ['{ generate: 1, startTime: +2d }', /in the future/],
  ['{ generate: 1 }, valueSchema: null', /needs a schema/],
])('rejects %s', async (item, message) => {
  await expect(seedOf(item)).rejects.toThrow(message)
})

test('keysFrom takes the decoded keys of an earlier topic, whenever the seed is loaded', async () => {
  const joined = (count: number, topic = 't', nowMs = NOW) =>
    seedOf(
      `{ generate: ${count}, keyField: id } }
  u: { valueSchema: t-value, records: { generate: 40, keysFrom: { zip: ${topic} } }`,
      nowMs,
    )
  const { topics } = await joined(3)
  const [users, views] = topics.map(({ data }) =>
    data.records.map(({ value }) => JSON.parse(text(value.subarray(5)))),
  )
  expect(new Set(views.map(({ zip }) => zip))).toEqual(new Set(users.map(({ id }) => `${id}`)))
  expect((await joined(3, 't', NOW + DAY_MS)).topics[1].data.hash).toBe(topics[1].data.hash)
  expect((await joined(4)).topics[1].data.hash).not.toBe(topics[1].data.hash)
  await expect(joined(3, 'u')).rejects.toThrow('Declare the topic u with records above')
})
