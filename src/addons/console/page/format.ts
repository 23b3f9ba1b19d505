// Formats numbers, sizes and times for display. Times use the browser's time zone.
import type { Content } from '../contract.ts'

const integerFormat = new Intl.NumberFormat('en')
const compactFormat = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 })

export function count(value: number): string {
  return integerFormat.format(value)
}

/** Formats a count for a narrow column, abbreviating large values, as in 1.2M. */
export function briefCount(value: number): string {
  return value < 100_000 ? integerFormat.format(value) : compactFormat.format(value)
}

const UNITS = ['B', 'KB', 'MB', 'GB', 'TB'] as const

export function size(bytes: number): string {
  let value = bytes
  let unit = 0
  while (value >= 1000 && unit < UNITS.length - 1) {
    value /= 1024
    unit++
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${UNITS[unit]}`
}

export function byteLengthOf(content: Exclude<Content, null>): number {
  if ('base64' in content) return Math.floor((content.base64.replace(/=+$/, '').length * 3) / 4)
  return new TextEncoder().encode(content.text).length
}

/** Formats a rate per second, or a dash if it is zero. */
export function rate(perSecond: number): string {
  if (perSecond <= 0) return '–'
  return perSecond < 10 ? `${perSecond.toFixed(1)}/s` : `${briefCount(Math.round(perSecond))}/s`
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`
}

/** Formats a list of partitions, such as "Partition 2" or "Partitions 0, 1 and 4". */
export function partitionNames(partitions: readonly number[]): string {
  if (partitions.length === 1) return `Partition ${partitions[0]}`
  return `Partitions ${partitions.slice(0, -1).join(', ')} and ${partitions.at(-1)}`
}

/**
 * The browser's time zone, such as America/New_York. The page shows and accepts local times in it.
 */
export const ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone
/** The short name of the time zone, such as New York. */
export const ZONE_NAME = ZONE.replace(/^.*\//, '').replaceAll('_', ' ')

function twoDigits(value: number): string {
  return String(value).padStart(2, '0')
}

function dayOf(date: Date): string {
  return `${date.getFullYear()}-${twoDigits(date.getMonth() + 1)}-${twoDigits(date.getDate())}`
}

/**
 * Formats a timestamp in local time: with milliseconds if it is today, and with the date otherwise.
 */
export function time(timestamp: number, now = Date.now()): string {
  if (!isTime(timestamp)) return 'no timestamp'
  const date = new Date(timestamp)
  const seconds = `${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}:${twoDigits(date.getSeconds())}`
  const clock = `${seconds}.${String(date.getMilliseconds()).padStart(3, '0')}`
  return dayOf(date) === dayOf(new Date(now)) ? clock : `${dayOf(date)} ${seconds}`
}

/**
 * Formats a timestamp like the value of <input type=datetime-local>, which omits seconds that are
 * zero.
 */
export function localTime(timestamp: number): string {
  const date = new Date(timestamp)
  const seconds = date.getSeconds() === 0 ? '' : `:${twoDigits(date.getSeconds())}`
  return `${dayOf(date)}T${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}${seconds}`
}

/** Formats a timestamp on two lines, in the browser's time zone and in UTC. */
export function fullTime(timestamp: number): string {
  if (!isTime(timestamp)) return `${timestamp}`
  const date = new Date(timestamp)
  return `${dayOf(date)} ${time(timestamp, timestamp)} ${ZONE_NAME}\n${date.toISOString()}`
}

/**
 * Returns whether the timestamp can be displayed. Producers can set any value, and Kafka uses -1
 * for no timestamp.
 */
function isTime(timestamp: number): boolean {
  return timestamp >= 0 && timestamp <= 8.64e15
}

const SHORT_TIME_UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
] as const

const LONG_TIME_UNITS = [
  [86_400_000, 'day'],
  [3_600_000, 'hour'],
  [60_000, 'minute'],
  [1000, 'second'],
] as const

/**
 * Formats a `.ms` or `.bytes` setting in a readable unit. Returns '' for other settings and for
 * small values.
 */
export function humanizeSetting(setting: string, value: string | null): string {
  const number = value === null ? NaN : Number(value)
  if (!Number.isSafeInteger(number)) return ''
  if (setting.endsWith('.bytes')) return number < 1024 ? '' : size(number)
  const [length, unit] = LONG_TIME_UNITS.find(([least]) => number >= least) ?? []
  if (length === undefined || !setting.endsWith('.ms')) return ''
  const many = Math.round((10 * number) / length) / 10
  return `${many} ${unit}${many === 1 ? '' : 's'}`
}

/** Formats a duration in the largest unit that fits. */
export function age(ms: number): string {
  const [length, unit] = SHORT_TIME_UNITS.find(([least]) => ms >= least) ?? SHORT_TIME_UNITS[3]
  return `${Math.max(0, Math.floor(ms / length))} ${unit}`
}

const SCHEMA_TYPES = new Map([
  ['AVRO', 'Avro'],
  ['PROTOBUF', 'Protobuf'],
  ['JSON', 'JSON Schema'],
])

/** Formats a registry's `schemaType`. The name of a custom type is returned unchanged. */
export function schemaTypeName(type: string): string {
  return SCHEMA_TYPES.get(type) ?? type
}
