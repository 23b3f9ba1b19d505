// Generates and mutates compressed data for the decoders' property tests and for their fuzzer.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { type Random, seededRandom } from '../../../../base/random.ts'
import { Codecs, StreamingDecoder } from '../../../../protocol/records/compression/codecs.ts'

export const LIMIT = 16 * 1024 * 1024
const codecs = new Codecs()

export const goldenFrames = (
  JSON.parse(
    readFileSync(new URL('../../../golden/records/frames.json', import.meta.url), 'utf8'),
  ) as { codec: number; bytes: string; sha256: string }[]
).map((frame) => ({ ...frame, bytes: Buffer.from(frame.bytes, 'base64') }))

export type Decode = (codec: number, bytes: Uint8Array) => Buffer | string

/** Returns a number from 1 to `max`. Every order of magnitude is equally likely. */
export function sizeUpTo(random: Random, max: number): number {
  return Math.floor((max + 1) ** random.float())
}

/** Returns literals and matches of all lengths and distances, and the same as a raw snappy block. */
export function sample(random: Random, length: number): { plain: Buffer; snappy: Buffer } {
  const plain = Buffer.alloc(length)
  const snappy: number[] = []
  const put = (value: number, bytes: number) => {
    for (let i = 0; i < bytes; i++) snappy.push((value >>> (8 * i)) & 0xff)
  }
  let rest = length
  for (; rest > 127; rest >>= 7) put(rest | 128, 1)
  put(rest, 1)
  const alphabet = sizeUpTo(random, 256)
  for (let at = 0; at < length;) {
    const end = at + sizeUpTo(random, Math.min(length - at, random.float() < 0.9 ? 70 : 900))
    if (at === 0 || random.float() < 0.4) {
      const size = end - at - 1
      const extra = Math.max(size < 60 ? 0 : size < 256 ? 1 : 2, (random.uint32() % 20) - 15)
      put((extra === 0 ? size : 59 + extra) << 2, 1)
      put(size, extra)
      while (at < end) put((plain[at++] = random.uint32() % alphabet), 1)
    }
    const distance = sizeUpTo(random, at)
    while (at < end) {
      const size = Math.min(end - at, 64)
      const isShort = size >= 4 && size < 12 && distance < 2048
      const kind = distance > 0xffff || random.float() < 0.1 ? 3 : isShort ? 1 : 2
      put(kind | (kind === 1 ? ((distance >> 8) << 5) | ((size - 4) << 2) : (size - 1) << 2), 1)
      put(distance, 1 << (kind - 1))
      for (let i = 0; i < size; i++, at++) plain[at] = plain[at - distance]!
    }
  }
  return { plain, snappy: Buffer.from(snappy) }
}

/** Returns the output or the fault. `Decoder` can come from another version of Samsa. */
export function streamed(codec: number, bytes: Uint8Array, Decoder = StreamingDecoder) {
  const decoder = new Decoder(codec, bytes, LIMIT)
  const parts: Buffer[] = []
  for (let used = 0, dropped = 0; (dropped = decoder.next(used)) >= 0; used = decoder.end) {
    parts.push(Buffer.from(decoder.bytes.subarray(used - dropped, decoder.end)))
  }
  if (Decoder === StreamingDecoder) decoder.close()
  return decoder.fault ?? Buffer.concat(parts)
}

export function isSame(a: Uint8Array | string, b: Uint8Array | string): boolean {
  return typeof a === 'string' || typeof b === 'string' ? a === b : Buffer.compare(a, b) === 0
}

function mutated(random: Random, frame: Uint8Array): Buffer {
  let bytes = Buffer.from(frame)
  for (let count = sizeUpTo(random, 3); count > 0 && bytes.length > 0; count--) {
    const near = sizeUpTo(random, bytes.length)
    const at = [near - 1, bytes.length - near, random.uint32() % bytes.length][random.uint32() % 3]!
    const kind = random.uint32() % 12
    if (kind === 0) bytes = bytes.subarray(0, at)
    else if (kind === 1) bytes = Buffer.concat([bytes, random.bytes(sizeUpTo(random, 20))])
    else if (kind === 2) bytes = Buffer.concat([bytes, frame])
    else if (kind === 3) bytes.copyWithin(at, near, near + sizeUpTo(random, 100))
    else if (kind === 4) bytes.subarray(at, at + sizeUpTo(random, 600)).fill(0xff)
    else if (kind === 5) bytes[at] = 0
    else if (kind < 8) bytes[at] = random.uint32()
    else bytes[at]! ^= 1 << (random.uint32() % 8)
  }
  return bytes
}

export const MUTATIONS_PER_SEED = 50

/**
 * Decodes mutations of one frame. Each is decoded twice, after batches that differ in every byte,
 * so the results differ if an earlier batch reaches the output. Data that `earlier` accepts must
 * give the same output.
 */
export function checkMutations(seed: number, earlier?: Decode): void {
  const random = seededRandom(seed)
  const codec = 1 + (seed % 4)
  const { plain, snappy } = sample(random, sizeUpTo(random, 300_000))
  let frame = codec === 2 && random.float() < 0.6 ? snappy : codecs.compress(codec, plain)
  // Stray bytes that look like a large size select inflate.ts instead of zlib.
  if (codec === 1 && random.float() < 0.8) frame = Buffer.concat([frame, Buffer.alloc(4, 0x7f)])
  assert(isSame(streamed(codec, frame), plain), `seed ${seed}: wrong output for a valid frame`)
  const golden = goldenFrames.filter((each) => each.codec === codec)
  if (codec > 2 && random.float() < 0.4) frame = golden[random.uint32() % golden.length]!.bytes
  const other = sample(random, plain.length + 4096).plain
  const before = [other, other.map((byte) => ~byte)].map((each) => codecs.compress(codec, each))
  for (let i = 0; i < MUTATIONS_PER_SEED; i++) {
    const bytes = mutated(random, frame)
    const where = `seed ${seed}, codec ${codec}, mutation ${i}`
    const [first, second] = before.map((batch) => {
      streamed(codec, batch)
      return streamed(codec, bytes)
    })
    assert(first !== 'UNKNOWN_SERVER_ERROR', `${where}: a decoder threw a RangeError`)
    assert(isSame(first!, second!), `${where}: the result depends on the previous batch`)
    const expected = earlier?.(codec, bytes)
    assert(
      typeof expected !== 'object' || isSame(first!, expected),
      `${where}: the release differs`,
    )
  }
}
