// Crashes a fixed workload at each of its file operations in turn, with every kind of power loss,
// and then crashes the recovery at each of its operations. The workload has all kinds of batches,
// rolls, a truncation, record deletion, retention and a clean restart.
// cleaner/cleaning-crash.test.ts does the same for compaction.
import { expect, test } from 'vitest'
import { BatchView } from '../../../protocol/records/batch.ts'
import { buildControlBatch } from '../../../protocol/records/control.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import type { Log } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { caseOf, indexFaults, replayOf, summary } from './log-check.ts'
import { LogKit, NOW, records, replayed, truncateInSteps } from './log-kit.ts'
import { expireSegments } from '../../../storage/log/retention.ts'
import { sampleOf, STRIDE } from '../../support/sample.ts'
import { fullTest } from '../../support/full-test.ts'

const SURVIVALS: Survival[] = ['synced', 'written', 'torn']
const ABORT = 0
const COMMIT = 1

interface Progress {
  kit: LogKit
  /** The base offsets of batches that were reported as synced and have not been removed since. */
  synced: number[]
  /** All batches that may be in the log, by base offset. */
  possible: Map<number, Buffer>
  recoveryPoint: number
  logStartOffset: number
  sequences: Map<number, number>
}

function ok(failure: LogFailure | undefined): void {
  if (failure !== undefined) throw failure
}

function noteSynced(progress: Progress): void {
  const { log } = progress.kit
  ok(log.sync())
  progress.synced = replayed(log).map(([base]) => base)
  progress.recoveryPoint = log.recoveryPoint
}

function take({ kit, possible }: Progress, batch: Buffer): void {
  possible.set(kit.log.logEndOffset, batch)
  kit.log.append(batch, 0, batch.length, 1_000_000)
}

function send(
  progress: Progress,
  epoch: number,
  fields: { producerId: number; txn?: boolean },
): void {
  const { kit, sequences } = progress
  const { producerId, txn = false } = fields
  const baseSequence = sequences.get(producerId) ?? 0
  sequences.set(producerId, baseSequence + 2)
  const baseOffset = kit.log.logEndOffset
  const ids = { producerId, producerEpoch: 0, baseSequence, transactional: txn }
  const place = { baseOffset, partitionLeaderEpoch: epoch, timestamp: NOW + (baseOffset % 7) }
  take(progress, records(2, { ...place, ...ids, text: 'x'.repeat(100) }))
}

function append(progress: Progress, count: number, epoch: number): void {
  for (let i = 0; i < count; i++) send(progress, epoch, { producerId: 7 })
  ok(progress.kit.log.flushWrites())
}

function end(progress: Progress, epoch: number, producerId: number, type: number): void {
  const value = Buffer.from('000000000001', 'hex')
  const baseOffset = progress.kit.log.logEndOffset
  const ids = { producerId, producerEpoch: 0, transactional: true }
  const marker = buildControlBatch([{ type, value }], NOW, {
    ...ids,
    baseOffset,
    partitionLeaderEpoch: epoch,
  })
  take(progress, marker)
}

/**
 * Writes two overlapping transactions that span a roll. One is aborted and the other is committed.
 */
function transact(progress: Progress, epoch: number): void {
  send(progress, epoch, { producerId: 20, txn: true })
  send(progress, epoch, { producerId: 21, txn: true })
  ok(progress.kit.log.flushWrites())
  send(progress, epoch, { producerId: 20, txn: true })
  end(progress, epoch, 20, ABORT)
  send(progress, epoch, { producerId: -1 })
  end(progress, epoch, 21, COMMIT)
  ok(progress.kit.log.flushWrites())
}

function work(progress: Progress): void {
  const { kit } = progress
  append(progress, 3, 0)
  noteSynced(progress)
  transact(progress, 1)
  ok(kit.log.roll())
  kit.clock.settle()
  noteSynced(progress)
  append(progress, 3, 2)
  const cut = 15
  progress.synced = progress.synced.filter((base) => base < cut)
  // Simulate other components, which can sync the log and write checkpoints at any time.
  const between = () => {
    kit.log.syncLater(() => undefined)
    progress.recoveryPoint = kit.log.checkpointableRecoveryPoint()
  }
  ok(truncateInSteps(kit, cut, 'end', between))
  progress.possible = new Map([...progress.possible].filter(([base]) => base < cut))
  progress.recoveryPoint = Math.min(progress.recoveryPoint, cut)
  append(progress, 2, 3)
  progress.synced = progress.synced.filter((base) => base >= 6)
  progress.logStartOffset = 6
  ok(kit.log.deleteRecordsBefore(6))
  noteSynced(progress)
  kit.clock.advance(120_000)
  send(progress, 3, { producerId: 22, txn: true })
  ok(kit.log.close())
  kit.open({ recoveryPoint: kit.log.recoveryPoint, logStartOffset: 6 })
  append(progress, 3, 4)
  end(progress, 4, 22, ABORT)
  retain(progress)
  transact(progress, 4)
}

