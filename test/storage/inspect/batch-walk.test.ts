// The walk over a file of batches: windows that batches cross, batches larger than the window, and
// where it goes on behind damage.
import { expect, test } from 'vitest'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { BatchWalk } from '../../../storage/inspect/batch-walk.ts'

const MEGABYTE = 1024 * 1024

function batch(baseOffset: number, bytes: number): Buffer {
  const value = Buffer.alloc(bytes, baseOffset % 251)
  return buildBatch([{ timestamp: 1, key: null, value }], { baseOffset })
}

function walkOver(content: Buffer): BatchWalk {
  const fs = new MemoryFileSystem({ defer: () => undefined, now: () => 0 })
  writeFile(fs, '/log', content)
  return new BatchWalk(fs.open('/log', 'read'))
}

function offsets(walk: BatchWalk): number[] {
  const found: number[] = []
  while (walk.next()) found.push(walk.batch.baseOffset)
  return found
}

test('batches of all sizes are stepped over, whatever window they lie in', () => {
  const sizes = [10, MEGABYTE - 200, 300, 5, 3 * MEGABYTE, 1, 700_000, 700_000, 20]
  const walk = walkOver(Buffer.concat(sizes.map((size, i) => batch(i, size))))
  expect(offsets(walk)).toEqual(sizes.map((_, i) => i))
  expect(walk.fault).toBeUndefined()
})

test('behind damage it goes on with the next sound batch, also far away', () => {
  const first = batch(0, 100)
  const lost = batch(1, 3 * MEGABYTE)
  lost[16] = 9
  const walk = walkOver(Buffer.concat([first, lost, batch(2, 50), batch(3, 50)]))
  expect(offsets(walk)).toEqual([0])
  expect([walk.position, walk.fault?.kind]).toEqual([first.length, 'no batch'])
  expect(walk.resume()).toBe(first.length + lost.length)
  expect(offsets(walk)).toEqual([2, 3])
})

test('bytes that look like the header of a batch are not taken for one', () => {
  const decoys = Buffer.concat(Array.from({ length: 2000 }, () => batch(7, 20).subarray(0, 61)))
  const walk = walkOver(Buffer.concat([Buffer.from('?'.repeat(99)), decoys, batch(8, 10)]))
  expect(offsets(walk)).toEqual([])
  expect(walk.resume()).toBe(99 + decoys.length)
  expect(offsets(walk)).toEqual([8])
})

test('a search among decoys with large lengths ends', () => {
  const decoy = batch(7, 400_000).subarray(0, 61)
  const decoys = Buffer.concat(Array.from({ length: 30_000 }, () => decoy))
  const walk = walkOver(Buffer.concat([Buffer.from('?'), decoys]))
  expect(offsets(walk)).toEqual([])
  expect(walk.resume()).toBe(walk.size)
})

test('two damaged batches after another are one stretch of damage', () => {
  const parts = [0, 1, 2, 3].map((offset) => batch(offset, 50))
  parts[1]![80]! ^= 1
  parts[2]![80]! ^= 1
  const walk = walkOver(Buffer.concat(parts))
  expect(offsets(walk)).toEqual([0])
  expect(walk.fault?.kind).toBe('checksum')
  expect(walk.resume()).toBe(3 * parts[0]!.length)
  expect(offsets(walk)).toEqual([3])
})

test('a file that is empty, or zeros all over, has no batch', () => {
  expect(offsets(walkOver(Buffer.alloc(0)))).toEqual([])
  const walk = walkOver(Buffer.alloc(2 * MEGABYTE + 17))
  expect(offsets(walk)).toEqual([])
  expect(walk.fault).toEqual({
    kind: 'zeros',
    what: `the last ${2 * MEGABYTE + 17} bytes of the file are all zero`,
  })
  expect(walk.resume()).toBe(walk.size)
})
