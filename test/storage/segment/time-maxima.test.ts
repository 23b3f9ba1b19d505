// Tests timestamp lookups over many segments: how many segments they access, and that the results
// match a linear search.
import { expect, test, vi } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { Segment } from '../../../storage/segment/segment.ts'
import { TimeMaxima } from '../../../storage/segment/time-maxima.ts'
import { maxTimestampOffset, offsetForTimestamp } from '../log/searches.ts'
import { CleanerKit } from '../cleaner/cleaner-kit.ts'
import { LogKit, replayed } from '../log/log-kit.ts'

const DECOMPRESSION = { codecs: new Codecs(), maxDecompressedBytes: 1 << 20 }

/** Fake segments that have only a max timestamp and count how often it is read. */
class Times {
  requested = 0
  readonly values: number[]

  constructor(values: number[]) {
    this.values = values
  }

  get length(): number {
    return this.values.length
  }

  at(index: number): { writtenSize: number; maxTimestamp(): number } | undefined {
    const value = this.values[index]
    if (value === undefined) return undefined
    const maxTimestamp = (): number => {
      this.requested++
      return value
    }
    return { writtenSize: 1, maxTimestamp }
  }
}

function firstByLooking(values: readonly number[], from: number, target: number): number {
  return values.findIndex((value, i) => i >= from && value >= target)
}

test('finds the same first segment for a timestamp as a linear search', () => {
  const random = seededRandom(5)
  for (let round = 0; round < 300; round++) {
    const times = new Times(
      Array.from({ length: randomBelow(random, 12) }, () => randomBelow(random, 20) - 1),
    )
    const maxima = new TimeMaxima(times)
    for (let step = 0; step < 20; step++) {
      const from = randomBelow(random, 3)
      const target = randomBelow(random, 22)
      const expected = firstByLooking(times.values, from, target)
      expect(maxima.firstReaching(from, target)).toBe(expected)
      const rest = times.values.slice(from)
      const latest = rest.length === 0 ? -1 : from + rest.indexOf(Math.max(...rest))
      expect(maxima.latest(from)).toBe(latest)
      const change = randomBelow(random, 6)
      if (change === 0) times.values.push(randomBelow(random, 20))
      if (change === 1) {
        times.values.splice(randomBelow(random, times.length + 1), 1)
        maxima.forget()
      }
      // The last segment can grow without notification.
      if (change === 2 && times.length > 0)
        times.values[times.length - 1]! += randomBelow(random, 5)
    }
  }
})

test('reads the max timestamp of each sealed segment only once', () => {
  const random = seededRandom(6)
  const times = new Times(Array.from({ length: 4096 }, (_, i) => i + randomBelow(random, 100)))
  const maxima = new TimeMaxima(times)
  maxima.firstReaching(0, 5000)
  expect(times.requested).toBe(4096)
  times.requested = 0
  for (let target = 0; target < 4200; target += 7) {
    expect(maxima.firstReaching(0, target)).toBe(firstByLooking(times.values, 0, target))
  }
  // Only the last segment is read again, because it may have grown, and only if no sealed segment
  // matches.
  expect(times.requested).toBeLessThan(20)
})

test('a lookup of an early timestamp does not access later segments', () => {
  const times = new Times(Array.from({ length: 4096 }, (_, i) => i))
  expect(new TimeMaxima(times).firstReaching(0, 3)).toBe(3)
  expect(times.requested).toBe(4)
})

/**
 * Creates a log with many segments and unordered timestamps. Also returns the timestamps by offset.
 */
function manySegments(count: number): { kit: LogKit; timestamps: number[] } {
  const random = seededRandom(7)
  const kit = new LogKit()
  const timestamps: number[] = []
  for (let i = 0; i < count; i++) {
    const timestamp = 1000 + 10 * i + randomBelow(random, 200)
    kit.append(1, { timestamp })
    timestamps.push(timestamp)
    expect(kit.log.roll()).toBeUndefined()
  }
  return { kit, timestamps }
}

function firstAtOrAfter(timestamps: readonly number[], start: number, target: number): number {
  return timestamps.findIndex((timestamp, offset) => offset >= start && timestamp >= target)
}

test('finds an offset by timestamp among many segments without accessing each', () => {
  const { kit, timestamps } = manySegments(300)
  const request = vi.spyOn(Segment.prototype, 'maxTimestamp')
  expect(offsetForTimestamp(kit.log, 1e9, DECOMPRESSION)).toBeUndefined()
  expect(maxTimestampOffset(kit.log, DECOMPRESSION)?.offset).toBe(
    timestamps.indexOf(Math.max(...timestamps)),
  )
  for (let target = 900; target < 4300; target += 37) {
    request.mockClear()
    const expected = firstAtOrAfter(timestamps, 0, target)
    expect(offsetForTimestamp(kit.log, target, DECOMPRESSION)?.offset ?? -1).toBe(expected)
    // Only three segments are needed: the one with the log start offset, the match, and the last
    // one.
    expect(request.mock.calls.length).toBeLessThan(10)
  }
  request.mockRestore()
})

test('does not find deleted records, even if the log start offset is inside a segment', () => {
  const kit = new LogKit()
  // The first record has a far-future timestamp, so its segment matches every lookup even after the
  // record is deleted.
  const timestamps = [9000, 1000]
  kit.append(1, { timestamp: 9000 })
  kit.append(1, { timestamp: 1000 })
  for (let i = 0; i < 20; i++) {
    expect(kit.log.roll()).toBeUndefined()
    kit.append(1, { timestamp: 1100 + 100 * ((i * 7) % 20) })
    timestamps.push(1100 + 100 * ((i * 7) % 20))
  }
  kit.log.flushWrites()
  for (const start of [0, 1, 2, 7, 15]) {
    expect(kit.log.deleteRecordsBefore(start)).toBeUndefined()
    for (let target = 900; target < 3300; target += 50) {
      const expected = firstAtOrAfter(timestamps, start, target)
      expect(offsetForTimestamp(kit.log, target, DECOMPRESSION)?.offset ?? -1).toBe(expected)
    }
  }
})

test('finds a record after a segment whose max timestamp was compacted away', () => {
  const kit = new CleanerKit()
  kit.put([['z', 'first']], { timestamp: 1000 })
  kit.seal()
  // This batch is kept without its record, because it is the last one of its producer.
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 }
  kit.put([['a', 'old']], { timestamp: 5000, ...producer })
  kit.seal()
  const newer = kit.put([['a', 'new']], { timestamp: 5000 })
  kit.sealAll()
  kit.clean()
  expect(replayed(kit.log).map(([base]) => base)).toEqual([0, 1, 2, 3])
  expect(offsetForTimestamp(kit.log, 4000, DECOMPRESSION)?.offset).toBe(newer)
})