/**
 * Applies retention by size. The log start offset is checkpointed before any segment is deleted.
 */
function retain(progress: Progress): void {
  const { kit } = progress
  kit.log.configure({ ...kit.limits, deletes: true, retentionBytes: 1000 })
  const expired = expireSegments(kit.log, kit.log.writtenEndOffset, 100)
  if (expired instanceof LogFailure) throw expired
  expect(expired.segments).toBeGreaterThan(0)
  progress.logStartOffset = kit.log.logStartOffset
  const dropped = kit.log.dropBelowStart(Infinity)
  if (dropped instanceof LogFailure) throw dropped
  kit.clock.advance(120_000)
}

function start(): Progress {
  const kit = new LogKit({ segmentBytes: 700, indexIntervalBytes: 100 })
  const sequences = new Map<number, number>()
  return { kit, synced: [], possible: new Map(), recoveryPoint: 0, logStartOffset: 0, sequences }
}

/**
 * Runs the workload and crashes it at operation `at`, which writes only half of its bytes. Returns
 * true if it crashed.
 */
function runUntil(progress: Progress, at: number): boolean {
  const { kit } = progress
  kit.fs = new FaultyFileSystem(kit.memory, (operation) =>
    operation.index === at ? { kind: 'die', bytes: operation.length >> 1 } : undefined,
  )
  try {
    kit.open({ cleanShutdown: false })
    work(progress)
    return false
  } catch (error) {
    expect(String(error)).toContain('EIO')
    return true
  } finally {
    kit.fs = kit.memory
  }
}

function reopen({ kit, recoveryPoint, logStartOffset }: Progress): Log {
  return kit.open({ cleanShutdown: false, recoveryPoint, logStartOffset })
}

function check(progress: Progress, log: Log): void {
  const found = replayed(log).map(([base]) => base)
  const there = new Set(found)
  const lost = progress.synced.filter((base) => base >= progress.logStartOffset && !there.has(base))
  const alien = found.filter((base) => !progress.possible.has(base))
  const disordered = found.filter((base, i) => i > 0 && base <= found[i - 1]!)
  const faults = indexFaults(log, progress.kit.memory)
  const state = stateFaults(progress, log)
  expect({ lost, alien, disordered, faults, state }).toEqual({
    lost: [],
    alien: [],
    disordered: [],
    faults: [],
    state: [],
  })
}

/**
 * Checks that the producer state and aborted transactions match a full replay of the log. A log
 * whose start offset has advanced may have forgotten earlier writes of its producers.
 */
