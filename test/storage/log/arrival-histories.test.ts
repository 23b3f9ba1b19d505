// Generated histories of a leader and a follower with samsa.record.age=arrival. In each, no record
// is deleted before retention.ms has passed since it arrived at that replica, by the true time, and
// every record is deleted in the end.
import { expect } from 'vitest'
import { randomBelow, seededRandom, type Random } from '../../../base/random.ts'
import { sampledTest } from '../../support/full-test.ts'
import { sampleSize } from '../../support/sample.ts'
import { ArrivalReplica, HOUR_MS, RETENTION_MS } from './arrival-replica.ts'
import { NOW, replayed } from './log-kit.ts'

const HISTORIES = sampleSize(200)
const STEPS = 150
const SEGMENT_MS = 3 * HOUR_MS
const TIMESTAMPS = [-1, 1, NOW, 2 * NOW]

class Replica extends ArrivalReplica {
  /** The true arrival time of each record, by offset. */
  readonly arrivedAt = new Map<number, number>()
  /** The last time at which arrival times may have been lost. */
  lostAt = 0
  wasOpenedBehind = false

  /** Checks retention against the true arrival times. */
  checkRetention(): void {
    const before = this.offsets()
    const start = this.retain()
    const age = (offset: number): number => this.clock.now() - this.arrivedAt.get(offset)!
    expect(before.filter((offset) => offset < start && age(offset) <= RETENTION_MS)).toEqual([])
  }

  offsets(): number[] {
    return replayed(this.log, this.log.logStartOffset).map(([offset]) => offset)
  }
}

class History {
  leader: Replica
  follower: Replica
  #epoch = 0
  readonly #random: Random
  readonly #isCompacted: boolean

  constructor(seed: number) {
    this.#random = seededRandom(seed)
    this.#isCompacted = seed % 2 === 0
    const limits = { segmentMs: SEGMENT_MS, segmentBytes: this.#pick([300, 100_000]) }
    this.leader = new Replica(limits)
    this.follower = new Replica(limits)
  }

  step(): void {
    const replica = this.#pick([this.leader, this.follower])
    this.#pick([
      ...Array.from({ length: 5 }, () => () => this.#produce()),
      ...Array.from({ length: 3 }, () => () => this.#check(replica)),
      () => this.#fetch(),
      () => this.#elect(),
      () => this.wait(randomBelow(this.#random, HOUR_MS)),
      () => this.wait(randomBelow(this.#random, RETENTION_MS / 2)),
      () => (replica.behindMs = this.#pick([0, HOUR_MS, 3 * RETENTION_MS])),
      () => this.#reopen(replica),
      () => this.#compact(replica),
    ])()
  }

  wait(ms: number): void {
    for (const { clock } of [this.leader, this.follower]) clock.advance(ms)
  }

  #produce(): void {
    const { leader } = this
    const now = leader.clock.now()
    const timestamp = this.#pick([now, ...TIMESTAMPS])
    const fields = { timestamp, partitionLeaderEpoch: this.#epoch }
    leader.arrivedAt.set(leader.put([[this.#pick(['a', 'b', 'c']), 'v']], fields), now)
  }

  #fetch(): void {
    const { leader, follower } = this
    leader.log.forEachBatch(follower.log.logEndOffset, (batch) => {
      follower.log.append(batch.buffer, batch.start, batch.end, Infinity)
      follower.arrivedAt.set(batch.baseOffset, follower.clock.now())
    })
    expect(follower.log.flushWrites()).toBeUndefined()
  }

  /** The follower takes over, and the former leader truncates the records that only it has. */
  #elect(): void {
    const { leader, follower } = this
    expect(leader.log.truncateTo(follower.log.logEndOffset)).toBeUndefined()
    // As in a test fixture's reset, offsets can also be reused within one epoch.
    this.#epoch += this.#pick([0, 1])
    this.leader = follower
    this.follower = leader
  }

  #check(replica: Replica): void {
    replica.checkRetention()
    // Compaction merges segments, and a merged segment is as young as its newest part.
    if (this.#isCompacted) return
    const now = replica.clock.now()
    const isOverdue = (offset: number): boolean =>
      now - Math.max(replica.arrivedAt.get(offset)!, replica.lostAt) > SEGMENT_MS + RETENTION_MS
    expect(replica.offsets().filter(isOverdue)).toEqual([])
  }

  /** The clock may be wrong at the open. Only a running log can notice its correction. */
  #reopen(replica: Replica): void {
    replica.behindMs = 0
    if (replica.wasOpenedBehind) replica.checkRetention()
    replica.behindMs = this.#pick([0, 0, 3 * RETENTION_MS])
    replica.wasOpenedBehind = replica.behindMs > 0
    const mtimeMs = this.#pick([1, 2 * NOW])
    const before = replica.log.arrivals()
    const isClean = this.#pick([true, false])
    const clean = [() => replica.restart(), () => replica.copy(mtimeMs, true), () => replica.move()]
    const unclean = [
      () => replica.crash(),
      () => replica.crash(() => this.#pick(['synced', 'written', 'torn'] as const)),
      () => replica.copy(mtimeMs, false),
    ]
    this.#pick(isClean ? clean : unclean)()
    if (!isClean || replica.wasOpenedBehind) replica.lostAt = replica.clock.now()
    if (isClean && !this.#isCompacted) expect(replica.log.arrivals()).toEqual(before)
    // A replica that has lost records must not lead a follower that still has them.
    if (this.leader.log.logEndOffset < this.follower.log.logEndOffset) this.#elect()
  }

  #compact(replica: Replica): void {
    if (this.#isCompacted && replica.cleanable().dirtyBytes > 0) replica.clean()
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[randomBelow(this.#random, choices.length)]!
  }
}

sampledTest(3).each(Array.from({ length: HISTORIES }, (_, seed) => seed))(
  'history %d keeps each record for retention.ms, and then deletes it',
  (seed) => {
    const history = new History(seed)
    for (let step = 0; step < STEPS; step++) history.step()
    history.wait(RETENTION_MS + 1)
    for (const replica of [history.leader, history.follower]) {
      replica.checkRetention()
      expect(replica.offsets()).toEqual([])
    }
  },
)
