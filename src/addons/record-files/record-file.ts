// Reads a record file in any format, chunk by chunk. Seed folders, `samsa produce --format` and the
// console's import all use it.
import { markedEncoding } from '../../../base/file-text.ts'
import type * as Formats from '../registry/bundled-formats.ts'
import { DumpWatcher, isKcatDump } from './dump-detection.ts'
import { canDetectLayout, completeLines } from './early-layout.ts'
import { dumpToolOf, kcatEntry, rpkEntry } from './dumps.ts'
import type { Entry, Parser, Warn } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import { HEADER_SEARCH_BYTES, checkIsText, layoutOf } from './file-format.ts'
import { EXPORT_FORMATS, type RecordForm } from './form.ts'
import { detectTable } from './table-head.ts'
import { type TableOptions, TableReader } from './table.ts'
import { TimeColumn } from './time-column.ts'
import { textLines } from './text-lines.ts'
import { exportReader } from './tool-exports.ts'
import { jsonItems, type JsonLayout, startsAsOneArray, valueEntry } from './values.ts'
import { AvroBlocks, isAvroFile } from './avro-file.ts'
import { type FileRecord, recordOfEntry } from './file-record.ts'
import { likelyForm, ownCsvParser, ownJsonReader } from './own-format.ts'
import { chunkDecoder, fileEncoding } from './text-decoding.ts'

export interface ReadOptions extends TableOptions, Pick<JsonLayout, 'maxRecordBytes'> {
  /** The file's name, or an empty string for standard input. */
  readonly name: string
  /** Required for the format avro. */
  readonly formats:
    | Pick<typeof Formats, 'avroValues' | 'InvalidRecord' | 'InvalidSchema'>
    | undefined
}

/**
 * If the input is slow, the reader does not wait for a larger sample. If it was interrupted, the
 * reader returns the complete lines of the sample that it was still collecting.
 */
export type InputState = 'flowing' | 'slow' | 'interrupted'

/**
 * Takes the next chunk of a file and returns the records that the chunk completes. An invalid
 * record is returned as an error. If the rest cannot be read, it throws ImportFormatError.
 */
export type FileReader = (
  chunk: Buffer,
  isLast: boolean,
  state?: InputState,
) => Iterable<FileRecord | ImportFormatError>

/** The size of the chunks in which a file is parsed. It keeps the temporary strings small. */
const CHUNK_BYTES = HEADER_SEARCH_BYTES

export function fileReader(options: ReadOptions): FileReader {
  let beginning = Buffer.alloc(0)
  let read: FileReader | undefined
  return function* (chunk, isLast, state = 'flowing') {
    if (state === 'interrupted') {
      const held = read === undefined ? completeLines(beginning, options.form) : undefined
      if (held !== undefined) yield* fileReader(options)(held, true)
      return
    }
    let bytes = chunk
    if (read === undefined) {
      bytes = beginning.length === 0 ? chunk : Buffer.concat([beginning, chunk])
      if (!isLast && !canDetectLayout(bytes, options.form, state === 'slow'))
        return void (beginning = Buffer.from(bytes))
      const isEntireFile = isLast && bytes.length <= CHUNK_BYTES
      read =
        options.form.format === 'avro'
          ? avroReader(options)
          : textReader(bytes.subarray(0, CHUNK_BYTES), isEntireFile, options)
    }
    for (let at = 0; at === 0 || at < bytes.length; at += CHUNK_BYTES) {
      yield* read(bytes.subarray(at, at + CHUNK_BYTES), isLast && at + CHUNK_BYTES >= bytes.length)
    }
  }
}

function textReader(start: Buffer, isEntireFile: boolean, options: ReadOptions): FileReader {
  checkIsText(start)
  if (isAvroFile(start)) {
    throw new ImportFormatError('The file is an Avro container file.', undefined, {
      format: 'avro',
    })
  }
  const encoding = fileEncoding(start, options.form.encoding)
  const beginning = new TextDecoder(encoding).decode(start, { stream: true })
  const { format: declared = 'records' } = options.form
  const format = declared === 'records' && isKcatDump(beginning) ? 'kcat' : declared
  const isBinary = format === 'kcat' && encoding === 'utf-8'
  const form = { ...options.form, format }
  // Report a wrong encoding first, because advice about the header would quote garbled titles.
  if (format === 'table') Array.from(chunkDecoder(encoding)(start, isEntireFile))
  const fileStart = { beginning, isWhole: isEntireFile, isBinary }
  const read = utf8Reader(fileStart, { ...options, form })
  const decode = chunkDecoder(encoding)
  const isStoredWhole = ['values', 'lines', 'table'].includes(format)
  const watcher = isStoredWhole ? new DumpWatcher(options.warn) : undefined
  let skipped = isBinary && markedEncoding(start) === 'utf-8' ? 3 : 0
  return function* (chunk, isLast) {
    const pieces = isBinary ? [chunk.subarray(skipped)] : decode(chunk, isLast)
    skipped = 0
    for (const piece of pieces) {
      if (watcher?.isDone === false) watcher.push(piece.toString())
      yield* read(piece, false)
    }
    if (isLast) yield* read(Buffer.alloc(0), true)
  }
}