function stateFaults({ possible, logStartOffset }: Progress, log: Log): string[] {
  const there = new Set<number>()
  for (const segment of log.segments()) {
    if (segment.writtenSize > 0) {
      segment.scan(0, 8192, ({ baseOffset }) => {
        there.add(baseOffset)
      })
    }
  }
  const first = Math.min(...there, log.logStartOffset)
  const history = [...possible].filter(([base]) => base < first || there.has(base))
  const whole = replayOf(history.map(([, batch]) => batch))
  const left = replayOf(
    history
      .filter(([, batch]) => new BatchView(batch).nextOffset > log.logStartOffset)
      .map(([, b]) => b),
  )
  const known = summary(log.producers)
  const faults: string[] = []
  for (const id of new Set([...whole.producers.keys(), ...known.keys()])) {
    const told = known.get(id)
    if (told === whole.producers.get(id) || told === left.producers.get(id)) continue
    // It may also have forgotten an open transaction that has no records left.
    const ended = String(whole.producers.get(id)).replace(/(TxnFirstOffset":)\d+/, '$1-1')
    if (told === ended && !left.producers.has(id)) continue
    faults.push(`producer ${id}: ${String(told)}, not ${String(whole.producers.get(id))}`)
  }
  const aborted = log.abortedTxns(logStartOffset, Infinity).map(({ lastOffset }) => lastOffset)
  const expected = whole.aborted.filter(({ lastOffset }) => lastOffset >= logStartOffset)
  for (const { lastOffset, producerId } of expected) {
    if (!aborted.includes(lastOffset)) faults.push(`the abort of ${producerId} is not known`)
  }
  return aborted.length === expected.length ? faults : [...faults, `aborted: ${aborted.join()}`]
}

/** Chooses from a seed what survives a power loss, separately for each file and directory. */
function mixed(seed: number): (path: string) => Survival {
  return (path) => {
    let hash = seed
    for (const char of path) hash = (Math.imul(hash, 31) + char.charCodeAt(0)) >>> 0
    // The parent directory of the logs already existed.
    return path === '' ? 'written' : SURVIVALS[(hash >>> 5) % SURVIVALS.length]!
  }
}

function dieEverywhere(survivalOf: (at: number) => (path: string) => Survival): void {
  const seen = new Set<string>()
  let at = 0
  for (let died = true; died; at += STRIDE) {
    const progress = start()
    died = runUntil(progress, at)
    progress.kit.memory.crash(survivalOf(at))
    const { possible, synced, recoveryPoint, logStartOffset } = progress
    const points = [recoveryPoint, logStartOffset, ...synced]
    const left = caseOf(progress.kit.memory, possible, points)
    if (seen.has(left)) continue
    seen.add(left)
    try {
      const log = reopen(progress)
      check(progress, log)
      progress.sequences.delete(7)
      progress.sequences.set(8, 0)
      send(progress, 9, { producerId: 8 })
      ok(log.flushWrites())
      check(progress, log)
      ok(log.close())
      progress.kit.reports.length = 0
      const { logStartOffset } = progress
      check(progress, progress.kit.open({ recoveryPoint: log.recoveryPoint, logStartOffset }))
      expect(progress.kit.reports).toEqual([])
    } catch (error) {
      throw new Error(`operation ${at}: ${String(error)}`, { cause: error })
    }
  }
  expect(at).toBeGreaterThan(200)
}

for (const survival of sampleOf(SURVIVALS, 2)) {
  test(`a crash at any operation loses no synced data if ${survival} bytes survive`, () => {
    dieEverywhere(() => () => survival)
  })
}

fullTest.each([1, 2])(
  'a crash at any operation loses no synced data, with random survival %i',
  (seed) => {
    dieEverywhere((at) => mixed(seed * 1_000_003 + at))
  },
)

fullTest('a crash at any operation of the recovery does not change its result', () => {
  for (let first = 20; ; first += 41) {
    let died = true
    let result: string | undefined
    for (let at = 0; died; at += STRIDE) {
      const progress = start()
      if (!runUntil(progress, first)) return
      progress.kit.memory.crash(() => 'torn')
      const { kit } = progress
      kit.fs = new FaultyFileSystem(kit.memory, ({ index, length }) =>
        index === at ? { kind: 'die', bytes: length >> 1 } : undefined,
      )
      try {
        reopen(progress)
        died = false
      } catch (error) {
        expect(String(error)).toContain('EIO')
      }
      kit.fs = kit.memory
      kit.memory.crash(() => 'torn')
      const log = reopen(progress)
      check(progress, log)
      const outcome = JSON.stringify([replayed(log), log.leaderEpochs.entries()])
      result ??= outcome
      expect(outcome).toBe(result)
    }
  }
})

test('the first write does not sync, and the first sync makes all files of the log durable', () => {
  const kit = new LogKit()
  const files = new FaultyFileSystem(kit.memory)
  kit.fs = files
  kit.open({ cleanShutdown: false })
  kit.append(2)
  ok(kit.log.flushWrites())
  const syncs = files.operations.filter(({ kind }) => kind === 'sync' || kind === 'syncDirectory')
  expect(syncs).toEqual([])
  ok(kit.log.sync())
  kit.memory.crash(() => 'synced')
  for (const name of ['partition.metadata', 'leader-epoch-checkpoint']) {
    expect(kit.memory.stat(`/logs/t-0/${name}`)?.size).toBeGreaterThan(0)
  }
})
