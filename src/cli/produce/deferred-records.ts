// Lets the synchronous readers of `samsa produce` yield a record whose schema is yet to be fetched.
import type { InputRecord } from './sender.ts'

export type DeferredRecord = () => Promise<InputRecord['record']>

export interface ReadRecord {
  readonly line: number
  readonly record: InputRecord['record'] | DeferredRecord
}

/** Splits the batch at each deferred record. The caller must exhaust each part before the next. */
export async function* resolvedBatches(
  batch: Iterable<ReadRecord>,
): AsyncGenerator<Iterable<InputRecord>> {
  const iterator = batch[Symbol.iterator]()
  const deferred: { line: number; record: DeferredRecord }[] = []
  // A generator would cost as much as encoding a short record.
  const untilDeferred = (first: InputRecord[]): IterableIterator<InputRecord> => ({
    [Symbol.iterator]() {
      return this
    },
    next() {
      if (first.length > 0) return { value: first.pop()!, done: false }
      const next = iterator.next()
      if (next.done === true || typeof next.value.record !== 'function')
        return next as IteratorResult<InputRecord>
      deferred.push({ line: next.value.line, record: next.value.record })
      return { value: undefined, done: true }
    },
  })
  yield untilDeferred([])
  for (let next = deferred.pop(); next !== undefined; next = deferred.pop())
    yield untilDeferred([{ line: next.line, record: await next.record() }])
}
