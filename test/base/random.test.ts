import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { parseStoredUuid, parseUuid, randomUuid } from '../../base/uuid.ts'

test('the same seed produces the same numbers, and another seed produces different ones', () => {
  const draw = (seed: number) => {
    const random = seededRandom(seed)
    return Array.from({ length: 8 }, () => random.uint32())
  }
  expect(draw(1)).toEqual(draw(1))
  expect(draw(1)).not.toEqual(draw(2))
})

test('a random UUID has 22 characters, is not reserved, and round-trips through parseUuid', () => {
  const random = seededRandom(7)
  for (let i = 0; i < 200; i++) {
    const id = randomUuid(random)
    expect(id).toMatch(/^[A-Za-z0-9_][A-Za-z0-9_-]{21}$/)
    expect(parseUuid(id)).toBe(id)
  }
  expect(parseUuid('short')).toBeUndefined()
})

test.each([
  'AAAAAAAAAAA!AAAAAAAAAAA',
  'AAAAAAAAAAA+AAAAAAAAAA',
  'AAAAAAAAAAAAAAAAAAAAAA=',
  'AAAAAAAAAAAAAAAAAAAAAA ',
])('rejects the UUID %j as Apache Kafka does, unless it is read from a data directory', (text) => {
  expect(parseUuid(text)).toBeUndefined()
  expect(parseStoredUuid(text)).toHaveLength(22)
})

test('accepts a UUID with base64 padding', () => {
  expect(parseUuid('AAAAAAAAAAA-AAAAAAAA_Q==')).toBe('AAAAAAAAAAA-AAAAAAAA_Q')
})
