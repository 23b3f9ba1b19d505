// Checks what a program gives to operators. Plain JavaScript has no compiler that refuses it, and
// later errors would not name the operator.
import { isPromise, isRegExp as isPattern } from '../../../base/built-in-types.ts'
import { StreamsError } from './errors.ts'
import type { ErrorPolicy } from './failure-policy.ts'
import type { Serde } from './serdes.ts'

type Work = (...values: never[]) => unknown

/** The user's function, which has to return its result at once. Refuses promises: where the
 * operator is written, or with the first record. */
export function synchronous<F extends Work>(operator: string, work: F): F {
  callable(operator, work)
  if (work.constructor.name.startsWith('Async')) throw refusedPromise(operator)
  const call = work as unknown as (...values: unknown[]) => unknown
  const checked = (...values: unknown[]): unknown => {
    const result = call(...values)
    if (isPromise(result)) throw refusedPromise(operator, result)
    return result
  }
  return checked as unknown as F
}

/** A function whose result nobody needs: it may go on by itself. */
export function callable<F extends Work>(operator: string, work: F): F {
  if (typeof work === 'function') return work
  throw invalid(`${operator} needs a function, not ${kindOf(work)}`)
}

export { isPattern, isPromise }

/** An error in the topology itself, whatever the record. */
export function invalid(what: string): StreamsError {
  return new StreamsError('INVALID_TOPOLOGY', what)
}

function refusedPromise(operator: string, result?: PromiseLike<unknown>): StreamsError {
  // Its own failure, which comes later, would end the process before this one is told.
  result?.then(undefined, () => undefined)
  const hint = 'mapValuesAsync and foreachAsync of a stream can wait'
  return invalid(`${operator} got an async function, but operators are synchronous: ${hint}`)
}

/** Topics by their names. */
export function topicNames(operator: string, topics: string | readonly string[]): string[] {
  const list: readonly unknown[] = Array.isArray(topics) ? topics : [topics]
  return list.map((topic) => {
    if (typeof topic === 'string' && topic !== '') return topic
    const hint = isPattern(topic) ? ': a pattern stands alone, in stream()' : ''
    throw invalid(`${operator} needs the names of topics, not ${kindOf(topic)}${hint}`)
  })
}

/** Refuses what is no pair of serdes, which a stream or table begins with. */
export function requireSerdes(operator: string, given: unknown): void {
  for (const side of ['key', 'value']) {
    const serde = (given as Record<string, unknown> | undefined)?.[side] as Partial<Serde<unknown>>
    if (typeof serde?.serialize === 'function' && typeof serde.deserialize === 'function') continue
    const example = '{ key: Serdes.string, value: Serdes.string }'
    throw invalid(`${operator} needs serdes, such as ${example}: ${side} is ${kindOf(serde)}`)
  }
}

/** Refuses reactions to bad records that do not exist: they would be taken for a topic. */
export function requirePolicies(options: {
  readonly unreadableRecords?: ErrorPolicy
  readonly failedRecords?: ErrorPolicy
}): void {
  for (const name of ['unreadableRecords', 'failedRecords'] as const) {
    const policy = options[name] ?? 'fail'
    if (policy === 'fail' || policy === 'skip') continue
    if (typeof policy === 'object' && typeof policy.deadLetterTopic === 'string') continue
    throw invalid(`${name} is 'fail', 'skip' or { deadLetterTopic }, not ${kindOf(policy)}`)
  }
}

/** What stands in place of something else, for a sentence. */
export function kindOf(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return `'${value}'`
    case 'object':
      // The bundle puts an underscore before the names of some classes.
      return value === null ? 'null' : (value.constructor?.name.replace(/^_/, '') ?? 'an object')
    case 'undefined':
      return 'undefined'
    default:
      return `a ${typeof value}`
  }
}
