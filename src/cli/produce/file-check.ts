// Checks and encodes a whole file before `samsa produce` sends it. Otherwise the records before an
// error would be sent twice when the user has corrected the file or the options.
import { printableLines } from '../../../base/printable.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { asBuffer } from '../../../protocol/records/binary.ts'
import { CopyError, type TopicCopy } from '../../addons/record-files/topic-copy.ts'
import type { TopicLimits } from '../../addons/seed/topic-limits.ts'
import { idPrefix } from '../../addons/registry/serde/wire.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import type { Encoders } from './encoders.ts'
import type { ReadOutcome } from './file-input.ts'
import type { InputRecord } from './sender.ts'
import type { Finish, Spool } from './spool.ts'
import { refusalOf } from './topic-limits.ts'

const PROGRESS_INTERVAL_MS = 2000

/** What is left to do for a record in the spool. */
const MARKS = {
  /** The value is the reason why the line is not sent. */
  error: 1,
  /** The key's hash is known only at the end of the dump. */
  unplaced: 2,
  /** The schema of the key or the value is registered after the check. */
  key: 4,
  value: 8,
} as const

export interface CheckOptions {
  readonly spool: Spool
  readonly encoders: Encoders
  readonly copy: TopicCopy
  readonly limits: TopicLimits
  readonly applyOptions: (record: ProducerRecord) => ProducerRecord
  /** Whether --partition replaces the partition of every record. */
  readonly hasFixedPartition: boolean
  /** With --json, a bad line is only skipped, unless the file is a dump that names its source. */
  readonly skipsBadLines: boolean
  readonly outcome: ReadOutcome
}

/**
 * Fills the spool. Rejects with StartFailure at the first record that could not be sent, or if the
 * rest cannot be read.
 */
export async function checkFile(
  context: CommandContext,
  batches: AsyncIterable<Iterable<InputRecord>>,
  options: CheckOptions,
): Promise<void> {
  const { clock } = context
  let count = 0
  let progressAt = clock.monotonic() + PROGRESS_INTERVAL_MS
  try {
    for await (const batch of batches) {
      count += checkBatch(batch, options, clock.now())
      if (clock.monotonic() < progressAt) continue
      progressAt = clock.monotonic() + PROGRESS_INTERVAL_MS
      context.error(`${count} records checked so far\n`)
    }
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    throw new StartFailure(`Nothing was sent. ${error.message}`, error.exitCode, error)
  }
}

/** Returns the number of records. */
function checkBatch(batch: Iterable<InputRecord>, options: CheckOptions, nowMs: number): number {
  const { spool, copy, limits, applyOptions, skipsBadLines } = options
  const { key: newKeys, value: newValues } = options.encoders.unregistered ?? {}
  let count = 0
  for (const { line, record: read } of batch) {
    if (read === undefined) continue
    count++
    const isStrict = !skipsBadLines || copy.isUsed
    if ('message' in read) {
      if (isStrict) throw refusal(line, read, options)
      spool.add(line, { timestamp: 0, key: null, value: Buffer.from(read.message) }, MARKS.error)
      continue
    }
    const record = applyOptions(read)
    const violation = isStrict ? refusalOf(record, limits, nowMs) : undefined
    if (violation !== undefined) throw refusal(line, new Error(violation), options)
    let marks = 'isUnplaced' in read && !options.hasFixedPartition ? MARKS.unplaced : 0
    if (newKeys?.hasJustEncoded(record.key)) marks |= MARKS.key
    if (newValues?.hasJustEncoded(record.value)) marks |= MARKS.value
    spool.add(line, record, marks)
  }
  return count
}

function refusal(line: number, problem: Error, { outcome }: CheckOptions): StartFailure {
  const hasAdvice = outcome.hasAdvice || problem instanceof CopyError
  const advice = hasAdvice ? '' : '\nTo skip such records, pipe the file into the command.'
  return new StartFailure(`Line ${line}: ${printableLines(problem.message)}${advice}`)
}

/**
 * Registers the file's new schemas, and returns the function that completes its marked records.
 * Rejects with StartFailure.
 */
export async function finisherOf({ encoders, copy }: CheckOptions): Promise<Finish> {
  const { key: newKeys, value: newValues } = encoders.unregistered ?? {}
  const keyPrefix = newKeys && idPrefix(await newKeys.register())
  const valuePrefix = newValues && idPrefix(await newValues.register())
  return (record, marks) => {
    if (marks & MARKS.error) return new Error(asBuffer(record.value!).toString())
    if (marks & MARKS.key) record.key!.set(keyPrefix!)
    if (marks & MARKS.value) record.value!.set(valuePrefix!)
    return marks & MARKS.unplaced ? { ...record, partition: copy.place(record.key!) } : record
  }
}
