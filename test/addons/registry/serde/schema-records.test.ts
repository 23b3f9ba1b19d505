import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { VirtualClock } from '../../../../base/virtual-clock.ts'
import { memoryNetwork } from '../../../../src/net/memory-network.ts'
import {
  codecOfFile,
  messagesOfFile,
  RegistryClient,
  SchemaRecords,
} from '../../../../src/addons/registry/serde/index.ts'
import {
  FAILURE_KEPT_MS,
  MAX_CACHED_SCHEMAS,
} from '../../../../src/addons/registry/serde/registry-client.ts'
import { json, RestError } from '../../../../src/net/rest/exchange.ts'
import { RestPort } from '../../../../src/net/rest/port.ts'
import { silentLogger } from '../../../../base/logger.ts'
import { played } from '../../../net/rest/played.ts'

const file = (name) => readFileSync(new URL(`../formats/protobuf-files/${name}`, import.meta.url))
const GUID = '00112233-4455-6677-8899-aabbccddeeff'
const money = { name: 'money.proto', subject: 'lib/money', version: 1 }
const RESPONSES = {
  '/schemas/ids/1': {
    schema: '{"type":"record","name":"A","fields":[{"name":"id","type":"long"}]}',
  },
  '/schemas/ids/2': {
    schemaType: 'PROTOBUF',
    schema: `${file('order.proto')}`,
    references: [money],
  },
  '/schemas/ids/3': { schemaType: 'JSON', schema: '{"title":"J","required":["id"]}' },
  '/schemas/ids/4': ['no', 'schema'],
  [`/schemas/guids/${GUID}`]: { schema: '"string"' },
  '/subjects/lib%2Fmoney/versions/1?deleted=true': { schema: `${file('money.proto')}` },
}

/**
 * Opens a client for a stub registry with fixed responses. `%` in the URL is replaced with its
 * port.
 */
async function opened(url = 'http://localhost:%') {
  const clock = new VirtualClock()
  const network = memoryNetwork(clock)
  const address = { host: '127.0.0.1', port: 0 }
  const port = await RestPort.open({
    network,
    clock,
    log: silentLogger,
    address,
    mediaType: 'application/json',
    maxBodyBytes: 1000,
  })
  const requested: { target: string; login: unknown }[] = []
  port.serve(({ target, headers }) => {
    requested.push({ target, login: headers.authorization })
    const response = RESPONSES[target.replace('/sr', '')]
    if (response === undefined) throw new RestError(40403, 'Schema not found')
    return json(response)
  })
  const registry = new RegistryClient({
    url: url.replace(/%(?=\/|$)/, `${port.listening.address.port}`),
    network,
    clock,
  })
  const records = new SchemaRecords(registry)
  const decode = (hex, header?) => played(clock, records.decode(Buffer.from(hex, 'hex'), header))
  const encode = async (id, text, message?) =>
    records
      .writer(await played(clock, registry.schema(id)), message)
      .encode(text)
      .toString('hex')
  return { clock, requested, registry, records, decode, encode }
}

describe("a record in Confluent's wire format", () => {
  test.each([
    [1, undefined, '{"id":9007199254740993}', '00000000018280808080808020', 'A'],
    [
      2,
      'Line',
      '{"weight":0,"serial":0,"__proto__":true}',
      '00000000020400001801',
      'shop.Order.Line',
    ],
    [3, undefined, '{"id":1.10}', `0000000003${Buffer.from('{"id":1.10}').toString('hex')}`, 'J'],
  ])('is written and read with schema %i', async (id, message, text, hex, name) => {
    const { decode, encode } = await opened()
    expect(await encode(id, text, message)).toBe(hex)
    expect(await decode(hex)).toMatchObject({ id, name, json: text })
  })

  test('encodes the index of the first Protobuf message as a single zero', async () => {
    const { decode, encode } = await opened()
    expect(await encode(2, '{"id":1}')).toBe('0000000002000801')
    expect((await decode('0000000002000801'))!.name).toBe('shop.Order')
    await expect(decode('00000000020202')).rejects.toThrow(
      "The record's Protobuf message indexes name no message type of its schema. They may be missing, as in the records of @kafkajs/confluent-schema-registry.",
    )
    await expect(encode(2, '{}', 'Lime')).rejects.toThrow(
      'Choose one of: shop.Order, shop.Order.Line.',
    )
  })

  test('may name its schema in a header', async () => {
    const { decode } = await opened()
    const header = Buffer.from(`01${GUID.replaceAll('-', '')}`, 'hex')
    expect((await decode('0261', header))!.json).toBe('"a"')
  })

  test('is checked against its JSON Schema', async () => {
    const { encode } = await opened()
    await expect(encode(3, '{}')).rejects.toThrow('$ lacks the required property "id".')
    await expect(encode(3, '{')).rejects.toThrow(
      'The text is not valid JSON: expected a name in double quotes at line 1, column 2.',
    )
  })

  test('is distinguished from other bytes without a registry request', async () => {
    const { decode, requested } = await opened()
    for (const hex of ['', '7b7d', '00000001', '0000000000000007'])
      expect(await decode(hex)).toBeUndefined()
    expect(requested).toEqual([])
  })
})

