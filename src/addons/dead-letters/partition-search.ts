// Searches one partition of a target topic for proofs, and notes where records have been deleted.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs, DecodedRecord } from '../../../protocol/records/index.ts'
import { decodedParts } from '../../client/fetch/completed-fetch.ts'
import { type Client, EARLIEST, fetchBatches, hasCode, LATEST } from '../../client/index.ts'
import { type ConsumedRecord, listOffsets, type TopicMetadata } from '../../client/index.ts'
import { logEndOffsets } from '../../client/admin/log-end-offsets.ts'
import { proofIn } from './proof.ts'

type Inspect = (records: readonly DecodedRecord[]) => void

export interface SearchContext {
  readonly client: Client
  readonly codecs: Codecs
  readonly topic: TopicMetadata
  readonly signal: AbortSignal | undefined
  readonly onRecords: Inspect
}

const LIMITS = { maxWaitMs: 0, maxBytes: 1 << 20, partitionMaxBytes: 1 << 20, committed: false }

export class PartitionSearch {
  readonly #context: SearchContext
  readonly #partition: number
  readonly #start: number
  readonly #end: number
  /** The offsets from this one to the end have been searched. */
  #from: number
  /** The highest offset whose record was deleted or could not be read, or -1. */
  #lastMissing: number
  /**
   * The partitions of the dead letter topic that have had a dead letter from this log. Their later
   * dead letters cannot be from an earlier log.
   */
  readonly #witnessed = new Set<number>()

  private constructor(context: SearchContext, partition: number, start: number, end: number) {
    this.#context = context
    this.#partition = partition
    this.#start = start
    this.#end = end
    this.#from = end
    this.#lastMissing = start - 1
  }

  static async open(context: SearchContext, partition: number): Promise<PartitionSearch> {
    const { client, topic } = context
    const found = await Promise.all([
      listOffsets(client, topic.name!, [partition], EARLIEST),
      listOffsets(client, topic.name!, [partition], LATEST),
      // An earlier run's last write may still be waiting for its replicas.
      logEndOffsets(client, topic.name!, [partition]),
    ])
    const [start, replicated, appended] = found.map((offsets) => offsets.get(partition)!)
    return new PartitionSearch(context, partition, start!, Math.max(replicated!, appended!))
  }

  /** Whether the search has covered every offset after the failed record's, if that is known. */
  covers(letter: ConsumedRecord, failedOffset: number | null): boolean {
    if (this.#from <= this.#start) return true
    return (
      this.#witnessed.has(letter.partition) && failedOffset !== null && this.#from <= failedOffset
    )
  }

  /** Whether a record that was written after the failed one may be missing from the search. */
  hasGapAfter(failedOffset: number | null): boolean {
    return (
      this.#lastMissing > (failedOffset !== null && failedOffset < this.#end ? failedOffset : -1)
    )
  }

  /**
   * Extends the search until it covers `failedOffset`. A proof follows the record that failed, so
   * older records are skipped. That needs the failed record as a witness, because the offsets of a
   * recreated topic start again.
   */
  async cover(letter: ConsumedRecord, failedOffset: number | null): Promise<void> {
    const isInLog = failedOffset !== null && failedOffset >= this.#start && failedOffset < this.#end
    if (!isInLog) return this.#extendTo(this.#start)
    if (!this.#witnessed.has(letter.partition)) {
      await this.#read(failedOffset, failedOffset + 1, (records) => {
        const witness = records.find(({ offset }) => offset === failedOffset)
        if (witness !== undefined && isSameRecord(witness, letter))
          this.#witnessed.add(letter.partition)
      })
    }
    if (!this.#witnessed.has(letter.partition)) return this.#extendTo(this.#start)
    if (this.covers(letter, failedOffset)) return
    // Doubling the range keeps the searches few if the dead letters come in descending order.
    await this.#extendTo(Math.max(this.#start, Math.min(failedOffset, 2 * this.#from - this.#end)))
  }

  /** Passes every record of the partition to `inspect`, including those that were searched. */
  searchAll(inspect: Inspect): Promise<void> {
    this.#from = this.#end
    return this.#extendTo(this.#start, inspect)
  }

  async #extendTo(from: number, inspect?: Inspect): Promise<void> {
    await this.#read(from, this.#from, (records) => {
      this.#context.onRecords(records)
      inspect?.(records)
    })
    this.#from = Math.min(this.#from, from)
  }

  async #read(from: number, until: number, inspect: Inspect): Promise<void> {
    const { client, codecs, topic, signal } = this.#context
    const backoff = new Backoff(client.clock, { signal })
    const miss = (offset: number): void => {
      this.#lastMissing = Math.max(this.#lastMissing, offset)
    }
    try {
      for (let at = from; at < until;) {
        signal?.throwIfAborted()
        const wanted = new Map([[this.#partition, at]])
        const [fetched] = await fetchBatches(client, { topic, wanted }, LIMITS)
        const { bytes, highWatermark, logStartOffset } = fetched!
        const before = at
        if (logStartOffset > at) miss((at = logStartOffset) - 1)
        for (const { batch, records } of decodedParts(bytes, codecs)) {
          if (batch.baseOffset > at) miss(batch.baseOffset - 1)
          // Compaction has removed some of the batch's records.
          if (!batch.isControl && batch.recordCount <= batch.lastOffsetDelta) miss(batch.lastOffset)
          at = Math.max(at, batch.nextOffset)
          if (!batch.isControl) inspect(records)
        }
        if (at > before) backoff.succeeded()
        else if (highWatermark > at) miss((at = highWatermark) - 1)
        else if (backoff.failingMs >= client.requestTimeoutMs) miss((at = until) - 1)
        else await backoff.wait()
      }
    } catch (error) {
      if (!hasCode(error, errors.TOPIC_AUTHORIZATION_FAILED)) throw error
      miss(this.#end - 1)
      this.#from = this.#start
    }
  }
}

function isSameRecord(one: DecodedRecord, other: DecodedRecord): boolean {
  const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
    a === null || b === null ? a === b : Buffer.compare(a, b) === 0
  return (
    isSame(one.key, other.key) &&
    isSame(one.value, other.value) &&
    proofIn(one.headers) === proofIn(other.headers)
  )
}
