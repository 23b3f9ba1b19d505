// Compares a share partition with a per-record model under random faults: delayed and failed
// writes, members that never acknowledge, leader changes and compaction.
import { expect, test } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { errors } from '../../../protocol/errors.ts'
import { ShareLeader } from '../../../src/broker/share/share-leader.ts'
import { ACKNOWLEDGE } from '../../../src/broker/share/share-partition.ts'
import { seedsOf } from '../../support/seeds.ts'
import { MemoryPersister } from './memory-persister.ts'

const KEY = { groupId: 'g', topicId: 'aaaaaaaaaaaaaaaaaaaaaA', partition: 0 }
const MEMBERS = ['a', 'b', 'c']
const LOCK_MS = 1000
const LIMIT = 4
const STEPS = 400
const { accept, release, reject, renew } = ACKNOWLEDGE

test.each(seedsOf(1, 20))('seed %i: each record is accepted or archived exactly once', (seed) => {
  const run = new Run(seed)
  for (let i = 0; i < STEPS; i++) run.step()
  run.finish()
})

/** The model's state for one record. */
class ModelRecord {
  count = 0
  holder = null
  until = 0
  /** A state write for this record is in flight. */
  isPending = false
  /** The current leader considers the record accepted or archived. */
  isDone = false
  /** The member received confirmation that the record is accepted. */
  isAccepted = false
  /** The persisted state, which the next leader loads. */
  written = { count: 0, isDone: false }

  restart() {
    Object.assign(this, { ...this.written, holder: null, isPending: false })
  }
}

class Run {
  readonly #random
  readonly #clock = new VirtualClock()
  readonly #persister = new MemoryPersister()
  readonly #batches = []
  /** By offset. */
  readonly #records: ModelRecord[] = []
  readonly #hasDeadLetters
  #epoch = 0
  /** True while the leader is handling a member's request, as opposed to a timeout. */
  #isByMember = false
  #leader

  constructor(seed) {
    this.#random = seededRandom(seed)
    this.#hasDeadLetters = this.#chance(0.5)
    this.#persister.initialize(KEY, 0)
    this.#elect()
  }

