import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { KeyHash } from '../../../storage/cleaner/key-hash.ts'
import { OffsetMap } from '../../../storage/cleaner/offset-map.ts'
import { SECRET } from './cleaner-kit.ts'

/** SipHash-2-4-128 of 00, 01, 02 ... under the key 00 to 0f, from the reference implementation. */
const VECTORS = [
  'a3817f04ba25a8e66df67214c7550293',
  'da87c1d86b99af44347659119b22fc45',
  '8177228da4a45dc7fca38bdef60affe4',
  '9c70b60c5267a94e5f33b6b02985ed51',
]

function hex(hash: KeyHash, bytes: Uint8Array, start = 0, length = bytes.length): string {
  const words = new Int32Array(4)
  hash.hash(bytes, start, length, words)
  const out = Buffer.alloc(16)
  for (const [i, word] of words.entries()) out.writeInt32LE(word, i * 4)
  return out.toString('hex')
}

test('the hash is SipHash-2-4-128', () => {
  const hash = new KeyHash(SECRET)
  const bytes = Uint8Array.from({ length: 64 }, (_, i) => i)
  expect(VECTORS.map((_, length) => hex(hash, bytes, 0, length))).toEqual(VECTORS)
})

test('the hash depends only on the secret and the key', () => {
  const other = new KeyHash(SECRET.map((byte) => byte ^ 1))
  const hash = new KeyHash(SECRET)
  const key = Buffer.from('a key of more than eight bytes')
  const inside = Buffer.concat([Buffer.from('xyz'), key, Buffer.from('!')])
  expect(hex(hash, inside, 3, key.length)).toBe(hex(hash, key))
  expect(hex(other, key)).not.toBe(hex(hash, key))
})

test('behaves like a Map until it is full', () => {
  const random = seededRandom(11)
  const map = new OffsetMap(new KeyHash(SECRET), { bytes: 24 * 2000, loadFactor: 0.9 }, 1e9)
  const expected = new Map<string, number>()
  const bytes = Buffer.alloc(40)
  for (let offset = 2 ** 40; ; offset += 1 + randomBelow(random, 5)) {
    const key = `key ${randomBelow(random, 4000)}`
    const length = bytes.write(key, 2)
    if (!map.put(bytes, 2, length, offset)) break
    expected.set(key, offset)
  }
  expect(map.size).toBe(map.capacity)
  expect(expected.size).toBe(map.capacity)
  expect(map.capacity).toBeGreaterThan(1750)
  expect(map.bytes).toBeLessThanOrEqual(24 * 2000)
  for (let i = 0; i < 4000; i++) {
    const length = bytes.write(`key ${i}`, 2)
    expect(map.get(bytes, 2, length)).toBe(expected.get(`key ${i}`) ?? -1)
  }
})

test('allocates only as much memory as the possible number of keys needs', () => {
  const map = new OffsetMap(new KeyHash(SECRET), { bytes: 128 * 2 ** 20, loadFactor: 0.9 }, 100)
  expect(map.capacity).toBeGreaterThanOrEqual(100)
  expect(map.bytes).toBeLessThan(16 * 1024)
})
