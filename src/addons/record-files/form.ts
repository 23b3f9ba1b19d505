// The options that declare how a record file is read. seed.yaml has them as fields, and
// `samsa produce` as command-line options.

export const EXPORT_FORMATS = ['kaf', 'kafka-ui', 'redpanda-console'] as const
export const FORMATS = [
  'records',
  'values',
  'table',
  'lines',
  'kcat',
  'rpk',
  'avro',
  ...EXPORT_FORMATS,
] as const
export type Format = (typeof FORMATS)[number]

export const TIMESTAMP_UNITS = ['s', 'ms', 'us', 'ns'] as const
export type TimestampUnit = (typeof TIMESTAMP_UNITS)[number]
export const DATE_ORDERS = ['dmy', 'mdy'] as const
export type DateOrder = (typeof DATE_ORDERS)[number]
export const QUOTINGS = ['csv', 'none'] as const
export const EXTRA_ROWS = ['load', 'skip'] as const

export interface RecordForm {
  readonly format?: Format
  /** The field or column that is copied to the key. */
  readonly keyField?: string
  readonly timestampField?: string
  readonly timestampUnit?: TimestampUnit
  /** The columns of a table that are numbers. */
  readonly numbers?: readonly string[]
  readonly booleans?: readonly string[]
  /** The column names. Without `headerLine`, the table then has no header row. */
  readonly columns?: readonly string[]
  /** 0 means that the table has no header row. */
  readonly headerLine?: number
  readonly separator?: string
  /** With 'none', a quote in a table is text like any other character. */
  readonly quoting?: (typeof QUOTINGS)[number]
  /** What happens to rows that look like totals, notes or comments. By default, they are errors. */
  readonly extraRows?: (typeof EXTRA_ROWS)[number]
  readonly decimal?: '.' | ','
  /** Whether the day or the month comes first in a date such as 1/2/2026. */
  readonly dateOrder?: DateOrder
  readonly keySeparator?: string
  readonly encoding?: string
}

export type FormOption = keyof RecordForm

const WITH_FIELDS = ['values', 'table', 'avro'] as const

/** The formats to which each option applies. */
const APPLIES_TO: Readonly<Record<FormOption, readonly Format[]>> = {
  format: FORMATS,
  keyField: WITH_FIELDS,
  timestampField: WITH_FIELDS,
  timestampUnit: WITH_FIELDS,
  numbers: ['table'],
  booleans: ['table'],
  columns: ['table'],
  headerLine: ['table'],
  separator: ['table'],
  quoting: ['table'],
  extraRows: ['table'],
  decimal: ['table'],
  dateOrder: WITH_FIELDS,
  keySeparator: ['lines'],
  encoding: FORMATS.filter((format) => format !== 'avro'),
}

export function appliesTo(option: FormOption, format: Format): boolean {
  return APPLIES_TO[option].includes(format)
}

export const FORM_OPTIONS = Object.keys(APPLIES_TO) as readonly FormOption[]
export const LIST_OPTIONS: readonly FormOption[] = ['numbers', 'booleans', 'columns']

/**
 * Validates the options. `given` returns an option's values, of which only a list has several.
 * `reject` receives a sentence about the option's value.
 */
export function parseForm(
  given: (option: FormOption) => readonly string[] | undefined,
  reject: (option: FormOption, why: string) => never,
): RecordForm {
  const values: Partial<Record<FormOption, unknown>> = {}
  for (const option of FORM_OPTIONS) {
    const texts = given(option)
    if (texts === undefined) continue
    values[option] = LIST_OPTIONS.includes(option)
      ? texts
      : parseOption(option, texts[0]!, (expected) =>
          reject(option, `Invalid value '${texts[0]}': expected ${expected}.`),
        )
  }
  const form = values as RecordForm
  for (const option of Object.keys(form) as FormOption[]) {
    const formats = APPLIES_TO[option]
    if (!formats.includes(form.format ?? 'records')) {
      const names = formats.join(', ').replace(/, (?=\w+$)/, ' or ')
      reject(option, `This option requires the format ${names}.`)
    }
  }
  // In a table, these also apply to the time fields of a schema.
  for (const option of ['timestampUnit', 'dateOrder'] as const) {
    if (form[option] !== undefined && form.timestampField === undefined && form.format !== 'table')
      reject(option, 'This option requires a timestamp field.')
  }
  const both = form.booleans?.find((name) => form.numbers?.includes(name))
  if (both !== undefined) reject('booleans', `The column ${both} is also listed as a number.`)
  return form
}

/** Applies suggested options. The options of one format do not apply to another. */
export function withFix(form: RecordForm, fix: RecordForm): RecordForm {
  if (fix.format === undefined) return { ...form, ...fix }
  const { encoding } = form
  return encoding === undefined || fix.format === 'avro' ? fix : { encoding, ...fix }
}

function parseOption(option: FormOption, text: string, fail: (expected: string) => never): unknown {
  const oneOf = (choices: readonly string[]): string =>
    choices.includes(text) ? text : fail(`one of ${choices.join(', ')}`)
  switch (option) {
    case 'format':
      if (/^[ct]sv$/i.test(text)) fail('table, which reads CSV and TSV')
      if (/^(nd)?jsonl?$/i.test(text)) {
        fail('values if each JSON item is a value, or records if it has a "value" field')
      }
      return oneOf(FORMATS)
    case 'timestampUnit':
      return oneOf(TIMESTAMP_UNITS)
    case 'dateOrder':
      return oneOf(DATE_ORDERS)
    case 'quoting':
      return oneOf(QUOTINGS)
    case 'extraRows':
      return oneOf(EXTRA_ROWS)
    case 'decimal':
      return text === '.' || text === ',' ? text : fail("'.' or ','")
    case 'headerLine':
      return /^\d{1,4}$/.test(text) ? Number(text) : fail('a line number up to 9999, or 0 for none')
    case 'separator':
      if (separatorIn(text) === '\t') return '\t'
      return /^[^"\r\n]$/.test(text) ? text : fail('one character, or tab')
    case 'encoding':
      return encodingNamed(text) ?? fail('an encoding such as utf-8, windows-1252 or shift_jis')
    default:
      if (text === '') fail('at least one character')
      return option === 'keySeparator' ? separatorIn(text) : text
  }
}

/** A tab is hard to type in a shell, so it can be written as `tab` or `\t`. */
export function separatorIn(text: string): string {
  return text === 'tab' || text === '\\t' ? '\t' : text
}

function encodingNamed(label: string): string | undefined {
  try {
    return new TextDecoder(label.replace(/^latin-1$/i, 'latin1')).encoding
  } catch {
    return undefined
  }
}

/** Whether the file has nothing but the values, which the format lines would store unchanged. */
export function hasOnlyValues({ format, keyField }: RecordForm): boolean {
  return format === 'values' && keyField === undefined
}
