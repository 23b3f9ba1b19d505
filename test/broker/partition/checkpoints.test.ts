// Tests the checkpoint files of a data directory. They are written together, either in the
// background or synchronously, and a background write must not undo a newer synchronous one.
import { beforeEach, describe, expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { OffsetCheckpoints } from '../../../src/broker/partition/checkpoints.ts'
import type { Partition } from '../../../src/broker/partition/partition.ts'
import {
  CLEANER_CHECKPOINT,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  RECOVERY_POINT_CHECKPOINT,
} from '../../../storage/directory/checkpoint.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { TOPIC_IDS } from '../../../storage/directory/topic-ids.ts'
import { memoryFiles } from '../../support/memory-files.ts'
import { topicOf } from './partition-kit.ts'

const ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** The partition fields that the checkpoints read. */
interface Ends {
  topic: string
  index: number
  point: number
  start: number
  highWatermark: number
  cleaned: number
  isReplicated?: boolean
}

let clock: VirtualClock
/** Milliseconds that pass on each clock read, so that only a few steps fit in a time slice. */
let lookMs: number
let fs: FaultyFileSystem
let open: Ends[]
let offline: Set<string>
let notes: string[]
let checkpoints: OffsetCheckpoints

beforeEach(() => {
  clock = new VirtualClock()
  lookMs = 0
  const memory = memoryFiles({
    defer: (run) => clock.endOfTurn(run),
    now: () => clock.now(),
    crashable: true,
  })
  memory.mkdir('/data')
  memory.syncDirectory('/')
  fs = new FaultyFileSystem(memory)
  open = [ends('t', 0, 5), ends('t', 1, 6)]
  offline = new Set()
  notes = []
  checkpoints = reopen()
})

function ends(topic: string, index: number, start: number): Ends {
  return { topic, index, point: start, start, highWatermark: start + 1, cleaned: 0 }
}

function reopen(): OffsetCheckpoints {
  let looked = 0
  return new OffsetCheckpoints({
    fs,
    clock: {
      now: () => clock.now(),
      monotonic: () => (looked += lookMs),
      at: (deadline, run) => clock.at(deadline, run),
      endOfTurn: (run) => clock.endOfTurn(run),
    },
    directory: '/data',
    previousTopicIds: new Map(),
    *opened() {
      for (const one of open) yield partitionOf(one)
    },
    offline,
    failed: () => false,
    topicIds: () => new Map(open.map(({ topic }) => [topic, ID])),
    note: (_, line) => notes.push(line),
  })
}

function partitionOf(ends: Ends): Partition {
  const { topic, index, point, start, highWatermark, cleaned, isReplicated = false } = ends
  const log = {
    logEndOffset: Infinity,
    checkpointableRecoveryPoint: () => point,
    logStartOffset: start,
    cleaned: { upTo: cleaned },
  }
  const settings = { compacted: cleaned > 0 }
  return { topic, index, log, highWatermark, settings, isReplicated } as unknown as Partition
}

function rows(file: string): string[] {
  const text = readFile(fs, `/data/${file}`)?.toString() ?? ''
  return text.split('\n').slice(2, -1)
}

function starts(): string[] {
  return rows(LOG_START_OFFSET_CHECKPOINT)
}

function countOf(kind: string, part = ''): number {
  return fs.operations.filter((one) => one.kind === kind && one.path.includes(part)).length
}

describe('background writes', () => {
  test('write all files and call back once they are durable', () => {
    const told: boolean[] = []
    checkpoints.writeLater((isWritten) => told.push(isWritten))
    expect(told).toEqual([])
    expect(fs.readdir('/data')).toEqual([])
    clock.settle()
    expect(told).toEqual([true])
    expect(starts()).toEqual(['t 0 5', 't 1 6'])
    expect(rows(RECOVERY_POINT_CHECKPOINT)).toEqual(['t 0 5', 't 1 6'])
    expect(rows(HIGH_WATERMARK_CHECKPOINT)).toEqual(['t 0 6', 't 1 7'])
    expect(rows(TOPIC_IDS)).toEqual([`t ${ID}`])
    expect(fs.readdir('/data').filter((name) => name.endsWith('.tmp'))).toEqual([])
  })

  test('coalesce the requests of one tick, and later requests share the next write', () => {
    let told = 0
    const send = () => checkpoints.writeLater(() => told++)
    for (let i = 0; i < 100; i++) send()
    clock.runTick()
    open[0]!.start = 7
    for (let i = 0; i < 100; i++) send()
    clock.settle()
    expect(told).toBe(200)
    expect(countOf('rename', LOG_START_OFFSET_CHECKPOINT)).toBe(2)
    expect(starts()).toEqual(['t 0 7', 't 1 6'])
  })

  test('skip files that have not changed', () => {
    checkpoints.writeLater()
    clock.settle()
    fs.operations.length = 0
    open[1]!.start = 8
    let told = false
    checkpoints.writeLater(() => (told = true))
    clock.settle()
    expect(told).toBe(true)
    expect(countOf('rename')).toBe(1)
    expect(countOf('syncDirectory')).toBe(1)
    expect(countOf('sync')).toBe(1)
  })

  test('make high watermarks durable before log start offsets', () => {
    const before: (string[] | undefined)[] = []
    fs.decide(({ kind, path }) => {
      const isStarts = kind === 'rename' && path.includes(LOG_START_OFFSET_CHECKPOINT)
      if (isStarts) before.push(rows(HIGH_WATERMARK_CHECKPOINT))
      return undefined
    })
    checkpoints.writeLater()
    clock.settle()
    expect(before).toEqual([['t 0 6', 't 1 7']])
    const order = fs.operations.filter(({ kind }) => kind === 'rename' || kind === 'syncDirectory')
    expect(order.map(({ kind }) => kind).slice(-3)).toEqual([
      'syncDirectory',
      'rename',
      'syncDirectory',
    ])
  })

  test('spread the entries of thousands of partitions over several ticks', () => {
    lookMs = 1
    open = Array.from({ length: 10_000 }, (_, index) => ends('t', index, 1))
    let told = false
    let visited = 0
    let most = 0
    for (const one of open) {
      Object.defineProperty(one, 'start', {
        get: () => {
          visited++
          return 1
        },
      })
    }
    checkpoints.writeLater(() => (told = true))
    for (let from = 0; clock.runTick(); from = visited) most = Math.max(most, visited - from)
    expect(told).toBe(true)
    expect(starts()).toHaveLength(10_000)
    expect(most).toBeLessThan(1500)
  })

  test('report a failure to waiters, log it once and retry in the next round', () => {
    fs.decide(({ kind, path }) =>
      kind === 'sync' && path.includes(HIGH_WATERMARK_CHECKPOINT)
        ? { kind: 'fail', code: 'EIO' }
        : undefined,
    )
    const told: boolean[] = []
    for (let i = 0; i < 2; i++) {
      checkpoints.writeLater((isWritten) => told.push(isWritten))
      clock.settle()
    }
    expect(told).toEqual([false, false])
    expect(notes).toEqual([
      expect.stringContaining('failed to write the offset checkpoints, will retry'),
    ])
    expect(starts()).toEqual([])
    fs.decide(() => undefined)
    checkpoints.writeIfChanged()
    clock.settle()
    expect(starts()).toEqual(['t 0 5', 't 1 6'])
    expect(notes.at(-1)).toBe('writing the offset checkpoints succeeded again')
  })

  test.each(['open', 'write', 'truncate', 'close', 'rename', 'syncDirectory'])(
    'call back all waiters when %s fails',
    (failing) => {
      fs.decide(({ kind }) => (kind === failing ? { kind: 'fail', code: 'ENOSPC' } : undefined))
      const told: boolean[] = []
      checkpoints.writeLater((isWritten) => told.push(isWritten))
      clock.settle()
      expect(told).toEqual([false])
      fs.decide(() => undefined)
      checkpoints.writeLater((isWritten) => told.push(isWritten))
      clock.settle()
      expect(told).toEqual([false, true])
      expect(starts()).toEqual(['t 0 5', 't 1 6'])
    },
  )
})

describe('synchronous writes', () => {
  /** Starts a background write and runs `turns` ticks of it. */
  function begin(turns: number): boolean[] {
    const told: boolean[] = []
    checkpoints.writeLater((isWritten) => told.push(isWritten))
    for (let i = 0; i < turns; i++) clock.runTick()
    return told
  }

  test('are not overwritten by an older background write at any stage', () => {
    for (let turns = 0; turns < 40; turns++) {
      open = [ends('t', 0, 5)]
      const told = begin(turns)
      open = [ends('t', 0, 9)]
      expect(checkpoints.write()).toBe(true)
      expect(starts()).toEqual(['t 0 9'])
      clock.settle()
      expect(starts()).toEqual(['t 0 9'])
      expect(rows(HIGH_WATERMARK_CHECKPOINT)).toEqual(['t 0 10'])
      expect(told).toEqual([true])
      expect(fs.openPaths()).toEqual([])
    }
  })

  test('on close stop background writes and call back all waiters', () => {
    for (let turns = 0; turns < 40; turns++) {
      checkpoints = reopen()
      open = [ends('t', 0, 5 + turns)]
      const told = begin(turns)
      expect(checkpoints.close()).toBe(true)
      const from = fs.operations.length
      clock.settle()
      checkpoints.writeLater((isWritten) => told.push(isWritten))
      clock.settle()
      expect(told).toEqual([true, false])
      expect(fs.operations.slice(from).filter(({ kind }) => kind === 'rename')).toEqual([])
      expect(starts()).toEqual([`t 0 ${5 + turns}`])
    }
  })
})

describe('entries of partitions that are not open', () => {
  test('are kept until all partitions are opened, and indefinitely for offline ones', () => {
    open.push(ends('u', 0, 3))
    expect(checkpoints.write()).toBe(true)
    checkpoints = reopen()
    const told = checkpoints.of('t-1')
    expect(told).toEqual({
      highWatermark: 7,
      recoveryPoint: 6,
      logStartOffset: 6,
      cleanedOffset: 0,
    })
    open = [ends('t', 0, 7)]
    expect(checkpoints.write()).toBe(true)
    expect(starts().toSorted()).toEqual(['t 0 7', 't 1 6', 'u 0 3'])
    offline.add('u-0')
    checkpoints.allOpened()
    expect(checkpoints.write()).toBe(true)
    expect(checkpoints.write()).toBe(true)
    expect(starts().toSorted()).toEqual(['t 0 7', 'u 0 3'])
  })

  test('are removed with their topic, even if a background write still includes them', () => {
    for (let turns = 0; turns < 40; turns++) {
      open = [ends('t', 0, 5)]
      checkpoints = reopen()
      checkpoints.allOpened()
      expect(checkpoints.dropEntries('t', 0)).toBe(turns > 0)
      expect(checkpoints.write()).toBe(true)
      checkpoints.writeLater()
      for (let i = 0; i < turns; i++) clock.runTick()
      open = []
      checkpoints.topicRemoved({ name: 't', id: ID, partitions: [] })
      // Recreating the topic removes the old entries first.
      expect(checkpoints.dropEntries('t', 0)).toBe(true)
      expect(checkpoints.write()).toBe(true)
      expect(checkpoints.dropEntries('t', 0)).toBe(false)
      clock.settle()
      expect(starts()).toEqual([])
      open = [ends('t', 0, 4)]
      expect(checkpoints.write()).toBe(true)
    }
  })

  test('are forgotten if their topic is removed before it is opened', () => {
    expect(checkpoints.write()).toBe(true)
    checkpoints = reopen()
    checkpoints.topicRemoved(topicOf(ID, 2))
    expect(checkpoints.of('t-1')).toMatchObject({ highWatermark: 0, logStartOffset: 0 })
    expect(checkpoints.dropEntries('t', 1)).toBe(true)
  })

  test('must be removed before the name is reused if a background write failed halfway', () => {
    fs.decide(({ path }) =>
      path.includes(LOG_START_OFFSET_CHECKPOINT) ? { kind: 'fail', code: 'EIO' } : undefined,
    )
    checkpoints.writeLater()
    clock.settle()
    expect([rows(RECOVERY_POINT_CHECKPOINT), notes.length]).toEqual([['t 0 5', 't 1 6'], 1])
    checkpoints.topicRemoved(topicOf(ID, 2))
    expect(checkpoints.dropEntries('t', 0)).toBe(true)
  })

  test('need not be removed before the name is reused if they are all zero', () => {
    checkpoints.allOpened()
    open = [ends('t', 0, 0)]
    expect(checkpoints.write()).toBe(true)
    open = []
    checkpoints.topicRemoved({ name: 't', id: ID, partitions: [] })
    expect(checkpoints.dropEntries('t', 0)).toBe(false)
  })

  test('must be removed before the name is reused even if only the high watermark is set', () => {
    checkpoints.allOpened()
    open = [{ ...ends('t', 0, 0), highWatermark: 11, isReplicated: true }]
    expect(checkpoints.write()).toBe(true)
    open = []
    checkpoints.topicRemoved({ name: 't', id: ID, partitions: [] })
    expect(checkpoints.dropEntries('t', 0)).toBe(true)
  })
})

test('the entries of a partition that has moved to another directory are removed at once', () => {
  checkpoints.allOpened()
  checkpoints.write()
  open.pop()
  checkpoints.partitionLeft('t')
  clock.settle()
  expect(['t-0', 't-1'].map((name) => reopen().of(name).logStartOffset)).toEqual([5, 0])
})

test('an offline partition that was never compacted gets no cleaner checkpoint', () => {
  checkpoints.write()
  open.pop()
  offline.add('t-1')
  reopen().write()
  expect(starts()).toContain('t 1 6')
  expect(rows(CLEANER_CHECKPOINT)).toEqual([])
})

test.each(['after a restart', 'after a failed write'])(
  'the cleaner offset of a deleted topic is removed %s',
  (when) => {
    open = [{ ...ends('t', 0, 5), cleaned: 70 }]
    checkpoints.write()
    if (when === 'after a restart') checkpoints = reopen()
    else {
      open[0]!.cleaned = 80
      fs.decide(({ path }) =>
        path.includes(CLEANER_CHECKPOINT) ? { kind: 'fail', code: 'ENOSPC' } : undefined,
      )
      expect(checkpoints.write()).toBe(false)
      fs.decide(() => undefined)
    }
    checkpoints.dropEntries('t', 0)
    open = [ends('t', 0, 0)]
    expect(checkpoints.write()).toBe(true)
    expect(reopen().of('t-0').cleanedOffset).toBe(0)
  },
)
