// Validates the arguments of stream operators. Plain JavaScript has no compiler to catch mistakes,
// and an error at a later point would not name the operator.
import { isPromise, isRegExp as isPattern } from '../../../base/built-in-types.ts'
import { StreamsError } from './errors.ts'
import type { Serde } from './serdes.ts'

type Work = (...values: never[]) => unknown

/**
 * Wraps a user function that must be synchronous. An async function is rejected when the topology
 * is built. A function that returns a promise is rejected when it first does so.
 */
export function requireSynchronous<F extends Work>(operator: string, work: F): F {
  requireFunction(operator, work)
  if (work.constructor.name.startsWith('Async')) throw promiseError(operator)
  const call = work as unknown as (...values: unknown[]) => unknown
  const checked = (...values: unknown[]): unknown => {
    const result = call(...values)
    if (isPromise(result)) throw promiseError(operator, result)
    return result
  }
  return checked as unknown as F
}

/**
 * Checks that an argument is a function. Operators that await the function's result use this
 * instead of `requireSynchronous`.
 */
export function requireFunction<F extends Work>(operator: string, work: F): F {
  if (typeof work === 'function') return work
  throw invalid(`${operator} expects a function, but got ${kindOf(work)}`)
}

export { isPattern, isPromise }

/**
 * Creates an INVALID_TOPOLOGY error, which indicates a mistake in the topology and not in a record.
 */
export function invalid(what: string): StreamsError {
  return new StreamsError('INVALID_TOPOLOGY', what)
}

function promiseError(operator: string, result?: PromiseLike<unknown>): StreamsError {
  // Ignore a later rejection of the promise, which would otherwise crash the process before this
  // error is reported.
  result?.then(undefined, () => undefined)
  const hint = 'use mapValuesAsync or foreachAsync on a stream for asynchronous work'
  return invalid(`${operator} got an async function, but operators are synchronous: ${hint}`)
}

/** Validates one or more topic names and returns them as an array. */
export function topicNames(operator: string, topics: string | readonly string[]): string[] {
  const list: readonly unknown[] = Array.isArray(topics) ? topics : [topics]
  return list.map((topic) => {
    if (typeof topic === 'string' && topic !== '') return topic
    const hint = isPattern(topic) ? '. A pattern is supported only by stream()' : ''
    throw invalid(`${operator} expects topic names, but got ${kindOf(topic)}${hint}`)
  })
}

/**
 * Throws unless the argument has a key serde and a value serde, which every source stream and table
 * requires.
 */
export function requireSerdes(operator: string, given: unknown): void {
  for (const side of ['key', 'value']) {
    const serde = (given as Record<string, unknown> | undefined)?.[side] as Partial<Serde<unknown>>
    if (typeof serde?.serialize === 'function' && typeof serde.deserialize === 'function') continue
    const example = '{ key: Serdes.string, value: Serdes.string }'
    throw invalid(`${operator} expects serdes such as ${example}, but ${side} is ${kindOf(serde)}`)
  }
}

/** Describes an invalid argument for an error message. */
export function kindOf(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return `'${value}'`
    case 'object':
      // The bundler prefixes some class names with an underscore.
      return value === null ? 'null' : (value.constructor?.name.replace(/^_/, '') ?? 'an object')
    case 'number':
      return `the number ${value}`
    case 'undefined':
      return 'undefined'
    default:
      return `a ${typeof value}`
  }
}
