// The checkpoint files of a data directory: written together, in the background and at once, and what
// a write in the background may not undo.
import { beforeEach, describe, expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { OffsetCheckpoints } from '../../../src/broker/partition/checkpoints.ts'
import type { Partition } from '../../../src/broker/partition/partition.ts'
import {
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  RECOVERY_POINT_CHECKPOINT,
} from '../../../storage/directory/checkpoint.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { TOPIC_IDS } from '../../../storage/directory/topic-ids.ts'
import { memoryFiles } from '../../support/memory-files.ts'

const ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** What the checkpoints ask of a partition. */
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
/** Milliseconds that pass with each look at the clock: of a slice no more than a few steps fit. */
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

describe('in the background', () => {
  test('all files are written, and who asked is told when they are durable', () => {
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

  test('everybody who asks in a turn shares one write, and who asks meanwhile the next', () => {
    let told = 0
    const ask = () => checkpoints.writeLater(() => told++)
    for (let i = 0; i < 100; i++) ask()
    clock.runTurn()
    open[0]!.start = 7
    for (let i = 0; i < 100; i++) ask()
    clock.settle()
    expect(told).toBe(200)
    expect(countOf('rename', LOG_START_OFFSET_CHECKPOINT)).toBe(2)
    expect(starts()).toEqual(['t 0 7', 't 1 6'])
  })

  test('what has not changed is not written again', () => {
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

  test('high watermarks are durable before the starts of the logs are', () => {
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

  test('no turn makes the rows of thousands of partitions', () => {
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
    for (let from = 0; clock.runTurn(); from = visited) most = Math.max(most, visited - from)
    expect(told).toBe(true)
    expect(starts()).toHaveLength(10_000)
    expect(most).toBeLessThan(1500)
  })

  test('a write that fails is told to who waits, said once, and tried again by the next round', () => {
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
    'a failing %s leaves nobody waiting',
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

describe('at once', () => {
  /** Lets `turns` turns of a write in the background pass. */
  function begin(turns: number): boolean[] {
    const told: boolean[] = []
    checkpoints.writeLater((isWritten) => told.push(isWritten))
    for (let i = 0; i < turns; i++) clock.runTurn()
    return told
  }

  test('what is written stays, however far an older write in the background is', () => {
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

  test('after the end nothing is written in the background, and nobody is left waiting', () => {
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

describe('rows of those that are not open', () => {
  test('stay while partitions are still to be opened, and of offline ones for ever', () => {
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

  test('go with their topic, also when a write in the background still names it', () => {
    for (let turns = 0; turns < 40; turns++) {
      open = [ends('t', 0, 5)]
      checkpoints = reopen()
      checkpoints.allOpened()
      expect(checkpoints.dropEntries('t', 0)).toBe(turns > 0)
      expect(checkpoints.write()).toBe(true)
      checkpoints.writeLater()
      for (let i = 0; i < turns; i++) clock.runTurn()
      open = []
      checkpoints.topicRemoved({ name: 't', id: ID, partitions: [] })
      // Whoever makes the topic anew has the rows removed first.
      expect(checkpoints.dropEntries('t', 0)).toBe(true)
      expect(checkpoints.write()).toBe(true)
      expect(checkpoints.dropEntries('t', 0)).toBe(false)
      clock.settle()
      expect(starts()).toEqual([])
      open = [ends('t', 0, 4)]
      expect(checkpoints.write()).toBe(true)
    }
  })

  test('of zeros need not go before the name is used again', () => {
    checkpoints.allOpened()
    open = [ends('t', 0, 0)]
    expect(checkpoints.write()).toBe(true)
    open = []
    checkpoints.topicRemoved({ name: 't', id: ID, partitions: [] })
    expect(checkpoints.dropEntries('t', 0)).toBe(false)
  })

  test('with a high watermark alone go too: the next topic of the name has promised nothing', () => {
    checkpoints.allOpened()
    open = [{ ...ends('t', 0, 0), highWatermark: 11, isReplicated: true }]
    expect(checkpoints.write()).toBe(true)
    open = []
    checkpoints.topicRemoved({ name: 't', id: ID, partitions: [] })
    expect(checkpoints.dropEntries('t', 0)).toBe(true)
  })
})
