// Checks the results of the user's functions, which may be plain JavaScript.
//
// Undefined acts as null. A stream passes it on unchanged, because the user's next function may
// test for it, so the operators that read a stream use `isMissing`. Tables contain only null.
import { tagOf } from '../../../base/built-in-types.ts'
import { kindOf } from './arguments.ts'
import type { ForwardedRecord, StreamRecord } from './record.ts'

export function isMissing(value: unknown): value is null | undefined {
  return value === null || value === undefined
}

export function wrongType(expectation: string, value: unknown): TypeError {
  return new TypeError(`${expectation}, but got ${kindOf(value)}`)
}

/** Checks a mapper's result before it is iterated, so that the error names the operator. */
export function requireIterable<T extends Iterable<unknown>>(result: T, expectation: string): T {
  if (typeof result?.[Symbol.iterator] === 'function') return result
  throw wrongType(expectation, result)
}

/** Returns a key and a value. A string is rejected, although its characters could pass for them. */
export function pairOf<K, V>(operator: string, result: readonly [K, V]): readonly [K, V] {
  if (typeof result !== 'object' || typeof result?.[Symbol.iterator] !== 'function') {
    throw wrongType(`${operator} expects [key, value] pairs`, result)
  }
  const [key, value] = result
  return [key, value]
}

/** Returns the number that a value stands for, such as 7 for '7' or 7n, or else null. */
export function numberOf(value: unknown): number | null {
  if (typeof value === 'number') return value
  const isNumeric =
    typeof value === 'string'
      ? value.trim() !== ''
      : typeof value === 'bigint' || tagOf(value) === '[object Date]'
  return isNumeric && !Number.isNaN(Number(value)) ? Number(value) : null
}

export function timestampOf(value: unknown): number {
  const ms = numberOf(value)
  if (ms !== null && !Number.isNaN(ms)) return ms
  const found = ms ?? kindOf(value)
  throw new RangeError(`Invalid timestamp ${found}: expected milliseconds since the epoch`)
}

/** Completes a record that a custom processor forwards. `timestamp` is its default timestamp. */
export function recordOf<K, V>(
  record: ForwardedRecord<K, V>,
  timestamp: number,
): StreamRecord<K, V> {
  if (typeof record !== 'object' || record === null || !('key' in record || 'value' in record)) {
    throw wrongType('forward() expects a record such as { ...record, value }', record)
  }
  return {
    key: record.key,
    value: record.value,
    timestamp: timestampOf(record.timestamp ?? timestamp),
    headers: record.headers ?? [],
  }
}
