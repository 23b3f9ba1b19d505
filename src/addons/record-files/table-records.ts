// Converts each row of a table to a record whose value is a JSON object. An unnamed column is
// called column1, column2 and so on, by its position.
import type { ParsedField } from '../../client/records/record-json.ts'
import { excerpt, listOfNames, nameLike } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import { type FileRecord, NO_FIELD, NO_HEADERS, Utf8Field } from './file-record.ts'
import type { FormOption, RecordForm } from './form.ts'
import { JsonBytes } from './json-bytes.ts'
import type { RowRanges } from './row-ranges.ts'
import { CellWriter, checkedDigits, type ColumnType } from './table-cells.ts'
import type { TableLayout } from './table.ts'
import { TimeColumn } from './time-column.ts'

export interface RecordOptions {
  readonly form: RecordForm
  /** The types of the fields of the topic's schema, if it has one. */
  readonly schemaTypes: ReadonlyMap<string, ColumnType> | undefined
  /** Receives the names of the fields, before the first record. */
  readonly onColumns?: (names: readonly string[]) => void
}

const BRACES = Buffer.from('{}')
const PLUS = 0x2b

export class TableRecords {
  readonly #out = new JsonBytes()
  readonly #fields: readonly string[]
  readonly #writers: readonly CellWriter[]
  readonly #keyAt: number | undefined
  readonly #timeAt: number | undefined
  readonly #times: TimeColumn | undefined

  /** Throws ImportFormatError. */
  constructor(layout: TableLayout, { form, schemaTypes, onColumns }: RecordOptions) {
    this.#keyAt = indexesOf(layout, 'keyField', form)[0]
    this.#timeAt = indexesOf(layout, 'timestampField', form)[0]
    const numbers = indexesOf(layout, 'numbers', form)
    const booleans = indexesOf(layout, 'booleans', form)
    const timesAt = (i: number) => new TimeColumn(form, layout.dateOrderOf(i))
    this.#times = this.#timeAt === undefined ? undefined : timesAt(this.#timeAt)
    this.#fields = fieldNamesOf(layout, [...(schemaTypes?.keys() ?? [])])
    onColumns?.(this.#fields)
    this.#writers = this.#fields.map((name, i) => {
      const kind = numbers.includes(i) ? 'number' : booleans.includes(i) ? 'boolean' : undefined
      const inferred = schemaTypes?.get(name)
      // A schema would reject the field of an empty column that only separates the others.
      const isSpacer = layout.names[i] === '' && schemaTypes !== undefined
      const empty = inferred?.empty ?? (isSpacer ? 'omitted' : kind ? 'null' : 'text')
      // An integer or an instant of the schema is a number too, but has its own checks.
      const isNarrower = kind === 'number' && ['integer', 'instant'].includes(inferred?.kind ?? '')
      const own = isNarrower ? undefined : kind
      const type: ColumnType = { ...inferred, kind: own ?? inferred?.kind ?? 'text', empty }
      const style = { decimal: form.decimal, separator: layout.separator, times: () => timesAt(i) }
      return new CellWriter(name, type, style, this.#out)
    })
  }

  /** The row must have a cell for each column. Throws ImportFormatError. */
  recordOf(row: RowRanges): FileRecord {
    const out = this.#out
    const writers = this.#writers
    out.discard()
    out.copy(BRACES, 0, 1)
    let isFirst = true
    for (let i = 0; i < writers.length; i++) if (writers[i]!.write(row, i, isFirst)) isFirst = false
    out.copy(BRACES, 1, 2)
    const value = new Utf8Field(out.take(), true)
    const key = this.#keyAt === undefined ? NO_FIELD : this.#keyOf(row, this.#keyAt)
    const time = this.#times?.recordTime(row.text(this.#timeAt!))
    return {
      line: row.line,
      isText: true,
      key,
      value,
      headers: NO_HEADERS,
      partition: null,
      timestamp: time?.timestamp ?? 0,
      isRelative: time?.isRelative ?? true,
    }
  }

  #keyOf(row: RowRanges, i: number): ParsedField {
    row.trim(i)
    const start = row.starts[i]!
    const end = row.ends[i]!
    if (start === end) return NO_FIELD
    let at = start
    while (at < end && row.bytes[at] !== PLUS) at++
    if (at < end) checkedDigits(row.text(i), this.#fields[i]!)
    this.#out.copy(row.bytes, start, end)
    return new Utf8Field(this.#out.take(), false)
  }
}

/** A column gets the name of the schema's field that differs from its title just in case. */
function fieldNamesOf(layout: TableLayout, schemaFields: readonly string[]): string[] {
  const { names } = layout
  return names.map((title, i) => {
    if (title === '' && names.includes(`column${i + 1}`)) checkNamed(layout, `column${i + 1}`)
    const field = nameLike(title, schemaFields)
    return field !== undefined && nameLike(field, names) === title
      ? field
      : title || `column${i + 1}`
  })
}

function checkNamed({ line }: TableLayout, name: string): never {
  throw new ImportFormatError(`A column has no name, and ${name} is taken. Give it a name.`, line)
}

/** Returns the positions of the columns that an option names. */
function indexesOf(
  layout: TableLayout,
  option: FormOption & ('keyField' | 'timestampField' | 'numbers' | 'booleans'),
  form: RecordForm,
): number[] {
  const { line } = layout
  const names = fieldNamesOf(layout, [])
  return [form[option] ?? []].flat().map((name) => {
    const found = nameLike(name, names)
    if (found !== undefined) return names.indexOf(found)
    const known = listOfNames(names)
    throw new ImportFormatError(`The table has no column ${excerpt(name)}. It has ${known}.`, line)
  })
}
