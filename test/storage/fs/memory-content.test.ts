import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { MemoryContent } from '../../../storage/fs/memory-content.ts'
import { fullTest } from '../../support/full-test.ts'

const CHUNK = 256 * 1024

test('an extended file reads as zeros and uses memory only where it is written', () => {
  const content = new MemoryContent()
  // More than this process could hold.
  const length = 2 ** 45
  content.truncate(length)
  content.write(Buffer.from('end'), 0, 3, length - 3)
  content.write(Buffer.from('start'), 0, 5, 0)
  const read = Buffer.alloc(8, 1)
  content.read(read, 0, 8, 0)
  expect(read.toString('latin1')).toBe('start\0\0\0')
  content.read(read, 0, 8, length - 8)
  expect(read.toString('latin1')).toBe('\0\0\0\0\0end')
  content.read(read.fill(1), 0, 8, 5 * CHUNK - 3)
  expect(read.every((byte) => byte === 0)).toBe(true)
  content.truncate(4)
  expect(content.copy().toString()).toBe('star')
})

test('an extended file reads as zeros after its written prefix', () => {
  const content = new MemoryContent()
  content.write(Buffer.from('start'), 0, 5, 0)
  content.truncate(100_000)
  const read = Buffer.alloc(8, 1)
  expect(content.read(read, 0, 8, 60_000)).toBe(8)
  expect(read.every((byte) => byte === 0)).toBe(true)
})

fullTest('random writes, reads and truncations match a plain buffer', () => {
  const random = seededRandom(7)
  const content = new MemoryContent()
  let model = Buffer.alloc(0)
  const below = (most: number): number => random.uint32() % most
  for (let i = 0; i < 400; i++) {
    const at = below(3 * CHUNK)
    if (random.uint32() % 4 === 0) {
      model = Buffer.concat([model.subarray(0, at), Buffer.alloc(Math.max(0, at - model.length))])
      content.truncate(at)
    } else {
      const bytes = Buffer.alloc(below(CHUNK + 5), 1 + (i % 250))
      if (bytes.length > 0 && at + bytes.length > model.length) {
        model = Buffer.concat([model, Buffer.alloc(at + bytes.length - model.length)])
      }
      bytes.copy(model, at)
      content.write(bytes, 0, bytes.length, at)
    }
    expect(content.size).toBe(model.length)
    const from = below(3 * CHUNK)
    const read = Buffer.alloc(below(CHUNK))
    const count = content.read(read, 0, read.length, from)
    const expected = model.subarray(from, from + read.length)
    expect(count).toBe(expected.length)
    expect(read.subarray(0, count).equals(expected)).toBe(true)
  }
  expect(content.copy().equals(model)).toBe(true)
})
