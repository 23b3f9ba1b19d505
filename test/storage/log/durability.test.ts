// Checks each guarantee of docs/reference/durability.md against a process crash, a power loss, a
// full disk and I/O errors, at every file operation in turn.
import { describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { SyncSlots } from '../../../storage/log/background-sync.ts'
import { FaultyFileSystem, type Decide } from '../../../storage/fs/faulty-fs.ts'
import { FsError } from '../../../storage/fs/fs-error.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { logShared } from '../../../storage/segment/log-context.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { LogKit, replayed } from './log-kit.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'

interface Run {
  readonly kit: LogKit
  readonly files: FaultyFileSystem
  /** The highest end offset that was ever acknowledged. */
  readonly promised: number
  /** The highest number of acknowledged but unsynced records at any time. */
  readonly exposed: number
}

/** Appends, rolls and completes syncs, sometimes in the middle of a tick. */
function run(flushMessages: number, decide: Decide = () => undefined): Run {
  const kit = new LogKit({ segmentBytes: 600, indexIntervalBytes: 100, flushMessages })
  const files = new FaultyFileSystem(kit.memory, decide)
  kit.fs = files
  let promised = 0
  let exposed = 0
  try {
    const log = kit.open({ cleanShutdown: false })
    const look = (): void => {
      promised = Math.max(promised, log.promisedEndOffset)
      exposed = Math.max(exposed, log.promisedEndOffset - log.recoveryPoint)
    }
    for (let i = 0; i < 14 && log.state === 'open'; i++) {
      kit.append(1 + (i % 3), { partitionLeaderEpoch: i >> 2 })
      log.flushWrites()
      look()
      for (let turns = i % 4; turns > 0; turns--) {
        kit.clock.runTick()
        look()
      }
    }
    kit.clock.settle()
    look()
  } catch (error) {
    // The simulated crash happened while the log was being opened.
    expect(error).toBeInstanceOf(LogFailure)
  }
  return { kit, files, promised, exposed }
}

/** Returns the log end offset after a restart. */
function endAfter({ kit }: Run, survives: () => Survival): number {
  kit.memory.crash(survives)
  kit.fs = kit.memory
  return kit.open({ cleanShutdown: false }).logEndOffset
}

const WHOLE = run(Infinity).promised

describe.each(sampleAt([1], [1, 2, 5]))('flush.messages=%i', (flushMessages) => {
  test('acknowledges all records, with fewer than flush.messages unsynced at any time', () => {
    const { promised, exposed, kit } = run(flushMessages)
    expect(promised).toBe(WHOLE)
    expect(exposed).toBeLessThan(flushMessages)
    expect(kit.log.promisedEndOffset - kit.log.recoveryPoint).toBeLessThan(flushMessages)
  })

  test('a power loss at any operation loses fewer than flush.messages acknowledged records', () => {
    const { operations } = run(flushMessages).files
    let reached = 0
    for (let at = 0; at < operations.length; at++) {
      const bytes = at % 90
      const ended = run(flushMessages, ({ index }) =>
        index === at ? { kind: 'die', bytes } : undefined,
      )
      reached = Math.max(reached, ended.promised)
      const end = endAfter(ended, () => 'synced')
      expect([at, ended.promised - end < flushMessages]).toEqual([at, true])
    }
    expect(reached).toBeGreaterThan(WHOLE - 5)
  })
})

test('without flush settings, a process crash at any operation loses no acknowledged record', () => {
  const { operations } = run(Infinity).files
  for (let at = 0; at < operations.length; at++) {
    const ended = run(Infinity, ({ index }) =>
      index === at ? { kind: 'die', bytes: 20 } : undefined,
    )
    expect([at, endAfter(ended, () => 'written') >= ended.promised]).toEqual([at, true])
  }
})

test('without flush settings, a power loss only loses records after the recovery point', () => {
  const ended = run(Infinity)
  const { recoveryPoint } = ended.kit.log
  expect(recoveryPoint).toBeGreaterThan(0)
  expect(recoveryPoint).toBeLessThan(ended.promised)
  const end = endAfter(ended, () => 'synced')
  expect(end).toBeGreaterThanOrEqual(recoveryPoint)
  const found = replayed(ended.kit.log).map(([baseOffset]) => baseOffset)
  expect(found).toEqual([...found].sort((a, b) => a - b))
})

test('records older than flush.ms survive a power loss', () => {
  const kit = new LogKit({ flushMs: 1000 })
  kit.append(3)
  kit.log.flushWrites()
  kit.clock.advance(999)
  expect(kit.log.recoveryPoint).toBe(0)
  kit.append(2)
  kit.log.flushWrites()
  kit.clock.advance(1)
  expect(kit.log.recoveryPoint).toBe(5)
  kit.memory.crash()
  expect(kit.open({ cleanShutdown: false }).logEndOffset).toBe(5)
})

test('a clean shutdown syncs everything', () => {
  const kit = new LogKit()
  kit.append(3)
  expect(kit.log.close()).toBeUndefined()
  kit.memory.crash()
  expect(kit.open({ cleanShutdown: true }).logEndOffset).toBe(3)
})

test('records from one tick share a sync, and records that arrive during it share the next', () => {
  const kit = new LogKit({ flushMessages: 1 })
  const files = new FaultyFileSystem(kit.memory)
  kit.fs = files
  const log = kit.open({ cleanShutdown: false })
  const syncs = (): number =>
    files.operations.filter(({ kind, path }) => kind === 'sync' && path.endsWith('.log')).length
  for (let i = 0; i < 10; i++) kit.append(1)
  log.flushWrites()
  for (let i = 0; i < 10; i++) {
    kit.append(1)
    log.flushWrites()
  }
  expect(log.promisedEndOffset).toBe(0)
  kit.clock.settle()
  expect([log.promisedEndOffset, syncs()]).toEqual([20, 2])
})

test('a change of flush.messages applies from the next append', () => {
  const kit = new LogKit()
  kit.append(3)
  kit.log.flushWrites()
  expect(kit.log.promisedEndOffset).toBe(3)
  kit.log.configure({ ...kit.limits, flushMessages: 1 })
  kit.append(1)
  kit.log.flushWrites()
  expect(kit.log.promisedEndOffset).toBe(3)
  kit.log.configure({ ...kit.limits, flushMessages: Infinity })
  kit.append(1)
  kit.log.flushWrites()
  expect(kit.log.promisedEndOffset).toBe(5)
})

test('with flush.messages, a recovered log is synced before its records are acknowledged', () => {
  const kit = new LogKit({ flushMessages: 1 })
  kit.append(3)
  kit.log.flushWrites()
  kit.memory.crash(() => 'written')
  let told = 0
  const log = kit.open({ cleanShutdown: false, onSynced: () => told++ })
  expect([log.logEndOffset, log.promisedEndOffset]).toEqual([3, 0])
  kit.clock.settle()
  expect([log.promisedEndOffset, told]).toEqual([3, 1])
  kit.memory.crash()
  expect(kit.open({ cleanShutdown: false }).logEndOffset).toBe(3)
})

test('limits concurrent syncs to the number of slots and serves logs in order', () => {
  const slots = new SyncSlots(2)
  const waiting: (() => void)[] = []
  const begun: string[] = []
  for (const name of ['a', 'b', 'c', 'd']) {
    const begin = () => {
      begun.push(name)
      waiting.push(() => slots.giveBack())
    }
    slots.take({ begin, isUrgent: () => false })
  }
  expect(begun).toEqual(['a', 'b'])
  waiting.shift()!()
  expect(begun).toEqual(['a', 'b', 'c'])
  for (const end of waiting) end()
  expect(begun).toEqual(['a', 'b', 'c', 'd'])
  expect(() => slots.giveBack()).toThrow('once')
})

test('many waiting syncs that have nothing left to do finish in order, without recursion', () => {
  const slots = new SyncSlots(1)
  const all = Array.from({ length: 20_000 }, (_, i) => i)
  const begun: number[] = []
  slots.take({ begin: () => undefined, isUrgent: () => true })
  for (const i of all) {
    const begin = () => {
      begun.push(i)
      slots.giveBack()
    }
    slots.take({ begin, isUrgent: () => true })
  }
  slots.giveBack()
  expect(begun).toEqual(all)
  expect(() => slots.giveBack()).toThrow('once')
})

test('a sync needed for an acknowledgement waits for at most a few files of other logs', () => {
  const kit = new LogKit({ segmentBytes: 1 })
  const syncSlots = new SyncSlots(1)
  const [rolled, also, awaited] = ['rolled-0', 'also-0', 'awaited-0'].map((name, i) => {
    if (i === 2) kit.limits = { ...kit.limits, flushMessages: 1 }
    const log = kit.open({ directory: `/logs/${name}`, cleanShutdown: false, syncSlots })
    kit.clock.settle()
    return log
  })
  for (const log of [rolled!, also!, awaited!]) {
    kit.log = log
    for (let i = 0; i < (log === awaited ? 1 : 20); i++) kit.append()
    log.flushWrites()
  }
  let turns = 0
  for (; awaited!.promisedEndOffset === 0; turns++) kit.clock.runTick()
  expect([rolled!.recoveryPoint, also!.recoveryPoint]).toEqual([0, 0])
  expect(turns).toBeLessThan(10)
  kit.clock.settle()
  expect([rolled!.recoveryPoint, also!.recoveryPoint]).toEqual([20, 20])
})

describe('I/O errors', () => {
  test('a failed sync fences the log immediately, even if other logs are waiting to sync', () => {
    const kit = new LogKit({ segmentBytes: 1 })
    const files = new FaultyFileSystem(kit.memory)
    kit.fs = files
    const syncSlots = new SyncSlots(1)
    const errs = kit.open({ directory: '/logs/errs-0', cleanShutdown: false, syncSlots })
    for (let i = 0; i < 3; i++) kit.append()
    const other = kit.open({ directory: '/logs/other-0', cleanShutdown: false, syncSlots })
    for (let i = 0; i < 3; i++) kit.append()
    const states: string[] = []
    files.decide(({ kind, path }) => {
      if (kind !== 'sync') return undefined
      if (path.includes('errs-0')) return { kind: 'fail', code: 'EIO' }
      states.push(errs.state)
      return undefined
    })
    errs.flushWrites()
    other.flushWrites()
    kit.clock.settle()
    expect(new Set(states)).toEqual(new Set(['failed']))
    expect(other.recoveryPoint).toBe(3)
  })

  test('a failed sync fences the log, acknowledges nothing more and is not retried', () => {
    for (const code of ['EIO', 'ENOSPC'] as const) {
      const kit = new LogKit({ flushMessages: 1 })
      const files = new FaultyFileSystem(kit.memory)
      kit.fs = files
      let told = 0
      const log = kit.open({ cleanShutdown: false, onSynced: () => told++ })
      kit.append(2)
      log.flushWrites()
      kit.clock.settle()
      files.decide(({ kind }) => (kind === 'sync' ? { kind: 'fail', code } : undefined))
      kit.append(2)
      expect(log.flushWrites()).toBeUndefined()
      kit.clock.settle()
      expect([log.state, log.promisedEndOffset]).toEqual(['failed', 2])
      expect(told).toBeGreaterThan(1)
      files.decide(() => undefined)
      expect(log.resume()?.operation).toBe('sync')
      expect(log.state).toBe('failed')
    }
  })

  test('does not resume after a write error other than lack of space', () => {
    const kit = new LogKit()
    const files = new FaultyFileSystem(kit.memory)
    kit.fs = files
    const log = kit.open({ cleanShutdown: false })
    files.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'EIO' } : undefined))
    kit.append(2)
    expect(log.flushWrites()).toBeDefined()
    files.decide(() => undefined)
    expect(log.resume()).toBe(log.failure)
    expect(log.state).toBe('failed')
  })

  test('a failure to open a file for syncing fails that sync without throwing', () => {
    const kit = new LogKit({ segmentBytes: 1 })
    let rejects = false
    kit.fs = new FaultyFileSystem(kit.memory, ({ kind, path }) =>
      rejects && kind === 'open' && path.endsWith('.log')
        ? { kind: 'fail', code: 'EMFILE' }
        : undefined,
    )
    const slots = new SyncSlots(1)
    const shared = logShared(kit.fs, { openFiles: 1 })
    const log = kit.open({ cleanShutdown: false, shared, syncSlots: slots })
    for (let i = 0; i < 3; i++) kit.append()
    const ends: (LogFailure | undefined)[] = []
    log.syncLater((failure) => ends.push(failure))
    expect(log.flushWrites()).toBeUndefined()
    rejects = true
    expect(ends).toEqual([])
    kit.clock.settle()
    expect(ends.map((failure) => shortageOf(failure))).toEqual(['descriptors'])
    // Its slot is free again.
    slots.take({ begin: () => ends.push(undefined), isUrgent: () => false })
    expect(ends).toHaveLength(2)
  })
})

