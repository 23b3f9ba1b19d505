// Reads a file once before `samsa produce` sends it. Otherwise the records before an error
// would be sent twice when the user has corrected the file or the options.
import { printableLines } from '../../../base/printable.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { asBuffer } from '../../../protocol/records/binary.ts'
import type { RecordForm } from '../../addons/record-files/form.ts'
import { CopyError } from '../../addons/record-files/topic-copy.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { DeferredStop } from './deferred-stop.ts'
import { type FileInputOptions, fileRecords, type ReadOutcome } from './file-input.ts'
import { lineRecords } from './line-input.ts'
import { previewContext } from './old-timestamps.ts'
import { type TopicLimits, violationOf } from './topic-limits.ts'

const PROGRESS_INTERVAL_MS = 2000

/** JSON has no other way to write a zero byte, a schema ID header or a decoded part. */
const SIGNS_OF_SCHEMA = /\\u0000|"base64"|Schema"|_schema_id"/

const SOURCE_PARTITIONS = /"partitions"\s*:\s*(\d+)/g

/** Searching a line costs a fraction of parsing it. */
function mayChange(line: Uint8Array, partitions: number): boolean {
  const text = asBuffer(line).toString('latin1')
  if (!text.includes('"source"')) return false
  const differs = (match: RegExpExecArray) => Number(match[1]) !== partitions
  return SIGNS_OF_SCHEMA.test(text) || [...text.matchAll(SOURCE_PARTITIONS)].some(differs)
}

interface CheckOptions extends Pick<FileInputOptions, 'encoders' | 'copy' | 'lookUpSizeLimit'> {
  readonly lookUpLimits: () => Promise<TopicLimits>
  readonly applyOptions: (record: ProducerRecord) => ProducerRecord
  readonly outcome: ReadOutcome
}

/**
 * Rejects with StartFailure at the first record that could not be sent. Does nothing unless
 * standard input is a file. `form` is undefined for --json, whose lines are checked only if they
 * name their source and may have a schema or move.
 */
export async function checkFile(
  context: CommandContext,
  form: RecordForm | undefined,
  options: CheckOptions,
): Promise<void> {
  const preview = previewContext(context)
  if (preview === undefined) return
  const { applyOptions, outcome, copy } = options
  const limits = await options.lookUpLimits()
  // The key is a cell too, so half of the limit leaves room for it.
  const maxOmittedBytes = limits.maxBytes / 2
  const stop = new DeferredStop(preview)
  const batches = form
    ? fileRecords(preview, form, { ...options, stop, maxOmittedBytes })
    : lineRecords(preview, { json: true, 'key-separator': undefined }, options, (line) =>
        mayChange(line, limits.partitions),
      )
  const { clock } = context
  let count = 0
  let progressAt = clock.monotonic() + PROGRESS_INTERVAL_MS
  try {
    for await (const batch of batches) {
      const nowMs = clock.now()
      for (const { line, record } of batch) {
        if (record === undefined) continue
        if (form === undefined && !copy.isUsed) continue
        count++
        const problem =
          'message' in record ? record.message : violationOf(applyOptions(record), limits, nowMs)
        if (problem === undefined) continue
        const advice =
          outcome.hasAdvice || record instanceof CopyError
            ? ''
            : '\nTo skip such records, pipe the file into the command.'
        throw new StartFailure(`Line ${line}: ${printableLines(problem)}${advice}`)
      }
      if (clock.monotonic() < progressAt) continue
      progressAt = clock.monotonic() + PROGRESS_INTERVAL_MS
      context.error(`${count} records checked so far\n`)
    }
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    // Sending reports it.
    if (form === undefined && !copy.isUsed) return
    throw new StartFailure(`Nothing was sent. ${error.message}`, error.exitCode, error)
  }
}
