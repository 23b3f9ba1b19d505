// With a top-level Avro schema of type "bytes", Confluent's serializers write the value without its
// length. The expected bytes are those of Confluent's Python client 2.16.
import { expect, test } from 'vitest'
import { parseSchema } from '../../../../src/addons/registry/formats/format.ts'
import { codecOfFile, type RegistryClient } from '../../../../src/addons/registry/serde/index.ts'
import { SchemaRecords } from '../../../../src/addons/registry/serde/schema-records.ts'
import { openValueSerde } from '../../../../src/addons/registry/serde/value-serde.ts'

const ID = '0000000001'
const HELLO = '68656c6c6f'
const bytes = (hex: string) => Buffer.from(hex, 'hex')

function registryOf(text: string) {
  const registered = { id: 1, schema: parseSchema({ type: 'AVRO', text }) }
  const find = async () => registered
  return { registered, registry: { schema: find, version: find } as unknown as RegistryClient }
}

test.each([
  ['"bytes"', '"aGVsbG8="', HELLO],
  ['{"type":"bytes"}', '""', ''],
  // This value starts with its own length by chance. It must not lose that byte.
  ['"bytes"', '"CmhlbGxv"', `0a${HELLO}`],
  ['"bytes"', `"${'AAAA'.repeat(100)}"`, '00'.repeat(300)],
  ['{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}', '12.50', '04e2'],
  ['["null","bytes"]', '"aGVsbG8="', `020a${HELLO}`],
  ['"string"', '"hello"', `0a${HELLO}`],
])('%s is written and read as by Confluent (%#)', async (schema, json, hex) => {
  const { registry, registered } = registryOf(schema)
  const records = new SchemaRecords(registry)
  expect(records.writer(registered).encode(json).toString('hex')).toBe(ID + hex)
  expect((await records.decode(bytes(ID + hex)))?.json).toBe(json)
  expect((await records.decode(bytes(hex), bytes(ID)))?.json).toBe(json)
})

test('a record without a schema id is plain Avro, with the length', () => {
  const codec = codecOfFile({ type: 'AVRO', bytes: Buffer.from('"bytes"') })
  expect(codec.encode('"aGVsbG8="').toString('hex')).toBe(`0a${HELLO}`)
})

test('avroLengthPrefix keeps the format of earlier releases, and rejects other records', async () => {
  const options = { subject: 's', schema: undefined, isLookUp: false, message: undefined }
  const serde = await openValueSerde(registryOf('"bytes"').registry, {
    ...options,
    avroLengthPrefix: true,
  })
  expect(serde.serialize(bytes(HELLO))).toEqual(bytes(`${ID}0a${HELLO}`))
  expect(serde.deserialize(bytes(`${ID}0a${HELLO}`))).toBe('aGVsbG8=')
  expect(() => serde.deserialize(bytes(ID + HELLO))).toThrow('The value is truncated.')
})
