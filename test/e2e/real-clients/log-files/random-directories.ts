// Writes partition directories to the real disk by running a random sequence of operations (a
// "life") on the log engine: appends of every kind and codec, transactions, segment rolls,
// truncations, record deletions, kills and clean restarts.
import { randomBelow, type Random, seededRandom } from '../../../../base/random.ts'
import { VirtualClock } from '../../../../base/virtual-clock.ts'
import { buildBatch, type NewRecord } from '../../../../protocol/records/builder.ts'
import { Codecs } from '../../../../protocol/records/compression/codecs.ts'
import { buildControlBatch } from '../../../../protocol/records/control.ts'
import { addSequence } from '../../../../protocol/records/batch.ts'
import { nodeFileSystem } from '../../../../storage/fs/node-fs.ts'
import { Log } from '../../../../storage/log/log.ts'
import type { LogLimits } from '../../../../storage/segment/log-context.ts'
import { TailCache } from '../../../../storage/segment/tail-cache.ts'

const NOW = 1_700_000_000_000
export const TOPIC_ID = 'S0ME-topic_id-22-chars'
const PRODUCERS = 4
const KEYS = 12

/** Much longer than any generated history lasts. */
export const NEVER_MS = 1e12

export const LIMITS: LogLimits = {
  segmentBytes: 4000,
  segmentMs: 7 * 24 * 3600 * 1000,
  segmentJitterMs: 0,
  preallocate: false,
  deletes: false,
  retentionMs: Infinity,
  retentionBytes: Infinity,
  segmentIndexBytes: 10 * 1024 * 1024,
  indexIntervalBytes: 300,
  flushMessages: Infinity,
  flushMs: Infinity,
  fileDeleteDelayMs: 1000,
}

export interface LifeOptions {
  readonly directory: string
  readonly seed: number
  readonly operations: number
  /** Generates input for compaction: keyed records, no truncation or deletion, and a final roll. */
  readonly isKeyed?: boolean
  /** If set, reopens a cleanly closed directory and starts the clock at this time. */
  readonly goesOnMs?: number
}

export interface Life {
  readonly directory: string
  readonly end: 'closed' | 'killed'
  readonly endMs: number
}

/** Runs one random sequence of operations, and then closes or abandons the log. */
export function live(options: LifeOptions): Life {
  return new Player(options).play()
}

class Player {
  readonly #options: LifeOptions
  readonly #random: Random
  readonly #clock: VirtualClock
  readonly #codecs = new Codecs()
  readonly #fs = nodeFileSystem()
  #log: Log
  #epoch = 0

  constructor(options: LifeOptions) {
    this.#options = options
    this.#random = seededRandom(options.seed)
    this.#clock = new VirtualClock(options.goesOnMs ?? NOW)
    const cleanShutdown = options.goesOnMs !== undefined
    this.#log = this.#open({ cleanShutdown, recoveryPoint: 0, logStartOffset: 0 })
    this.#epoch = this.#log.leaderEpochs.latest()?.epoch ?? 0
  }

  play(): Life {
    const { directory, operations, isKeyed } = this.#options
    for (let i = 0; i < operations; i++) {
      if (isKeyed === true && this.#below(12) > 0) this.#append()
      else this.#doSomething()
      if (this.#below(3) === 0) this.#done(this.#log.flushWrites())
    }
    const log = this.#log
    this.#done(log.flushWrites())
    if (isKeyed === true) this.#done(log.roll())
    const end = this.#below(2) === 0 || isKeyed === true ? 'closed' : 'killed'
    if (end === 'closed') this.#done(log.close())
    else log.abandon()
    this.#clock.advance(LIMITS.fileDeleteDelayMs * 10)
    return { directory, end, endMs: this.#clock.now() }
  }

  #doSomething(): void {
    const choice = this.#below(40)
    if (choice < 33) this.#append()
    else if (choice < 35) this.#epoch++
    else if (choice === 35) this.#done(this.#log.sync())
    else if (choice === 36) this.#restart('closed')
    else if (choice === 37) this.#restart('killed')
    else if (this.#options.isKeyed !== true) this.#shorten()
  }

  #shorten(): void {
    this.#done(this.#log.flushWrites())
    const { logStartOffset, writtenEndOffset } = this.#log
    const ends: number[] = []
    this.#log.forEachBatch(logStartOffset, (batch) => {
      ends.push(batch.nextOffset)
    })
    if (ends.length < 4) return
    if (this.#below(2) === 0) {
      const late = ends[Math.floor(ends.length * 0.8)]!
      this.#done(this.#log.truncateTo(late))
    } else {
      const early = ends[this.#below(Math.ceil(ends.length / 4))]!
      this.#done(this.#log.deleteRecordsBefore(Math.min(early, writtenEndOffset)))
    }
  }

  #restart(how: 'closed' | 'killed'): void {
    const { logStartOffset } = this.#log
    if (how === 'closed') this.#done(this.#log.close())
    else {
      this.#done(this.#log.flushWrites())
      this.#log.abandon()
    }
    this.#clock.advance(LIMITS.fileDeleteDelayMs * 10)
    const recoveryPoint = this.#log.checkpointableRecoveryPoint()
    this.#log = this.#open({ cleanShutdown: how === 'closed', recoveryPoint, logStartOffset })
  }

