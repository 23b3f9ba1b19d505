// The records of the metadata log that are not in the published image yet: what this node appended
// as the active controller, or its leader sent. The controller machine appends here; the publisher
// takes what is committed. Bytes are the driver's and the codec's affair.
import type { Clock } from '../../../base/clock.ts'
import type { Appended, AppendFailure, MachineLog } from '../machine/host.ts'
import type { RaftDriver } from '../raft/driver.ts'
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
  readonly raft: RaftDriver
  readonly clock: Clock
  /** What the directory held at the start: a snapshot, and the log behind it. */
  readonly loaded: readonly LoggedRecord[]
  /** The last one published. */
  image(): MetadataImage
  failed(error: unknown): void
}

export class MetadataLog implements MachineLog<MetadataRecord> {
  readonly #options: Omit<MetadataLogOptions, 'loaded'>
  /** Behind the image, in order. */
  #records: LoggedRecord[]
  /** How many of them were taken by takeCommitted; they stay while a transaction is open. */
  #taken = 0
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

  /** Records that the leader sent; `timestampMs` is that of the last one. */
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

  /** Milliseconds: of the last record that came while this process ran, -1 without one. */
  lastTimestampMs(): number {
    return this.#lastTimestampMs
  }

  /** The log ends at `endOffset` now: it lost what could not be written, or the leader lacks it. */
  cutOff(endOffset: number): void {
    this.#records = this.#records.filter(({ offset }) => offset < endOffset)
  }

  /** A snapshot replaced the whole log. */
  replaced(records: readonly LoggedRecord[]): void {
    this.#records = [...records]
    this.#taken = 0
  }

  /** The published image as records, then those behind it. */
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
    for (; this.#taken < this.#records.length; this.#taken++) {
      const logged = this.#records[this.#taken]!
      if (logged.offset >= highWatermark) return
      take(logged)
    }
  }

  /** An image was published: what it contains is needed no longer. */
  published(): void {
    const { offset } = this.#options.image()
    let count = 0
    while (count < this.#taken && this.#records[count]!.offset <= offset) count++
    this.#records.splice(0, count)
    this.#taken -= count
  }
}
