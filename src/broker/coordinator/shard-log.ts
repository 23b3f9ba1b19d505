// Connects a coordinator shard to its log. Each append is one uncompressed batch. Loading reads and
// decodes in slices of a few milliseconds, so that it does not block the event loop. ShardLog
// stores the bytes (in a partition of an internal topic), and ShardCodec converts between bytes and
// records.
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { BatchView, nextBatch } from '../../../protocol/records/batch.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { decodeRecords } from '../../../protocol/records/decode.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'
import { endTxnMarker } from '../../../storage/producers/producers.ts'
import type { TxnMarker } from '../../../storage/producers/txn-marker.ts'
import type { AppendFailure, Appended, Replication, StateMachineLog } from '../machine/host.ts'

/** Encodes and decodes the records of one state machine. */
export interface ShardCodec<Stored> {
  /** Encodes all records of one coordinator operation as a single batch. */
  encode(records: readonly Stored[], timestampMs: number): Buffer
  /**
   * Decodes a record, or returns null if the state machine ignores it. `producerId` is the producer
   * id of a transactional batch, and -1 otherwise. Throws MalformedFrame if the bytes are invalid.
   */
  decode(key: Uint8Array, value: Uint8Array | null, producerId: number): Stored | null
  /**
   * Converts a transaction marker to a record. Omitted for logs that transactions do not write to.
   */
  marker?(marker: TxnMarker): Stored
}

/**
 * A partition of an internal topic that this broker leads. The partition layer implements this
 * interface.
 */
export interface ShardLog {
  /** Appends one batch. Sets its offsets and leader epoch in place, and copies the bytes. */
  append(batch: Buffer): Appended | AppendFailure
  /** Writes the batches appended during this tick, so that they can be read. */
  flush(): void
  highWatermark(): number
  leaderEpoch(): number
  replication(): Replication
  startOffset(): number
  /** Returns the offset after the last readable record. */
  endOffset(): number
  /**
   * Reads about `maxBytes` of whole, consecutive batches, starting with the batch that contains
   * `offset`. Returns at least one batch unless the log ends there. The bytes may only be valid
   * until the next call.
   */
  read(offset: number, maxBytes: number): Uint8Array
}

export interface ShardLogOptions<Stored> {
  readonly log: ShardLog
  readonly codec: ShardCodec<Stored>
  readonly clock: Clock
  readonly codecs: Codecs
  /** The maximum decompressed size of a batch, in bytes. */
  readonly decompressedMaxBytes: number
  /** Called if the log cannot be read. The shard then stays unavailable. */
  failed(error: Error): void
}

const SLICE_MS = 5
const READ_BYTES = 64 * 1024

export function machineLog<Stored>(options: ShardLogOptions<Stored>): StateMachineLog<Stored> {
  const { log, codec, clock } = options
  return {
    append: (records) => log.append(codec.encode(records, clock.now())),
    highWatermark: () => log.highWatermark(),
    leaderEpoch: () => log.leaderEpoch(),
    replication: () => log.replication(),
    replay(visit, done) {
      // Flush first, so that a replay that starts in the middle of a tick also sees that tick's
      // records.
      log.flush()
      replaySlice(options, { visit, done, epoch: log.leaderEpoch() }, log.startOffset())
    },
  }
}

interface Replay<Stored> {
  visit(record: Stored, offset: number): void
  done(endOffset: number): void
  readonly epoch: number
}

function replaySlice<Stored>(
  options: ShardLogOptions<Stored>,
  replay: Replay<Stored>,
  from: number,
): void {
  const { log, clock } = options
  const until = clock.monotonic() + SLICE_MS
  let offset = from
  try {
    while (offset < log.endOffset()) {
      // A new leader epoch starts its own replay, so this one can stop.
      if (log.leaderEpoch() !== replay.epoch) return
      if (clock.monotonic() >= until) {
        const next = offset
        clock.endOfTurn(() => replaySlice(options, replay, next))
        return
      }
      const bytes = log.read(offset, READ_BYTES)
      const end = replayBatches(options, replay, bytes)
      if (end <= offset) throw new MalformedFrame(`no complete record batch at offset ${offset}`)
      offset = end
    }
  } catch (error) {
    if (!isError(error)) throw error
    options.failed(error)
    return
  }
  replay.done(log.endOffset())
}

/**
 * Replays the whole batches in `bytes`. Returns the offset after the last one, or -1 if there is
 * none.
 */
function replayBatches<Stored>(
  options: ShardLogOptions<Stored>,
  replay: Replay<Stored>,
  bytes: Uint8Array,
): number {
  let end = -1
  for (let at = 0; at < bytes.length;) {
    const size = nextBatch(bytes, at, bytes.length)
    if (size <= 0) break
    const batch = new BatchView(bytes, at)
    replayBatch(options, replay, batch)
    end = batch.baseOffset + batch.lastOffsetDelta + 1
    at += size
  }
  return end
}

function replayBatch<Stored>(
  options: ShardLogOptions<Stored>,
  replay: Replay<Stored>,
  batch: BatchView,
): void {
  const { codec, codecs, decompressedMaxBytes } = options
  if (batch.isControl) {
    const end = endTxnMarker(batch)
    if (end === undefined || codec.marker === undefined) return
    const { producerId, producerEpoch } = batch
    const { isAbort, coordinatorEpoch } = end
    const marker = { producerId, producerEpoch, coordinatorEpoch, isCommit: !isAbort }
    return replay.visit(codec.marker(marker), batch.baseOffset)
  }
  const producerId = batch.isTransactional ? batch.producerId : -1
  const bytes = batch.buffer.subarray(batch.start, batch.end)
  const records = decodeRecords(bytes, codecs, decompressedMaxBytes)
  if (!Array.isArray(records)) throw new MalformedFrame(records.reason)
  for (const { key, value, offset } of records) {
    // Coordinators never write records without a key, and Apache Kafka rejects them in these
    // topics.
    if (key === null) continue
    const record = codec.decode(key, value, producerId)
    if (record !== null) replay.visit(record, offset)
  }
}
