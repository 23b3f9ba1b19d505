// Tests the input queue of a task, and the timestamps that it accepts.
import { expect, test, vi } from 'vitest'
import {
  StreamsBuilder,
  TimeWindows,
  TopologyTestDriver,
} from '../../../src/addons/streams/index.ts'
import { type InputRecord, RecordQueue } from '../../../src/addons/streams/record-queue.ts'
import { text } from './stage.ts'

function newQueue(): RecordQueue {
  const builder = new StreamsBuilder()
  builder.stream('in', text)
  return new RecordQueue('in', builder.build().sources(), (_, error) => {
    throw error
  })
}

/** Returns a frozen array, because the queue must not modify the arrays that it is given. */
function recordsAt(...offsets: number[]): readonly InputRecord[] {
  const empty = { partition: 0, timestamp: 0, key: null, value: null, headers: [] }
  return Object.freeze(offsets.map((offset) => ({ ...empty, offset })))
}

function take(queue: RecordQueue): number {
  const { offset } = queue.peek()!.input
  queue.drop()
  return offset
}

test('keeps the order of records that are added while others wait', () => {
  const queue = newQueue()
  const taken: number[] = []
  let next = 0
  for (let round = 0; round < 200; round++) {
    queue.add(recordsAt(...Array.from({ length: round % 7 }, () => next++)))
    expect([queue.length, queue.peek()?.input.offset]).toEqual([
      next - taken.length,
      next > taken.length ? taken.length : undefined,
    ])
    for (let i = 0; i < round % 9 && queue.length > 0; i++) taken.push(take(queue))
  }
  while (queue.length > 0) taken.push(take(queue))
  expect(taken).toEqual(Array.from({ length: next }, (_, offset) => offset))
})

test('does not copy the waiting records for each record that is added', () => {
  const queue = newQueue()
  const arrays = Array.from({ length: 1000 }, (_, offset) => recordsAt(offset))
  const slice = vi.spyOn(Array.prototype, 'slice')
  for (const records of arrays) queue.add(records)
  const copies = slice.mock.calls.length
  slice.mockRestore()
  expect([queue.length, copies]).toEqual([1000, 1])
})

/** Counts records by window, and takes their timestamps from their values. */
function countByWindow(values: readonly string[]) {
  const builder = new StreamsBuilder()
  builder
    .stream('in', { ...text, timestamp: (_, value) => Number(value) })
    .groupByKey()
    .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
    .count()
    .toStream()
    .map(({ window }, count) => [String(window.start), String(count)], text)
    .to('out', text)
  const policies = { unreadableRecords: 'skip', failedRecords: 'skip' } as const
  const driver = new TopologyTestDriver(builder.build(), policies)
  const input = driver.createInputTopic('in', text.key, text.value)
  for (const value of values) input.pipeInput('a', value)
  const output = driver.createOutputTopic('out', text.key, text.value).readKeyValuesToList()
  return { counts: output.map((pair) => pair.join('=')), dropped: driver.dropped }
}

test('treats a record with an infinite timestamp as unreadable', () => {
  expect(countByWindow(['1', '1e999', '2'])).toMatchObject({
    counts: ['0=1', '0=2'],
    dropped: { unreadable: 1, late: 0 },
  })
})

test('fails a record whose timestamp is too large for a window, and keeps the windows open', () => {
  expect(countByWindow(['1', '1e300', '2'])).toMatchObject({
    counts: ['0=1', '0=2'],
    dropped: { failed: 1, late: 0 },
  })
})
