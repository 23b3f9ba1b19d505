// Converts dates and instants to and from ISO 8601 text with nanosecond precision, which
// JavaScript's Date lacks. An instant counts units since 1970, where a unit is 10 to the power of
// -`digits` seconds.

const DAY_SECONDS = 86_400n
/**
 * The number of days from 0000-03-01 to 1970-01-01. Starting years in March makes the leap day the
 * last day of its year.
 */
const EPOCH_DAYS = 719_468
const [FIRST_DAY, LAST_DAY] = [-719_162, 2_932_896]

/** Formats a number of days since 1970 as a date. Returns undefined outside the years 1 to 9999. */
export function dayText(days: number): string | undefined {
  if (days < FIRST_DAY || days > LAST_DAY) return undefined
  const count = days + EPOCH_DAYS
  let year = Math.floor(count / 365.2425) + 1
  while (firstOfMarch(year) > count) year--
  const inYear = count - firstOfMarch(year)
  const month = Math.floor((5 * inYear + 2) / 153)
  const day = inYear - daysBefore(month) + 1
  return `${padded(month < 10 ? year : year + 1, 4)}-${padded(((month + 2) % 12) + 1)}-${padded(day)}`
}

export function parseDay(text: string): number | undefined {
  const [, year, month, day] = (/^(\d{4})-(\d\d)-(\d\d)$/.exec(text) ?? []).map(Number)
  if (year === undefined || month === undefined || day === undefined) return undefined
  const march = firstOfMarch(month < 3 ? year - 1 : year)
  const days = march + daysBefore((month + 9) % 12) + day - 1 - EPOCH_DAYS
  return dayText(days) === text ? days : undefined
}

/** Formats a time of day. Returns undefined if `count` is negative or at least 24 hours. */
export function timeText(count: bigint, digits: number): string | undefined {
  const unit = 10n ** BigInt(digits)
  if (count < 0n || count >= DAY_SECONDS * unit) return undefined
  const seconds = Number(count / unit)
  const clock = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60]
  return `${clock.map((part) => padded(part)).join(':')}.${padded(count % unit, digits)}`
}

/** Parses a time of day. Returns undefined if the text is invalid or more precise than the unit. */
export function parseTime(text: string, digits: number): bigint | undefined {
  const found = /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?$/.exec(text)
  if (found === null) return undefined
  const [, hours, minutes, seconds = '0', fraction = ''] = found
  if (/[1-9]/.test(fraction.slice(digits))) return undefined
  const whole = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)
  return BigInt(`${whole}${fraction.slice(0, digits).padEnd(digits, '0')}`)
}

/** Formats an instant in UTC, without a time zone suffix. */
export function instantText(count: bigint, digits: number): string | undefined {
  const day = DAY_SECONDS * 10n ** BigInt(digits)
  const inDay = ((count % day) + day) % day
  const date = dayText(Number((count - inDay) / day))
  return date === undefined ? undefined : `${date}T${timeText(inDay, digits)}`
}

/** Parses an instant. Text without a time zone is read as UTC. */
export function parseInstant(text: string, digits: number): bigint | undefined {
  const found = /^(.{10})[Tt ]([\d:.]{5,18})(?:[Zz]|([+-])([01]\d|2[0-3]):?([0-5]\d))?$/.exec(text)
  if (found === null) return undefined
  const [, date = '', time = '', sign, hours = '0', minutes = '0'] = found
  const [days, inDay] = [parseDay(date), parseTime(time, digits)]
  if (days === undefined || inDay === undefined) return undefined
  const zone = (sign === '-' ? -60 : 60) * (Number(hours) * 60 + Number(minutes))
  return (BigInt(days) * DAY_SECONDS - BigInt(zone)) * 10n ** BigInt(digits) + inDay
}

function firstOfMarch(year: number): number {
  return 365 * year + Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400)
}

/** Returns the number of days from March 1 to the start of a month. March is month 0. */
function daysBefore(month: number): number {
  return Math.floor((153 * month + 2) / 5)
}

function padded(value: number | bigint, width = 2): string {
  return String(value).padStart(width, '0')
}
