// A proxy outlives its registry, which then gives the same IDs to other schemas.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { RegistryClient, SchemaRecords } from '../../../src/addons/registry/serde/index.ts'
import { SELECTION_TTL_MS } from '../../../src/addons/rest-proxy/schemas.ts'
import { sampledTest } from '../../support/full-test.ts'
import { proxied, typeOf } from './harness.ts'

const FORMATS = ['avro', 'protobuf', 'jsonschema'] as const
const FIELD_LISTS = [
  ['qty', 'price'],
  ['price', 'qty'],
  ['qty', 'tax', 'price'],
]
const AMOUNTS = { qty: 1, price: 20, tax: 3 }
const SCHEMA_OF = {
  avro: (names) =>
    JSON.stringify({
      type: 'record',
      name: 'Order',
      fields: names.map((name) => ({ name, type: 'int' })),
    }),
  protobuf: (names) => {
    const fields = names.map((name, i) => `int32 ${name} = ${i + 1};`)
    return `syntax = "proto3"; message Order { ${fields.join(' ')} }`
  },
  jsonschema: (names) => JSON.stringify({ required: names, maxProperties: names.length }),
}

/** Each schema has its own topic, so that no registration is incompatible. */
function orderOf(format: (typeof FORMATS)[number], list: number) {
  const names = FIELD_LISTS[list]
  const value = Object.fromEntries(names.map((name) => [name, AMOUNTS[name]]))
  return { format, topic: `${format}-${list}`, schema: SCHEMA_OF[format](names), value }
}

async function start() {
  const parts = await proxied()
  const { bench, sendRequest, stored, play } = parts
  const { network, clock } = bench
  return {
    ...parts,
    /** Expects a new client to decode the value that was sent. Returns the schema's ID. */
    async produce({ format, topic, value }: ReturnType<typeof orderOf>, selector: object) {
      const body = { ...selector, records: [{ value, partition: 0 }] }
      const type = { 'content-type': typeOf(format) }
      const response = await sendRequest(`POST /topics/${topic}`, body, type)
      expect(response).toMatchObject({ offsets: [{ error_code: null }] })
      const registry = new RegistryClient({ url: 'localhost:8081', network, clock })
      const record = (await stored(topic)).at(-1)
      const decoded = await play(new SchemaRecords(registry).decode(Buffer.from(record.value)))
      expect(JSON.parse(decoded.json)).toEqual(value)
      return response.value_schema_id
    },
  }
}

sampledTest(6).each([1, 2, 3, 4, 5, 6])(
  'every record reads back as it was sent (seed %i)',
  async (seed) => {
    const { produce, pass, emptyRegistry, instance, sendRequest } = await start()
    const random = seededRandom(seed)
    const below = (limit: number) => random.uint32() % limit
    for (let life = 0; life < 5; life++) {
      // A topic keeps its schema until the registry restarts.
      const format = FORMATS[below(3)]
      const topics = new Map<string, ReturnType<typeof orderOf>>()
      for (let step = 0; step < 3; step++) {
        const topic = `t${below(2)}`
        const drawn = orderOf(below(4) === 0 ? FORMATS[below(3)] : format, below(3))
        const order = topics.get(topic) ?? { ...drawn, topic }
        topics.set(topic, order)
        const id = await produce(order, { value_schema: order.schema })
        if (below(2) === 0) await produce(order, { value_schema_id: id })
        const url = await instance({ format: order.format, 'auto.commit.enable': 'false' })
        const partitions = [{ topic, partition: 0 }]
        await sendRequest(`POST ${url}/assignments`, { partitions })
        await sendRequest(`POST ${url}/positions/end`, { partitions })
        await produce(order, { value_schema: order.schema })
        expect(await sendRequest(`GET ${url}/records`)).toMatchObject([{ value: order.value }])
        await sendRequest(`DELETE ${url}`)
      }
      emptyRegistry()
      await pass(SELECTION_TTL_MS)
    }
  },
)

test('a schema that takes an ID ends the other uses of that ID at once', async () => {
  const { produce, emptyRegistry } = await start()
  const old = orderOf('avro', 0)
  const edited = orderOf('avro', 1)
  await produce(old, { value_schema: old.schema })
  await produce(old, { value_schema_id: 1 })
  emptyRegistry()
  expect(await produce(edited, { value_schema: edited.schema })).toBe(1)
  expect(await produce(old, { value_schema: old.schema })).toBe(2)
})

test('a sender that gives only an ID gets the schema that another client registered', async () => {
  const { produce, emptyRegistry, pass, bench, play } = await start()
  const old = orderOf('avro', 0)
  await produce(old, { value_schema_id: await produce(old, { value_schema: old.schema }) })
  emptyRegistry()
  const { network, clock } = bench
  const registry = new RegistryClient({ url: 'localhost:8081', network, clock })
  const text = orderOf('avro', 1).schema
  await play(registry.register(`${old.topic}-value`, { type: 'AVRO', text }))
  await pass(SELECTION_TTL_MS)
  await produce(old, { value_schema_id: 1 })
})

test('repeated requests and their records cause no requests to the registry', async () => {
  const { sendRequest, registryRequests } = await start()
  const { topic, schema, value } = orderOf('avro', 0)
  const body = { value_schema: schema, records: [{ value }, { value }] }
  const send = () => sendRequest(`POST /topics/${topic}`, body, { 'content-type': typeOf('avro') })
  await send()
  const count = registryRequests.length
  for (let i = 0; i < 5; i++) await send()
  expect(registryRequests).toHaveLength(count)
})
