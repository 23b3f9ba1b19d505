// Tests schema files that were saved from a schema registry's responses.
import { expect, test } from 'vitest'
import { avro, load } from './harness.ts'

const ITEM = avro('Item', [{ name: 'id', type: 'long' }])
const saved = (schema, more = {}) =>
  JSON.stringify({ subject: 'a', version: 7, id: 9, schema, ...more })

test.each([
  ['a.json', undefined, ITEM],
  ['a.avsc', undefined, ITEM],
  ['a.json', 'JSON', '{"type":"object"}'],
  ['a.proto', 'PROTOBUF', 'syntax = "proto3"; message A {}'],
])('reads the inner schema of %s with the type %s', async (name, schemaType, text) => {
  const files = { 'seed.yaml': `schemas: { a: ${name} }`, [name]: saved(text, { schemaType }) }
  expect((await load(files)).schemas).toMatchObject([{ type: schemaType ?? 'AVRO', text }])
})

test("resolves the saved references among the seed's subjects", async () => {
  const loadWith = (reference) =>
    load({
      'seed.yaml': 'schemas: { order: order.json, item: item.json }',
      'item.json': saved(ITEM),
      'order.json': saved(avro('Order', [{ name: 'item', type: 'Item' }]), {
        references: [reference],
      }),
    })
  const { schemas } = await loadWith({ name: 'Item', subject: 'item', version: 7 })
  expect(schemas[1].references).toMatchObject([{ name: 'Item', schema: { subject: 'item' } }])
  await expect(loadWith({ name: 'Item', subject: 'other' })).rejects.toThrow('no subject other')
  await expect(loadWith(null)).rejects.toThrow('no name or subject')
})
