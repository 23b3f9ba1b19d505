// Tests the stored arrival times of samsa.record.age=arrival. arrival-histories.test.ts combines
// these cases at random.
import { expect, test } from 'vitest'
import { AdjustableClock } from '../../../src/testing/brokers/adjustable-clock.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { verifyLog } from '../../../storage/inspect/verify.ts'
import { bases, DAY } from '../cleaner/cleaner-kit.ts'
import { ArrivalReplica, HOUR_MS, RETENTION_MS } from './arrival-replica.ts'
import { NOW, replayed } from './log-kit.ts'

const FILE = '/logs/t-0/samsa.arrivals'

function put(kit: ArrivalReplica, key = 'k', partitionLeaderEpoch = 0): void {
  kit.put([[key, 'v']], { timestamp: 1, partitionLeaderEpoch })
}

/** Returns a replica whose only record arrived this long ago. */
function withRecord(ageMs: number): ArrivalReplica {
  const kit = new ArrivalReplica()
  put(kit)
  kit.clock.advance(ageMs)
  return kit
}

function expectToExpireIn(kit: ArrivalReplica, ms: number): void {
  const start = kit.log.logStartOffset
  kit.clock.advance(ms)
  expect(kit.retain()).toBe(start)
  kit.clock.advance(1)
  expect(kit.retain()).toBeGreaterThan(start)
}

test.each<[string, (kit: ArrivalReplica) => void]>([
  ['a restart', (kit) => kit.restart()],
  ['a copy with old file times', (kit) => kit.copy(1, true)],
  ['a copy with future file times', (kit) => kit.copy(2 * NOW, true)],
  ['a move to another log directory', (kit) => kit.move()],
])('%s keeps the arrival time of each segment', (_, change) => {
  const kit = withRecord(HOUR_MS)
  kit.seal()
  put(kit)
  kit.clock.advance(HOUR_MS)
  change(kit)
  expectToExpireIn(kit, RETENTION_MS - 2 * HOUR_MS)
  expectToExpireIn(kit, HOUR_MS - 1)
})

test('records that were written after the stored times count as arriving at the first open', () => {
  const kit = withRecord(HOUR_MS)
  kit.retain()
  put(kit)
  for (let crashes = 0; crashes < 3; crashes++) {
    kit.clock.advance(HOUR_MS)
    kit.crash()
  }
  expect(kit.log.arrivals()).toMatchObject([{ firstMs: NOW, lastMs: NOW + 2 * HOUR_MS }])
  expectToExpireIn(kit, RETENTION_MS - 2 * HOUR_MS)
})

test('a missing, cut or changed file makes the open count as the arrival', () => {
  const stored = withRecord(0)
  stored.restart()
  const bytes = readFile(stored.memory, FILE)!
  const cut = Array.from(bytes, (_, length) => bytes.subarray(0, length))
  const changed = Array.from(bytes, (byte, at) => Uint8Array.from(bytes).with(at, byte ^ 1))
  for (const content of [undefined, ...cut, ...changed]) {
    const kit = withRecord(HOUR_MS)
    kit.restart(() => {
      if (content === undefined) removeFile(kit.memory, FILE)
      else writeFile(kit.memory, FILE, content)
    })
    expectToExpireIn(kit, RETENTION_MS)
  }
})

test('a record that replaces a truncated one does not inherit its time after a power loss', () => {
  const kit = withRecord(0)
  put(kit)
  kit.retain()
  writeFile(kit.memory, FILE, readFile(kit.memory, FILE)!, true)
  kit.log.sync()
  kit.clock.advance(HOUR_MS)
  kit.log.truncateTo(1)
  put(kit)
  kit.log.segments().active().sync()
  kit.crash(() => 'synced')
  expect(kit.log.logEndOffset).toBe(2)
  expectToExpireIn(kit, RETENTION_MS)
})

test('records that another broker has replaced do not inherit the stored time', () => {
  const kit = withRecord(HOUR_MS)
  kit.restart()
  const stale = readFile(kit.memory, FILE)!
  kit.log.truncateTo(0)
  put(kit, 'k', 1)
  kit.restart(() => writeFile(kit.memory, FILE, stale))
  expectToExpireIn(kit, RETENTION_MS)
})

test.each([0, 2 * RETENTION_MS])(
  'a write while the clock is set back ages nothing (%d)',
  (idle) => {
    const kit = withRecord(idle)
    kit.retain()
    kit.clock.advance(HOUR_MS)
    kit.behindMs = 5 * RETENTION_MS
    put(kit)
    kit.behindMs = 0
    expectToExpireIn(kit, RETENTION_MS)
  },
)

test('records expire on time although the clock stays set back, also after a restart', () => {
  const kit = withRecord(0)
  kit.behindMs = 1000 * RETENTION_MS
  kit.restart()
  put(kit)
  expect(kit.log.arrivals()).toMatchObject([{ lastMs: NOW }])
  expectToExpireIn(kit, RETENTION_MS)
})

