// Tests the leader of a share partition across failed writes, new epochs and the end of sessions.
import { expect, test } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Partition } from '../../../src/broker/partition/partition.ts'
import { ACKNOWLEDGE } from '../../../src/broker/share/share-partition.ts'
import { SharePartitionManager } from '../../../src/broker/share/share-partition-manager.ts'
import { MemoryPersister } from './memory-persister.ts'

const KEY = { groupId: 'g', topicId: 'aaaaaaaaaaaaaaaaaaaaaA', partition: 0 }
const LOCK_MS = 1000
const AWAY = errors.COORDINATOR_NOT_AVAILABLE

function setUp({ startOffset = 0, reset = 'earliest', rules = {} } = {}) {
  const clock = new VirtualClock()
  const persister = new MemoryPersister()
  persister.initialize(KEY, startOffset)
  const letters = []
  const shares = new SharePartitionManager({
    clock,
    deadlines: new Deadlines(clock),
    persister,
    deadLetters: {
      enqueue(_from, { firstOffset, lastOffset }, done) {
        letters.push(`${firstOffset}-${lastOffset}`)
        done()
      },
    },
    rulesOf: () => ({
      deliveryCountLimit: 5,
      maxRecordLocks: 100,
      lockDurationMs: LOCK_MS,
      isRenewEnabled: true,
      hasDeadLetters: false,
      ...rules,
    }),
    resetOf: () => reset,
    searches: { add: () => undefined },
  })
  const readers = new Set<{ readable(): void }>()
  const partition = {
    topicId: KEY.topicId,
    index: 0,
    leaderEpoch: 0,
    highWatermark: 10,
    log: { logStartOffset: 0, logEndOffset: 10 },
    settings: {},
    check: () => errors.NONE,
    guardRead: (read) => read(),
    awaitRecords: (reader) => readers.add(reader),
    removeWaiter: (reader) => readers.delete(reader),
  }
  const grow = (endOffset) => {
    partition.highWatermark = partition.log.logEndOffset = endOffset
    for (const reader of readers) reader.readable()
  }
  const open = (newEpochs = 0) => {
    partition.leaderEpoch += newEpochs
    return shares.open('g', partition as unknown as Partition)
  }
  /** Moves the leadership to another broker and back. */
  const elect = () => open(2)
  /** Acquires up to `maxRecords` records and formats them as "first-last xDELIVERIES". */
  const take = (leader, maxRecords = 100) => {
    if (leader.records?.canAcquire() !== true) return []
    const fetchOffset = leader.records.nextFetchOffset()
    const lastOffset = partition.highWatermark - 1
    const batches = [{ baseOffset: 0, lastOffset, isAborted: false }]
    const wish = { memberId: 'a', mode: 'record_limit', batchSize: 100, maxRecords }
    return leader
      .acquire({ ...wish, fetchOffset, batches })
      .map((one) => `${one.firstOffset}-${one.lastOffset} x${one.deliveryCount}`)
  }
  return { clock, persister, letters, shares, grow, open, elect, take, readers }
}

function accept(leader, firstOffset, lastOffset) {
  const said = [{ firstOffset, lastOffset, acknowledgeTypes: [ACKNOWLEDGE.accept] }]
  leader.acknowledge('a', said, () => undefined)
}

/** Calls `say` to start a write, and rejects that write `afterMs` later. */
function reject({ clock, persister }, afterMs, say) {
  Object.assign(persister, { isLate: true, failsWith: AWAY })
  say()
  Object.assign(persister, { isLate: false, failsWith: errors.NONE })
  clock.advance(afterMs)
  persister.respondToAll()
}

test.each([
  ['an acknowledgement', (leader) => accept(leader, 5, 9)],
  ['the release of a member that left', (leader) => leader.release('a')],
])('locks still expire on an idle partition after the write of %s is rejected', (_what, say) => {
  const bench = setUp()
  const { clock, take } = bench
  const leader = bench.elect()
  take(leader, 5)
  accept(leader, 0, 4)
  clock.advance(LOCK_MS / 2)
  expect(take(leader)).toEqual(['5-9 x1'])
  // The timer of the first lock fires while the write is in flight.
  reject(bench, 0.7 * LOCK_MS, () => say(leader))
  expect(take(leader)).toEqual([])
  clock.advance(0.4 * LOCK_MS)
  expect(take(leader)).toEqual(['5-9 x2'])
})

