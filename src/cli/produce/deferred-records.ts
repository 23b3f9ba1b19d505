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
  function* untilDeferred(first: readonly InputRecord[]): Generator<InputRecord> {
    yield* first
    for (let next = iterator.next(); next.done !== true; next = iterator.next()) {
      const { line, record } = next.value
      if (typeof record === 'function') return void deferred.push({ line, record })
      yield { line, record }
    }
  }
  yield untilDeferred([])
  for (let next = deferred.pop(); next !== undefined; next = deferred.pop())
    yield untilDeferred([{ line: next.line, record: await next.record() }])
}
