// Parses the numbers, times and NAME=VALUE pairs that client commands take as option values.
import { dateOf, timeOfIso } from '../../../base/clock.ts'
import { usageFailure } from '../../../base/start-failure.ts'

/**
 * Parses an option's value, if it is given. Throws StartFailure if it is not a non-negative
 * integer.
 */
export function integerOption(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw usageFailure(`Invalid value '${text}' for ${option}: expected a non-negative integer.`)
}

/** Returns the option's value, if it is given. Throws StartFailure if it is none of `choices`. */
export function choiceOption<Choice extends string>(
  option: string,
  text: string | undefined,
  choices: readonly Choice[],
): Choice | undefined {
  const found = choices.find((choice) => choice === text)
  if (text === undefined || found !== undefined) return found
  throw usageFailure(
    `Invalid value '${text}' for ${option}: expected one of ${choices.join(', ')}.`,
  )
}

/** Splits the text at its first `=`. `form` is shown in the error message. Throws StartFailure. */
export function pairOption(
  option: string,
  text: string,
  form: string,
): { name: string; value: string } {
  const equals = text.indexOf('=')
  if (equals < 1) throw usageFailure(`Invalid value '${text}' for ${option}: expected ${form}.`)
  return { name: text.slice(0, equals), value: text.slice(equals + 1) }
}

const TIME_FORMS =
  'a duration such as 30s, 10m, 2h or 7d, a date such as 2026-12-24T18:00Z, or epoch milliseconds'

/** Like `parseTime`, but throws StartFailure if the text is invalid. */
export function timeOption(option: string, text: string, now: number): number {
  const time = parseTime(text, now)
  if (time !== undefined) return time
  throw usageFailure(`Invalid value '${text}' for ${option}: expected ${TIME_FORMS}.`)
}

const UNIT_MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const
const DURATION_PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/g
const DURATION = new RegExp(`^-?(?:${DURATION_PART.source})+$`)
const DATE = /^(\d{4}-\d\d-(\d\d))(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/
/**
 * Epoch milliseconds need at least 12 digits. A shorter number is more likely a duration without a
 * unit, or a time in seconds.
 */
const EPOCH_MS = /^\d{12,15}$/

/**
 * Returns a time in epoch milliseconds, or undefined if the text is invalid. A duration counts back
 * from `now`. A date without a time zone is in UTC, as in Apache Kafka's tools.
 */
export function parseTime(text: string, now: number): number | undefined {
  if (EPOCH_MS.test(text)) return Number(text)
  if (DURATION.test(text)) {
    let time = now
    for (const [, count, unit] of text.matchAll(DURATION_PART)) {
      time -= Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS]
    }
    // ListOffsets gives negative times special meanings.
    return Math.max(0, Math.round(time))
  }
  const [, date, day, clock = '00:00', zone = 'Z'] = DATE.exec(text) ?? []
  if (date === undefined) return undefined
  // Date parsing turns February 30 into a day in March.
  if (dateOf(timeOfIso(date)).getUTCDate() !== Number(day)) return undefined
  const time = timeOfIso(`${date}T${clock}${zone}`)
  return Number.isNaN(time) ? undefined : Math.max(0, time)
}

/** Parses the value of --wait. Throws StartFailure. */
export function secondsToWait(wait = '0'): number {
  if (/^\d{1,6}$/.test(wait)) return Number(wait)
  throw usageFailure(`Invalid value '${wait}' for --wait: expected an integer number of seconds.`)
}
