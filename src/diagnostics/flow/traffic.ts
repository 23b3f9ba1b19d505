// Remembers who wrote to each partition, and combines connections into the clients of the map.
import { setRecent } from '../../../base/maps.ts'
import { BatchView } from '../../../protocol/records/index.ts'
import type { Commit, ConsumerListener } from '../consumers/events.ts'
import type { Peer } from '../consumers/peer.ts'
import type { Reader } from '../consumers/reader.ts'
import type { MetadataImage, TopicImage } from '../../broker/controller/image.ts'
import type { AppendedBatch } from '../../broker/handlers/dispatch/observer.ts'
import { isDefaultId } from './client-ids.ts'
import { type Source, Sources } from './sources.ts'
import { WriteHistory, type WriteRun } from './write-history.ts'

const MAX_TRANSACTIONAL_CLIENTS = 1000

export class Traffic implements ConsumerListener {
  since: number
  readonly sources = new Sources()
  readonly history = new WriteHistory()
  /** The group whose offsets a producer commits, by its client ID. */
  readonly transactionalGroups = new Map<string, Pick<Commit, 'group' | 'peer'>>()
  /** The time of each producer's last write in a transaction, by producer ID. */
  readonly transactionalWrites = new Map<number, number>()
  /** By topic ID and partition. */
  readonly runs = new Map<string, Map<number, WriteRun>>()
  readonly #sourceByPeer = new Map<Peer, Source>()

  constructor(now: number) {
    this.since = now
  }

  wrote(peer: Peer, { id }: TopicImage, batch: AppendedBatch, now: number): void {
    const { partition, baseOffset, bytes } = batch
    const run = this.runs.get(id)?.get(partition) ?? this.#startRun(id, partition)
    // The retry of an idempotent producer gets the offset of the original, and writes nothing.
    if (baseOffset < run.to) return
    const source = this.#sourceOf(peer, id, true)
    const view = new BatchView(bytes)
    const records = view.lastOffsetDelta + 1
    if (view.isTransactional)
      setRecent(this.transactionalWrites, view.producerId, now, MAX_TRANSACTIONAL_CLIENTS)
    this.history.add(run, source.id, baseOffset, baseOffset + records)
    this.sources.meterOf(source, id)?.add(records, now)
    // A delayed write may be appended after its connection has closed.
    if (!peer.isOpen) this.disconnected(peer)
  }

  onFirstFetch({ peer, pool }: Reader, topicId: string): void {
    if (pool.claims.size === 0) this.#sourceOf(peer, topicId, false)
  }

  committed({ peer, group, isTransactional }: Commit): void {
    if (!isTransactional || isDefaultId(peer.clientId)) return
    setRecent(this.transactionalGroups, peer.clientId, { group, peer }, MAX_TRANSACTIONAL_CLIENTS)
  }

  /** Called when the lookup of a connection's service has ended, even without a result. */
  identified(peer: Peer, now: number): void {
    const provisional = this.#sourceByPeer.get(peer)
    if (provisional === undefined) return
    const source = this.sources.settle(provisional, now)
    this.#sourceByPeer.set(peer, source)
    peer.sourceId = source.id
    if (!peer.isOpen) this.disconnected(peer)
  }

  disconnected(peer: Peer): void {
    if (peer.isServicePending) return
    const source = this.#sourceByPeer.get(peer)
    if (this.#sourceByPeer.delete(peer)) this.sources.disconnect(source!)
  }

  /** Forgets all writes, because the topics were emptied. */
  clear(now: number): void {
    this.since = now
    this.sources.forgotten = 0
    this.sources.dropWrites(() => true)
    this.runs.clear()
  }

  dropDeleted({ topicsById }: MetadataImage): void {
    const before = this.runs.size
    for (const id of this.runs.keys()) if (!topicsById.has(id)) this.runs.delete(id)
    if (this.runs.size < before) this.sources.dropWrites((id) => !topicsById.has(id))
  }

  #startRun(topicId: string, partition: number): WriteRun {
    const run = this.history.newRun()
    const runs = this.runs.get(topicId) ?? new Map<number, WriteRun>()
    this.runs.set(topicId, runs.set(partition, run))
    return run
  }

  #sourceOf(peer: Peer, topicId: string, isWriting: boolean): Source {
    let source = this.#sourceByPeer.get(peer)
    if (source === undefined) {
      this.#sourceByPeer.set(peer, (source = this.sources.connect(peer, topicId, isWriting)))
      peer.sourceId = source.id
    }
    return source
  }
}
