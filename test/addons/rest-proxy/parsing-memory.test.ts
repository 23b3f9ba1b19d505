import { expect, test } from 'vitest'
import { ParsingMemory } from '../../../src/addons/rest-proxy/parsing-memory.ts'
import { proxied, typeOf } from './harness.ts'

const objects = (count: number) => `[${'{},'.repeat(count)}{}]`

test.each([
  'POST /topics/t',
  'POST /consumers/g',
  'POST ~/topics',
  'POST ~/acls:batch',
  'POST ~/topics/t/records:batch',
  'POST ~/topics/t/records',
])('%s rejects a body with too many values before parsing it', async (route) => {
  const { whole } = await proxied()
  const { body } = await whole(route, `{"value": ${objects(300_000)} not JSON}`, {
    'content-type': route.includes('~') ? 'application/json' : typeOf('json'),
  })
  expect(body).toEqual({ error_code: 413, message: expect.stringContaining('too many values') })
})

test('accepts 50,000 records of ten fields, and ignores the punctuation in strings', () => {
  const value = Object.fromEntries(Array.from({ length: 10 }, (_, i) => [`field${i}`, 1234]))
  const records = Array.from({ length: 50_000 }, () => ({ key: 'k', value }))
  for (const body of [{ records }, { value: `"${objects(1_000_000)}` }])
    expect(() => new ParsingMemory(0).reserve(Buffer.from(JSON.stringify(body)))).not.toThrow()
})

test('concurrent bodies share the limit', () => {
  const memory = new ParsingMemory(256 * 1024 * 1024)
  const body = Buffer.from(objects(200_000))
  const release = memory.reserve(body)
  expect(() => memory.reserve(body)).toThrow('Try again later')
  release()
  expect(() => memory.reserve(body)).not.toThrow()
})
