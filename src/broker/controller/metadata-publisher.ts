// Turns the committed records of the metadata log into images, hands them to listeners, reports
// their changes as events, and writes them as snapshots.
import type { MetadataChange } from '../../telemetry/broker-event.ts'
import type { KafkaRaftClient } from '../raft/raft-client.ts'
import type { ImageDelta, MetadataImage } from './image.ts'
import { MetadataEvents } from './metadata-events.ts'
import { MetadataLoader } from './metadata-loader.ts'
import type { MetadataLog } from './metadata-log.ts'
import type { MetadataOptions } from './metadata-options.ts'
import { encodeRecord } from './record-codec.ts'
import { snapshotRecords } from './snapshot-records.ts'

export type ImageListener = (image: MetadataImage, delta: ImageDelta) => void

type Settings = Pick<MetadataOptions, 'identity' | 'onEvent' | 'mayTakeSnapshot'>

export class MetadataPublisher {
  /** Absent if nobody listens to events. */
  readonly events: MetadataEvents | undefined
  readonly #settings: Settings
  readonly #raft: KafkaRaftClient
  readonly #log: MetadataLog
  readonly #loader: MetadataLoader
  readonly #listeners: ImageListener[] = []

  constructor(settings: Settings, raft: KafkaRaftClient, log: MetadataLog) {
    this.#settings = settings
    this.#raft = raft
    this.#log = log
    this.#loader = new MetadataLoader(settings.identity.clusterId)
    this.events = settings.onEvent && new MetadataEvents()
  }

  image(): MetadataImage {
    return this.#loader.image()
  }

  onImage(listener: ImageListener): void {
    this.#listeners.push(listener)
  }

  /** Discards the replayed state, so that a snapshot's records can take its place. */
  resetForSnapshot(): void {
    this.#loader.resetForSnapshot()
  }

  /** Replays the records below the high watermark. Returns the delta if it published an image. */
  applyCommitted(highWatermark: number): ImageDelta | undefined {
    this.#log.takeCommitted(highWatermark, ({ record, offset, epoch }) => {
      this.events?.committed(this.#loader.state(), record)
      this.#loader.replay(record, offset, epoch)
    })
    this.#loader.advance(highWatermark - 1, this.#raft.log.epochAt(highWatermark - 1))
    // Publish only when caught up. An outdated image would make this broker delete logs that are in
    // use again.
    const published = this.#raft.isCaughtUp() ? this.#loader.publish() : undefined
    this.#report(this.events?.take(published))
    if (published === undefined) return undefined
    this.#log.dropPublished()
    for (const listener of this.#listeners) listener(published.image, published.delta)
    return published.delta
  }

  reportElection(): void {
    const { leaderId, leaderEpoch, voterIds } = this.#raft.status()
    // A node that is the only voter has elected itself, which is no news.
    if (voterIds.length > 1 || !this.#raft.isLeader())
      this.#report(this.events?.elected(leaderId, leaderEpoch))
  }

  snapshotIfDue(): void {
    if (!this.#raft.log.snapshotDue() || this.#settings.mayTakeSnapshot?.() === false) return
    const image = this.image()
    const id = { endOffset: image.offset + 1, epoch: image.epoch }
    // Skip the snapshot if the image is not newer than the latest snapshot, as on a voter that is
    // still waiting for a majority.
    if (id.endOffset <= (this.#raft.log.newestSnapshot?.endOffset ?? 0)) return
    this.#raft.writeSnapshot(id, encodeSnapshot(image), this.#log.lastTimestampMs())
  }

  #report(changes: readonly MetadataChange[] = []): void {
    for (const change of changes)
      this.#settings.onEvent?.({ ...change, isController: this.#raft.isLeader() })
  }
}

function* encodeSnapshot(image: MetadataImage): Generator<Uint8Array, void> {
  for (const record of snapshotRecords(image)) yield encodeRecord(record)
}
