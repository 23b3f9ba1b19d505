// Parses the durations that tests pass to the fixture, such as 500, '30s' or '7d'.
import { usageFailure } from '../../../base/start-failure.ts'

/** A number of milliseconds, or a string with a unit: '500ms', '30s', '10m', '2h' or '7d'. */
export type Duration = number | `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`

const UNITS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const

/**
 * Converts a duration to milliseconds. Throws a StartFailure that names the argument `what` if it
 * is invalid.
 */
export function milliseconds(duration: Duration, what: string): number {
  const [, number, unit = 'ms'] = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)?$/.exec(String(duration)) ?? []
  const ms = Number(number) * UNITS[unit as keyof typeof UNITS]
  if (number !== undefined && Number.isSafeInteger(Math.round(ms))) return Math.round(ms)
  const allowed = "milliseconds or a string such as '500ms', '30s', '10m', '2h' or '7d'"
  throw usageFailure(
    `Invalid duration for ${what}: expected ${allowed}, got ${JSON.stringify(duration)}.`,
  )
}
