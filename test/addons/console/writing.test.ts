// Tests writing records from the console. If some are rejected, the console reports which ones were
// written.
import { expect, test } from 'vitest'
import { rowOf } from '../../../src/addons/console/previews.ts'
import { rethrowForChange } from '../../../src/addons/console/errors.ts'
import { RegistryError } from '../../../src/addons/registry/serde/index.ts'
import { PeerError } from '../../../src/net/peer.ts'
import { ConsoleHarness, record } from './console-harness.ts'

function draft(text: string, more = {}) {
  return { key: null, value: { text }, headers: [], partition: null, timestamp: null, ...more }
}

/** The 28th record is too large. */
const THIRTY = Array.from({ length: 30 }, (_, n) => draft(n === 27 ? 'x'.repeat(2000) : `${n}`))
const SMALL = { 'max.message.bytes': '1000' }

async function valuesOf(bench: ConsoleHarness, topic: string) {
  const wish = { topic, partitions: null, place: { at: 'oldest' }, count: 1000 } as const
  return (await bench.sendRequest('records', wish)).rows.map(({ value }) => value!.text)
}

test('the error reports how many records were written before it', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1, SMALL)
  await expect(bench.sendRequest('produce', { topic: 't', records: THIRTY })).rejects.toThrow(
    /^27 of 30 records were written\. .*MESSAGE_TOO_LARGE/,
  )
  expect(await valuesOf(bench, 't')).toHaveLength(27)
})

test.each([1, 3])(
  'with %i partitions, the topic has exactly the records not reported as unwritten',
  async (partitions) => {
    const bench = await ConsoleHarness.start()
    await bench.create('t', partitions, SMALL)
    const { left, failure } = await bench.sendRequest('write', { topic: 't', records: THIRTY })
    expect(failure).toMatchObject({ index: 27, isOfRecord: true, unsure: 0 })
    expect(left).toEqual(partitions === 1 ? [27, 28, 29] : [27])
    const written = THIRTY.filter((_, index) => !left.includes(index))
    expect((await valuesOf(bench, 't')).toSorted()).toEqual(
      written.map(({ value }) => value.text).toSorted(),
    )
  },
)

test('records with large headers are all counted as written', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  const headers = [['h', { text: 'x'.repeat(200_000) }] as const]
  const records = Array.from({ length: 6 }, (_, n) => draft(`${n}`, { headers }))
  const { written } = await bench.sendRequest('write', { topic: 't', records })
  expect(written.reduce((sum, { count }) => sum + count, 0)).toBe(6)
})

test('identifies the keyless record that a compacted topic rejects', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1, { 'cleanup.policy': 'compact' })
  const key = { text: 'k' }
  const records = [draft('a', { key }), draft('b'), draft('c', { key })]
  expect(await bench.sendRequest('write', { topic: 't', records })).toMatchObject({
    left: [1, 2],
    failure: { index: 1, error: expect.stringContaining('must have a key') },
  })
})

test('writes and copies records that fit individually but not as one batch', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('from', 1)
  const values = Array.from({ length: 20 }, (_, n) => `${n}`.padEnd(400))
  await bench.produce(
    'from',
    values.map((value) => record(value)),
  )
  await bench.create('copied', 1, SMALL)
  const lines = await bench.lines('copyRecords', { from: 'from', to: 'copied' })
  expect(lines.at(-1)).toEqual({ copied: 20, isDone: true })
  expect(await valuesOf(bench, 'copied')).toEqual(values)
  await bench.produce('from', [record('x'.repeat(2000))])
  await expect(bench.lines('copyRecords', { from: 'from', to: 'copied' })).rejects.toThrow(
    /^Copying stopped after 20 records\. .*MESSAGE_TOO_LARGE/,
  )
})

test('marks a row whose header list is truncated', () => {
  const row = (length: number) => {
    const headers = Array.from({ length }, () => ({ key: 'h', value: null }))
    const place = { partition: 0, offset: 0, timestamp: 0, producerId: -1, transaction: null }
    return rowOf({ ...place, sequence: -1, key: null, value: null, headers })
  }
  expect([row(50).hasMoreHeaders, row(51).hasMoreHeaders]).toEqual([undefined, true])
})

test('reports an unknown outcome only for a change that got no response', () => {
  const unreachable = new PeerError('REQUEST_TIMED_OUT', 'The request timed out')
  expect(() => rethrowForChange(unreachable)).toThrow('timed out. The outcome is unknown.')
  const rejected = new RegistryError('The schema is incompatible.', 409)
  expect(() => rethrowForChange(rejected)).toThrow(/^The schema is incompatible\.$/)
})
