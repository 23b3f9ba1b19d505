// The processor behind mapValuesAsync and foreachAsync: calls a function that has to be waited for.
// Calls for one key follow each other, others run side by side up to a limit. The task passes the
// results on in the order of the records.
import { callable } from '../arguments.ts'
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import type { Serde } from '../serdes.ts'
import { keyOf } from '../state/state-store.ts'
import { positive } from '../windows.ts'

/** Options of operators with an asynchronous function. */
export interface AsyncOptions {
  /** Calls under way at a time, in all tasks of the instance together. Default: 16. */
  readonly concurrency?: number
  /** A call that takes longer has failed. Default: 30,000. */
  readonly timeoutMs?: number
}

/** The last argument of an asynchronous function. */
export interface AsyncCall {
  /** Aborted when the time is up, or when the task is given up. */
  readonly signal: AbortSignal
}

/** The calls of one key that have not ended. */
interface Row {
  calls: number
  /** When the next one may begin. */
  free: Promise<unknown> | null
}

const CONCURRENCY = 16
const TIMEOUT_MS = 30_000
/** A task looks so far ahead for records of other keys. It waits for all before a commit. */
const RECORDS_PER_CALL = 4
/** Calls that have to follow each other hold up the commit, `close` and the group. So many may
 * wait as take this long, or RECORDS_PER_CALL if that is more. */
const BACKLOG_MS = 1000
/** How much of a slow call's time is remembered at the next call. */
const FADING = 0.9

export function asyncCalls<K, V, VR>(
  operator: string,
  work: (value: V, key: K, call: AsyncCall) => VR | PromiseLike<VR>,
  keys: Serde<K> | null,
  { concurrency = CONCURRENCY, timeoutMs = TIMEOUT_MS }: AsyncOptions,
): OperatorSupplier<K, V, K, VR> {
  callable(operator, work)
  positive(`timeoutMs of ${operator}`, timeoutMs)
  const limited = limiter(positive(`concurrency of ${operator}`, concurrency))
  const idOf = (key: K) => (keys === null ? textOf(key) : keyOf(keys.serialize(key)))
  /** Of the recent calls; null before the first has ended. */
  let slowestMs: number | null = null
  const tasks = new Set<{ unanswered: number }>()
  const rounds = () => [...tasks].reduce((sum, each) => sum + each.unanswered, 0) / concurrency
  const mostInARow = () => Math.max(RECORDS_PER_CALL, BACKLOG_MS / (slowestMs ?? Infinity))
  return (context) => {
    const timed = timer(context, timeoutMs, `${operator} got no answer within ${timeoutMs} ms`)
    const measured = (key: K, value: V) => {
      const began = context.currentSystemTimeMs()
      return timed((signal) => work(value, key, { signal })).finally(() => {
        slowestMs = Math.max(context.currentSystemTimeMs() - began, FADING * (slowestMs ?? 0))
      })
    }
    const rows = new Map<string, Row>()
    const own = { unanswered: 0 }
    tasks.add(own)
    context.closed.addEventListener('abort', () => tasks.delete(own))
    return (record) => {
      const { key, value } = record
      const id = key === null || key === undefined ? null : idOf(key)
      const row: Row = (id === null ? undefined : rows.get(id)) ?? { calls: 0, free: null }
      const call = () => limited(() => measured(key, value))
      own.unanswered++
      row.calls++
      const result = row.free?.then(call) ?? call()
      const answered = () => own.unanswered--
      void result.then(answered, answered)
      const next = result.then((mapped) => ({ ...record, value: mapped }))
      const passed = context.forwardLater(
        next,
        (calls) =>
          calls >= RECORDS_PER_CALL * concurrency || Math.max(row.calls, rounds()) >= mostInARow(),
      )
      if (id === null) return
      // After a failure the key waits for the policy, which may stop the application.
      row.free = result.catch(() => passed)
      rows.set(id, row)
      void row.free.then(() => --row.calls === 0 && rows.delete(id))
    }
  }
}

/** For keys whose serde is not known. */
function textOf(key: unknown): string {
  return JSON.stringify(key, (_name, part: unknown) =>
    typeof part === 'bigint' ? `${part}` : part,
  )
}

/** Runs so many at a time, in the order in which they came. */
function limiter(most: number): <T>(work: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = []
  let running = 0
  return async (work) => {
    if (running < most) running++
    else await new Promise<void>((resolve) => waiting.push(resolve))
    try {
      return await work()
    } finally {
      const next = waiting.shift()
      if (next === undefined) running--
      else next()
    }
  }
}

/** Runs work that fails when its time is up or the task is closed, whether it listens or not. */
function timer(
  context: Pick<OperatorContext, 'after' | 'closed'>,
  timeoutMs: number,
  message: string,
): <T>(work: (signal: AbortSignal) => T | PromiseLike<T>) => Promise<T> {
  const ends = new Set<(reason: unknown) => void>()
  context.closed.addEventListener('abort', () => {
    for (const end of ends) end(context.closed.reason)
  })
  return <T>(work: (signal: AbortSignal) => T | PromiseLike<T>) =>
    new Promise<T>((resolve, reject) => {
      context.closed.throwIfAborted()
      const call = new AbortController()
      const forget = () => {
        alarm.cancel()
        ends.delete(end)
      }
      const end = (reason: unknown) => {
        forget()
        reject(reason)
        call.abort(reason)
      }
      const alarm = context.after(timeoutMs, () => end(new Error(message)))
      ends.add(end)
      new Promise<T>((begin) => begin(work(call.signal))).finally(forget).then(resolve, reject)
    })
}