describe('a full disk', () => {
  test('distinguishes resource shortages from I/O errors and failed syncs', () => {
    const failure = (cause: unknown) => new LogFailure('/logs/t-0', 'write', cause)
    expect(shortageOf(failure(new FsError('ENOSPC', 'write', 'a')))).toBe('space')
    expect(shortageOf(failure(new FsError('EDQUOT', 'write', 'a')))).toBe('space')
    expect(shortageOf(failure(new FsError('EMFILE', 'open', 'a')))).toBe('descriptors')
    expect(shortageOf(failure(new FsError('EIO', 'write', 'a')))).toBeUndefined()
    for (const syscall of ['fdatasync', 'fsync', 'sync', 'syncDirectory']) {
      expect(shortageOf(failure(new FsError('ENOSPC', syscall, 'a')))).toBeUndefined()
    }
    expect(shortageOf(undefined)).toBeUndefined()
  })

  fullTest('resumes from the written data once there is space, wherever the disk filled up', () => {
    for (let room = 100; room < 2600; room += 37) {
      const kit = new LogKit({ segmentBytes: 600, indexIntervalBytes: 100 })
      const files = new FaultyFileSystem(kit.memory)
      kit.fs = files
      const log = kit.open({ cleanShutdown: false })
      files.limit('/logs', room)
      const sent: number[] = []
      for (let i = 0; i < 12; i++) {
        const sequence = log.producers.get(7)?.batches.at(-1)?.lastSequence ?? -1
        const fields = { producerId: 7, producerEpoch: 0, baseSequence: sequence + 1 }
        const baseOffset = kit.append(2, { ...fields, partitionLeaderEpoch: i >> 1 })
        expect(baseOffset).toBe(sequence + 1)
        sent.push(baseOffset)
        const failure = log.flushWrites()
        kit.clock.settle()
        if (failure === undefined && log.state === 'open') continue
        expect(shortageOf(log.failure)).toBe('space')
        sent.length = 0
        for (let offset = 0; offset < log.writtenEndOffset; offset += 2) sent.push(offset)
        expect(log.promisedEndOffset).toBeLessThanOrEqual(log.writtenEndOffset)
        files.limit('/logs', room + 1200 * (i + 1))
        expect(log.resume()).toBeUndefined()
        expect([log.state, log.logEndOffset]).toEqual(['open', log.writtenEndOffset])
      }
      expect(replayed(log).map(([base]) => base)).toEqual(sent)
      files.limit('/logs', Infinity)
      expect([room, log.close()]).toEqual([room, undefined])
      const again = kit.open({ cleanShutdown: true })
      expect(replayed(again).map(([base]) => base)).toEqual(sent)
      expect(again.producers.get(7)?.batches.at(-1)?.lastOffset).toBe(sent.at(-1)! + 1)
    }
  })

  test('after a failure at any operation, a resumed log equals a restarted one', () => {
    const count = (): number => {
      const { files } = run(Infinity)
      return files.operations.length
    }
    const random = seededRandom(5)
    for (let at = count() - 1; at >= 0; at--) {
      const { kit, files } = run(Infinity, ({ index, kind }) => {
        if (index !== at || kind === 'sync' || kind === 'syncDirectory') return undefined
        return kind === 'open' ? { kind: 'fail', code: 'EMFILE' } : { kind: 'fail', code: 'ENOSPC' }
      })
      const { log } = kit
      files.decide(() => undefined)
      if (log.state !== 'failed' || shortageOf(log.failure) === undefined) continue
      expect([at, log.resume()]).toEqual([at, undefined])
      kit.append(1 + randomBelow(random, 3), { partitionLeaderEpoch: 9 })
      expect([at, log.flushWrites()]).toEqual([at, undefined])
      const here = { batches: replayed(log), epochs: log.leaderEpochs.entries() }
      kit.memory.crash(() => 'written')
      kit.fs = kit.memory
      const there = kit.open({ cleanShutdown: false })
      const found = { batches: replayed(there), epochs: there.leaderEpochs.entries() }
      expect({ at, ...found }).toEqual({ at, ...here })
    }
  })
})
