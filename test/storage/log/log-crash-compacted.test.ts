// Crashes a fixed workload on a compacted log at each of its file operations in turn, with every
// kind of power loss. Then the recovery crashes too, and so does the next recovery. The cleanings
// overlap with transactions that are open across a swap, a roll between two steps, truncations
// after and into the cleaned range, record deletion, retention and a clean restart.
import { expect, test } from 'vitest'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { seedsOf } from '../../support/seeds.ts'
import { CrashLife, ok } from './crash-life.ts'
import { sampleOf, STRIDE } from '../../support/sample.ts'
import { fullTest } from '../../support/full-test.ts'

const SURVIVALS: Survival[] = ['synced', 'written', 'torn']
const LONG = 'x'.repeat(60)

function fill(life: CrashLife, round: number): void {
  for (let i = 0; i < 3; i++) {
    life.send([
      [`k${i}`, `${round}${LONG}`],
      [`k${(i + round) % 4}`, `${round}`],
    ])
  }
}

/**
 * Writes two overlapping transactions that span a roll. One is aborted and the other is committed.
 */
function transact(life: CrashLife, round: number): void {
  life.send([['k1', `aborted ${round}`]], 20, true)
  life.send([['k2', `committed ${round}`]], 21, true)
  life.seal()
  life.send([['k3', `aborted ${round}`]], 20, true)
  life.finish(20, 'abort')
  life.send([['k0', null]])
  life.finish(21, 'commit')
}

function firstCleaning(life: CrashLife): void {
  fill(life, 1)
  transact(life, 1)
  life.seal()
  // This transaction stays open across the swap, and across a roll in the middle of the cleaning.
  life.send([['k5', 'open']], 22, true)
  const goOn = () => {
    life.send([['k1', 'while it cleans']])
    ok(life.log.roll())
    life.send([['k2', 'while it cleans']], 22, true)
  }
  life.compact({ steps: 4, does: goOn })
  life.finish(22, 'abort')
}

function work(life: CrashLife): void {
  firstCleaning(life)
  // Truncate first after the cleaned range, and then into a segment that the cleaning created.
  life.send([['k4', 'cut off']], 23, true)
  life.truncate(life.log.logEndOffset - 1)
  life.truncate(life.insideCleaned())
  fill(life, 2)
  transact(life, 2)
  life.sealAll()
  life.deleteBefore(1)
  life.compact()
  life.restart()
  fill(life, 3)
  life.sealAll()
  expect(life.retain(700)).toBeGreaterThan(0)
  life.compact()
  transact(life, 3)
}

function start(): CrashLife {
  const life = new CrashLife({ segmentBytes: 500 })
  life.checkpoint()
  return life
}

/** Runs the workload and crashes it at operation `at`. Returns true if it crashed. */
function runUntil(life: CrashLife, at: number, does = work): boolean {
  life.dieAt(at)
  try {
    life.reopen()
    does(life)
  } catch (error) {
    if (!life.died) throw error
  }
  return life.died
}

const READS = new Set(['read', 'stat', 'size', 'readdir', 'close'])

/**
 * Returns the operations at which a crash leaves a different state than a crash at the previous
 * one. These are the operations that change files and those directly after them.
 */