test('a last delivery is dead-lettered if its acknowledgement fails after the lock expired', () => {
  const bench = setUp({ rules: { deliveryCountLimit: 1, hasDeadLetters: true } })
  const leader = bench.elect()
  bench.take(leader)
  reject(bench, 2 * LOCK_MS, () => accept(leader, 0, 9))
  bench.clock.advance(100)
  expect(bench.letters).toEqual(['0-9'])
  expect(bench.take(bench.elect())).toEqual([])
})

test('records archived while the coordinator is unavailable are persisted later', () => {
  const { clock, persister, elect, take } = setUp({ rules: { deliveryCountLimit: 1 } })
  take(elect())
  persister.failsWith = AWAY
  clock.advance(10_000)
  expect(persister.writes.length).toBeLessThan(12)
  persister.failsWith = errors.NONE
  clock.advance(2000)
  expect(persister.stateOf(KEY)).toMatchObject({ startOffset: 10, deliveryCompleteCount: 0 })
  const { length } = persister.writes
  clock.advance(10_000)
  expect(persister.writes).toHaveLength(length)
})

test('a group that started at the latest offset keeps its start across a leader change', () => {
  const { persister, grow, elect, take } = setUp({ startOffset: -1, reset: 'latest' })
  const first = elect()
  // Until the group gets a record, a change of share.auto.offset.reset still applies.
  expect(persister.writes).toEqual([])
  grow(15)
  expect(take(first)).toEqual(['10-14 x1'])
  expect(take(elect())).toEqual(['10-14 x1'])
})

test('a group that starts at the latest offset gets no record until its start is persisted', () => {
  const { clock, persister, grow, elect, take } = setUp({ startOffset: -1, reset: 'latest' })
  const leader = elect()
  persister.failsWith = AWAY
  grow(15)
  expect(take(leader)).toEqual([])
  persister.failsWith = errors.NONE
  clock.advance(2000)
  expect(take(leader)).toEqual(['10-14 x1'])
})

test('a rejected write of a former leader does not stop its successor', () => {
  const { persister, shares, elect, take } = setUp()
  const first = elect()
  take(first)
  Object.assign(persister, { isLate: true, failsWith: errors.FENCED_LEADER_EPOCH })
  accept(first, 0, 9)
  Object.assign(persister, { isLate: false, failsWith: errors.NONE })
  const second = elect()
  persister.respondToAll()
  expect(second.failure).toBe(null)
  expect(shares.find('g', KEY.topicId, 0)).toBe(second)
})

test('persists a start offset that skips aborted records, even without acknowledgements', () => {
  const { elect } = setUp()
  const batches = [{ baseOffset: 0, lastOffset: 9, isAborted: true }]
  const wish = { memberId: 'a', mode: 'record_limit', batchSize: 100, maxRecords: 100 } as const
  expect(elect().acquire({ ...wish, fetchOffset: 0, batches })).toEqual([])
  expect(elect().records?.startOffset).toBe(10)
})

test('aborted records stop counting as lag while an earlier acknowledgement is in flight', () => {
  const { elect, persister } = setUp()
  const leader = elect()
  const wish = { memberId: 'a', mode: 'record_limit', batchSize: 100, maxRecords: 100 } as const
  const committed = { baseOffset: 0, lastOffset: 4, isAborted: false }
  leader.acquire({ ...wish, fetchOffset: 0, batches: [committed] })
  persister.isLate = true
  const accepted = { firstOffset: 0, lastOffset: 4, acknowledgeTypes: [ACKNOWLEDGE.accept] }
  leader.acknowledge('a', [accepted], () => undefined)
  const aborted = { baseOffset: 5, lastOffset: 9, isAborted: true }
  expect(leader.acquire({ ...wish, fetchOffset: 5, batches: [aborted] })).toEqual([])
  persister.respondToAll()
  const { startOffset, deliveryCompleteCount } = persister.stateOf(KEY)!
  expect(startOffset + deliveryCompleteCount).toBe(10)
})

