// Tests that a wait without a predicate or count skips what a seed or the fixture wrote before the
// test, and returns what the application wrote, however the test's state came about.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { PATIENT } from '../reset/application.ts'
import { suite } from '../reset/runner-hooks.ts'
import { sampledTest } from '../../support/full-test.ts'

const seed = mkdtempSync(path.join(tmpdir(), 'samsa-seed-'))
afterAll(() => rmSync(seed, { recursive: true }))
writeFileSync(path.join(seed, 'seed.yaml'), 'topics: { orders: { records: orders.csv } }')
writeFileSync(path.join(seed, 'orders.csv'), 'value\nseeded\n')

const STEP = { runner: 'junit', scopes: ['file'] } as const

async function remoteOf(local) {
  const address = { host: '127.0.0.1', port: 0 }
  const port = await openControlPort({ clusters: new Clusters(local) }, address, '1.0.0')
  onTestFinished(() => port.stop())
  const controlUrl = `http://127.0.0.1:${port.address.port}`
  return remoteKafka({ controlUrl, bootstrapServers: local.bootstrapServers })
}

/** Returns the values that waits get until one times out. */
async function remaining(kafka): Promise<string[]> {
  const values: string[] = []
  for (;;) {
    const found = await kafka.waitFor('orders', { timeoutMs: 0 }).catch((error) => error)
    if (found.code === 'WAIT_TIMEOUT') return values
    if (found instanceof Error) throw found
    values.push(found.value)
  }
}

const reset = ({ fixture }) => fixture.reset(STEP)
const after = (save) => async (parts) => {
  await save(parts.kafka)
  await parts.kafka.reset()
}

describe.each(['in-process', 'remote'])('%s', (kind) => {
  sampledTest(15).each([
    ['a reset', {}, reset],
    ['a reset of three brokers', { brokers: 3 }, reset],
    ['saveState()', {}, after((kafka) => kafka.saveState())],
    ['keepRecords', {}, after((kafka) => kafka.declareCurrentTopics({ keepRecords: true }))],
    ['no reset', {}, ({ fixture }) => fixture.startTest('jest')],
    ['no reset, in concurrent tests', {}, ({ fixture }) => fixture.enter(STEP)],
  ])("returns only the application's records after %s", async (_, options, startTest) => {
    const parts = await suite({ seed, ...options })
    const kafka = kind === 'remote' ? await remoteOf(parts.kafka) : parts.kafka
    await kafka.produce('orders', 'first', 'second')
    await parts.send('orders', 'of the application')
    await kafka.produce('orders', 'third')
    await startTest(parts)
    expect(await remaining(kafka)).toEqual(['of the application'])
    await kafka.produce('orders', 'own')
    await parts.send('orders', 'output')
    expect(await remaining(kafka)).toEqual(['own', 'output'])
    expect((await kafka.waitFor('orders', { count: 1, ...PATIENT })).value).toBe('seeded')
    await kafka.waitFor('orders', ({ value }) => value === 'third', PATIENT)
  })
})

test("says why it has skipped a seed's record, and does not deny it", async () => {
  const { kafka } = await suite({ seed })
  const { message } = await kafka.waitFor('orders', { timeoutMs: 0 }).catch((error) => error)
  expect(message).toContain('No new record arrived in topic orders within 0 ms.')
  expect(message).toContain('To wait for one of them, pass a condition or a count.')
  expect(message).toContain('value=seeded')
  expect(message).not.toContain('Nothing was written')
})

test('returns the records of its own set-up or test, at offsets that others had', async () => {
  const { kafka, fixture, run } = await suite({ topics: { orders: 1 } })
  await kafka.produce('orders', 'warm-up')
  expect(await remaining(kafka)).toEqual(['warm-up'])
  await kafka.declareTopics({ orders: 1 })
  for (const value of ['a', 'b']) {
    await run(async () => {
      await kafka.produce('orders', value)
      expect(await remaining(kafka)).toEqual([value])
    })
  }
  await kafka.produce('orders', 'left')
  fixture.startTest('jest')
  await deleteTopics(fixture.cluster.client(), ['orders'])
  await kafka.produce('orders', 'c', 'd')
  expect(await remaining(kafka)).toEqual(['c', 'd'])
})

test("without resets, skips an earlier test's records, but not a running test's", async () => {
  const { kafka, fixture } = await suite()
  fixture.joinTests('junit')
  await kafka.produce('orders', 'earlier')
  fixture.leaveTest()
  fixture.joinTests('junit')
  await kafka.produce('orders', 'running')
  fixture.joinTests('junit')
  fixture.leaveTest()
  fixture.joinTests('junit')
  expect(await remaining(kafka)).toEqual(['running'])
})

test("follows the records of an outer scope's late set-up to their new offsets", async () => {
  const { kafka, fixture, send } = await suite({ topics: { orders: 1 } })
  const inner = { runner: 'pytest', scopes: ['file', 'inner'] } as const
  await fixture.reset({ ...inner, setUp: 'inner' })
  await kafka.produce('orders', 'inner', 'inner')
  await fixture.reset({ ...inner, setUp: 'file' })
  await send('orders', 'of the application')
  await kafka.produce('orders', 'late')
  for (const scopes of [inner.scopes, ['file']]) {
    await fixture.reset({ runner: 'pytest', scopes })
    expect(await remaining(kafka)).toEqual(['of the application'])
  }
})