/** Returns a reader for whole UTF-8 characters, or for any bytes of a binary dump. */
function utf8Reader(start: FileStart, options: ReadOptions): FileReader {
  if (options.form.format !== 'table') {
    const parse = parserOf(start, options)
    return (bytes, isLast) => parse(bytes.toString(start.isBinary ? 'latin1' : 'utf8'), isLast)
  }
  const layout = detectTable(start, options.form, options.warn)
  if (layout instanceof ImportFormatError) throw layout
  const table = layout && new TableReader(layout, options)
  return (bytes, isLast) => table?.read(bytes, isLast) ?? []
}

interface FileStart {
  readonly beginning: string
  readonly isWhole: boolean
  readonly isBinary: boolean
}

function parserOf(start: FileStart, options: ReadOptions): Parser<FileRecord> {
  const { name, form, maxCharacters, maxRecordBytes, warn } = options
  const { beginning } = start
  if (form.format === 'records') {
    const { head, mayBeArray: isArray } = layoutOf(name, beginning)
    if (head !== undefined) return ownCsvParser(head, warn)
    return jsonItems(
      { isArray, maxCharacters, maxRecordBytes },
      withDataLossWarning(ownJsonReader(warn), 'rpk', warn),
    )
  }
  const parse = entryParser(start, options)
  const toRecord = recordConverter(form)
  return function* (piece, isLast) {
    for (const entry of parse(piece, isLast)) yield toRecord(entry)
  }
}

function entryParser(start: FileStart, options: ReadOptions): Parser {
  const { name, form, maxCharacters, maxRecordBytes, warn } = options
  const { beginning } = start
  if (form.format === 'lines') return textLines(form.keySeparator, maxCharacters)
  const isLineArray = /\.(jsonl|ndjson)$/i.test(name) && !layoutOf(name, beginning).mayBeArray
  const layout = {
    isArray: !isLineArray && startsAsOneArray(beginning),
    maxCharacters,
    maxRecordBytes,
  }
  if (form.format === 'rpk') return jsonItems(layout, withDataLossWarning(rpkEntry, 'rpk', warn))
  if (form.format === 'kcat') return kcatParser(layout, start.isBinary, warn)
  const exported = EXPORT_FORMATS.find((format) => format === form.format)
  if (exported !== undefined) {
    const read = exportReader(warn)
    return jsonItems(layout, (text, line) => read(exported, text, line))
  }
  let isFirst = true
  return jsonItems(layout, (text, line) => {
    const entry = valueEntry(text, line, form)
    const wasFirst = isFirst
    isFirst = false
    if (!wasFirst || !(entry instanceof ImportFormatError) || layout.isArray) return entry
    return entry.problem === 'not-json'
      ? entry.with({ fix: likelyForm(text, entry.problem) })
      : entry
  })
}

/** Skips kcat's status lines, which `2>&1` and `docker run -t` mix into a dump. */
function kcatParser(layout: JsonLayout, isBinary: boolean, warn: Warn): Parser {
  const read = withDataLossWarning((text, line) => kcatEntry(text, line, isBinary), 'jq', warn)
  const parse = jsonItems(layout, (text, line) => {
    if (!text.startsWith('% ')) return read(text, line)
    if (text.startsWith('% ERROR')) warn(`The dump may be incomplete. kcat printed: ${text}`, line)
    return undefined
  })
  return function* (piece, isLast) {
    for (const entry of parse(piece, isLast)) if (entry !== undefined) yield entry
  }
}

function recordConverter(
  form: RecordForm,
): (entry: Entry | ImportFormatError) => FileRecord | ImportFormatError {
  const times = form.timestampField === undefined ? undefined : new TimeColumn(form)
  const timeIn = times && ((written: string | undefined) => times.recordTime(written))
  return (entry) => (entry instanceof ImportFormatError ? entry : recordOfEntry(entry, timeIn))
}

/** Both tools print U+FFFD in place of bytes that are not UTF-8. Only rpk escapes it. */
function withDataLossWarning<Item>(
  read: (text: string, line: number) => Item,
  tool: 'rpk' | 'jq',
  warn: Warn,
): typeof read {
  let hasWarned = false
  return (text, line) => {
    const sign = tool === 'rpk' ? /[^\\]\\ufffd/ : /\uFFFD|\xEF\xBF\xBD/
    if (!hasWarned && sign.test(text) && (tool === 'jq' || dumpToolOf(text) === 'rpk')) {
      hasWarned = true
      warn(
        `The dump has lost binary data, which ${tool} replaces with \\ufffd. Use 'samsa export' ` +
          "or the unchanged output of 'kcat -J' to keep it.",
        line,
      )
    }
    return read(text, line)
  }
}

function avroReader({ form, formats }: ReadOptions): FileReader {
  const blocks = new AvroBlocks()
  const { avroValues, InvalidRecord, InvalidSchema } = formats!
  let decode: ReturnType<typeof avroValues> | undefined
  let line = 0
  const toRecord = recordConverter(form)
  return function* (chunk, isLast) {
    try {
      for (const { schema, count, bytes: block } of blocks.push(chunk, isLast)) {
        decode ??= avroValues(schema)
        for (const { json, bytes } of decode(block, count)) {
          const record = toRecord(valueEntry(json, ++line, form))
          yield record instanceof ImportFormatError
            ? record
            : { ...record, avro: { schema, bytes } }
        }
      }
    } catch (error) {
      if (!(error instanceof InvalidRecord || error instanceof InvalidSchema)) throw error
      throw new ImportFormatError(`Cannot read the Avro file. ${error.message}`, line + 1)
    }
  }
}
