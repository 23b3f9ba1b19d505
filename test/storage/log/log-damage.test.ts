// Tests on-disk corruption. Synced data is never truncated, and unsynced data is truncated where it
// is torn. Corruption that is found at run time fails only the affected log.
import { describe, expect, test } from 'vitest'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { readFile, removeFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { LogOptions } from '../../../storage/log/log.ts'
import { sampledTest } from '../../support/full-test.ts'
import { maxTimestampOffset, offsetForTimestamp } from './searches.ts'
import { indexFaults } from './log-check.ts'
import { LogKit, NOW, collect, records, replayed } from './log-kit.ts'

const search = { codecs: new Codecs(), maxDecompressedBytes: 1e6 }
const DIRECTORY = '/logs/t-0'
const NAME = '00000000000000000000.log'
const LAST_BYTES = 201
const ZERO = `${DIRECTORY}/00000000000000000000`

/** Creates a synced and closed log with 30 batches of two records, six batches per segment. */
function closedLog(segmentBytes = 1200): LogKit {
  const kit = new LogKit({ segmentBytes, indexIntervalBytes: 300 })
  for (let i = 0; i < 30; i++) kit.append(2, { timestamp: NOW + i * 10, text: 'x'.repeat(60) })
  expect(kit.log.close()).toBeUndefined()
  return kit
}

function logFiles(kit: LogKit): string[] {
  return kit.memory.readdir(DIRECTORY).filter((name) => name.endsWith('.log'))
}

/** Changes a file in place and returns the contents of all files. */
function change(kit: LogKit, name: string, edit: (bytes: Buffer) => Buffer): Map<string, Buffer> {
  const path = `${DIRECTORY}/${name}`
  replaceFile(kit.memory, path, edit(Buffer.from(readFile(kit.memory, path)!)))
  return contents(kit)
}

function contents(kit: LogKit): Map<string, Buffer> {
  return new Map(
    kit.memory
      .readdir(DIRECTORY)
      .map((name) => [name, readFile(kit.memory, `${DIRECTORY}/${name}`)!]),
  )
}

/** Returns the start position of each batch in a segment, and the end of the last one. */
function startsIn(kit: LogKit, name: string): number[] {
  const bytes = readFile(kit.memory, `${DIRECTORY}/${name}`)!
  const starts = [0]
  for (let at = 0; at < bytes.length; starts.push(at)) at += bytes.readInt32BE(at + 8) + 12
  return starts
}

function flip(at: number): (bytes: Buffer) => Buffer {
  return (bytes) => {
    bytes[at]! ^= 0x10
    return bytes
  }
}

/** Expects opening the log to fail without changing any file, and returns the failure. */
function rejection(kit: LogKit, options: Partial<LogOptions>): LogFailure {
  const before = contents(kit)
  let thrown: unknown
  try {
    kit.open(options)
  } catch (error) {
    thrown = error
  }
  expect(thrown).toBeInstanceOf(LogFailure)
  expect(contents(kit)).toEqual(before)
  return thrown as LogFailure
}

describe('the end of the log after a clean shutdown', () => {
  const end = { recoveryPoint: 60 }
  test.each<[string, (bytes: Buffer) => Buffer]>([
    ['garbage', (bytes) => Buffer.concat([bytes, Buffer.from('garbage, a lot of it'.repeat(40))])],
    ['zeros', (bytes) => Buffer.concat([bytes, Buffer.alloc(4096)])],
    ['half a batch', (bytes) => Buffer.concat([bytes, bytes.subarray(0, 90)])],
  ])('truncates and reports trailing %s', (_, edit) => {
    const kit = closedLog(1e6)
    const whole = readFile(kit.memory, `${ZERO}.log`)!
    change(kit, NAME, edit)
    const log = kit.open(end)
    expect(log.logEndOffset).toBe(60)
    expect(replayed(log)).toHaveLength(30)
    expect(readFile(kit.memory, `${ZERO}.log`)).toEqual(whole)
    const cut = kit.reports.filter(({ what }) => /^(tail truncated|zeros cut off)$/.test(what))
    expect(cut).toHaveLength(1)
    expect(indexFaults(log)).toEqual([])
  })

  test.each<[string, (bytes: Buffer) => Buffer, number]>([
    ['is a batch cut short', (bytes) => bytes.subarray(0, bytes.length - 5), 29],
    ['is a batch with a flipped bit', (bytes) => flip(bytes.length - 1)(bytes), 29],
    ['is gone at a boundary', (bytes) => bytes.subarray(0, bytes.length - LAST_BYTES), 29],
    ['is gone altogether', () => Buffer.alloc(0), 0],
  ])('%s: fails to open and truncates nothing', (_, edit, batch) => {
    const kit = closedLog(1e6)
    const starts = startsIn(kit, NAME)
    expect(starts[30]! - starts[29]!).toBe(LAST_BYTES)
    change(kit, NAME, edit)
    const { damage, code } = rejection(kit, end)
    expect(code).toBe('KAFKA_STORAGE_ERROR')
    expect([damage?.file, damage?.position]).toEqual([`${ZERO}.log`, starts[batch]])
    // An explicit repair truncates the log.
    const log = kit.open({ ...end, repair: true })
    expect(log.logEndOffset).toBe(batch * 2)
  })
})

test.each([0, 1])(
  'a log truncated to its start offset after %i records and a gap reopens at that offset',
  (before) => {
    const kit = new LogKit()
    if (before > 0) kit.append(before)
    const batch = records(1, { partitionLeaderEpoch: 0, baseOffset: 50 })
    kit.log.append(batch, 0, batch.length, 0)
    expect(kit.log.flushWrites()).toBeUndefined()
    kit.log.moveStartTo(50)
    expect(kit.log.truncateTo(50)).toBeUndefined()
    expect(kit.log.close()).toBeUndefined()
    const log = kit.open({ recoveryPoint: 50, logStartOffset: 50 })
    expect([log.logStartOffset, log.logEndOffset, log.recoveryPoint]).toEqual([50, 50, 50])
    expect(kit.reports).toEqual([])
  },
)

describe('after an unclean shutdown', () => {
  test('reports corruption below the recovery point by file and byte, and truncates nothing', () => {
    const kit = closedLog()
    const names = logFiles(kit)
    const at = startsIn(kit, names[1]!)[2]!
    change(kit, names[1]!, flip(at + 70))
    const stop = { cleanShutdown: false, recoveryPoint: 60 }
    // The recovery point is in the last segment, so recovery does not read the corrupt one.
    expect(kit.open(stop).logEndOffset).toBe(60)
    kit.log.abandon()
    const { damage } = rejection(kit, { ...stop, recoveryPoint: 18 })
    expect(damage).toMatchObject({ file: `${DIRECTORY}/${names[1]}`, position: at })
    expect(damage?.message).toContain('checksum')
    const log = kit.open({ ...stop, repair: true })
    expect(log.logEndOffset).toBe(16)
    expect(replayed(log)).toHaveLength(8)
  })

  test('does not truncate at corruption that is followed by valid batches, synced or not', () => {
    for (const at of [0, 3, 7, 8, 9, 16, 30, 70]) {
      const kit = closedLog(1e6)
      const starts = startsIn(kit, NAME)
      change(kit, NAME, flip(starts[20]! + at))
      const { damage } = rejection(kit, { cleanShutdown: false, recoveryPoint: 0 })
      expect(starts.slice(20, 22)).toContain(damage?.position)
    }
  })

  test('truncates at sectors that never reached the disk only if they were not synced', () => {
    const kit = closedLog(1e6)
    const starts = startsIn(kit, NAME)
    change(kit, NAME, (bytes) => bytes.fill(0, 2048, 3072))
    const synced = { cleanShutdown: false, recoveryPoint: 60 }
    expect(rejection(kit, synced).damage?.position).toBe(starts.findLast((at) => at <= 2048))
    const log = kit.open({ cleanShutdown: false, recoveryPoint: 0 })
    expect(log.logEndOffset).toBeLessThan(40)
    expect(kit.reports.map(({ what }) => what)).toContain('tail truncated')
  })

  test('without a recovery point, truncates only a torn tail of the last segment', () => {
    const unknown = { cleanShutdown: false, recoveryPoint: undefined }
    const kit = closedLog()
    const names = logFiles(kit)
    expect(kit.open(unknown).logEndOffset).toBe(60)
    kit.log.close()
    change(kit, names.at(-1)!, (bytes) => bytes.subarray(0, bytes.length - 9))
    expect(kit.open(unknown).logEndOffset).toBe(58)
    kit.log.close()
    change(kit, names[2]!, (bytes) => bytes.subarray(0, bytes.length - 9))
    expect(rejection(kit, unknown).damage?.file).toBe(`${DIRECTORY}/${names[2]}`)
  })

  test('removes trailing zeros from a segment and keeps the later segments', () => {
    const kit = closedLog()
    const [first] = logFiles(kit)
    change(kit, first!, (bytes) => Buffer.concat([bytes, Buffer.alloc(2000)]))
    const log = kit.open({ cleanShutdown: false, recoveryPoint: 0 })
    expect(replayed(log)).toHaveLength(30)
    expect(kit.reports.map(({ what }) => what)).toEqual(['zeros cut off'])
  })

  test('reports a log that ends before its recovery point', () => {
    const kit = closedLog(1e6)
    const tenth = startsIn(kit, NAME)[10]
    change(kit, NAME, (bytes) => bytes.subarray(0, tenth))
    expect(kit.open({ cleanShutdown: false, recoveryPoint: 60 }).logEndOffset).toBe(20)
    expect(kit.reports.map(({ what }) => what)).toContain('end before the recovery point')
  })
})

describe('corruption found at run time', () => {
  test('fails the log and reports the file and byte position', () => {
    const kit = closedLog()
    const names = logFiles(kit)
    const at = startsIn(kit, names[1]!)[2]!
    change(kit, names[1]!, (bytes) => bytes.fill(0xff, at, at + 61))
    const reads: ((kit: LogKit) => unknown)[] = [
      ({ log }) => collect(log.read(16, 1000, {})),
      ({ log }) => log.forEachBatch(0, () => undefined),
      ({ log }) => offsetForTimestamp(log, NOW + 85, search),
    ]
    for (const read of reads) {
      const log = kit.open({ recoveryPoint: 60 })
      let failure: unknown
      try {
        read(kit)
      } catch (error) {
        failure = error
      }
      expect(failure).toBeInstanceOf(LogFailure)
      const { damage } = failure as LogFailure
      expect(damage).toMatchObject({ file: `${DIRECTORY}/${names[1]}`, position: at })
      expect([log.state, log.failure?.damage]).toEqual(['failed', damage])
      log.close()
    }
  })
})

test('a corrupt .swap segment prevents opening the log and leaks no file', () => {
  const kit = closedLog()
  const swap = `${DIRECTORY}/${NAME}.swap`
  const bytes = readFile(kit.memory, `${DIRECTORY}/${NAME}`)!
  replaceFile(kit.memory, swap, Buffer.from(bytes).fill(0xff, LAST_BYTES, LAST_BYTES + 61))
  const files = new FaultyFileSystem(kit.memory)
  kit.fs = files
  expect(rejection(kit, { cleanShutdown: false, recoveryPoint: 60 }).damage?.file).toBe(swap)
  expect(files.openPaths()).toEqual([])
})

describe('an index of a sealed or of the active segment', () => {
  const damages: [string, (bytes: Buffer) => Buffer | undefined][] = [
    ['missing', () => undefined],
    ['empty', () => Buffer.alloc(0)],
    ['short', (bytes) => bytes.subarray(0, bytes.length - 3)],
    ['without its end', (bytes) => bytes.subarray(0, bytes.length - 12)],
    ['oversized', (bytes) => Buffer.concat([bytes, bytes, bytes])],
    ['random', (bytes) => Buffer.from(bytes.map((_, i) => (i * 197 + 31) & 0xff))],
    ['padded', (bytes) => Buffer.concat([bytes, Buffer.alloc(1200)])],
  ]
  for (const suffix of ['.index', '.timeindex']) {
    for (const [name, damage] of damages) {
      for (const cleanShutdown of [true, false]) {
        test(`that is ${name} (${suffix}) does not affect reads, clean shutdown: ${cleanShutdown}`, () => {
          const kit = closedLog()
          for (const log of logFiles(kit)) {
            const file = log.replace('.log', suffix)
            const bytes = damage(readFile(kit.memory, `${DIRECTORY}/${file}`)!)
            if (bytes === undefined) removeFile(kit.memory, `${DIRECTORY}/${file}`)
            else replaceFile(kit.memory, `${DIRECTORY}/${file}`, bytes)
          }
          const log = kit.open({ cleanShutdown, recoveryPoint: 60 })
          for (let i = 0; i < 30; i++) {
            expect(offsetForTimestamp(log, NOW + i * 10, search)?.offset).toBe(i * 2)
            expect(log.read(i * 2 + 1, 1000, {})).toMatchObject({ firstOffset: i * 2 })
          }
          expect(maxTimestampOffset(log, search)?.offset).toBe(59)
          expect(indexFaults(log)).toEqual([])
          expect(log.close()).toBeUndefined()
          kit.reports.length = 0
          // The rebuilt indexes were written to their files.
          expect(indexFaults(kit.open({ recoveryPoint: 60 }), kit.memory)).toEqual([])
          expect(kit.reports).toEqual([])
        })
      }
    }
  }
})

describe('the leader epoch checkpoint', () => {
  const truth = '0\n3\n0 0\n2 20\n5 40\n'
  sampledTest(3).each([
    ['from the future', '0\n4\n0 0\n2 20\n5 40\n9 77\n'],
    ['from the past', '0\n1\n0 0\n'],
    ['of another log', '0\n2\n1 0\n7 30\n'],
    ['that begins late', '0\n3\n0 1\n2 20\n5 40\n'],
    ['that ends early', '0\n2\n0 0\n2 20\n'],
    ['that is empty', ''],
    ['that is garbled', '0\n2\n0 0\n'],
  ])('%s is repaired after both clean and unclean shutdowns', (_, text) => {
    for (const cleanShutdown of [true, false]) {
      const kit = new LogKit({ segmentBytes: 1200 })
      for (let i = 0; i < 30; i++) {
        const partitionLeaderEpoch = [0, 2, 5][Math.floor(i / 10)]!
        kit.append(2, { partitionLeaderEpoch, text: 'x'.repeat(60) })
      }
      kit.log.close()
      const path = `${DIRECTORY}/leader-epoch-checkpoint`
      expect(readFile(kit.memory, path)?.toString()).toBe(truth)
      replaceFile(kit.memory, path, text)
      const log = kit.open({ cleanShutdown, recoveryPoint: 60 })
      expect(indexFaults(log)).toEqual([])
      expect(log.leaderEpochs.format()).toBe(truth)
      log.close()
      expect(readFile(kit.memory, path)?.toString()).toBe(truth)
    }
  })
})
