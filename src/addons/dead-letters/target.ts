// A topic that receives dead letters. It knows which of them it has, and where the others go.
import type { Codecs } from '../../../protocol/records/index.ts'
import type { Client, ConsumedRecord, Partitioner, TopicMetadata } from '../../client/index.ts'
import { KeyPlacement } from '../record-files/key-placement.ts'
import type { Origin } from './headers.ts'
import { OffsetSet } from './offset-set.ts'
import { PartitionSearch, type SearchContext } from './partition-search.ts'
import { provenLetter } from './proof.ts'

/** 'unknown' means that the proof may have been deleted, or cannot be read. */
export type Status = 'new' | 'sent' | 'unknown'

export interface TargetOptions {
  readonly client: Client
  readonly codecs: Codecs
  /** The dead letter topic, as its proofs name it. */
  readonly proofId: string
  readonly partitioner: Partitioner | undefined
  readonly signal: AbortSignal | undefined
  readonly onSearched: (count: number) => void
}

export class Target {
  readonly name: string
  readonly partitionCount: number
  readonly isCompacted: boolean
  readonly #context: SearchContext
  readonly #proven = new OffsetSet()
  readonly #searches = new Map<number, PartitionSearch>()
  readonly #placement: KeyPlacement
  /** Whether any partition has a gap. Undefined until all have been searched. */
  #hasGap: boolean | undefined

  constructor(topic: TopicMetadata, isCompacted: boolean, options: TargetOptions) {
    this.isCompacted = isCompacted
    this.name = topic.name!
    this.partitionCount = topic.partitions.length
    this.#placement = new KeyPlacement(options.partitioner)
    this.#context = {
      ...options,
      topic,
      onRecords: (records) => {
        for (const { headers } of records) {
          const letter = headers.length === 0 ? undefined : provenLetter(options.proofId, headers)
          if (letter !== undefined) this.#proven.add(letter)
        }
        options.onSearched(records.length)
      },
    }
  }

  /** Returns undefined if `search` must run first. */
  statusOf(letter: ConsumedRecord, origin: Origin | undefined): Status | undefined {
    const partition = this.#ownPartition(origin)
    const search = partition === null ? undefined : this.#searches.get(partition)
    const { offset = null } = origin ?? {}
    const isSearched =
      partition === null ? this.#hasGap !== undefined : search?.covers(letter, offset)
    if (!isSearched) return undefined
    if (this.#proven.has(letter)) return 'sent'
    return (search?.hasGapAfter(offset) ?? this.#hasGap) ? 'unknown' : 'new'
  }

  /** Reads the records among which the proof of this dead letter would be. */
  async search(letter: ConsumedRecord, origin: Origin | undefined): Promise<Status> {
    const own = this.#ownPartition(origin)
    if (own === null) await this.#searchAll()
    else await (await this.#searchOf(own)).cover(letter, origin!.offset)
    return this.statusOf(letter, origin)!
  }

  /**
   * Returns the partition that the record came from, or else the one in which this topic has its
   * key. Returns undefined if no hash explains the topic's keys. Call `search` first.
   */
  partitionOf(letter: ConsumedRecord, origin: Origin | undefined): number | undefined {
    const { partitionCount } = this
    const own = this.#ownPartition(origin)
    if (own !== null) return own
    const { key } = letter
    // Records without a key keep their order by staying together.
    if (key === null) return (origin?.partition ?? letter.partition) % partitionCount
    return this.#placement.hashFor(partitionCount) && this.#placement.place(key, partitionCount)
  }

  #ownPartition(origin: Origin | undefined): number | null {
    return origin?.topic === this.name ? origin.partition : null
  }

  async #searchAll(): Promise<void> {
    let hasGap = false
    for (let partition = 0; partition < this.partitionCount; partition++) {
      const search = await this.#searchOf(partition)
      await search.searchAll((records) => {
        for (const { key } of records)
          if (key !== null) this.#placement.add(key, partition, this.partitionCount)
      })
      hasGap ||= search.hasGapAfter(null)
    }
    this.#hasGap = hasGap
  }

  async #searchOf(partition: number): Promise<PartitionSearch> {
    const search =
      this.#searches.get(partition) ?? (await PartitionSearch.open(this.#context, partition))
    this.#searches.set(partition, search)
    return search
  }
}
