// The switches that instrumented source calls at each mutation.
import type { Comparison } from './mutations.ts'

const COMPARE: Record<Comparison, (left: number, right: number) => boolean> = {
  '<': (left, right) => left < right,
  '<=': (left, right) => left <= right,
  '>': (left, right) => left > right,
  '>=': (left, right) => left >= right,
  '===': (left, right) => left === right,
  '!==': (left, right) => left !== right,
}

/** `applies` decides whether a mutation is on. It is called only if that makes a difference. */
export function createSwitches(applies: (key: string) => boolean) {
  return {
    applies,
    force: (key: string, value: unknown, forced: boolean) =>
      value !== forced && applies(key) ? forced : value,
    compare(key: string, left: number, operator: Comparison, right: number): boolean {
      const result = COMPARE[operator](left, right)
      const differs = operator === '===' || operator === '!==' || left === right
      return differs && applies(key) ? !result : result
    },
  }
}
