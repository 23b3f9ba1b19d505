// Parses Samsa's own record format, in JSON or CSV. If a file is in another format, the error names
// the options that would read it.
import { closestMatch } from '../../../base/nearest.ts'
import type { RecordProblem } from '../../client/records/record-problem.ts'
import { type CsvHead, csvRecords } from './csv.ts'
import { downloadEntry, extraFieldsNotice, isDownload } from './downloads.ts'
import { dumpToolOf, objectIn, rpkEntry } from './dumps.ts'
import { type Entry, type Parser, type Warn, warningOnce } from './entry.ts'
import { isTotalWord } from './extra-rows.ts'
import { FIELDS, ImportFormatError, timestampWarning } from './fields.ts'
import type { RecordForm } from './form.ts'
import { exportFormatOf, exportReader } from './tool-exports.ts'
import { type FileRecord, recordOfEntry, recordOfJson } from './file-record.ts'
import { relativeMsIn, utcDateIn } from './record-time.ts'

/** Spreadsheets store a date as days since 1900, which would be read as a time in 1970. */
const SPREADSHEET_DAYS = /^[2-6]\d{4}$/
const REDPANDA_CONSOLE_COLUMNS = 'timestamp,partitionID,offset,key,value,'
const HEADER_ROW = /^[a-z_]\w*(?:[,;][a-z_][\w ]*)+$/i

/** Returns a function that reads one JSON record. It also accepts the records of other tools. */
export function ownJsonReader(
  warn: Warn,
): (text: string, line: number) => FileRecord | ImportFormatError {
  const readExport = exportReader(warn)
  const warnOnce = warningOnce(warn)
  const dumpedEntry = (text: string, line: number): Entry | ImportFormatError | undefined => {
    const format = exportFormatOf(text)
    if (format !== undefined) return readExport(format, text, line)
    if (dumpToolOf(text) === 'rpk') return rpkEntry(text, line)
    const item = objectIn(text)
    return isDownload(Object.keys(item)) ? downloadEntry(text, item, line, warnOnce) : undefined
  }
  let isFirst = true
  return (text, line) => {
    const record = recordOfJson(text, line)
    const wasFirst = isFirst
    isFirst = false
    if (!(record instanceof ImportFormatError)) return record
    const entry = dumpedEntry(text, line)
    if (entry !== undefined) {
      return entry instanceof ImportFormatError ? entry : recordOfEntry(entry)
    }
    // Dumps come first, because they also list their headers, but read base64 differently.
    const loose = recordOfJson(text, line, true)
    if (!(loose instanceof ImportFormatError)) return loose
    return wasFirst ? loose.with({ fix: likelyForm(text, loose.problem) ?? loose.fix }) : loose
  }
}

/** Returns the form that would read an item which Samsa's own format rejects with `problem`. */
export function likelyForm(
  text: string,
  problem: RecordProblem = 'invalid',
): RecordForm | undefined {
  if (problem === 'not-json') {
    if (/^\s*([[{`]|\/[/*])/.test(text)) return undefined
    if (HEADER_ROW.test(text)) return { format: 'table' }
    const keySeparator = /^[^\s|:,;]+(\|\|?|::?(?!\/\/)|\t)/.exec(text)?.[1]
    return { format: 'lines', ...(keySeparator !== undefined && { keySeparator }) }
  }
  const tool = dumpToolOf(text) ?? exportFormatOf(text)
  if (tool !== undefined) return { format: tool }
  if (isDownload(Object.keys(objectIn(text)))) return { format: 'records' }
  return problem === 'invalid' ? undefined : { format: 'values' }
}

/** Creates a parser for the whole text, whose first chunk must contain the header row. */
export function ownCsvParser(head: CsvHead, warn: Warn): Parser<FileRecord> {
  if (head.titles.join().startsWith(REDPANDA_CONSOLE_COLUMNS)) {
    throw new ImportFormatError(
      'This is a CSV export of Redpanda Console, which has replaced each comma in the records ' +
        'with a semicolon. Save the messages as JSON.',
      head.line,
    )
  }
  // The parser is lazy, so this is always the timestamp of the row that it yields next.
  let relativeMs: number | undefined
  const parseDate = (date: string): number => {
    relativeMs = relativeMsIn(date)
    return relativeMs === undefined ? utcDateIn(date) : 0
  }
  const parse = csvRecords(head, parseDate, warn)
  const extra = head.titles.filter((title) => title !== '' && !FIELDS.has(title.toLowerCase()))
  const unknown = isDownload(head.titles) ? undefined : extra[0]
  if (isDownload(head.titles)) warn(extraFieldsNotice(extra), head.line)
  // An export has the records of a topic exactly, however unlikely they look.
  const isExport = head.names.includes('offset')
  let skipped = head.end
  let total: FileRecord | undefined
  return function* (piece, isLast) {
    const text = piece.slice(skipped)
    skipped = 0
    for (const { draft, line } of parse(text, isLast)) {
      if (unknown !== undefined) throw unknownColumn(unknown, head.line)
      if (SPREADSHEET_DAYS.test(String(draft.timestamp))) {
        throw new ImportFormatError(
          `timestamp: ${draft.timestamp} looks like a spreadsheet's day number. Format the ` +
            'column as a date, such as 2026-12-24 18:00.',
          line,
        )
      }
      if (!isExport && timestampWarning(draft.timestamp ?? 0) !== undefined) {
        throw new ImportFormatError(
          `timestamp: ${draft.timestamp} does not look like epoch milliseconds. Write ` +
            'milliseconds, or a date such as 2026-12-24 18:00.',
          line,
        )
      }
      const { key, value } = draft
      const isTotal = value === null && key !== null && 'text' in key && isTotalWord(key.text)
      if (total !== undefined) yield total
      const record = {
        ...(recordOfEntry({ ...draft, line, timestamp: undefined }) as FileRecord),
        timestamp: relativeMs ?? draft.timestamp ?? 0,
        isRelative: relativeMs !== undefined || draft.timestamp === null,
      }
      total = isTotal && !isExport ? record : undefined
      if (total === undefined) yield record
      relativeMs = undefined
    }
    if (!isLast || total === undefined) return
    yield new ImportFormatError(
      'The last row looks like a total. It has no value, so it would be a tombstone. Remove the ' +
        'row, or move it up if it is a record.',
      total.line,
    )
  }
}

function unknownColumn(name: string, line: number): ImportFormatError {
  const near = closestMatch(name.toLowerCase(), [...FIELDS])
  const advice = near ? `Did you mean ${near}?` : `Expected one of ${[...FIELDS].join(', ')}.`
  return new ImportFormatError(
    `Unknown column "${name}". ${advice} In the table ` +
      'format, each row becomes a JSON object with all its columns.',
    line,
    { format: 'table' },
  )
}
