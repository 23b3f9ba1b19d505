// Compares the learner's writes with the values that a step needs.
import { closestMatch } from '../../../base/nearest.ts'
import type { Lesson, Step } from './lesson.ts'
import type { View } from './tables.ts'

export interface NearMiss {
  readonly written: string
  readonly expected: string
}

/** Shorter values differ in one or two characters without being typos, such as `tea` and `pie`. */
const MIN_TYPO_LENGTH = 5

/**
 * Matches a quoted value. A JSON object or array may contain quotes itself, but a value such as
 * `[INFO] started` ends at the first quote that a space, a comma or the end of the line follows.
 */
export const QUOTED = /"([^"]+(?="(?:,? |$))|\{.*?\}|\[.*?\]|[^"]+)"/g
const WRITTEN = new RegExp(`^write ${QUOTED.source}(?:, ${QUOTED.source})*`)

/** Returns the latest write that resembles a value which the step's checks are still missing. */
export function nearMiss(lesson: Lesson, step: Step, view: View): NearMiss | undefined {
  const values = [...view.writes.values()].flatMap(({ value }) => value ?? [])
  const missing = quotedIn(step.checks).filter((value) => !values.includes(value))
  const known = new Set(quotedIn(lesson.steps.flatMap(({ does }) => does)))
  for (const written of values.toReversed()) {
    if (known.has(written)) continue
    const expected = missing.find((value) => resembles(normalize(written), normalize(value)))
    if (expected !== undefined) return { written, expected }
  }
  return undefined
}

const KEY_CHECK = /^"(.+)" has (?:the key (\S+)|no key)$/

/**
 * Returns the first value that these `do:` lines write and that has not been written yet. A write
 * does not count if `checks` require another key for its value.
 */
export function suggestedValue(
  does: readonly string[],
  view: View,
  checks: readonly string[] = [],
): string | undefined {
  const keyChecks = checks.map((check) => KEY_CHECK.exec(check)).filter((found) => found !== null)
  const keys = new Map<string | null, string | null>(
    keyChecks.map(([, value = '', key = null]) => [value, key]),
  )
  const counted = [...view.writes.values()].filter(
    ({ value, key }) => !keys.has(value) || keys.get(value) === key,
  )
  const written = new Set(counted.map(({ value }) => value))
  const writes = does.flatMap((line) => WRITTEN.exec(line)?.[0] ?? [])
  return quotedIn(writes).find((value) => !written.has(value))
}

/** Returns the values that these steps write or check. */
export function valuesIn(steps: readonly Step[]): Set<string> {
  return new Set(quotedIn(steps.flatMap(({ does, checks }) => [...does, ...checks])))
}

function quotedIn(lines: readonly string[]): string[] {
  return lines.flatMap((line) => Array.from(line.matchAll(QUOTED), (found) => found[1]!))
}

function normalize(text: string): string {
  return text.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '')
}

function resembles(written: string, expected: string): boolean {
  if (written === expected) return true
  return expected.length >= MIN_TYPO_LENGTH && closestMatch(written, [expected]) !== undefined
}
