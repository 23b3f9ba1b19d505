// Builds a candidate number for a JSON Schema.
import { maxOf, minOf } from '../../../../../base/arrays.ts'
import { type Json, JsonNumber } from '../../formats/json.ts'
import { fractionFor, integerFor, type Range, rangeFor } from '../scalars.ts'
import type { Attempt } from './attempt.ts'
import type { Constraints } from './constraints.ts'

const MAX_DRAWS = 50
const VARIED_RANGES: readonly Range[] = [
  [-10, 10],
  [0, 100],
  [0, 1_000_000],
]

export function numberFor(attempt: Attempt, isIntegerType: boolean): JsonNumber {
  const { constraints, place, draw, round, isVaried } = attempt
  const formats = constraints.all('format')
  const isInteger = isIntegerType || formats.includes('int32') || formats.includes('int64')
  const { above, below, min, max, written, multiples } = constraints.derived(limitsOf)
  const divisors = multiples.filter((each) => each > 0)
  if (round < 2 && !isVaried && divisors.length === 0) {
    // The second round offers a time in seconds, in case milliseconds exceed the maximum.
    return isInteger ? integerFor(place, draw, round === 0 ? 64 : 32) : fractionFor(place, draw)
  }
  // A double cannot hold every bound exactly.
  if (round % 8 === 7 && written.length > 0 && divisors.length === 0)
    return draw.pick(written) as JsonNumber
  if (isInteger || (isVaried && draw.chance(0.3))) divisors.push(1)
  const finest = Math.min(0.01, 10 ** Math.floor(Math.log10(max - min) - 1)) || 0.01
  const step = divisors.length > 0 ? divisors.reduce(commonMultiple) : finest
  const usual = isVaried ? draw.pick(VARIED_RANGES) : rangeFor(place.hint)
  const [from, to] = nearestAllowedRange([min, max], usual, step)
  if (place.fixed?.isKey && place.hint === 'id' && to < max) draw.hasNarrowedKey = true
  let value = new JsonNumber('0')
  for (let i = 0; i < MAX_DRAWS; i++) {
    const count = draw.integer(
      Math.ceil(trimFloatError(from / step)),
      Math.floor(trimFloatError(to / step)),
    )
    const number = trimFloatError(count * step)
    if (!Number.isFinite(number)) break
    value = new JsonNumber(String(number))
    if (number > above && number < below && dividesInFloatingPoint(value, constraints)) break
  }
  return value
}

function limitsOf(constraints: Constraints) {
  const above = maxOf(numbersOf(constraints, 'exclusiveMinimum'))
  const below = minOf(numbersOf(constraints, 'exclusiveMaximum'))
  return {
    above,
    below,
    min: maxOf(numbersOf(constraints, 'minimum'), above),
    max: minOf(numbersOf(constraints, 'maximum'), below),
    written: [...constraints.all('minimum'), ...constraints.all('maximum')],
    multiples: numbersOf(constraints, 'multipleOf'),
  }
}

/** Many validators divide doubles for `multipleOf`, and so reject 0.07 as a multiple of 0.01. */
export function dividesInFloatingPoint(value: Json, constraints: Constraints): boolean {
  if (!(value instanceof JsonNumber)) return true
  const { multiples } = constraints.derived(limitsOf)
  return multiples.every((divisor) => Number.isInteger(Number(value.text) / divisor))
}

/** Returns the part of the allowed range that is nearest to the usual one. */
function nearestAllowedRange([min, max]: Range, [low, high]: Range, step: number): Range {
  const from = Math.max(min, low)
  const to = Math.min(max, high)
  if (to - from >= 4 * step) return [from, to]
  const width = Math.max(high - low, 100 * step, Math.abs(min > low ? min : to) / 1000)
  const start = Math.max(min, Math.min(low, max - width))
  return [start, Math.min(max, start + width)]
}

function commonMultiple(first: number, second: number): number {
  for (let factor = 1; factor <= 1000; factor++)
    if (Number.isInteger(trimFloatError((first * factor) / second)))
      return trimFloatError(first * factor)
  return trimFloatError(first * second)
}

/** Removes the error of binary arithmetic, as in 0.30000000000000004. */
function trimFloatError(value: number): number {
  return Number.isInteger(value) ? value : Number(value.toPrecision(15))
}

function numbersOf(constraints: Constraints, keyword: string): number[] {
  return constraints
    .all(keyword)
    .flatMap((each) => (each instanceof JsonNumber ? Number(each.text) : []))
}
