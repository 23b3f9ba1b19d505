// Finds the record that a wait almost matched. One differing field is not enough, because the
// record of another order also differs only in its key. The difference must be one of spelling or
// type, or the filter's key or ID must show that this is the awaited record.
import { tryParseJson } from '../../../base/exact-json.ts'
import { truncateText, type NearMiss } from '../../addons/trace/events.ts'
import { containsFields } from '../records/contains-fields.ts'
import type { KafkaRecord } from '../records/record.ts'
import type { Condition } from './wait-filter.ts'

const MAX_QUOTED_LENGTH = 80
const ID_NAME = /(^|[_.-])(id|uuid|key)$|(Id|ID|Key)$/

export function nearMissOf(
  records: readonly KafkaRecord[],
  conditions: readonly Condition[],
): NearMiss | undefined {
  let misspelled: NearMiss | undefined
  let identified: NearMiss | undefined
  for (const record of records) {
    const { key, value, headers, partition, offset } = record
    const fields = { key, value, headers, json: tryParseJson(value ?? 'null') }
    const failed = conditions.filter((one) => !containsFields(valueAt(fields, one.path), one.value))
    const [condition] = failed
    // The wait wanted more records of this kind.
    if (condition === undefined) return undefined
    if (failed.length > 1) continue
    const actual = valueAt(fields, condition.path)
    const similarName = actual === undefined ? misspelledName(fields, condition) : undefined
    const lacksJson = condition.path[0] === 'json' && fields.json === undefined
    const miss = () => ({
      partition,
      offset,
      difference: lacksJson
        ? 'its value is not JSON'
        : differenceOf(condition, actual, similarName),
    })
    if (similarName !== undefined || looksAlike(actual, condition.value)) misspelled = miss()
    else if (!isIdCondition(condition) && conditions.some(isIdCondition)) identified = miss()
  }
  return misspelled ?? identified
}

function isIdCondition({ path, value }: Condition): boolean {
  return value !== null && ID_NAME.test(path.at(-1)!)
}

/** Whether two values differ only in type, case, surrounding space or JSON encoding. */
function looksAlike(actual: unknown, wanted: unknown): boolean {
  const plain = (value: unknown): string => {
    if (typeof value !== 'string') return JSON.stringify(value)
    // Parsing would round long numbers, so that different IDs became equal.
    const inner = /\d{16}/.test(value) ? value : (tryParseJson(value) ?? value)
    return (typeof inner === 'string' ? inner.trim() : JSON.stringify(inner)).toLowerCase()
  }
  return actual !== undefined && plain(actual) === plain(wanted)
}

/** Returns the name under which the record has the wanted value, such as order_id for orderId. */
function misspelledName(fields: object, { path, value }: Condition): string | undefined {
  const parent = valueAt(fields, path.slice(0, -1))
  if (typeof parent !== 'object' || parent === null) return undefined
  const plain = (name: string): string => name.replaceAll(/[_-]/g, '').toLowerCase()
  return Object.entries(parent).find(
    ([name, one]) => plain(name) === plain(path.at(-1)!) && containsFields(one, value),
  )?.[0]
}

function differenceOf({ path, value }: Condition, actual: unknown, similarName?: string): string {
  const [part, ...rest] = path
  const kind = part === 'headers' ? 'header' : 'field'
  const whole = part === 'json' ? 'JSON value' : part
  const name = rest.length === 0 ? whole : `${kind} ${formatValue(rest.join('.'))}`
  if (similarName !== undefined) return `its ${name} is spelled ${formatValue(similarName)}`
  if (actual === undefined) return `it has no ${name}`
  // Long values may differ only after the part that is quoted.
  if (formatValue(actual) === formatValue(value)) return `only its ${name} differs`
  return `its ${name} is ${formatValue(actual)}, not ${formatValue(value)}`
}

function formatValue(value: unknown): string {
  return truncateText(JSON.stringify(value), MAX_QUOTED_LENGTH)
}

function valueAt(fields: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (parent, name) =>
      typeof parent === 'object' && parent !== null && Object.hasOwn(parent, name)
        ? Reflect.get(parent, name)
        : undefined,
    fields,
  )
}