  #append(): void {
    const producerId = 4000 + this.#below(PRODUCERS)
    const known = this.#log.producers.get(producerId)
    const choice = this.#below(10)
    const isOpen = known?.currentTxnFirstOffset !== undefined
    // Producers 4000 and 4001 are idempotent, and the others are transactional.
    if (choice < (this.#options.isKeyed === true ? 2 : 4)) this.#appendRecords({})
    else if (producerId < 4002) this.#appendRecords(this.#produced(producerId))
    else if (isOpen && choice < 7) this.#appendMarker(producerId)
    else this.#appendRecords({ ...this.#produced(producerId), transactional: true })
  }

  #produced(producerId: number): object {
    const known = this.#log.producers.get(producerId)
    const last = known?.batches.at(-1)?.lastSequence
    const isBumped = known !== undefined && known.currentTxnFirstOffset === undefined
    const producerEpoch = (known?.epoch ?? 0) + (isBumped && this.#below(20) === 0 ? 1 : 0)
    const goesOn = last !== undefined && producerEpoch === known?.epoch
    return { producerId, producerEpoch, baseSequence: goesOn ? addSequence(last, 1) : 0 }
  }

  #appendRecords(fields: object): void {
    const records = Array.from({ length: 1 + this.#below(5) }, () => this.#record())
    const all = { codec: this.#below(5), ...fields, ...this.#place() }
    this.#appendBatch(buildBatch(records, all, this.#codecs))
  }

  #appendMarker(producerId: number): void {
    const type = this.#below(2)
    const value = Buffer.from('000000000003', 'hex')
    const producerEpoch = this.#log.producers.get(producerId)!.epoch
    const fields = { producerId, producerEpoch, transactional: true, ...this.#place() }
    this.#appendBatch(buildControlBatch([{ type, value }], this.#time(), fields))
  }

  #appendBatch(batch: Buffer): void {
    this.#log.append(batch, 0, batch.length, this.#epoch)
  }

  #place(): { baseOffset: number; partitionLeaderEpoch: number } {
    return { baseOffset: this.#log.logEndOffset, partitionLeaderEpoch: this.#epoch }
  }

  /** Returns a record without line breaks, so that the dump tools print one line per record. */
  #record(): NewRecord {
    const hasKey = this.#options.isKeyed === true || this.#below(4) > 0
    const text = String(this.#below(1_000_000)).repeat(1 + this.#below(20))
    const headers =
      this.#below(6) === 0 ? [{ key: `h${this.#below(3)}`, value: Buffer.from('v') }] : []
    return {
      timestamp: this.#time(),
      key: hasKey ? Buffer.from(`key-${this.#below(KEYS)}`) : null,
      value: this.#below(8) === 0 ? null : Buffer.from(text),
      headers,
    }
  }

  /** Returns a timestamp that usually increases but sometimes goes back, as client clocks do. */
  #time(): number {
    this.#clock.advance(this.#below(1000))
    return this.#clock.now() - (this.#below(5) === 0 ? this.#below(5000) : 0)
  }

  #open(stop: { cleanShutdown: boolean; recoveryPoint: number; logStartOffset: number }): Log {
    return Log.open({
      fs: this.#fs,
      directory: this.#options.directory,
      topicId: TOPIC_ID,
      clock: this.#clock,
      random: this.#random,
      tail: new TailCache(4 * 1024 * 1024),
      limits: LIMITS,
      producerIdExpirationMs: NEVER_MS,
      ...stop,
    })
  }

  #done(failure: Error | undefined): void {
    if (failure !== undefined) throw failure
  }

  #below(bound: number): number {
    return randomBelow(this.#random, bound)
  }
}
