// Runs `samsa produce` and `samsa consume` without schema options, on a broker with its own registry.
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import type { CommandContext } from '../../../src/cli/shared/context.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { stablePort } from '../../support/port.ts'
import { fakeContext } from '../fake-context.ts'

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] }
/** The magic byte, schema ID 1, and the int 7. */
const ENCODED = '\0\0\0\0\x01\x0e'

async function setUp(options = {}, schema: object = ORDER) {
  const topics = { orders: 1, plain: 1 }
  const kafka = await startKafka({ schemaRegistry: true, topics, ...options })
  onTestFinished(() => kafka.stop())
  const register = (subject: string, type: unknown) =>
    fetch(`${kafka.schemaRegistryUrl}/subjects/${subject}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: JSON.stringify(type) }),
    })
  await register('orders-value', schema)
  const samsa = async (line: string, text = '', more: Partial<CommandContext> = {}) => {
    const context = fakeContext({
      network: async () => tcpNetwork(),
      clock: systemClock(),
      environment: {
        SAMSA_RUN_BOOTSTRAP_SERVERS: kafka.bootstrapServers,
        SAMSA_RUN_SCHEMA_REGISTRY_URL: kafka.schemaRegistryUrl,
      },
      async *input() {
        yield Buffer.from(text)
      },
      ...more,
    })
    return { code: await runCommand(context, line.split(' ')), ...context.printed }
  }
  return Object.assign(samsa, { kafka, register, registryUrl: kafka.schemaRegistryUrl })
}

sampledTest(6).each([
  ['orders', '{"id":7}', ENCODED],
  ['orders --format values', '{"id":7}', ENCODED],
  ['orders --format table', 'id\n7', ENCODED],
  ['orders --json', '{"value":{"id":7}}', ENCODED],
  ['orders --json', JSON.stringify({ value: ENCODED }), ENCODED],
  ['orders --json', '{"value":{"base64":"e30="}}', '{}'],
  ['orders --json', '{"key":"a","value":null}', ''],
  ['orders --json', '{"value":{"id":7},"valueSchema":null}', '{"id":7}'],
  ['orders --format lines', '{"id":7}', '{"id":7}'],
  ['orders --format lines', 'poison', 'poison'],
  ['plain', '{"id":7}', '{"id":7}'],
])('produce %s stores %j as %j, which --raw prints unchanged', async (words, input, stored) => {
  const samsa = await setUp()
  expect((await samsa(`produce ${words}`, input)).code).toBe(0)
  const { out } = await samsa(`consume ${words.split(' ')[0]} --from-beginning --raw`)
  expect(out).toBe(`${stored}\n`)
})

test('produce rejects JSON that does not match the subject, and --generate uses it', async () => {
  const samsa = await setUp()
  expect((await samsa('produce orders', '{"name":7}')).code).toBe(1)
  expect((await samsa('consume orders --from-beginning')).out).toBe('')
  expect((await samsa('produce orders --generate 1')).code).toBe(0)
})

test.each(['Error: connection refused', "{'id': 1}"])(
  'with a schema option, a JSON Schema without a type rejects the line %s',
  async (line) => {
    const samsa = await setUp()
    const schema = JSON.stringify({ properties: { id: { type: 'integer' } }, required: ['id'] })
    await fetch(`${samsa.registryUrl}/subjects/events-value/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schemaType: 'JSON', schema }),
    })
    for (const option of ['--value-schema latest', `--schema-registry ${samsa.registryUrl}`])
      expect((await samsa(`produce events ${option}`, `${line}\n{"id":7}`)).code).toBe(1)
    expect((await samsa('consume events --from-beginning')).out).toBe('{"id":7}\n'.repeat(2))
  },
)

test('a key subject rejects the keys that do not match it', async () => {
  const samsa = await setUp()
  await samsa.register('orders-key', ORDER)
  for (const option of ['', ` --schema-registry ${samsa.registryUrl}`]) {
    const sent = await samsa(
      `produce orders -k |${option}`,
      'ann|{"id":7}\n7|{"id":7}\n{"id":7}|{"id":7}',
    )
    expect(sent.error.match(/The key does not match/g)).toHaveLength(2)
    const { out } = await samsa('consume orders --last 1 --raw --format %k\\n')
    expect(out).toBe(`${ENCODED}\n`)
    const cut = await samsa(`produce orders -k :${option}`, '{"id":7}:{"id":7}')
    expect(cut).toMatchObject({ code: 1, error: expect.stringContaining('Choose a separator') })
  }
})

