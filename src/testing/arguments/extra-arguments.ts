// Rejects the arguments that a method would ignore. A test runner or `Array.map` that calls a bound
// method passes arguments of its own, which say nothing about the test.
import { isObject } from '../../../base/built-in-types.ts'
import { usageFailure } from '../../../base/start-failure.ts'

/** Throws if `given` has more than the `count` arguments that `call` takes. */
export function rejectExtra(call: string, count: number, given: ArrayLike<unknown>): void {
  const [first, second] = Array.from(given).slice(count)
  const isFromMap = typeof first === 'number' && Array.isArray(second)
  if (first === undefined || isFromMap || (count === 0 && isFromRunner(first))) return
  throw usageFailure(`Too many arguments: expected ${call}.`)
}

/** Recognizes the context of a test, which is not an object literal, and a suite of Vitest. */
export function isFromRunner(argument: unknown): boolean {
  if (typeof argument === 'function') return 'task' in argument
  if (!isObject(argument)) return false
  const prototype: unknown = Object.getPrototypeOf(argument)
  const isLiteral = prototype === null || Object.getPrototypeOf(prototype) === null
  return !isLiteral || 'tasks' in argument
}
