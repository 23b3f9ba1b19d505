// The log of a coordinator's shard: records to batches and back. Appends are one uncompressed batch
// each; loading reads and decodes in slices of a few milliseconds, so that nothing else waits for
// it. What holds the bytes (a partition of an internal topic) is behind ShardLog, what they mean
// behind ShardCodec.
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { BatchView, nextBatch } from '../../../protocol/records/batch.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { decodeRecords } from '../../../protocol/records/decode.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'
import { endTxnMarker } from '../../../storage/producers/producers.ts'
import type { TxnMarker } from '../../../storage/producers/txn-marker.ts'
import type { AppendFailure, Appended, MachineLog } from '../machine/host.ts'

/** How the records of one machine lie in its log. */
export interface ShardCodec<Stored> {
  /** One batch of all that a decision wrote. */
  encode(records: readonly Stored[], timestampMs: number): Buffer
  /** null for what is of no concern to the machine. `producerId` is that of a transactional batch,
   * else -1. Throws MalformedFrame. */
  decode(key: Uint8Array, value: Uint8Array | null, producerId: number): Stored | null
  /** The end of a transaction that wrote to this log; absent where none does. */
  marker?(marker: TxnMarker): Stored
}

/** One partition of an internal topic, led by this broker. Implemented by the partition layer. */
export interface ShardLog {
  /** Appends one batch; stamps offsets and leader epoch in place, and copies the bytes. */
  append(batch: Buffer): Appended | AppendFailure
  /** Writes what was appended in this turn, so that it can be read. */
  flush(): void
  highWatermark(): number
  leaderEpoch(): number
  startOffset(): number
  /** The end of what can be read. */
  endOffset(): number
  /**
   * Whole batches, contiguous, from the one that holds `offset` on: at least one unless the log
   * ends there, and about `maxBytes`. The bytes may be borrowed until the next call.
   */
  read(offset: number, maxBytes: number): Uint8Array
}

export interface ShardLogOptions<Stored> {
  readonly log: ShardLog
  readonly codec: ShardCodec<Stored>
  readonly clock: Clock
  readonly codecs: Codecs
  /** Most bytes that a batch may decompress to. */
  readonly decompressedMaxBytes: number
  /** The log cannot be read: the shard stays unavailable. */
  failed(error: Error): void
}

const SLICE_MS = 5
const READ_BYTES = 64 * 1024

export function machineLog<Stored>(options: ShardLogOptions<Stored>): MachineLog<Stored> {
  const { log, codec, clock } = options
  return {
    append: (records) => log.append(codec.encode(records, clock.now())),
    highWatermark: () => log.highWatermark(),
    leaderEpoch: () => log.leaderEpoch(),
    replay(visit, done) {
      // A replay in the middle of a turn finds that turn's records too.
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
      // A new epoch starts its own replay.
      if (log.leaderEpoch() !== replay.epoch) return
      if (clock.monotonic() >= until) {
        const next = offset
        clock.endOfTurn(() => replaySlice(options, replay, next))
        return
      }
      const bytes = log.read(offset, READ_BYTES)
      const end = replayBatches(options, replay, bytes)
      if (end <= offset) throw new MalformedFrame(`no whole batch at offset ${offset}`)
      offset = end
    }
  } catch (error) {
    if (!isError(error)) throw error
    options.failed(error)
    return
  }
  replay.done(log.endOffset())
}

/** The offset after the last whole batch in `bytes`, -1 without one. */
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
    // Apache Kafka refuses records without a key there; nobody else writes them.
    if (key === null) continue
    const record = codec.decode(key, value, producerId)
    if (record !== null) replay.visit(record, offset)
  }
}