describe('the registry client', () => {
  test('fetches a schema once, even for concurrent records', async () => {
    const { decode, requested, records } = await opened()
    expect(records.registry.cached(1)).toBeUndefined()
    await Promise.all([decode('000000000102'), decode('000000000104')])
    expect(records.registry.cached(1)!.id).toBe(1)
    expect(requested).toHaveLength(1)
  })

  test('caches an error for a while, and then retries', async () => {
    const { decode, requested, clock } = await opened()
    const rejected = () =>
      expect(decode('000000000900')).rejects.toMatchObject({ status: 404, code: 40403 })
    await rejected()
    await rejected()
    expect(requested).toHaveLength(1)
    clock.advance(FAILURE_KEPT_MS)
    await rejected()
    expect(requested).toHaveLength(2)
  })

  test('evicts the least recently used schema', async () => {
    const { decode, registry } = await opened()
    await decode('000000000102')
    await decode('00000000037b7d')
    registry.known(1)
    for (let id = 0; id < MAX_CACHED_SCHEMAS - 1; id++)
      registry.schema(100 + id).catch(() => undefined)
    expect([registry.known(1)?.id, registry.known(3)]).toEqual([1, undefined])
  })

  test('authenticates, keeps the URL path, and fails over to the next address', async () => {
    const { decode, requested } = await opened(
      'http://localhost:1, http://ann:p%40ss,w@localhost:%/sr/',
    )
    await decode('000000000102')
    expect(requested).toEqual([
      { target: '/sr/schemas/ids/1', login: `Basic ${btoa('ann:p@ss,w')}` },
    ])
  })

  test('reports errors without revealing the password', async () => {
    const away = await opened('http://ann:secret@localhost:1')
    await expect(away.decode('000000000102')).rejects.toThrow(
      /^Cannot reach the schema registry at http:\/\/localhost:1: /,
    )
    await expect((await opened()).decode('000000000400')).rejects.toThrow(
      'Check that the URL points to a schema registry',
    )
    await expect(opened('ftp://ann:secret@host')).rejects.toThrow(
      /expected a URL such as http:\/\/localhost:8081\.$/,
    )
  })
})

describe('a schema file instead of a registry', () => {
  test('may be a protoc descriptor set, with a message from any of its files', () => {
    const bytes = file('shop.desc')
    expect(messagesOfFile(bytes)).toEqual([
      'shop.Order',
      'shop.Order.Line',
      'shop.common.Money',
      'shop.common.Rule',
    ])
    const record = Buffer.from(`${file('order.hex')}`.trim(), 'hex')
    const codec = codecOfFile({ type: 'PROTOBUF', bytes })
    expect(codec.encode(codec.decode(record))).toEqual(record)
    expect(codecOfFile({ type: 'PROTOBUF', bytes, message: 'Money' }).decode(Buffer.of(8, 1))).toBe(
      '{"cents":1,"part":[]}',
    )
  })

  test('may be a .proto file or an Avro schema', () => {
    expect(
      codecOfFile({ type: 'PROTOBUF', bytes: file('money.proto') }).encode('{"cents":1}'),
    ).toEqual(Buffer.of(8, 1))
    expect(codecOfFile({ type: 'AVRO', bytes: Buffer.from('"long"') }).decode(Buffer.of(3))).toBe(
      '-2',
    )
  })
})
