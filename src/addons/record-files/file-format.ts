// Detects whether a record file is JSON Lines, a JSON array or CSV.
//
// The name in keyField or timestampField is case-sensitive only if several fields match it.
import { type CsvHead, csvHeadIn } from './csv.ts'
import { ImportFormatError } from './fields.ts'

/** The number of bytes at the start of the file that are searched for the header row. */
export const HEADER_SEARCH_BYTES = 64 * 1024

const SAVE_AS_CSV = 'Save the table as "CSV UTF-8" and import that file.'
/** The first bytes of each format, in hexadecimal. */
const BINARY_FORMATS: readonly (readonly [magic: RegExp, description: string])[] = [
  [/^504b03/, `a spreadsheet workbook or a ZIP archive. ${SAVE_AS_CSV}`],
  [/^d0cf11e0/, `a Microsoft Office document. ${SAVE_AS_CSV}`],
  [/^5041523115/, 'a Parquet table. Convert it to CSV or JSON first.'],
  [/^1f8b/, 'compressed with gzip. Decompress it first.'],
  [/^28b52ffd/, 'compressed with zstd. Decompress it first.'],
  [/^425a683.314159265359/, 'compressed with bzip2. Decompress it first.'],
  [/^fd377a585a00/, 'compressed with xz. Decompress it first.'],
  [/^04224d18/, 'compressed with lz4. Decompress it first.'],
]

interface Layout {
  /** The header row, or undefined for JSON. */
  readonly head: CsvHead | undefined
  /**
   * Whether the JSON starts like an array of records. Callers must still check that nothing follows
   * the array, because a JSON Lines record can itself be an array. In a .jsonl or .ndjson file, the
   * `[` must also be followed by `{` or a line break, so the line [1, 2] is one record.
   */
  readonly mayBeArray: boolean
}

/** Throws ImportFormatError if the file starts like a common binary format. */
export function checkIsText(bytes: Uint8Array): void {
  const binary = describeBinary(bytes)
  if (binary !== undefined) throw new ImportFormatError(`The file is ${binary}`)
}

/** Names the binary format with which the bytes start, and says what to do with it. */
export function describeBinary(bytes: Uint8Array): string | undefined {
  const hex = Array.from(bytes.subarray(0, 10), (byte) => byte.toString(16).padStart(2, '0'))
  return BINARY_FORMATS.find(([magic]) => magic.test(hex.join('')))?.[1]
}

/** Detects the layout from the file's name and the start of its text. Throws ImportFormatError. */
export function layoutOf(name: string, beginning: string): Layout {
  const isTable = /\.(csv|tsv)$/i.test(name)
  const isJson = /\.(nd)?jsonl?$/i.test(name) || /^\s*[[{]/.test(beginning)
  const head = isTable || !isJson ? csvHeadIn(beginning) : undefined
  if (isTable && head === undefined) {
    throw new ImportFormatError(
      'The CSV file needs a header row with a column named "value".',
      undefined,
      { format: 'table' },
    )
  }
  const isNamedLines = /\.(jsonl|ndjson)$/i.test(name)
  const mayBeArray = (isNamedLines ? /^\s*\[ *[{\r\n]/ : /^\s*\[/).test(beginning)
  return { head, mayBeArray }
}
