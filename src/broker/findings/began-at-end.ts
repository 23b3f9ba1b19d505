// Detects a consumer that misses records because its group had no committed offset and it started
// at the end. On the wire, OffsetFetch finds no offset, ListOffsets returns the end, and the first
// Fetch starts there. A consumer that later receives a record probably wanted only new ones.
import { MAX_FINDINGS } from '../../telemetry/finding.ts'
import type { Evidence } from './evidence.ts'
import type { Reader, TrackedPartition } from './partitions.ts'
import type { Peer } from './peer.ts'

/**
 * If the partition's last write is older than this when the consumer starts, the records were
 * probably not meant for that consumer.
 */
const RECENT_WRITE_MS = 10_000
const MAX_STARTING_CLIENTS_PER_PARTITION = 16

/** A client that has found no committed offset and has not fetched yet. */
interface Start {
  readonly group: string
  /** The connection to the coordinator. */
  readonly peer: Peer
  /**
   * The end offset that ListOffsets returned to the client. It is set only if a record below that
   * offset was produced within the last RECENT_WRITE_MS.
   */
  endOffset: number | undefined
}

interface Suspect {
  readonly group: string
  /** The connection on which the consumer fetches. */
  readonly peer: Peer
  readonly withdraw: () => void
}

export class BeganAtEnd {
  readonly #evidence: Evidence
  /** By partition, then by client ID. */
  #starts = new WeakMap<TrackedPartition, Map<string, Start>>()
  /** The group of each fetching connection whose client found no committed offset. */
  readonly #groups = new WeakMap<Peer, string>()
  #suspects: Suspect[] = []

  constructor(evidence: Evidence) {
    this.#evidence = evidence
  }

  committedOffsetFound(peer: Peer, group: string, of: TrackedPartition, offset: number): void {
    const starts = this.#starts.get(of) ?? new Map<string, Start>()
    starts.delete(peer.clientId)
    if (offset >= 0) return
    if (starts.size >= MAX_STARTING_CLIENTS_PER_PARTITION)
      starts.delete(starts.keys().next().value!)
    this.#starts.set(of, starts.set(peer.clientId, { group, peer, endOffset: undefined }))
  }

  endOffsetFound(peer: Peer, of: TrackedPartition, offset: number): void {
    const start = this.#starts.get(of)?.get(peer.clientId)
    if (start === undefined) return
    const isRecent = this.#evidence.clock.monotonic() - of.appendedAt <= RECENT_WRITE_MS
    start.endOffset = isRecent && of.appendedOffset < offset ? offset : undefined
  }

  /**
   * Called for each partition that a fetch returns without records or an error, if the connection
   * has never received records.
   */
  fetchedNothing({ peer, partition, fetchOffset: offset }: Reader, logStartOffset: number): void {
    const start = this.#takeStart(peer, partition)
    if (start?.endOffset !== offset || logStartOffset >= offset) return
    const { group } = start
    const { topic, index } = partition
    const message =
      `Client ${peer.name} has received no records. Its group ${group} had no committed offset, ` +
      `so it started at the end of ${topic}-${index} (offset ${offset}) and skipped records ` +
      'that were produced just before.'
    const details = { message, group, topic, partition: index, offset }
    const withdraw = this.#evidence.report('began-at-end', start.peer, details)
    if (withdraw === undefined) return
    if (this.#suspects.push({ group, peer, withdraw }) > MAX_FINDINGS) {
      this.#suspects.shift()!.withdraw()
    }
  }

  /** Called for the first response with records on a connection. */
  firstServed({ peer, partition }: Reader): void {
    this.#takeStart(peer, partition)
    const group = this.#groups.get(peer)
    this.#suspects = this.#suspects.filter((suspect) => {
      const isOtherBroker =
        suspect.peer.clientId === peer.clientId && suspect.peer.nodeId !== peer.nodeId
      const isCleared = suspect.peer === peer || suspect.group === group || isOtherBroker
      if (isCleared) suspect.withdraw()
      return !isCleared
    })
  }

  clear(): void {
    this.#starts = new WeakMap()
    this.#suspects = []
  }

  #takeStart(peer: Peer, partition: TrackedPartition): Start | undefined {
    const starts = this.#starts.get(partition)
    const start = starts?.get(peer.clientId)
    if (start === undefined) return undefined
    starts!.delete(peer.clientId)
    this.#groups.set(peer, start.group)
    return start
  }
}
