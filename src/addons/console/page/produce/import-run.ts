// Runs an import in chunks, because the file may not fit into memory. It tracks which records have
// been written, so that an interrupted import can resume.
//
// A rejected record stops only its partition.
import { timestampWarning } from '../../../record-files/fields.ts'
import type { RecordDraft, WriteResult } from '../../contract.ts'
import { type ImportSource, recordsIn } from './import-upload.ts'
import { NoResponseError } from '../no-response.ts'

/** A summary of the file, computed before anything is written. */
export interface FileSummary {
  readonly total: number
  /** A hash of the records, which distinguishes this file from another one with the same name. */
  readonly mark: number
  readonly notices: readonly string[]
  /** Whether the first record names its source. */
  readonly isCopy: boolean
  /** The smallest timestamp, or Infinity if no record has one. */
  readonly oldest: number
  /** A warning about the first timestamp that was probably not meant as milliseconds. */
  readonly timestampWarning: string | undefined
}

/** The progress of an import. Record indexes start at 0. */
export interface Progress {
  readonly mark: number
  /** The index of the first record that has never been sent. */
  readonly next: number
  /** The indexes below `next` of the records that have not been acknowledged. */
  readonly left: readonly number[]
  /** The number of records in `left` that may have been written anyway. */
  readonly unsure: number
  /** The number of records that the user chose to skip. */
  readonly leftOut: number
  /**
   * The index of the record that the broker rejected, for example as too large. It is null if no
   * particular record caused a failure.
   */
  readonly rejected: number | null
}

export interface ImportOptions extends ImportSource {
  /** By default, only records that name their source keep their partitions. */
  readonly keepsPartitions: boolean | undefined
  /** If true, records get the current time instead of the timestamps in the file. */
  readonly isRetimed?: boolean
  readonly signal: AbortSignal
  /** Writes records. Rejects with NoResponseError if the outcome is unknown. */
  readonly write: (records: readonly RecordDraft[]) => Promise<WriteResult>
  /**
   * Saves the progress. It is called before and after each chunk, because the page can be closed at
   * any time.
   */
  readonly keep: (progress: Progress) => void
}

const MAX_RECORDS = 2000
const MAX_CHARACTERS = 4_000_000
const MAX_NOTICES = 20
const RECORDS_PER_PROGRESS = 10_000

/** Reads the whole file, so that an invalid line is reported before anything is written. */
export async function summarizeFile(
  source: ImportSource,
  signal: AbortSignal,
  onProgress?: (records: number) => void,
): Promise<FileSummary> {
  const notices: string[] = []
  const notify = (notice: string): void => {
    if (notices.length < MAX_NOTICES) notices.push(notice)
    else notices[MAX_NOTICES] = 'Further notices are not shown.'
  }
  let total = 0
  let mark = 0
  let isCopy: boolean | undefined
  let oldest = Infinity
  let warning: string | undefined
  for await (const record of recordsIn(source, notify)) {
    signal.throwIfAborted()
    isCopy ??= record.isCopy === true
    if (++total % RECORDS_PER_PROGRESS === 0) onProgress?.(total)
    oldest = Math.min(oldest, record.draft.timestamp ?? Infinity)
    const doubt = warning === undefined ? timestampWarning(record.draft.timestamp ?? 0) : undefined
    if (doubt !== undefined) warning = `Line ${record.line}: ${doubt}`
    const text = JSON.stringify(
      record.isRelative ? { ...record.draft, timestamp: null } : record.draft,
    )
    for (let i = 0; i < text.length; i++) mark = Math.imul(mark ^ text.charCodeAt(i), 16_777_619)
  }
  return { total, mark, oldest, timestampWarning: warning, notices, isCopy: isCopy === true }
}

export function initialProgress({ mark }: FileSummary): Progress {
  return { mark, next: 0, left: [], unsure: 0, leftOut: 0, rejected: null }
}

export function writtenIn({ next, left, leftOut }: Progress): number {
  return next - left.length - leftOut
}

export function withoutRejected(progress: Progress): Progress {
  const left = progress.left.filter((index) => index !== progress.rejected)
  return { ...progress, left, leftOut: progress.leftOut + 1, rejected: null }
}

/**
 * Sends the records that are still pending in `from`: those listed in `left`, and those from `next`
 * onward. Rejects with the message of the first failure.
 */
export async function runImport(options: ImportOptions, from: Progress): Promise<void> {
  const again = new Set(from.left)
  let progress = from
  let chunk = new Map<number, RecordDraft>()
  let index = -1
  let characters = 0
  options.keep(progress)
  for await (const { draft, isCopy } of recordsIn(options)) {
    if (options.signal.aborted) return
    if (++index < from.next && !again.has(index)) continue
    const partition = (options.keepsPartitions ?? isCopy) ? draft.partition : null
    const timestamp = options.isRetimed === true ? null : draft.timestamp
    chunk.set(index, { ...draft, partition, timestamp })
    characters += lengthOf(draft)
    if (chunk.size < MAX_RECORDS && characters < MAX_CHARACTERS) continue
    progress = await send(options, progress, chunk)
    chunk = new Map()
    characters = 0
  }
  if (chunk.size > 0) await send(options, progress, chunk)
}

async function send(
  { write, keep }: ImportOptions,
  before: Progress,
  chunk: ReadonlyMap<number, RecordDraft>,
): Promise<Progress> {
  const indexes = [...chunk.keys()]
  const others = before.left.filter((index) => !chunk.has(index))
  const sent = { ...before, next: Math.max(before.next, indexes.at(-1)! + 1), rejected: null }
  keep({ ...sent, left: [...indexes, ...others], unsure: indexes.length })
  const { left, failure } = await write([...chunk.values()]).catch((error: unknown) => {
    if (!(error instanceof NoResponseError)) keep(before)
    throw error
  })
  const rejected = failure?.isOfRecord === true ? indexes[failure.index]! : null
  const unwritten = [...left.map((at) => indexes[at]!), ...others]
  const after = { ...sent, left: unwritten, unsure: failure?.unsure ?? 0, rejected }
  keep(after)
  if (failure === null) return after
  throw new Error(
    `${rejected === null ? '' : `Record ${rejected + 1} was rejected. `}${failure.error}`,
  )
}

function lengthOf({ key, value, headers }: RecordDraft): number {
  return [key, value, ...headers.map(([, content]) => content)].reduce((sum, content) => {
    if (content === null) return sum
    return sum + ('text' in content ? content.text : content.base64).length
  }, 0)
}
