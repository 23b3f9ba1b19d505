// Streams the records of an import file, after detecting its encoding and whether it is JSON or
// CSV.
import { csvRecords } from '../../record-files/csv.ts'
import { ImportFormatError, isoDateIn, type ReadRecord } from '../../record-files/fields.ts'
import { BEGINNING_BYTES, formatOf, UNCLOSED_ARRAY } from '../../record-files/file-format.ts'
import { jsonRecords, JsonValues } from '../../record-files/json.ts'

/**
 * Yields the records of a file. If `isWhole` is set, each entry becomes a record's value. Throws
 * ImportFormatError, with the line number if one record is invalid.
 */
export async function* draftsIn(file: File, isWhole = false): AsyncGenerator<ReadRecord> {
  const bytes = new Uint8Array(await file.slice(0, BEGINNING_BYTES).arrayBuffer())
  const { encoding, head, mayBeArray } = formatOf(file.name, bytes)
  const options = { isWhole, parseDate: localDateIn }
  const parse =
    head === undefined
      ? jsonRecords(mayBeArray && (await isOneArray(file, encoding)), options)
      : csvRecords(head, options)
  let skipped = head?.end ?? 0
  for await (const piece of piecesOf(file, encoding)) {
    yield* parse(piece.slice(skipped), false)
    skipped = Math.max(0, skipped - piece.length)
  }
  yield* parse('', true)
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
    // cancel() rejects if the stream has failed. That is ignored, because read() has already thrown
    // the same error.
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

/** Returns whether nothing follows the file's first JSON array. */
async function isOneArray(file: File, encoding: string): Promise<boolean> {
  const values = new JsonValues(true)
  for await (const piece of piecesOf(file, encoding)) {
    Array.from(values.push(piece, false))
    if (values.state === 'more') return false
  }
  if (values.state === 'end') return true
  throw new ImportFormatError(UNCLOSED_ARRAY)
}

/**
 * Parses a date, or returns NaN. A date without a time zone uses the browser's zone, like all times
 * on the page.
 */
function localDateIn(text: string): number {
  const iso = isoDateIn(text)
  if (iso === undefined) {
    const hasMonth = /\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i.test(text)
    return hasMonth && /\b\d{4}\b/.test(text) ? Date.parse(text) : NaN
  }
  const exists = new Date(iso.slice(0, 10)).getUTCDate() === Number(iso.slice(8, 10))
  return exists ? Date.parse(iso) : NaN
}
