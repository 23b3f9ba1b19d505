// Streams the records of an import file, after detecting its encoding and whether it is JSON or
// CSV.
import { csvHeadIn, csvRecords } from './import-csv.ts'
import { type RecordParser, type ReadRecord, ImportFormatError } from './import-fields.ts'
import { jsonRecords, JsonValues } from './import-json.ts'

/** The number of bytes at the start of the file that are searched for the header row. */
const BEGINNING_BYTES = 64 * 1024

/**
 * Yields the records of a file. If `isWhole` is set, each entry becomes a record's value. Throws
 * ImportFormatError, with the line number if one record is invalid.
 */
export async function* draftsIn(file: File, isWhole = false): AsyncGenerator<ReadRecord> {
  const bytes = new Uint8Array(await file.slice(0, BEGINNING_BYTES).arrayBuffer())
  if (bytes[0] === 0x50 && bytes[1] === 0x4b && bytes[2] === 3) {
    throw new ImportFormatError(
      'The file is a spreadsheet workbook or a ZIP archive. Save the table as "CSV UTF-8" and ' +
        'import that file.',
    )
  }
  const encoding = encodingOf(bytes)
  const beginning = new TextDecoder(encoding).decode(bytes)
  const isTable = /\.(csv|tsv)$/i.test(file.name)
  const head = isTable || !/^\s*[[{]/.test(beginning) ? csvHeadIn(beginning) : undefined
  let parse: RecordParser
  let skipped = 0
  if (head !== undefined && (isTable || !/\.(nd)?jsonl?$/i.test(file.name))) {
    parse = csvRecords(head, isWhole)
    skipped = head.end
  } else if (isTable) {
    throw new ImportFormatError('The CSV file needs a header row with a column named "value".')
  } else parse = jsonRecords({ isArray: await isOneArray(file, encoding, beginning), isWhole })
  for await (const piece of piecesOf(file, encoding)) {
    yield* parse(piece.slice(skipped), false)
    skipped = Math.max(0, skipped - piece.length)
  }
  yield* parse('', true)
}

/** Detects UTF-8 or UTF-16. Spreadsheets use UTF-16 when saving as "Unicode text". */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

/**
 * Yields the file's text in chunks. Throws ImportFormatError for legacy code pages, because they
 * cannot be told apart and a wrong guess would corrupt the text.
 */
async function* piecesOf(file: File, encoding: string): AsyncGenerator<string> {
  const reader = file.stream().getReader()
  const decoder = new TextDecoder(encoding, { fatal: true })
  try {
    for (let isDone = false; !isDone;) {
      const { value, done } = await reader.read()
      isDone = done
      yield decoded(decoder, value)
    }
  } finally {
    // If the stream has failed, the read above has already thrown the error.
    await reader.cancel().catch(() => undefined)
  }
}

function decoded(decoder: InstanceType<typeof TextDecoder>, bytes: Uint8Array | undefined): string {
  try {
    return decoder.decode(bytes, { stream: bytes !== undefined })
  } catch {
    throw new ImportFormatError(
      'The file is not valid UTF-8. Save it as "CSV UTF-8" or as Unicode text and try again.',
    )
  }
}

/**
 * Returns whether the file is a single array of records. Each line can also be an array, so this is
 * true only if nothing follows the first array. A .jsonl or .ndjson file with the single line [1,
 * 2] has one record.
 */
async function isOneArray(file: File, encoding: string, beginning: string): Promise<boolean> {
  const isNamedLines = /\.(jsonl|ndjson)$/i.test(file.name)
  if (!(isNamedLines ? /^\s*\[ *[{\r\n]/ : /^\s*\[/).test(beginning)) return false
  const values = new JsonValues(true)
  for await (const piece of piecesOf(file, encoding)) {
    Array.from(values.push(piece, false))
    if (values.state === 'more') return false
  }
  if (values.state === 'end') return true
  throw new ImportFormatError('The JSON array has no closing bracket. The file may be truncated.')
}
