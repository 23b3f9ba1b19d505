// Converts the google.protobuf messages that have a special JSON form. For example, a Timestamp is
// a string and a Struct is any object. The "plain" form is the object of fields that an ordinary
// message would have.
import { instantText, parseInstant } from '../calendar.ts'
import type { RecordCursor } from '../cursor.ts'
import { type Datum, type JsonKind, kindOf, Members } from '../datum.ts'
import type { Json, JsonObject } from '../json.ts'
import { compactInteger, scaledInteger, scaledText } from '../numbers.ts'
import { camelCase } from './link.ts'

export const ANY = 'google.protobuf.Any'
export const NULL_VALUE = 'google.protobuf.NullValue'

interface Form {
  /** Describes the expected JSON, for error messages. */
  readonly looks: string
  /**
   * Converts the plain form to the special form. Returns undefined if the value has none, such as a
   * timestamp in the year 10,000.
   */
  own(plain: JsonObject): Json | undefined
  plain(own: Datum): Members | undefined
  /** Whether the special form would be read as another value. */
  isLossy?(plain: JsonObject): boolean
}

const SECOND = 1_000_000_000n

const singleFieldForm = (field: string): Form => ({
  looks: 'its value',
  own: (plain) => plain.get(field),
  plain: (own) => new Members([field], [own]),
})

const TIMESTAMP: Form = {
  looks: 'a timestamp such as "2030-01-31T12:00:00Z"',
  own: (plain) => {
    const text = instantText(compactInteger(nanosOf(plain)), 9)
    return text === undefined ? undefined : `${trimFraction(text)}Z`
  },
  plain: (own) => {
    const count = typeof own === 'string' ? parseInstant(own, 9) : undefined
    if (count === undefined) return undefined
    return secondsAndNanos(BigInt(count), ((BigInt(count) % SECOND) + SECOND) % SECOND)
  },
}

const DURATION: Form = {
  looks: 'a duration in seconds such as "1.5s"',
  own: (plain) => `${trimFraction(scaledText(nanosOf(plain), 9))}s`,
  plain: (own) => {
    const count =
      typeof own === 'string' && own.endsWith('s') ? scaledInteger(own.slice(0, -1), 9) : undefined
    return count === undefined ? undefined : secondsAndNanos(count, count % SECOND)
  },
}

const LOSSY_PATH = /^$|[A-Z,]|_(?![a-z])/

const FIELD_MASK: Form = {
  looks: 'a comma-separated string of field paths',
  own: (plain) => {
    const paths = plain.get('paths')
    if (!Array.isArray(paths) || !paths.every((path) => typeof path === 'string')) return undefined
    return paths.map(camelCase).join(',')
  },
  plain: (own) => {
    if (typeof own !== 'string') return undefined
    const paths = own.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    return new Members(['paths'], [paths === '' ? [] : paths.split(',')])
  },
  // Only an underscore before a lowercase letter can be restored.
  isLossy: (plain) =>
    [plain.get('paths')].flat().some((path) => typeof path === 'string' && LOSSY_PATH.test(path)),
}

const VALUE_FIELDS: Readonly<Record<JsonKind, string>> = {
  null: 'null_value',
  boolean: 'bool_value',
  number: 'number_value',
  string: 'string_value',
  array: 'list_value',
  object: 'struct_value',
}

const VALUE: Form = {
  looks: 'any value',
  own: (plain) => [...plain.values()][0] ?? null,
  plain: (own) => new Members([VALUE_FIELDS[kindOf(own)]], [own]),
  // A number that is not finite is decoded as a string.
  isLossy: (plain) => plain.size === 0 || typeof plain.get('number_value') === 'string',
}

const WRAPPERS = [
  'Double',
  'Float',
  'Int64',
  'UInt64',
  'Int32',
  'UInt32',
  'Bool',
  'String',
  'Bytes',
]
const FORMS = new Map<string, Form>([
  ['google.protobuf.Timestamp', TIMESTAMP],
  ['google.protobuf.Duration', DURATION],
  ['google.protobuf.FieldMask', FIELD_MASK],
  ['google.protobuf.Value', VALUE],
  ['google.protobuf.Struct', singleFieldForm('fields')],
  ['google.protobuf.ListValue', singleFieldForm('values')],
  ...WRAPPERS.map((name) => [`google.protobuf.${name}Value`, singleFieldForm('value')] as const),
])

export function hasOwnForm(fullName: string): boolean {
  return FORMS.has(fullName) || fullName === ANY
}

/** With a cursor, reports a form that changes the value. */
export function ownForm(fullName: string, plain: JsonObject, cursor?: RecordCursor): Json {
  const form = FORMS.get(fullName)
  if (cursor !== undefined && form?.isLossy?.(plain)) cursor.reportLoss('has no exact JSON form')
  const own = form?.own(plain)
  return own === undefined ? plain : own
}

export function plainForm(fullName: string, datum: Datum, cursor: RecordCursor): Datum {
  const form = FORMS.get(fullName)
  if (form === undefined) return datum
  const isPlain = datum instanceof Members && !/\.(Value|Struct)$/.test(fullName)
  return isPlain ? datum : (form.plain(datum) ?? cursor.expected(form.looks, datum))
}

function nanosOf(plain: JsonObject): bigint {
  return (
    (scaledInteger(plain.get('seconds')) ?? 0n) * SECOND + (scaledInteger(plain.get('nanos')) ?? 0n)
  )
}

function secondsAndNanos(count: bigint, nanos: bigint): Members {
  return new Members(
    ['seconds', 'nanos'],
    [compactInteger((count - nanos) / SECOND), Number(nanos)],
  )
}

/** Removes trailing zeros, leaving 0, 3, 6 or 9 fractional digits. */
function trimFraction(text: string): string {
  return text.replace(/(\.0{9}|0{6}|0{3})$/, '')
}
