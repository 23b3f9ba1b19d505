// The processor that implements mapValuesAsync and foreachAsync. Calls for the same key run
// sequentially. Calls for different keys run concurrently, up to a limit. The task forwards the
// results in the order of the input records.
//
// The results equal those of mapValues, unless one store is used both before and after the call.
import { binaryString } from '../../../../protocol/records/binary.ts'
import { requireFunction } from '../arguments.ts'
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import type { Serde } from '../serdes.ts'
import { requirePositive } from '../windows.ts'

/** Options of `mapValuesAsync` and `foreachAsync`. */
export interface AsyncOptions {
  /** The maximum number of concurrent calls, across all tasks of the instance. Default: 16. */
  readonly concurrency?: number
  /** A call that takes longer than this many milliseconds fails. Default: 30,000. */
  readonly timeoutMs?: number
}

/** The last argument passed to the function of `mapValuesAsync` or `foreachAsync`. */
export interface AsyncCall {
  /** Aborted when the call times out or its task is closed. */
  readonly signal: AbortSignal
}

/** The unfinished calls for one key. */
interface KeyCalls {
  calls: number
  /** Resolves when the next call for the key may start. */
  free: Promise<unknown> | null
}

const CONCURRENCY = 16
const TIMEOUT_MS = 30_000
/**
 * How many records a task reads ahead per concurrent call, to find records with other keys. A
 * commit has to wait for all of these records.
 */
const RECORDS_PER_CALL = 4
/**
 * Sequential calls delay commits, `close` and rebalances. Their backlog is limited to the number of
 * calls that fit into this time, or to RECORDS_PER_CALL if that is larger.
 */
const BACKLOG_MS = 1000
/** The factor by which the remembered duration of a slow call decays with each later call. */
const DECAY_FACTOR = 0.9

export function asyncCalls<K, V, VR>(
  operator: string,
  work: (value: V, key: K, call: AsyncCall) => VR | PromiseLike<VR>,
  keys: Serde<K> | null,
  { concurrency = CONCURRENCY, timeoutMs = TIMEOUT_MS }: AsyncOptions,
): OperatorSupplier<K, V, K, VR> {
  requireFunction(operator, work)
  requirePositive(`timeoutMs of ${operator}`, timeoutMs)
  const limited = limiter(requirePositive(`concurrency of ${operator}`, concurrency))
  const idOf = (key: K) => (keys === null ? textOf(key) : binaryString(keys.serialize(key)))
  /** The decaying maximum duration of recent calls. Null until the first call has finished. */
  let slowestMs: number | null = null
  const tasks = new Set<{ pending: number }>()
  const rounds = () => [...tasks].reduce((sum, each) => sum + each.pending, 0) / concurrency
  const maxSequentialCalls = () => Math.max(RECORDS_PER_CALL, BACKLOG_MS / (slowestMs ?? Infinity))
  return (context) => {
    const timed = timer(context, timeoutMs, `${operator} timed out after ${timeoutMs} ms`)
    const measured = (key: K, value: V) => {
      const startedAt = context.currentSystemTimeMs()
      return timed((signal) => work(value, key, { signal })).finally(() => {
        slowestMs = Math.max(
          context.currentSystemTimeMs() - startedAt,
          DECAY_FACTOR * (slowestMs ?? 0),
        )
      })
    }
    const rows = new Map<string, KeyCalls>()
    const own = { pending: 0 }
    tasks.add(own)
    context.closed.addEventListener('abort', () => tasks.delete(own))
    return (record) => {
      const { key, value } = record
      const id = key === null || key === undefined ? null : idOf(key)
      const row: KeyCalls = (id === null ? undefined : rows.get(id)) ?? { calls: 0, free: null }
      const call = () => limited(() => measured(key, value))
      own.pending++
      row.calls++
      const result = row.free?.then(call) ?? call()
      const onResponse = () => own.pending--
      void result.then(onResponse, onResponse)
      const next = result.then((mapped) => ({ ...record, value: mapped }))
      const passed = context.forwardLater(
        next,
        (calls) =>
          calls >= RECORDS_PER_CALL * concurrency ||
          Math.max(row.calls, rounds()) >= maxSequentialCalls(),
      )
      if (id === null) return
      // After a failure, the next call for the key waits until the error policy has been applied,
      // because that may stop the application.
      row.free = result.catch(() => passed)
      rows.set(id, row)
      void row.free.then(() => --row.calls === 0 && rows.delete(id))
    }
  }
}

/** Converts a key without a known serde to a string that identifies it. */
function textOf(key: unknown): string {
  return JSON.stringify(key, (_name, part: unknown) =>
    typeof part === 'bigint' ? `${part}` : part,
  )
}

/**
 * Returns a function that limits how many calls run concurrently. Waiting calls start in the order
 * of arrival.
 */
function limiter(limit: number): <T>(work: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = []
  let running = 0
  return async (work) => {
    if (running < limit) running++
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

/**
 * Returns a function that runs a call and rejects on timeout or when the task closes, even if the
 * call ignores its abort signal.
 */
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