test('locks survive new leader epochs while the broker stays the leader', () => {
  const { open, grow, take, persister } = setUp()
  take(open())
  expect(take(open(1))).toEqual([])
  grow(11)
  expect(take(open(1))).toEqual(['10-10 x1'])
  accept(open(), 0, 10)
  expect(persister.writes).toMatchObject([{ leaderEpoch: 2 }])
})

/** Ends the last session during the last delivery, with the state write still pending. */
function closeDuringLastDelivery(failsWith: number = errors.NONE) {
  const harness = setUp({ rules: { deliveryCountLimit: 1, hasDeadLetters: true } })
  harness.take(harness.open())
  Object.assign(harness.persister, { isLate: true, failsWith })
  harness.shares.release('g', 'a')
  harness.shares.close('g')
  harness.persister.isLate = false
  return harness
}

test.each([false, true])('sends dead letters once after closing (reopened: %s)', (isReopened) => {
  const { open, persister, letters, readers } = closeDuringLastDelivery()
  if (isReopened) open()
  persister.respondToAll()
  expect(letters).toEqual(['0-9'])
  expect(persister.stateOf(KEY).batches).toMatchObject([{ deliveryState: 4 }])
  expect(readers.size).toBe(isReopened ? 1 : 0)
})

test('a closed share partition finishes its writes after a coordinator outage', () => {
  const { clock, persister, letters, readers } = closeDuringLastDelivery(AWAY)
  persister.respondToAll()
  clock.advance(60_000)
  persister.failsWith = errors.NONE
  clock.advance(2000)
  expect([letters, persister.stateOf(KEY).startOffset, readers.size]).toEqual([['0-9'], 10, 0])
})

test.each([
  ['its group was deleted', errors.INVALID_REQUEST, 0],
  ['its offsets were reset', errors.FENCED_STATE_EPOCH, 0],
  ['its writes fail for five minutes', AWAY, 302_000],
])('a closed share partition is dropped if %s', (_why, errorCode, ms) => {
  const { clock, persister, readers } = closeDuringLastDelivery(errorCode)
  persister.respondToAll()
  clock.advance(ms)
  expect(readers.size).toBe(0)
})

test.each([
  ['nothing else', 10, () => undefined],
  ['a disconnect', 15, ({ shares }) => shares.forgetStartOffsets('g')],
  ['a reset of the offsets', 3, ({ persister }) => persister.initialize(KEY, 3, 1)],
  ['a deletion of the offsets', 15, ({ persister }) => persister.initialize(KEY, -1, 1)],
  ['a cleared log', 0, ({ grow }) => grow(0)],
])('after its last session and %s, a group at latest resumes at %i', (_what, start, happen) => {
  const harness = setUp({ startOffset: -1, reset: 'latest' })
  harness.open()
  harness.shares.close('g')
  happen(harness)
  harness.grow(15)
  expect(harness.persister.writes).toEqual([])
  expect(harness.open().records.startOffset).toBe(start)
})

test.each([
  ['its position', undefined, ['10-19 x1']],
  ['offsets that were reset', 15, ['15-19 x1']],
])('a session that starts while a write is being retried uses %s', (_what, resetTo, acquired) => {
  const { open, take, grow, persister } = closeDuringLastDelivery(AWAY)
  persister.respondToAll()
  persister.failsWith = errors.NONE
  grow(20)
  if (resetTo !== undefined) persister.initialize(KEY, resetTo, 1)
  expect(take(open())).toEqual(acquired)
})

test.each([
  ['a lower state epoch', 7, 1],
  ['the same state epoch', -1, 7],
])('a closed share partition does not overwrite a group recreated with %s', (_, start, epoch) => {
  for (const isResumed of [false, true]) {
    const { clock, persister, shares, open, take } = setUp()
    persister.initialize(KEY, 5, 7)
    take(open())
    persister.failsWith = AWAY
    shares.release('g', 'a')
    shares.close('g')
    persister.failsWith = errors.NONE
    persister.initialize(KEY, start, epoch)
    if (isResumed) open()
    clock.advance(3000)
    expect(persister.stateOf(KEY)).toMatchObject({ startOffset: start, batches: [] })
  }
})
