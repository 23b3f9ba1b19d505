// Tests iterating over a file of batches: batches that cross or exceed the read window, and
// resuming after corruption.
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

test('iterates over batches of all sizes, across read windows', () => {
  const sizes = [10, MEGABYTE - 200, 300, 5, 3 * MEGABYTE, 1, 700_000, 700_000, 20]
  const walk = walkOver(Buffer.concat(sizes.map((size, i) => batch(i, size))))
  expect(offsets(walk)).toEqual(sizes.map((_, i) => i))
  expect(walk.fault).toBeUndefined()
})

test('resumes at the next valid batch after corruption, even if it is far away', () => {
  const first = batch(0, 100)
  const lost = batch(1, 3 * MEGABYTE)
  lost[16] = 9
  const walk = walkOver(Buffer.concat([first, lost, batch(2, 50), batch(3, 50)]))
  expect(offsets(walk)).toEqual([0])
  expect([walk.position, walk.fault?.kind]).toEqual([first.length, 'no batch'])
  expect(walk.resume()).toBe(first.length + lost.length)
  expect(offsets(walk)).toEqual([2, 3])
})

test('does not mistake bytes that look like a batch header for a batch', () => {
  const decoys = Buffer.concat(Array.from({ length: 2000 }, () => batch(7, 20).subarray(0, 61)))
  const walk = walkOver(Buffer.concat([Buffer.from('?'.repeat(99)), decoys, batch(8, 10)]))
  expect(offsets(walk)).toEqual([])
  expect(walk.resume()).toBe(99 + decoys.length)
  expect(offsets(walk)).toEqual([8])
})

test('the search terminates among fake headers with large lengths', () => {
  const decoy = batch(7, 400_000).subarray(0, 61)
  const decoys = Buffer.concat(Array.from({ length: 30_000 }, () => decoy))
  const walk = walkOver(Buffer.concat([Buffer.from('?'), decoys]))
  expect(offsets(walk)).toEqual([])
  expect(walk.resume()).toBe(walk.size)
})

test('treats two consecutive corrupt batches as one corrupt range', () => {
  const parts = [0, 1, 2, 3].map((offset) => batch(offset, 50))
  parts[1]![80]! ^= 1
  parts[2]![80]! ^= 1
  const walk = walkOver(Buffer.concat(parts))
  expect(offsets(walk)).toEqual([0])
  expect(walk.fault?.kind).toBe('checksum')
  expect(walk.resume()).toBe(3 * parts[0]!.length)
  expect(offsets(walk)).toEqual([3])
})

test('finds no batch in an empty or all-zero file', () => {
  expect(offsets(walkOver(Buffer.alloc(0)))).toEqual([])
  const walk = walkOver(Buffer.alloc(2 * MEGABYTE + 17))
  expect(offsets(walk)).toEqual([])
  expect(walk.fault).toEqual({
    kind: 'zeros',
    what: `the last ${2 * MEGABYTE + 17} bytes of the file are all zero`,
  })
  expect(walk.resume()).toBe(walk.size)
})
