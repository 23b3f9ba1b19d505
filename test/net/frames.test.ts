import { expect, test } from 'vitest'
import { BufferPool } from '../../src/net/buffer-pool.ts'
import { FrameSplitter, describeProtocol } from '../../src/net/frames.ts'
import { fullTest } from '../support/full-test.ts'

const MAX = 100 * 1024 * 1024

function frame(body: string): Buffer {
  const bytes = Buffer.from(body, 'latin1')
  const prefix = Buffer.alloc(4)
  prefix.writeInt32BE(bytes.length)
  return Buffer.concat([prefix, bytes])
}

/** Feeds the chunks as a socket does: each buffer is borrowed and is overwritten after the call. */
function cutAll(cutter: FrameSplitter, pieces: readonly Buffer[]): string[] {
  const frames: string[] = []
  for (const piece of pieces) {
    const borrowed = Buffer.from(piece)
    cutter.offer(borrowed)
    while (cutter.next() === 'frame') {
      frames.push(cutter.buffer.toString('latin1', cutter.start, cutter.end))
      cutter.consume()
    }
    cutter.copyRemainder()
    borrowed.fill(0xdd)
  }
  return frames
}

test.each([true, false])('splits three frames at any chunk boundaries (pool: %s)', (hasPool) => {
  const bytes = Buffer.concat([frame('first'), frame(''), frame('the third one')])
  const expected = ['first', '', 'the third one']
  for (let a = 0; a <= bytes.length; a++) {
    for (let b = a; b <= bytes.length; b++) {
      const cutter = new FrameSplitter(hasPool ? new BufferPool() : null, MAX)
      const pieces = [bytes.subarray(0, a), bytes.subarray(a, b), bytes.subarray(b)]
      expect(cutAll(cutter, pieces)).toEqual(expected)
      expect(cutter.heldBytes()).toBe(0)
    }
  }
})

test('reassembles frames of many sizes that arrive byte by byte', () => {
  const bodies = [0, 1, 1019, 1020, 1021, 3000].map((size) => 'x'.repeat(size))
  const bytes = Buffer.concat(bodies.map(frame))
  const cutter = new FrameSplitter(new BufferPool(), MAX)
  const pieces = Array.from(bytes, (byte) => Buffer.from([byte]))
  expect(cutAll(cutter, pieces)).toEqual(bodies)
})

fullTest('reassembles a frame much larger than a chunk, and the frame after it', () => {
  const big = 'abcdefghij'.repeat(1_100_000)
  const bytes = Buffer.concat([frame(big), frame('after')])
  const pieces: Buffer[] = []
  for (let at = 0; at < bytes.length; at += 262_144) pieces.push(bytes.subarray(at, at + 262_144))
  const frames = cutAll(new FrameSplitter(new BufferPool(), MAX), pieces)
  expect(frames.length).toBe(2)
  expect(frames[0] === big).toBe(true)
  expect(frames[1]).toBe('after')
})

test('a frame within one chunk is a view of the chunk, not a copy', () => {
  const chunk = frame('here')
  const cutter = new FrameSplitter(new BufferPool(), MAX)
  cutter.offer(chunk)
  expect(cutter.next()).toBe('frame')
  expect(cutter.buffer).toBe(chunk)
})

test('allocates memory for the bytes received, not for the announced length', () => {
  const taken: number[] = []
  class CountingPool extends BufferPool {
    override take(bytes: number): Buffer {
      const buffer = super.take(bytes)
      taken.push(buffer.length)
      return buffer
    }
  }
  const cutter = new FrameSplitter(new CountingPool(), MAX)
  const prefix = Buffer.alloc(4)
  prefix.writeInt32BE(90 * 1024 * 1024)
  expect(cutAll(cutter, [prefix])).toEqual([])
  expect(Math.max(...taken)).toBe(1024)
  for (let i = 0; i < 40; i++) cutAll(cutter, [Buffer.alloc(256 * 1024)])
  expect(cutter.heldBytes()).toBe(4 + 40 * 256 * 1024)
  expect(Math.max(...taken)).toBeLessThanOrEqual(2 * cutter.heldBytes())
})

test('keeps unconsumed frames and returns them after more bytes arrive', () => {
  const cutter = new FrameSplitter(new BufferPool(), MAX)
  for (const body of ['one', 'two', 'three']) {
    cutter.offer(frame(body))
    expect(cutter.next()).toBe('frame')
    cutter.copyRemainder()
  }
  expect(cutter.heldBytes()).toBe(4 * 3 + 11)
  expect(cutAll(cutter, [frame('four')])).toEqual(['one', 'two', 'three', 'four'])
})

