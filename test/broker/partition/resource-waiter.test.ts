// Tests waiting for disk space: how often the disk is probed, and which waiters resume.
import { expect, test, vi } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { ResourceWaiter } from '../../../src/broker/partition/resource-waiter.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { FsError } from '../../../storage/fs/fs-error.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { fullTest } from '../../support/full-test.ts'

const FULL = new FsError('ENOSPC', 'write', '/data/a')

function room() {
  const clock = new VirtualClock()
  const deadlines = new Deadlines(clock)
  const memory = new MemoryFileSystem({
    defer: (run) => clock.endOfTurn(run),
    now: () => clock.now(),
  })
  memory.mkdir('/data')
  const fs = new FaultyFileSystem(memory)
  const lines: string[] = []
  const note = (level: string, line: string): void => void lines.push(`${level} ${line}`)
  const reopening = new ResourceWaiter({ fs, clock, deadlines, directory: '/data', note })
  const resumed: string[] = []
  const add = (name: string, resume: () => unknown = () => undefined, isWaiting = () => true) =>
    reopening.add(
      {
        name,
        isWaiting,
        resume: () => {
          const failure = resume()
          if (failure === undefined) resumed.push(name)
          return failure
        },
      },
      FULL,
    )
  const looks = (): number => fs.operations.filter(({ kind }) => kind === 'unlink').length
  return { clock, fs, memory, reopening, lines, resumed, add, looks }
}

fullTest(
  'resumes all waiters only once a megabyte can be written, and leaves no probe file',
  () => {
    const { clock, fs, memory, add, resumed, lines } = room()
    fs.limit('/data', 900_000)
    for (const name of ['a', 'b', 'c', 'd', 'e']) add(name)
    clock.advance(60_000)
    expect([resumed, memory.readdir('/data')]).toEqual([[], []])
    fs.limit('/data', 1_200_000)
    clock.advance(500)
    expect(resumed).toEqual(['a', 'b', 'c', 'd', 'e'])
    expect(memory.readdir('/data')).toEqual([])
    expect(lines).toEqual([
      'error the disk of /data is full (900000 bytes left). Free some space, delete topics or ' +
        'lower their retention. Writing will resume automatically.',
      'info resumed writing to a, b, c and 2 more: disk space and file descriptors are available again',
    ])
    const operations = fs.operations.length
    clock.advance(600_000)
    expect(fs.operations.length).toBe(operations)
  },
)

test('a waiter that fails again waits for the next probe, as do those after it', () => {
  const { clock, add, resumed } = room()
  let isFull = true
  add('a')
  add('b', () => (isFull ? FULL : undefined))
  add('c')
  clock.advance(600)
  expect(resumed).toEqual(['a'])
  isFull = false
  clock.advance(600)
  expect(resumed).toEqual(['a', 'b', 'c'])
})

test('logs and drops a waiter that fails for another reason, and drops obsolete waiters', () => {
  const { clock, add, resumed, lines, looks } = room()
  add('a', () => new FsError('EIO', 'open', '/data/a'))
  add('b', undefined, () => false)
  add('c')
  clock.advance(600)
  expect(resumed).toEqual(['c'])
  expect(lines.slice(1)).toEqual([
    "error a stays fenced: EIO: open '/data/a'",
    'info resumed writing to c: disk space and file descriptors are available again',
  ])
  clock.advance(60_000)
  expect(looks()).toBe(1)
})

test("a new topic's partition keeps waiting when a deleted topic had the same name", () => {
  const { clock, add, resumed } = room()
  add('z', () => {
    add('t-0')
  })
  add('t-0', undefined, () => false)
  clock.advance(600)
  expect(resumed).toEqual(['z'])
  clock.advance(60_000)
  expect(resumed).toEqual(['z', 't-0'])
})

test('resumes many waiters in time slices', () => {
  const { clock, fs } = room()
  let requested = 0
  let turns = 0
  // Each clock read advances time by one millisecond.
  const slow = {
    now: () => clock.now(),
    monotonic: () => clock.monotonic() + requested++,
    at: (deadline: number, run: () => void) => clock.at(deadline, run),
    endOfTurn: (run: () => void) => {
      turns++
      clock.endOfTurn(run)
    },
  }
  const note = (): void => undefined
  const deadlines = new Deadlines(clock)
  const reopening = new ResourceWaiter({ fs, clock: slow, deadlines, directory: '/data', note })
  let resumed = 0
  const resume = (): void => {
    resumed++
  }
  for (let i = 0; i < 40; i++) reopening.add({ name: `p${i}`, isWaiting: () => true, resume }, FULL)
  clock.advance(2000)
  expect(resumed).toBe(40)
  expect(turns).toBeGreaterThan(5)
})

test('stops probing after shutdown', () => {
  const { clock, fs, add, reopening, resumed } = room()
  add('a')
  reopening.stop()
  add('b')
  clock.advance(60_000)
  expect([resumed, fs.operations]).toEqual([[], []])
})

test('backs off to one probe per 30 seconds if the disk keeps filling up', () => {
  const { clock, add, looks } = room()
  for (let round = 0; round < 12; round++) {
    add('a')
    const from = clock.monotonic()
    const before = looks()
    while (looks() === before) clock.advance(100)
    const waited = clock.monotonic() - from
    expect(waited).toBeLessThanOrEqual(30_100)
    expect(waited).toBeGreaterThanOrEqual(Math.min(400 * 2 ** round, 29_900))
  }
})

test('does not report a recovery if no waiter has resumed', () => {
  const { clock, add, lines } = room()
  add('a', () => FULL)
  clock.advance(600)
  expect(lines).toEqual([expect.stringContaining('is full')])
})

test('resumes no writer after it was stopped between two slices', () => {
  const { clock, reopening, add, resumed } = room()
  add('slow', () => {
    vi.spyOn(clock, 'monotonic').mockReturnValueOnce(Infinity)
    clock.endOfTurn(() => reopening.stop())
  })
  add('next')
  clock.advance(60_000)
  expect(resumed).toEqual(['slow'])
})

test('does not try to remove a probe file that it could not create', () => {
  const { clock, fs, add, lines } = room()
  add('a')
  fs.decide(() => ({ kind: 'fail', code: 'EIO' }))
  clock.advance(2000)
  expect(lines).toEqual([expect.stringContaining('is full')])
})
