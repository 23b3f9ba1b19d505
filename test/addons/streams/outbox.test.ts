// Which changes of a store reach its changelog.
import { expect, test } from 'vitest'
import { Outbox } from '../../../src/addons/streams/runtime/outbox.ts'
import { RecordBuffer } from '../../../src/client/record-buffer.ts'

/** Returns a function that logs each "key=value" and returns the records of the flush. */
function start() {
  const outbox = new Outbox({
    names: { changelog: (store) => store } as never,
    watch: { has: () => false } as never,
    partition: 0,
    createBuffer: (topic) => new RecordBuffer(topic, null, { roundRobin: 0 }),
    changing: () => undefined,
  })
  return (changes: readonly string[]): string[] => {
    for (const [key, value] of changes.map((change) => change.split('='))) {
      outbox.changelog('s').put(key!, value === 'null' ? null : value!, 1)
    }
    const records = outbox.take().changes.flatMap((buffer) => [...buffer.records()])
    return records.map(({ record }) => `${record.key}=${record.value}`)
  }
}

const REPEATED = ['a=1', 'b=1', 'a=2', 'c=1', 'b=null']
const COMBINED = ['a=2', 'c=1', 'b=null']
const changesOf = (count: number, keys: number) =>
  Array.from({ length: count }, (_, i) => `k${i % keys}=${i}`)

test.each([
  ['few changes', changesOf(1000, 1000)],
  ['keys that repeat', changesOf(4000, 2000)],
  [
    'a large value that repeats',
    [...changesOf(2000, 2000), ...Array(20).fill(`large=${'x'.repeat(10_000)}`)],
  ],
])('a flush writes the latest change of each key after %s', (_, earlier) => {
  const flush = start()
  flush(earlier)
  expect(flush(REPEATED)).toEqual(COMBINED)
})

test('after many distinct keys, 16 flushes write every change in order', () => {
  const flush = start()
  expect(flush(changesOf(2000, 2000))).toEqual(changesOf(2000, 2000))
  for (let i = 0; i < 16; i++) expect(flush(REPEATED)).toEqual(REPEATED)
  expect(flush(REPEATED)).toEqual(COMBINED)
})
