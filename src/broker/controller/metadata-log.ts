// Holds the metadata records that are not yet in the published image, whether this node appended
// them or fetched them from the leader. The controller state machine appends here, and the
// loader takes the committed records. Encoding and storage are handled by the codec and the Raft
// client.
import type { Clock } from '../../../base/clock.ts'
import type { Appended, AppendFailure, StateMachineLog } from '../machine/host.ts'
import type { KafkaRaftClient } from '../raft/raft-client.ts'
import type { MetadataImage } from './image.ts'
import { encodeRecord } from './record-codec.ts'
import type { MetadataRecord } from './records.ts'
import { snapshotRecords } from './snapshot-records.ts'

export interface LoggedRecord {
  readonly record: MetadataRecord
  readonly offset: number
  readonly epoch: number
}

export interface MetadataLogOptions {
  readonly raft: KafkaRaftClient
  readonly clock: Clock
  /** The records loaded at startup: a snapshot, followed by the log after it. */
  readonly loaded: readonly LoggedRecord[]
  /** Returns the most recently published image. */
  image(): MetadataImage
  failed(error: unknown): void
}

export class MetadataLog implements StateMachineLog<MetadataRecord> {
  readonly #options: Omit<MetadataLogOptions, 'loaded'>
  /** The records after the published image, in order. */
  #records: LoggedRecord[]
  /**
   * The number of records that takeCommitted has consumed. They are kept while a metadata
   * transaction is open.
   */
  #consumedCount = 0
  #lastTimestampMs = -1

  constructor({ loaded, ...options }: MetadataLogOptions) {
    this.#options = options
    this.#records = [...loaded]
  }

  append(records: readonly MetadataRecord[]): Appended | AppendFailure {
    const { raft, clock } = this.#options
    const appended = raft.append(records.map(encodeRecord))
    if ('failure' in appended) {
      this.#options.failed(raft.failure() ?? new Error(appended.failure))
      return appended
    }
    const epoch = raft.leaderEpoch()
    const from = appended.firstOffset
    this.add(records.map((record, i) => ({ record, offset: from + i, epoch })))
    this.#lastTimestampMs = clock.now()
    clock.endOfTurn(() => raft.flush())
    return appended
  }

  /**
   * Adds records that this node appended as leader or fetched as follower. `timestampMs` is the
   * timestamp of the last record.
   */
  add(records: readonly LoggedRecord[], timestampMs = this.#lastTimestampMs): void {
    for (const record of records) this.#records.push(record)
    this.#lastTimestampMs = timestampMs
  }

  highWatermark(): number {
    return this.#options.raft.highWatermark()
  }

  leaderEpoch(): number {
    return this.#options.raft.leaderEpoch()
  }

  /** Returns the timestamp of the last record added by this process, or -1 if there is none. */
  lastTimestampMs(): number {
    return this.#lastTimestampMs
  }

  /**
   * Drops the records from `endOffset` onward, because they could not be written or the leader does
   * not have them.
   */
  truncateTo(endOffset: number): void {
    this.#records = this.#records.filter(({ offset }) => offset < endOffset)
  }

  /** Replaces all records after a snapshot has replaced the log. */
  replaceAll(records: readonly LoggedRecord[]): void {
    this.#records = [...records]
    this.#consumedCount = 0
  }

  /** Replays the published image as records, followed by the records after it. */
  replay(
    visit: (record: MetadataRecord, offset: number) => void,
    done: (endOffset: number) => void,
  ): void {
    const image = this.#options.image()
    for (const record of snapshotRecords(image)) visit(record, image.offset)
    for (const { record, offset } of this.#records) {
      if (offset > image.offset) visit(record, offset)
    }
    done(this.#options.raft.logEndOffset())
  }

  takeCommitted(highWatermark: number, take: (logged: LoggedRecord) => void): void {
    for (; this.#consumedCount < this.#records.length; this.#consumedCount++) {
      const logged = this.#records[this.#consumedCount]!
      if (logged.offset >= highWatermark) return
      take(logged)
    }
  }

  /** Drops the records that the newly published image contains. */
  dropPublished(): void {
    const { offset } = this.#options.image()
    let count = 0
    while (count < this.#consumedCount && this.#records[count]!.offset <= offset) count++
    this.#records.splice(0, count)
    this.#consumedCount -= count
  }
}
