// The options of `samsa produce` that declare the format of its input.
import {
  type FormOption,
  LIST_OPTIONS,
  parseForm,
  type RecordForm,
} from '../../addons/record-files/form.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { shellWord } from '../shared/hints.ts'

const text = <Value extends string>(value: Value, doc: string) =>
  ({ type: 'string', value, doc }) as const

export const FORMAT_OPTIONS = {
  format: {
    ...text(
      'FORMAT',
      'Read the input as values (each JSON item is a value), table (CSV or TSV), lines, ' +
        'records (an export or any dump), kcat, rpk, kaf, kafka-ui or redpanda-console (their JSON ' +
        'output), or avro (a container file)',
    ),
    heading: 'Tables and other files',
    brief:
      'Read table (CSV or TSV), values (JSON), lines, avro, records, kcat, rpk, kaf, kafka-ui or redpanda-console',
  },
  'key-field': {
    ...text('NAME', 'values, table, avro, --generate: Copy this field to the key'),
    brief: 'Copy this field to the key (also with --generate)',
  },
  'timestamp-field': {
    ...text('NAME', 'values, table, avro: Take the timestamp from this field'),
    brief: 'Take the timestamp from this field',
  },
  'timestamp-unit': {
    ...text(
      'UNIT',
      "Read that field, and a table's time fields, as epoch s, ms, us or ns (default: ms or a date)",
    ),
    brief: 'Read epoch times as s, ms (default), us or ns',
  },
  numbers: {
    ...text('NAME,...', 'table: Send these columns as numbers (default: as text)'),
    brief: 'Send these columns as numbers (default: as text)',
  },
  booleans: {
    ...text('NAME,...', 'table: Send these columns as true or false'),
    brief: 'Send these columns as true or false',
  },
  columns: {
    ...text('NAME,...', 'table: Name the columns of a table that has no header row'),
    brief: 'Name the columns if there is no header row',
  },
  'header-line': {
    ...text('N', 'table: Read the header row from line N, or 0 for none (default: detected)'),
    brief: 'Read the header row from line N, or 0 for none',
  },
  separator: {
    ...text('CHAR', 'table: Split the columns at CHAR, or at tab (default: detected)'),
    brief: 'Split the columns at CHAR, or tab (default: detected)',
  },
  quoting: {
    ...text('MODE', 'table: Read quotes as in csv, or as text with none (default: csv)'),
    brief: 'Read quotes as in csv (default), or as text with none',
  },
  'extra-rows': {
    ...text(
      'ACTION',
      'table: Handle totals, notes and # comments with load or skip (default: reject them)',
    ),
    brief: 'Totals and notes: load or skip (default: reject)',
  },
  decimal: {
    ...text('CHAR', 'table: Read numbers with this decimal separator, a period or a comma'),
    brief: 'Use this decimal separator, a period or a comma',
  },
  'date-order': {
    ...text(
      'ORDER',
      'values, table, avro: Read dates such as 1/2/2026 as dmy or mdy (default: detected)',
    ),
    brief: 'Read 1/2/2026 as dmy or mdy (default: detected)',
  },
  encoding: {
    ...text(
      'NAME',
      'With --format, decode the input, as in windows-1252 (default: UTF-8, or by its byte order mark)',
    ),
    brief: 'With --format, decode from NAME (default: UTF-8)',
  },
} as const

type Options = Readonly<Record<keyof typeof FORMAT_OPTIONS | 'key-separator', string | undefined>>

/** Returns undefined without --format. Throws StartFailure. */
export function formOf(options: Options & { readonly json: boolean }): RecordForm | undefined {
  if (options.format === undefined) {
    const stray = Object.keys(FORMAT_OPTIONS).find(
      (name) => options[name as keyof Options] !== undefined,
    )
    if (stray === undefined) return undefined
    const keys = stray === 'separator' ? ' To split lines into key and value, pass -k.' : ''
    throw usageFailure(
      `--${stray} requires --format, such as --format table, values or lines.${keys}`,
    )
  }
  if (options.json) throw usageFailure('Cannot use --json with --format. Remove --json.')
  return parseForm(
    (option) => {
      const value = options[nameOf(option)]
      if (value === undefined) return undefined
      return LIST_OPTIONS.includes(option) ? value.split(',').map((name) => name.trim()) : [value]
    },
    (option, why) => {
      throw usageFailure(`--${nameOf(option)}: ${why}`)
    },
  )
}

/** Returns a sentence, after a space, that names the options of each fix. */
export function optionsAdvice(...fixes: readonly (RecordForm | undefined)[]): string {
  const choices = fixes.filter((fix) => fix !== undefined).map(optionsOf)
  return choices.length === 0
    ? ''
    : ` If this describes the input, pass: ${choices.join('\nOr pass: ')}`
}

function optionsOf(fix: RecordForm): string {
  const words = Object.entries(fix).map(([option, value]) => {
    return `--${nameOf(option as FormOption)} ${value === '\t' ? 'tab' : shellWord(String(value))}`
  })
  return words.join(' ')
}

function nameOf(option: FormOption): keyof Options {
  return option.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`) as keyof Options
}