function deaths(does = work): number[] {
  const life = start()
  runUntil(life, Infinity, does)
  const changes = life.operations.map(({ kind }) => !READS.has(kind))
  return [...changes.keys()].filter((at) => at === 0 || changes[at] || changes[at - 1])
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

/** Continues to use the log: appends to it, cleans it, and restarts it. */
function goOn(life: CrashLife): void {
  expect(life.faults()).toEqual([])
  life.accept()
  life.send([['k1', 'after']], 8)
  life.sealAll()
  expect(life.faultsOnDisk()).toEqual([])
  if (life.cleanable().dirtyBytes > 0) life.compact()
  expect(life.faultsOnDisk()).toEqual([])
  life.reports.length = 0
  life.restart()
  expect(life.faultsOnDisk()).toEqual([])
  expect(life.reports).toEqual([])
}

function dieEverywhere(survivalOf: (at: number) => (path: string) => Survival): void {
  const moments = deaths()
  expect(moments.length).toBeGreaterThan(300)
  const seen = new Set<string>()
  for (const at of sampleOf(moments)) {
    const life = start()
    expect(runUntil(life, at)).toBe(true)
    life.crash(survivalOf(at))
    if (seen.has(life.case())) continue
    seen.add(life.case())
    try {
      life.reopen()
      goOn(life)
    } catch (error) {
      throw new Error(`operation ${at}: ${String(error)}`, { cause: error })
    }
  }
}

test('without a crash, the workload swaps segments and leaves a valid log', () => {
  const life = start()
  expect(runUntil(life, Infinity)).toBe(false)
  const swaps = life.operations.filter(
    ({ kind, path }) => kind === 'rename' && path.endsWith('.log.swap'),
  )
  expect(swaps.length).toBeGreaterThanOrEqual(4)
  expect(life.faultsOnDisk()).toEqual([])
})

fullTest.each(seedsOf(1, 2))(
  'seed %i: a crash at any operation loses nothing from a compacted log',
  (seed) => {
    // Seed 1 cycles through the kinds of power loss, and seed 2 keeps only synced data. Other seeds
    // use mixtures.
    const kindOf = (at: number) => {
      if (seed === 2) return 'synced'
      return seed === 1 ? SURVIVALS[at % (SURVIVALS.length + 1)] : undefined
    }
    dieEverywhere((at) => {
      const kind = kindOf(at)
      return kind === undefined ? mixed(seed * 1_000_003 + at) : () => kind
    })
  },
)

fullTest('survives repeated crashes during a recovery that completes a swap', () => {
  const whole = start()
  runUntil(whole, Infinity, firstCleaning)
  const inSwaps = whole.operations.filter(({ kind, path }) => {
    return kind === 'rename' && /\.(swap|cleaned)$/.test(path)
  })
  let recoveries = 0
  for (const { index } of inSwaps) {
    for (let at = 0, died = true; died; at += STRIDE) {
      const life = start()
      expect(runUntil(life, index, firstCleaning)).toBe(true)
      life.crash(() => 'written')
      died = recoverUntil(life, at)
      life.crash(() => 'torn')
      // Crash the second recovery at a different point, because it has less to do than the first.
      recoverUntil(life, (at * 5) % 23)
      life.crash(() => 'written')
      life.reopen()
      expect([index, at, life.faults()]).toEqual([index, at, []])
      recoveries++
    }
  }
  expect(recoveries).toBeGreaterThan(100 / STRIDE)
})

/** Runs a recovery and crashes it at operation `at`. Returns true if it crashed. */
function recoverUntil(life: CrashLife, at: number): boolean {
  life.dieAt(at)
  try {
    life.reopen()
  } catch (error) {
    if (!life.died) throw error
  }
  return life.died
}

test('a truncation into a segment that compaction emptied survives a crash at any operation', () => {
  for (const survival of SURVIVALS) {
    for (let at = 0, died = true; died; at += STRIDE) {
      const life = start()
      for (let i = 0; i < 2; i++) life.put([['k', `${i}`.repeat(150)]])
      life.seal()
      life.put([['k', 'newest']])
      life.sealAll()
      life.compact()
      expect(
        [...life.log.segments()].map(({ baseOffset, size }) => [baseOffset, size > 0]),
      ).toEqual([
        [0, false],
        [2, true],
        [3, true],
      ])
      life.dieAt(at)
      try {
        life.reopen()
        life.truncate(1)
        life.send([['k', 'in its place']])
        ok(life.log.sync())
      } catch (error) {
        if (!life.died) throw error
      }
      died = life.died
      life.crash(() => survival)
      life.reopen()
      expect([survival, at, life.faults()]).toEqual([survival, at, []])
    }
  }
})
