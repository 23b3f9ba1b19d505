// Pins the bytes of generated records, and the hash by which a broker recognizes their seed. If
// they change, every existing topic with generated records differs from its unchanged seed.
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { ORDER_SCHEMAS } from '../../e2e/schema-registry/order-schemas.ts'
import { load } from './harness.ts'

test.each([
  ['avsc', '9e1a3e4a0b89bc73', '888b35c79f8af199'],
  ['json', '669ccf9db7c55aca', 'df1df028f0f57228'],
  ['proto', '6e0d15445a6fe446', 'b1177a0dc749f250'],
] as const)(
  'generates the same records from order.%s as before',
  async (extension, hash, bytes) => {
    const file = `order.${extension}`
    const { topics } = await load({
      'seed.yaml': `
schemas: { t-key: ${file}, t-value: ${file} }
topics: { t: { records: [{ generate: 100, set: { city: "Zürich \\\\ 😀" } }] } }`,
      [file]: ORDER_SCHEMAS[extension],
    })
    const { data } = topics[0]
    const digest = createHash('sha256')
    for (const { key, value, timestamp } of data.records)
      digest.update(key).update(value).update(`${timestamp}`)
    expect([data.hash.slice(0, 16), digest.digest('hex').slice(0, 16)]).toEqual([hash, bytes])
  },
)