test.each([
  ['a negative length', Buffer.from([0xff, 0xff, 0xff, 0xff]), undefined],
  ['2 GiB', Buffer.from([0x7f, 0xff, 0xff, 0xff]), undefined],
  ['HTTP', Buffer.from('GET / HTTP/1.1\r\n'), 'an HTTP request'],
  ['TLS', Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00, 0x01]), 'a TLS client hello'],
])('rejects %s and names the protocol if it is recognized', (_name, bytes, named) => {
  for (const pieces of [[bytes], [bytes.subarray(0, 3), bytes.subarray(3)]]) {
    const cutter = new FrameSplitter(new BufferPool(), MAX)
    let cut = ''
    for (const piece of pieces) {
      cutter.offer(piece)
      cut = cutter.next()
      if (piece !== pieces.at(-1)) cutter.copyRemainder()
    }
    expect(cut).toBe('rejected')
    const what = describeProtocol(cutter.firstBytes())
    if (named === undefined) expect(what).toBeUndefined()
    else expect(what).toContain(named)
  }
})

test('after a large frame, preallocates the next buffer up to the same size', () => {
  const taken: number[] = []
  class CountingPool extends BufferPool {
    override take(bytes: number): Buffer {
      taken.push(bytes)
      return super.take(bytes)
    }
  }
  const cutter = new FrameSplitter(new CountingPool(), MAX)
  const large = frame('x'.repeat(1_000_000))
  const pieces = [0, 1, 2, 3].map((i) => large.subarray(i * 262_144, (i + 1) * 262_144))
  expect(cutAll(cutter, pieces)).toHaveLength(1)
  expect(taken.length).toBeGreaterThan(1)
  taken.length = 0
  expect(cutAll(cutter, pieces)).toHaveLength(1)
  expect(taken).toEqual([large.length])
  taken.length = 0
  const announced = Buffer.alloc(100)
  announced.writeInt32BE(90 * 1024 * 1024)
  cutAll(cutter, [announced])
  expect(taken).toEqual([large.length])
})

test('gives away a frame buffer only once, and only if it holds nothing else', () => {
  const pool = new BufferPool()
  const cutter = new FrameSplitter(pool, MAX)
  const large = frame('x'.repeat(1000))
  const receive = (...chunks: Buffer[]): Buffer => {
    for (const chunk of chunks) {
      cutter.offer(chunk)
      if (cutter.next() === 'frame') break
      cutter.copyRemainder()
    }
    const view = cutter.buffer.subarray(cutter.start, cutter.end)
    cutter.consume()
    return view
  }
  const view = receive(large.subarray(0, 900), large.subarray(900))
  expect(cutter.transferBuffer(view.subarray(0, 400))).toBeUndefined()
  expect(cutter.transferBuffer(Buffer.from(view))).toBeUndefined()
  const given = cutter.transferBuffer(view)
  expect(given?.buffer).toBe(view.buffer)
  expect(cutter.transferBuffer(view)).toBeUndefined()
  cutter.copyRemainder()
  // The next frame uses another buffer, so the buffer that was given away keeps its bytes.
  const next = receive(large.subarray(0, 900), large.subarray(900))
  expect(next.buffer).not.toBe(view.buffer)
  expect(view.toString()).toBe('x'.repeat(1000))
  cutter.copyRemainder()
  expect(cutter.transferBuffer(receive(large))).toBeUndefined()
})

test('without a pool, a frame is collected in a buffer of its size that can be kept', () => {
  const cutter = new FrameSplitter(null, MAX)
  const bodies = ['a'.repeat(5000), 'b'.repeat(5000)]
  const bytes = Buffer.concat(bodies.map(frame))
  const kept: Buffer[] = []
  for (let at = 0; at < bytes.length; at += 700) {
    cutter.offer(bytes.subarray(at, at + 700))
    while (cutter.next() === 'frame') {
      const view = cutter.buffer.subarray(cutter.start, cutter.end)
      cutter.consume()
      expect(cutter.transferBuffer(view)?.length).toBe(5004)
      kept.push(view)
    }
    cutter.copyRemainder()
  }
  expect(kept.map(String)).toEqual(bodies)
})
