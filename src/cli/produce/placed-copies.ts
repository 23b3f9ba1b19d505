// Delays the records of a dump whose partitions depend on a hash that is not yet proven.
import type { Clock } from '../../../base/clock.ts'
import { HeldCopies } from '../../addons/record-files/held-copies.ts'
import { HashError, type TopicCopy } from '../../addons/record-files/topic-copy.ts'
import type { InputRecord } from './sender.ts'

/** A pipe that follows a quiet topic may never bring more evidence. */
const MAX_HOLD_MS = 3000

export async function* withPlacedCopies(
  batches: AsyncIterable<Iterable<InputRecord>>,
  copy: TopicCopy,
  clock: Clock,
): AsyncGenerator<Iterable<InputRecord>> {
  const held = new HeldCopies<InputRecord>(copy)
  let first = { line: 0, atMs: 0 }
  function* placed(batch: Iterable<InputRecord>): Generator<InputRecord> {
    try {
      for (const input of batch) {
        const { line, record } = input
        const isRecord = record !== undefined && !('message' in record)
        const isUnplaced = isRecord && 'isUnplaced' in record
        if (held.isEmpty && !isUnplaced) yield input
        else if (record instanceof HashError) yield { line: first.line, record }
        else {
          if (held.isEmpty) first = { line, atMs: clock.monotonic() }
          const place = () =>
            isUnplaced ? { line, record: { ...record, partition: copy.place(record.key!) } } : input
          const bytes = isRecord ? (record.key?.length ?? 0) + (record.value?.length ?? 0) : 0
          yield* held.add(place, bytes)
        }
      }
    } catch (error) {
      yield* held.release()
      throw error
    }
  }
  const iterator = batches[Symbol.asyncIterator]()
  try {
    for (;;) {
      const next = iterator.next()
      if (!held.isEmpty && !(await resolvesBy(next, clock, first.atMs + MAX_HOLD_MS)))
        yield held.release()
      const step = await next
      if (step.done === true) break
      yield placed(step.value)
    }
    yield held.release()
  } finally {
    // A read may be pending, which would delay the report of a failure.
    iterator.return?.().catch(() => undefined)
  }
}

function resolvesBy(promise: Promise<unknown>, clock: Clock, atMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const alarm = clock.at(atMs, () => resolve(false))
    const settle = (isResolved: boolean) => () => {
      alarm.cancel()
      resolve(isResolved)
    }
    promise.then(settle(true), settle(false))
  })
}
