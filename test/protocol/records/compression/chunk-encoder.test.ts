import { createZstdCompress, zstdDecompressSync } from 'node:zlib'
import { describe, expect, test, vi } from 'vitest'
import { seededRandom } from '../../../../base/random.ts'
import {
  CHUNK_BYTES,
  createChunkEncoder,
} from '../../../../protocol/records/compression/chunk-encoder.ts'
import { ZstdStream } from '../../../../protocol/records/compression/zstd-encode.ts'
import { fullTest } from '../../../support/full-test.ts'
import { sampleAt } from '../../../support/sample-at.ts'

const MB = 1024 * 1024
const noise = Buffer.from(seededRandom(1).bytes(9 * MB))
/** Digits have few matches, so only entropy coding halves them. */
const digits = Buffer.from(noise.subarray(0, 4.5 * MB).toString('hex'))

function encode(plain: Buffer, level?: number): Buffer {
  const encoder = createChunkEncoder(4, level)
  const reused = Buffer.alloc(CHUNK_BYTES)
  for (let at = 0; at < plain.length; at += CHUNK_BYTES) {
    encoder.add(reused.subarray(0, plain.copy(reused, 0, at)))
  }
  return Buffer.from(encoder.end())
}

/** Returns the end of the first frame, which has no dictionary or checksum (RFC 8878, 3.1.1). */
function firstFrameEnd(bytes: Buffer): number {
  const isSingleSegment = (bytes[4]! & 0x20) !== 0
  let at = isSingleSegment ? 5 + [1, 2, 4, 8][bytes[4]! >> 6]! : 6 + [0, 2, 4, 8][bytes[4]! >> 6]!
  for (;;) {
    const header = bytes.readUIntLE(at, 3)
    at += 3 + (((header >> 1) & 3) === 1 ? 1 : header >> 3)
    if (header & 1) return at
  }
}

describe('zstd in chunks', () => {
  test.each(sampleAt([0, 1, 3], [0, 1, 8 * MB, 8 * MB + 1, 9 * MB]))(
    'writes one frame for %i bytes',
    (size) => {
      for (const plain of [noise.subarray(0, size), digits.subarray(0, size), Buffer.alloc(size)]) {
        const packed = encode(plain)
        expect(firstFrameEnd(packed)).toBe(packed.length)
        expect(zstdDecompressSync(packed).equals(plain)).toBe(true)
      }
    },
  )

  fullTest('declares the content size up to 8 MB', () => {
    expect(encode(Buffer.alloc(8 * MB)).readUInt32LE(6)).toBe(8 * MB)
  })

  test('uses the level above 8 MB', () => {
    expect(encode(digits, 1).length).toBeLessThan(0.55 * digits.length)
    expect(encode(digits, -1).length).toBeGreaterThan(0.8 * digits.length)
  })

  fullTest('limits the window of the highest level to 8 MB', () => {
    const stream = new ZstdStream(22)
    stream.add(digits.subarray(0, 1000))
    expect(stream.end()[5]).toBe((23 - 10) << 3)
  })

  test('fails instead of looping if Node.js no longer reports the progress of a write', () => {
    using write = vi.spyOn(Object.getPrototypeOf(createZstdCompress()['_handle']), 'writeSync')
    write.mockReturnValueOnce(undefined)
    expect(() => new ZstdStream().add(digits.subarray(0, 1000))).toThrow('node:zlib')
  })
})