  step() {
    const acts: [number, () => unknown][] = [
      [6, () => this.#fetch(this.#one(MEMBERS))],
      [6, () => this.#acknowledge(this.#one(MEMBERS))],
      [3, () => this.#append()],
      [2, () => this.#clock.advance(randomBelow(this.#random, LOCK_MS / 2))],
      [2, () => this.#persister.respondToNext()],
      [0.3, () => this.#leave(this.#one(MEMBERS))],
      [0.3, () => (this.#persister.isLate = this.#chance(0.5))],
      [0.3, () => this.#fail()],
      [0.2, () => this.#elect()],
    ]
    let at = this.#random.float() * acts.reduce((sum, [weight]) => sum + weight, 0)
    acts.find(([weight]) => (at -= weight) < 0)[1]()
  }

  /** Stops injecting faults and processes the remaining records. */
  finish() {
    this.#persister.failsWith = errors.NONE
    this.#persister.isLate = false
    this.#persister.respondToAll()
    this.#clock.advance(LOCK_MS * 2)
    for (let i = 0; i < 10 * this.#records.length + 10; i++) {
      const acquired = this.#fetch('a')
      if (acquired.length === 0) break
      for (const { firstOffset, lastOffset } of acquired)
        this.#say('a', firstOffset, lastOffset, accept)
    }
    expect(this.#leader.records.nextFetchOffset()).toBe(this.#records.length)
    expect(this.#records.findIndex(({ isDone }) => !isDone)).toBe(-1)
    expect(this.#leader.records.startOffset).toBe(this.#records.length)
  }

  #append() {
    const size = 1 + randomBelow(this.#random, 12)
    const baseOffset = this.#records.length
    this.#batches.push({ baseOffset, lastOffset: baseOffset + size - 1, isAborted: false })
    for (let i = 0; i < size; i++) this.#records.push(new ModelRecord())
  }

  #fetch(memberId) {
    const { records } = this.#leader
    if (!records?.canAcquire()) return []
    const fetchOffset = records.nextFetchOffset()
    const from = this.#batches.findIndex(({ lastOffset }) => lastOffset >= fetchOffset)
    if (from < 0) return []
    const acquired = this.#leader.acquire({
      memberId,
      mode: this.#chance(0.5) ? 'batch_optimized' : 'record_limit',
      batchSize: 1 + randomBelow(this.#random, 20),
      maxRecords: 1 + randomBelow(this.#random, 20),
      fetchOffset,
      batches: this.#batches.slice(from, from + 1 + randomBelow(this.#random, 4)),
    })
    const until = this.#clock.monotonic() + LOCK_MS
    for (const { firstOffset, lastOffset, deliveryCount } of acquired) {
      for (const [i, record] of this.#records.slice(firstOffset, lastOffset + 1).entries()) {
        const { holder, isPending, isDone, isAccepted, count } = record
        const isFree = holder === null && !isPending && !isDone && !isAccepted
        // Calling `expect` for every record would be too slow with thousands of records.
        if (!isFree || count !== deliveryCount - 1) {
          expect([firstOffset + i, deliveryCount, record]).toBe('free')
        }
        Object.assign(record, { count: deliveryCount, holder: memberId, until })
      }
    }
    return acquired
  }

  #acknowledge(memberId) {
    const held = this.#records.flatMap(({ holder }, offset) =>
      holder === memberId ? [offset] : [],
    )
    if (held.length === 0) return
    const first = this.#one(held)
    let last = first
    while (held.includes(last + 1) && this.#chance(0.8)) last++
    this.#say(memberId, first, last, this.#one([accept, accept, release, reject, renew]))
  }

  #say(memberId, firstOffset, lastOffset, type) {
    const said = this.#records.slice(firstOffset, lastOffset + 1)
    const mayFail = said.some(({ isPending }) => isPending)
    const requested = [{ firstOffset, lastOffset, acknowledgeTypes: [type] }]
    this.#isByMember = true
    this.#leader.acknowledge(memberId, requested, (rejected) => {
      if (rejected?.errorCode === errors.INVALID_RECORD_STATE) expect(mayFail).toBe(true)
      if (rejected !== null) return
      // A confirmed acknowledgement must hold under every later leader.
      if (type === accept) for (const record of said) record.isAccepted = true
      const until = this.#clock.monotonic() + LOCK_MS
      if (type === renew) for (const record of said) record.until = until
    })
    this.#isByMember = false
  }

  /**
   * Intercepts the leader's writes to the persister, which is the only place where states change.
   */
  #write(request, done) {
    const isFinal = !this.#isByMember
    const isKept = this.#persister.failsWith === errors.NONE
    const changed = request.batches.flatMap((batch) =>
      this.#records
        .slice(batch.firstOffset, batch.lastOffset + 1)
        .map((record) => ({ record, batch })),
    )
    for (const { record, batch } of changed) {
      if (batch.deliveryCount !== record.count) expect(batch).toBe(record)
      const isDone = batch.deliveryState !== 0
      if (isKept) record.written = { count: record.count, isDone }
      if (isFinal) Object.assign(record, { holder: null, isDone })
      else record.isPending = true
    }
    // Later leaders also treat every record below the start offset as complete.
    if (isKept)
      for (const record of this.#records.slice(0, request.startOffset)) record.written.isDone = true
    this.#persister.write(request, (rejected) => {
      if (!isFinal) for (const { record, batch } of changed) this.#settle(record, batch, rejected)
      done(rejected)
    })
  }

  #settle(record, { deliveryState }, rejected) {
    record.isPending = false
    if (rejected !== null) return
    record.holder = null
    record.isDone = deliveryState !== 0
  }

  #leave(memberId) {
    this.#isByMember = true
    this.#leader.release(memberId)
    this.#isByMember = false
  }

  #fail() {
    this.#persister.failsWith = this.#chance(0.5) ? errors.COORDINATOR_NOT_AVAILABLE : errors.NONE
  }

  #elect() {
    this.#persister.failsWith = errors.NONE
    this.#persister.loseResponses()
    this.#leader?.stop()
    for (const record of this.#records) record.restart()
    const rules = {
      deliveryCountLimit: LIMIT,
      maxRecordLocks: 100,
      lockDurationMs: LOCK_MS,
      isRenewEnabled: true,
      hasDeadLetters: this.#hasDeadLetters,
    }
    this.#leader = new ShareLeader(
      {
        ...KEY,
        leaderEpoch: this.#epoch++,
        endOffset: () => this.#records.length,
        findStart: () => undefined,
        mayStartAdvance: () => false,
        lost: () => undefined,
      },
      {
        clock: this.#clock,
        deadlines: new Deadlines(this.#clock),
        persister: {
          read: (request, done) => this.#persister.read(request, done),
          write: (request, done) => this.#write(request, done),
        },
        deadLetters: { enqueue: (_, letters, done) => this.#bring(letters, done) },
        rulesOf: () => rules,
      },
    )
    this.#persister.respondToAll()
  }

  #bring({ firstOffset, lastOffset }, done) {
    for (const record of this.#records.slice(firstOffset, lastOffset + 1)) {
      expect(record).toMatchObject({ isDone: true, isAccepted: false })
    }
    done()
  }

  #one(items) {
    return items[randomBelow(this.#random, items.length)]
  }

  #chance(share) {
    return this.#random.float() < share
  }
}
