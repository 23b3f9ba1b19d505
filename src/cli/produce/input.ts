// Reads the standard input of `samsa produce`. A file of records is checked as a whole first, and
// any other input is sent as it arrives.
import { StartFailure } from '../../../base/start-failure.ts'
import type { RecordForm } from '../../addons/record-files/form.ts'
import type { TopicLimits } from '../../addons/seed/topic-limits.ts'
import type { Client, Partitioner } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'
import { partitionCount, topicCopyOf } from './copy.ts'
import { DeferredStop } from './deferred-stop.ts'
import { type CheckOptions, checkFile, finisherOf } from './file-check.ts'
import { type FileInputOptions, fileRecords } from './file-input.ts'
import { lineRecords } from './line-input.ts'
import type { Batches } from './old-timestamps.ts'
import { withPlacedCopies } from './placed-copies.ts'
import type { Spool } from './spool.ts'

export interface Input extends Pick<CheckOptions, 'encoders' | 'applyOptions' | 'outcome'> {
  readonly client: Client
  readonly topic: string
  readonly form: RecordForm | undefined
  readonly options: {
    readonly json: boolean
    readonly raw: boolean
    readonly 'key-separator': string | undefined
    readonly 'schema-registry': string | undefined
    readonly partition: string | undefined
  }
  /** The hash that the user has declared for the keys of a dump. */
  readonly partitioner: Partitioner | undefined
  readonly lookUpLimits: () => Promise<TopicLimits>
}

/** Returns the records without the options of `applyOptions`. */
export function streamedRecords(
  context: CommandContext,
  input: Input,
  stop: DeferredStop,
): Batches {
  const copy = copyOf(context, input)
  const batches = recordsOf(context, input, { copy, stop })
  const mayMove =
    input.partitioner === undefined && (input.form !== undefined || input.options.json)
  return mayMove ? withPlacedCopies(batches, copy, context.clock) : batches
}

/**
 * Reads the file into the spool, and returns a function that yields its records, with the options
 * applied. Rejects with StartFailure, and has then changed nothing.
 */
export async function checkedRecords(
  context: CommandContext,
  input: Input,
  file: AsyncIterable<Uint8Array>,
  spool: Spool,
): Promise<() => Batches> {
  const { client, topic, form, options } = input
  const limits = await input.lookUpLimits()
  const isCounted = Number.isFinite(limits.partitions)
  const copy = copyOf(context, input, isCounted ? limits.partitions : undefined)
  // No row waits for more input, so Ctrl-C can end the process at once.
  const stopSignal = () => new Promise<never>(() => undefined)
  const reading = { ...context, input: () => file, stopSignal }
  const batches = recordsOf(reading, input, { copy, stop: new DeferredStop(reading) })
  const hasFixedPartition = options.partition !== undefined
  const check = { ...input, spool, copy, limits, hasFixedPartition, skipsBadLines: !form }
  await checkFile(context, batches, check)
  if (copy.isUsed && isCounted && (await partitionCount(client, topic)) !== limits.partitions) {
    throw new StartFailure(
      `Nothing was sent, because the partition count of ${topic} has changed. Run the command again.`,
    )
  }
  const finish = await finisherOf(check)
  return () => spool.batches(finish)
}

function copyOf(context: CommandContext, input: Input, partitions?: number) {
  const { client, topic, encoders, partitioner, options } = input
  const onMove = (text: string) => options.partition ?? context.error(notice(text))
  return topicCopyOf(client, {
    topic,
    encoders,
    isRaw: options.raw,
    partitioner,
    partitions,
    onMove,
  })
}

function recordsOf(
  context: CommandContext,
  { form, options, encoders, outcome, lookUpLimits }: Input,
  { copy, stop }: Pick<FileInputOptions, 'copy' | 'stop'>,
) {
  const lookUpSizeLimit = async () => (await lookUpLimits()).maxBatchBytes
  const reading = { encoders, outcome, lookUpSizeLimit, copy, stop }
  return form ? fileRecords(context, form, reading) : lineRecords(context, options, reading)
}