test.each<[string, (kit: ArrivalReplica) => void]>([
  ['a retention check', (kit) => kit.retain()],
  ['a restart', (kit) => kit.restart()],
  ['a move', (kit) => kit.move()],
  [
    'a retention check and a crash',
    (kit) => {
      kit.retain()
      kit.crash()
    },
  ],
])('a log that opens with the clock set back keeps its records after %s', (_, afterCorrection) => {
  const kit = new ArrivalReplica()
  kit.behindMs = 5 * RETENTION_MS
  kit.restart()
  put(kit)
  kit.retain()
  kit.clock.advance(HOUR_MS)
  kit.behindMs = 0
  afterCorrection(kit)
  expectToExpireIn(kit, RETENTION_MS - HOUR_MS)
})

test('a jump of the clock keeps the age of every segment, also of an earlier run', () => {
  const kit = withRecord(2 * HOUR_MS)
  kit.restart()
  kit.seal()
  put(kit)
  kit.behindMs = -5 * RETENTION_MS
  expectToExpireIn(kit, RETENTION_MS - 2 * HOUR_MS)
  expectToExpireIn(kit, 2 * HOUR_MS - 1)
})

test('a compaction while the clock is set back does not shorten delete.retention.ms', () => {
  const kit = withRecord(0)
  const hasTombstoneAfterCompaction = (): boolean => {
    kit.sealAll()
    kit.clean()
    return replayed(kit.log, 0).some(([offset]) => offset === 1)
  }
  kit.put([['k', null]])
  kit.behindMs = 5 * DAY
  expect(hasTombstoneAfterCompaction()).toBe(true)
  kit.behindMs = 0
  kit.clock.advance(DAY - 1)
  expect(hasTombstoneAfterCompaction()).toBe(true)
  kit.clock.advance(1)
  expect(hasTombstoneAfterCompaction()).toBe(false)
})

test("a test's advance of both clocks counts once", () => {
  const kit = new ArrivalReplica()
  const clock = new AdjustableClock(kit.clock)
  kit.reopen({ clock })
  put(kit)
  clock.advance(RETENTION_MS - HOUR_MS)
  kit.retain()
  clock.advanceMonotonic(RETENTION_MS - HOUR_MS)
  expectToExpireIn(kit, HOUR_MS)
})

test('a segment rolls by its first arrival, whatever the timestamps, also after a restart', () => {
  const kit = new ArrivalReplica({ segmentMs: HOUR_MS })
  put(kit)
  kit.put([['k', 'v']], { timestamp: 2 * NOW })
  kit.clock.advance(HOUR_MS)
  put(kit)
  kit.restart()
  kit.clock.advance(1)
  put(kit)
  expect(bases(kit.log)).toEqual([0, 3])
})

test('a merged segment has the first and last arrival of its parts, also after a crash', () => {
  const kit = withRecord(HOUR_MS)
  kit.seal()
  put(kit)
  kit.clock.advance(HOUR_MS)
  kit.sealAll()
  kit.retain()
  kit.clean()
  const merged = { endOffset: 2, firstMs: NOW, lastMs: NOW + HOUR_MS }
  expect(kit.log.arrivals()[0]).toMatchObject(merged)
  kit.crash()
  expect(kit.log.arrivals()[0]).toMatchObject(merged)
})

test('the compaction lags count from the stored arrival times', () => {
  const kit = withRecord(HOUR_MS)
  put(kit)
  kit.sealAll()
  kit.copy(1, true)
  kit.lag = { minCompactionLagMs: HOUR_MS, maxCompactionLagMs: 2 * HOUR_MS }
  kit.clock.advance(HOUR_MS - 1)
  expect(kit.cleanable()).toMatchObject({ upTo: 0, isOverdue: false })
  kit.clock.advance(2)
  expect(kit.cleanable()).toMatchObject({ upTo: 2, isOverdue: true })
})

test('appends do not write the file, and `log verify` knows it', () => {
  const kit = withRecord(0)
  kit.sealAll()
  expect(kit.memory.stat(FILE)).toBeUndefined()
  kit.restart()
  expect(kit.memory.stat(FILE)).toBeDefined()
  expect(verifyLog(kit.memory, '/logs/t-0')).toEqual([])
})

test('a log that ages by timestamp writes no file, and removes one that it makes wrong', () => {
  const kit = withRecord(0)
  kit.restart(() => (kit.limits = { ...kit.limits, agesByArrival: false }))
  expect(kit.memory.stat(FILE)).toBeDefined()
  kit.log.truncateTo(0)
  put(kit)
  kit.restart()
  expect(kit.memory.stat(FILE)).toBeUndefined()
})
