// Builds the records for a share group's dead letter topic (KIP-1191). Each rejected or
// undeliverable record produces one, with headers that give its origin and the cause. The original
// key and value are copied if the group's configuration asks for that.
import { buildBatch, type NewRecord } from '../../../protocol/records/builder.ts'
import { BatchView, nextBatch, RECORD_BATCH_OVERHEAD } from '../../../protocol/records/batch.ts'
import { decodeRecords } from '../../../protocol/records/decode.ts'
import type { Partition } from '../partition/partition.ts'
import { copyRead } from '../partition/shard-log.ts'
import type { DeadLetters, DeadLetterCause } from './share-partition.ts'

export interface DeadLetterSource extends DeadLetters {
  readonly groupId: string
  readonly topic: string
  readonly partition: number
}

/**
 * The broker, group and topic configuration that determines whether a dead letter topic can be
 * used.
 */
export interface DeadLetterTopic {
  readonly name: string
  readonly prefix: string
  readonly exists: boolean
  /** The topic's `errors.deadletterqueue.group.enable` setting. */
  readonly isEnabled: boolean
  readonly isCreated: boolean
}

/**
 * Returns an error message if the topic cannot be used for dead letters, and undefined otherwise.
 */
export function validateDeadLetterTopic(
  groupId: string,
  topic: DeadLetterTopic,
): string | undefined {
  const { name, prefix } = topic
  const of = `the dead letter topic '${name}' of share group '${groupId}'`
  if (name === '') return `share group '${groupId}' no longer has a dead letter topic configured`
  if (name.startsWith('__')) return `${of} must not start with __`
  if (topic.exists && !topic.isEnabled) {
    return (
      `${of} is not enabled for dead letters: set errors.deadletterqueue.group.enable=true on ` +
      'the topic'
    )
  }
  if (!topic.exists && !topic.isCreated) {
    return (
      `${of} does not exist: create it, ` +
      'or let the broker do so with errors.deadletterqueue.auto.create.topics.enable=true'
    )
  }
  if (!name.startsWith(prefix)) {
    return `${of} must start with '${prefix}' (errors.deadletterqueue.topic.name.prefix)`
  }
  return undefined
}

type OriginalRecord = Pick<NewRecord, 'key' | 'value'>

/** The keys and values, by offset, that could be read up to `lastOffset`. */
export interface OriginalBatch {
  readonly originals: ReadonlyMap<number, OriginalRecord>
  readonly lastOffset: number
  readonly isOutOfMemory?: boolean
}

const CAUSES: { readonly [Cause in DeadLetterCause]: string } = {
  rejected: 'Offset rejected by client.',
  'delivered too often': 'Offset delivery count exceeded the threshold.',
}

/** An upper bound on the size of a record without its key, value and headers. */
const RECORD_FRAME_BYTES = 64

/**
 * Builds one batch, starting at source offset `from`. It stays within `maxBytes` unless the first
 * record is too large even without its key and value. `next` is the first offset that is not
 * included.
 */
export function deadLetterBatch(
  source: DeadLetterSource,
  from: number,
  originals: ReadonlyMap<number, OriginalRecord>,
  limits: { readonly maxBytes: number; readonly now: number },
): { readonly bytes: Buffer; readonly next: number } {
  const records: NewRecord[] = []
  let size = RECORD_BATCH_OVERHEAD
  let next = from
  for (; next <= source.lastOffset; next++) {
    const headers = headersOf(source, next)
    const bare = RECORD_FRAME_BYTES + headers.reduce((sum, one) => sum + one.bytes, 0)
    const original = originals.get(next) ?? EMPTY_RECORD
    const copied = (original.key?.length ?? 0) + (original.value?.length ?? 0)
    // With the added headers, the record may exceed the topic's size limit. Its key and value are
    // then left out.
    const fits = RECORD_BATCH_OVERHEAD + bare + copied <= limits.maxBytes
    const bytes = fits ? bare + copied : bare
    if (records.length > 0 && size + bytes > limits.maxBytes) break
    records.push({ ...(fits ? original : EMPTY_RECORD), timestamp: limits.now, headers })
    size += bytes
  }
  return { bytes: buildBatch(records), next }
}

const EMPTY_RECORD: OriginalRecord = { key: null, value: null }

function headersOf(
  { topic, partition, groupId, deliveryCount, cause }: DeadLetterSource,
  offset: number,
): { readonly key: string; readonly value: Buffer; readonly bytes: number }[] {
  const headers = {
    '__dlq.errors.topic': topic,
    '__dlq.errors.partition': String(partition),
    '__dlq.errors.offset': String(offset),
    '__dlq.errors.group': groupId,
    '__dlq.errors.delivery.count': String(deliveryCount),
    '__dlq.errors.message': CAUSES[cause],
  }
  return Object.entries(headers).map(([key, text]) => {
    const value = Buffer.from(text)
    return { key, value, bytes: key.length + value.length + 10 }
  })
}

/** Reads the batch that contains `offset`. The result has no records if it cannot be read. */
export function readOriginals(partition: Partition, offset: number): OriginalBatch {
  const originals = new Map<number, OriginalRecord>()
  const { codecs, settings } = partition
  const bytes = partition.guardRead<Uint8Array>(
    () => {
      const { records } = partition.read({ ...ONE_BATCH, offset })
      return records === null ? EMPTY : copyRead(records)
    },
    () => EMPTY,
  )
  const size = nextBatch(bytes, 0, bytes.length)
  if (size === 0) return { originals, lastOffset: offset }
  const { isControl, lastOffset } = new BatchView(bytes, 0)
  const records = decodeRecords(bytes.subarray(0, size), codecs, settings.decompressedMaxBytes)
  if (isControl) return { originals, lastOffset }
  if (!Array.isArray(records)) {
    return { originals, lastOffset, isOutOfMemory: records.error === 'UNKNOWN_SERVER_ERROR' }
  }
  for (const { offset: at, key, value } of records) originals.set(at, { key, value })
  return { originals, lastOffset }
}

const EMPTY = new Uint8Array(0)
// A new leader's high watermark can still be below records that were already delivered.
const ONE_BATCH = { maxBytes: 1, minOneMessage: true, isolation: 'log_end' } as const
