// Detects a consumer that misses records because its group had no committed offset and it started
// at the end. On the wire, OffsetFetch finds no offset, ListOffsets returns the end, and the first
// Fetch starts there. A consumer that later receives a record probably wanted only new ones.
//
// Skipping seeded records is not reported.
import { MAX_FINDINGS } from '../../telemetry/finding.ts'
import type { Reader } from '../consumers/reader.ts'
import type { Evidence } from './evidence.ts'

/**
 * If the partition's last write is older than this when the consumer starts, the records were
 * probably not meant for that consumer.
 */
const RECENT_WRITE_MS = 10_000

export class BeganAtEnd {
  readonly #evidence: Evidence
  /** The functions that withdraw the findings. */
  readonly #suspects = new Map<Reader, () => void>()
  readonly #checkedReaders = new WeakSet<Reader>()

  constructor(evidence: Evidence) {
    this.#evidence = evidence
  }

  /**
   * Called for each partition that a fetch returns without records or an error, if the connection
   * has never received records.
   */
  fetchedNothing(reader: Reader, logStartOffset: number): void {
    const { peer, partition, fetchOffset: offset, hadNoOffset } = reader
    if (!hadNoOffset || this.#checkedReaders.has(reader)) return
    this.#checkedReaders.add(reader)
    // A consumer that restarts after a failure has received records on its earlier connection.
    const isRestart = ({ claims, deliveries }: Reader): boolean =>
      deliveries.end() >= offset && claims.length === 1 && claims[0]!.by.group === reader.group
    if (partition.readers.some(isRestart)) return
    const end = partition.listings.get(peer.clientId)?.end
    if (end?.offset !== offset || end.ageMs > RECENT_WRITE_MS || logStartOffset >= offset) return
    const { topic, index } = partition
    const withdraw = this.#evidence.reportOneOf('began-at-end', reader.claims, (group) => ({
      message:
        `Client ${peer.name} has received no records. Its group${group ? ` ${group}` : ''} ` +
        `had no committed offset, so it started at the end of ${topic}-${index} (offset ` +
        `${offset}) and skipped records that were produced just before.`,
      topic,
      partition: index,
      offset,
    }))
    if (withdraw === undefined) return
    const suspects = this.#suspects.set(reader, withdraw)
    if (suspects.size > MAX_FINDINGS) this.#clearSuspect(suspects.keys().next().value!)
  }

  /** Called for the first response with records on a connection. */
  firstServed({ peer, group }: Reader): void {
    for (const suspect of this.#suspects.keys()) {
      const isOtherBroker =
        suspect.peer.clientId === peer.clientId && suspect.peer.nodeId !== peer.nodeId
      const isSameGroup = suspect.claims.some(({ by }) => by.group === group)
      if (suspect.peer === peer || isSameGroup || isOtherBroker) this.#clearSuspect(suspect)
    }
  }

  clear(): void {
    this.#suspects.clear()
  }

  #clearSuspect(suspect: Reader): void {
    this.#suspects.get(suspect)?.()
    this.#suspects.delete(suspect)
  }
}
