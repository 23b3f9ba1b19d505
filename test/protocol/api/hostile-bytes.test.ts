import { describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { compileReader } from '../../../protocol/schema/compile.ts'
import { encode } from '../../../protocol/schema/codec.ts'
import { array, int8, message, string } from '../../../protocol/schema/index.ts'
import { interpretReader } from '../../../protocol/schema/interpret.ts'
import type { Message } from '../../../protocol/schema/message.ts'
import { messageEntries } from '../../../protocol/tables.ts'
import { MalformedFrame, Reader } from '../../../protocol/wire/reader.ts'
import { once } from '../once.ts'
import { randomValue } from '../random-value.ts'
import { sampleOf, sampleSize, STRIDE } from '../../support/sample.ts'
import { fullTest } from '../../support/full-test.ts'

const messages = messageEntries().map((entry) => entry.message)
const random = seededRandom(4)
const READERS = [once(compileReader), once(interpretReader)]
const EXTREMES = ['7fffffff', 'ffffffff', '80000000', 'ffffffff0f', 'ffffffff07', '8080808080']

describe.each(sampleOf(messages, 3).map((of) => [of.name, of] as const))('%s', (_name, of) => {
  test('rejects truncated input, and handles oversized and random bytes safely', () => {
    for (const version of new Set([of.versions.min, of.versions.max])) {
      const sample = smallSample(of, version)
      const readable = sampleOf(sample.keys()).filter(
        (cut) => outcome(of, version, sample.subarray(0, cut)) !== 'malformed',
      )
      expect(readable).toEqual([])
      for (let at = 0; at < Math.min(sample.length, 60); at += STRIDE) {
        const extreme = Buffer.from(EXTREMES[at % EXTREMES.length]!, 'hex')
        const bytes = Buffer.concat([sample.subarray(0, at), extreme, sample.subarray(at + 4)])
        outcome(of, version, bytes)
      }
      for (let i = 0; i < sampleSize(20); i++)
        outcome(of, version, Buffer.from(random.bytes(randomBelow(random, 80))))
    }
  })
})

describe('tagged fields', () => {
  const flexible = messages.filter((of) => of.versions.max >= of.flexible)

  test('skips unknown tagged fields', () => {
    for (const of of flexible) {
      const value = untagged(of)
      const bytes = encode(of, of.versions.max, value)
      expect(bytes.at(-1)).toBe(0)
      const unknown = Buffer.from('02e80703aabbcce90700', 'hex')
      const extended = Buffer.concat([bytes.subarray(0, -1), unknown])
      for (const readerOf of READERS) {
        const read = readerOf(of, of.versions.max)
        expect(read(new Reader(extended)), of.name).toEqual(read(new Reader(bytes)))
      }
    }
  })

  test('rejects more than 10,000 tagged fields before reading them', () => {
    for (const of of flexible) {
      const bytes = encode(of, of.versions.max, untagged(of))
      const many = Buffer.concat([bytes.subarray(0, -1), Buffer.from('914e', 'hex')])
      const full = Buffer.concat([many, Buffer.alloc(30_000)])
      expect(outcome(of, of.versions.max, full), of.name).toBe('malformed')
    }
  })

  test('rejects a tagged field whose size does not match its value', () => {
    const Tagged = message('Tagged', {
      versions: '0',
      flexible: '0+',
      fields: { note: string.tagged(0), number: int8.tagged(1) },
    })
    expect(outcome(Tagged, 0, Buffer.from('01000302616100', 'hex'))).toBe('malformed')
    expect(outcome(Tagged, 0, Buffer.from('0101020500', 'hex'))).toBe('malformed')
    expect(outcome(Tagged, 0, Buffer.from('01010105', 'hex'))).toEqual({ note: '', number: 5 })
  })
})

describe('arrays', () => {
  const Classic = message('Classic', {
    versions: '0',
    flexible: 'none',
    fields: { items: array(int8) },
  })
  const Nested = message('Nested', {
    versions: '0',
    flexible: '0+',
    fields: { a: array({ b: array({ c: array({ d: array(string) }) }) }) },
  })

  fullTest('rejects more than a million elements, even if the bytes are present', () => {
    const bytes = Buffer.alloc(4 + 1_000_001)
    bytes.writeInt32BE(1_000_001)
    expect(outcome(Classic, 0, bytes)).toBe('malformed')
    bytes.writeInt32BE(1_000_000)
    expect(outcome(Classic, 0, bytes.subarray(0, -1))).toHaveProperty('items.length', 1_000_000)
  })

  test('rejects a length that exceeds the remaining bytes', () => {
    expect(outcome(Classic, 0, Buffer.from('00000004010203', 'hex'))).toBe('malformed')
    expect(outcome(Classic, 0, Buffer.from('7fffffff010203', 'hex'))).toBe('malformed')
  })

  test('nested arrays cannot allocate more elements than the bytes received', () => {
    const bytes = Buffer.alloc(100_000, 0x21)
    expect(outcome(Nested, 0, bytes)).toBe('malformed')
    const announced = Buffer.from('ffff3f'.repeat(4), 'hex')
    expect(outcome(Nested, 0, announced)).toBe('malformed')
  })

  test('rejects null for a non-nullable array', () => {
    expect(outcome(Classic, 0, Buffer.from('ffffffff', 'hex'))).toBe('malformed')
    expect(outcome(Nested, 0, Buffer.from('0000', 'hex'))).toBe('malformed')
  })
})

/**
 * Decodes the bytes with the compiled and the interpreted reader, checks that they agree, and
 * returns the result.
 */
function outcome(of: Message, version: number, bytes: Buffer): unknown {
  const [compiled, interpreted] = READERS.map((readerOf) => {
    const reader = new Reader(bytes)
    try {
      const value = readerOf(of, version)(reader)
      if (reader.position > bytes.length) throw new Error(`read to ${reader.position}`)
      return value
    } catch (error) {
      if (!(error instanceof MalformedFrame)) throw error
      return 'malformed'
    }
  })
  // Most inputs are malformed for both readers, and an assertion costs more than decoding.
  if (compiled !== interpreted) expect(compiled).toEqual(interpreted)
  return compiled
}

function smallSample(of: Message, version: number): Buffer {
  const samples = Array.from({ length: 5 }, () =>
    encode(of, version, randomValue(random, of, version)),
  )
  return samples.toSorted((a, b) => a.length - b.length)[2]!
}

/** Returns a value without top-level tagged fields. */
function untagged(of: Message): Record<string, unknown> {
  const version = of.versions.max
  const value = randomValue(random, of, version)
  const plain = (of.kind.members() ?? []).filter((member) => version < member.taggedFrom)
  return Object.fromEntries(plain.map(({ name }) => [name, value[name]]))
}
