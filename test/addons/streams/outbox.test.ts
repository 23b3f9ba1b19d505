// Which changes of a store reach its changelog.
import { expect, test } from 'vitest'
import { Outbox } from '../../../src/addons/streams/runtime/outbox.ts'
import { RecordBuffer } from '../../../src/client/producer/record-buffer.ts'

/** Returns a function that logs each "key=value" and returns the records of the flush. */
function start() {
  const outbox = new Outbox({
    names: { changelog: (store) => store } as never,
    watch: { has: () => false } as never,
    partition: 0,
    stores: ['s'],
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

test('a flush writes every change in order, whatever the earlier flushes held', () => {
  const flush = start()
  const repeated = ['a=1', 'b=1', 'a=2', 'c=1', 'b=null']
  const distinct = Array.from({ length: 2000 }, (_, i) => `k${i}=${i}`)
  for (const changes of [repeated, distinct, repeated]) expect(flush(changes)).toEqual(changes)
})