test('a pipe and a filter get decoded records, and --raw the stored bytes', async () => {
  const samsa = await setUp()
  await samsa('produce orders', '{"id":7}\n{"id":8}')
  const out = async (options: string) =>
    (await samsa(`consume orders --from-beginning${options}`)).out
  expect(await out('')).toBe('{"id":7}\n{"id":8}\n')
  expect(await out(' --filter value.id==7')).toBe('{"id":7}\n')
  expect(await out(' --filter value.id==7 --raw')).toBe(`${ENCODED}\n`)
  for (const options of [' --filter value.id==7', ' --max 1']) {
    expect(JSON.parse(await out(` --json${options}`)).value).toEqual({ id: 7 })
    const line = JSON.parse(await out(` --json --raw${options}`))
    expect([line.value, line.valueSchema]).toEqual([ENCODED, undefined])
  }
})

test('consume names --raw if the registry of the project does not respond', async () => {
  const samsa = await setUp()
  await samsa('produce orders', '{"id":7}')
  await samsa('produce plain', 'hello')
  const environment = {
    SAMSA_RUN_BOOTSTRAP_SERVERS: samsa.kafka.bootstrapServers,
    SAMSA_RUN_SCHEMA_REGISTRY_URL: `http://127.0.0.1:${await stablePort()}`,
  }
  const consume = (words: string) => samsa(`consume ${words} --from-beginning`, '', { environment })
  expect(await consume('orders')).toMatchObject({
    code: 1,
    error: expect.stringContaining('--raw'),
  })
  expect(await consume('orders --raw')).toMatchObject({ code: 0, out: `${ENCODED}\n` })
  expect(await consume('plain')).toMatchObject({ code: 0, out: 'hello\n' })
})

sampledTest(3).each([
  'orders --from-beginning --follow',
  'orders plain --from-beginning --follow',
  'orders --from-beginning --follow -g a',
])('consume %s fetches a schema again after a restart has reused its ID', async (words) => {
  const ports = { port: await stablePort(), schemaRegistryPort: await stablePort() }
  const pay = (...names: string[]) => ({
    ...ORDER,
    fields: names.map((name) => ({ name, type: 'int' })),
  })
  const before = await setUp(ports, pay('cents', 'fee'))
  await before('produce orders', '{"cents":500,"fee":5}')
  let printed = ''
  const out = (chunk) => void (printed += chunk)
  const following = before(`consume ${words} --max 2`, '', { out })
  await vi.waitUntil(() => printed !== '', { timeout: 20_000 })
  await before.kafka.stop()
  const after = await setUp(ports, pay('fee', 'cents'))
  await after('produce orders', '{"fee":7,"cents":700}')
  await following
  expect(printed).toBe('{"cents":500,"fee":5}\n{"fee":7,"cents":700}\n')
})

test('consume decodes for a terminal, and accepts bytes that only look like a schema ID', async () => {
  const samsa = await setUp()
  await samsa('produce orders', '{"id":7}\n\0\0\0\x01\x02abc')
  expect(await samsa('consume orders --from-beginning', '', { isOutputTerminal: true })).toEqual({
    code: 0,
    out: '{"id":7}\n\\u0000\\u0000\\u0000\\u0001\\u0002abc\n',
    error: '',
  })
})

fullTest.each(['--json', '--format records'])(
  'produce %s encodes a decoded record with its own schema, unless an option names one',
  async (format) => {
    const samsa = await setUp()
    const files = fakeContext()
    files.addFile(
      '/pay.proto',
      'syntax = "proto3"; message A { int32 n = 1; } message B { int32 n = 1; }',
    )
    const registry = `--schema-registry ${samsa.registryUrl}`
    for (const message of ['B', 'A', 'B']) {
      const options = `--value-schema /pay.proto --value-message ${message}`
      await samsa(`produce plain ${registry} ${options}`, '{"n":5}', { fs: files.fs })
    }
    const dump = async () => (await samsa(`consume plain --last 3 --json ${registry}`)).out
    const original = await dump()
    const typesAfter = async (options: string) => {
      expect((await samsa(`produce plain ${format}${options}`, original)).code).toBe(0)
      return (await dump()).match(/(?<="name":")\w/g)
    }
    expect(await typesAfter(` ${registry} --value-message A`)).toEqual(['A', 'A', 'A'])
    expect(await typesAfter(` ${registry}`)).toEqual(['B', 'A', 'B'])
    expect(await typesAfter('')).toEqual(['B', 'A', 'B'])
  },
)
