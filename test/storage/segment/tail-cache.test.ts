import { expect, test } from 'vitest'
import { type BlockOwner, TailBlock, TailCache } from '../../../storage/segment/tail-cache.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { LogKit, batchesIn, collect, records } from '../log/log-kit.ts'
import { fullTest } from '../../support/full-test.ts'

const PLACE = { segmentBaseOffset: 0, filePosition: 0, firstOffset: 0 }

class Owner implements BlockOwner {
  readonly evicted: TailBlock[] = []
  blockEvicted(block: TailBlock): void {
    this.evicted.push(block)
  }
}

test('block sizes grow as a log fills them', () => {
  const cache = new TailCache(64 * 1024 * 1024)
  const owner = new Owner()
  const sizes: number[] = []
  let block: TailBlock | undefined
  for (let i = 0; i < 5; i++) {
    block = cache.take(owner, 100, PLACE, block)
    sizes.push(block.buffer.length / 1024)
  }
  expect(sizes).toEqual([16, 64, 256, 1024, 1024])
  expect(cache.take(owner, 3_000_000, PLACE, block).buffer.length).toBe(3_000_000)
})

test('evicts the least recently used written block when over budget', () => {
  const cache = new TailCache(48 * 1024)
  const owner = new Owner()
  const [first, second, third] = [0, 1, 2].map(() => cache.take(owner, 100, PLACE, undefined))
  first!.used = first!.written = 10
  second!.used = 10
  cache.touch(first!)
  cache.take(owner, 100, PLACE, undefined)
  expect(owner.evicted).toEqual([third])
  cache.take(owner, 100, PLACE, undefined)
  expect(owner.evicted).toEqual([third, first])
})

test('does not repeatedly scan thousands of unwritten blocks', () => {
  const cache = new TailCache(48 * 1024)
  const owner = new Owner()
  let looks = 0
  const blocks = Array.from({ length: 3000 }, () => {
    const block = cache.take(owner, 100, PLACE, undefined)
    block.used = 10
    let written = 0
    Object.defineProperty(block, 'written', {
      get: () => {
        looks++
        return written
      },
      set: (value: number) => {
        written = value
      },
    })
    return block
  })
  expect(looks).toBeLessThan(2 * blocks.length)
  expect(owner.evicted).toEqual([])
  for (const block of blocks) {
    block.written = 10
    cache.touch(block)
  }
  cache.take(owner, 100, PLACE, undefined)
  expect(cache.residentBytes).toBeLessThanOrEqual(48 * 1024)
})

test('reuses a buffer only after its last reader has released it', () => {
  const cache = new TailCache(1024 * 1024)
  const owner = new Owner()
  const block = cache.take(owner, 100, PLACE, undefined)
  cache.retain(block)
  cache.evict(block)
  const other = cache.take(owner, 100, PLACE, undefined)
  expect(other.buffer).not.toBe(block.buffer)
  cache.release(block)
  expect(cache.take(owner, 100, PLACE, undefined).buffer).toBe(block.buffer)
  expect(() => cache.release(block)).toThrow('once per reference')
})

test('reuses the large blocks of a deleted log, up to the budget', () => {
  const cache = new TailCache(8 * 1024 * 1024)
  const fill = () =>
    Array.from({ length: 12 }, () => {
      const block = cache.take(new Owner(), 1_000_000, PLACE, undefined)
      block.used = 10
      return block
    })
  const deleted = fill()
  for (const block of deleted) cache.evict(block)
  const buffers = new Set(deleted.map(({ buffer }) => buffer))
  expect(fill().filter(({ buffer }) => buffers.has(buffer)).length).toBe(8)
})

fullTest('a slice keeps its bytes while the log cycles through the whole cache', () => {
  const kit = new LogKit({}, 64 * 1024)
  kit.append(1, { text: 'first'.repeat(20) })
  kit.log.flushWrites()
  const slice = kit.log.read(0, 1e6, {})
  const before =
    slice === 'OFFSET_OUT_OF_RANGE' ? undefined : Buffer.from(slice.parts[0] as Uint8Array)
  for (let i = 0; i < 200; i++) {
    kit.append(1, { text: 'x'.repeat(5000) })
    kit.log.flushWrites()
  }
  expect(kit.tail.residentBytes).toBeLessThanOrEqual(64 * 1024)
  expect(collect(slice)).toEqual(before)
  expect(batchesIn(collect(kit.log.read(0, 1, { minOneMessage: true })))).toEqual([[0, 0]])
})

test('closing a log releases its blocks', () => {
  const kit = new LogKit()
  for (let i = 0; i < 50; i++) kit.append(1, { text: 'x'.repeat(5000) })
  kit.log.flushWrites()
  expect(kit.tail.residentBytes).toBeGreaterThan(200_000)
  kit.log.close()
  expect(kit.tail.residentBytes).toBe(0)
})

test('serves a kept batch from its receive buffer and releases it after the last reader', () => {
  const kit = new LogKit({}, 64 * 1024)
  const released: number[] = []
  const keep = (): Buffer => {
    const baseOffset = kit.log.logEndOffset
    const batch = records(1, { baseOffset, partitionLeaderEpoch: 0, text: 'x'.repeat(30_000) })
    const memory = { byteLength: 40_000, release: () => released.push(baseOffset) }
    kit.log.appendKept(batch, 0, memory)
    return batch
  }
  kit.append()
  const first = keep()
  kit.append()
  kit.log.flushWrites()
  const slice = kit.log.read(1, 1e6, {})
  if (slice === 'OFFSET_OUT_OF_RANGE') throw new Error(slice)
  expect((slice.parts[0] as Uint8Array).buffer).toBe(first.buffer)
  const before = Buffer.concat(slice.parts as Uint8Array[])
  expect(batchesIn(before)).toEqual([
    [1, 1],
    [2, 2],
  ])
  for (let i = 0; i < 3; i++) {
    keep()
    kit.log.flushWrites()
  }
  expect(released).toEqual([3, 4])
  expect(collect(slice)).toEqual(before)
  expect(released).toEqual([3, 4, 1])
  expect(collect(kit.log.read(1, 1e6, {})).subarray(0, before.length)).toEqual(before)
  kit.log.close()
  expect(released).toEqual([3, 4, 1, 5])
  expect(kit.tail.residentBytes).toBe(0)
})

test('releases the memory of a batch whose write failed', () => {
  const kit = new LogKit()
  kit.fs = new FaultyFileSystem(kit.memory, ({ kind, path }) =>
    kind === 'write' && path.endsWith('.log') ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  kit.open({ cleanShutdown: false })
  const batch = records(1, { baseOffset: 0, partitionLeaderEpoch: 0 })
  let released = 0
  kit.log.appendKept(batch, 0, { byteLength: batch.length, release: () => released++ })
  expect(kit.log.flushWrites()).toBeDefined()
  expect(released).toBe(1)
})
