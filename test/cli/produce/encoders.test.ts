// Runs `samsa produce` and `samsa consume` without schema options, on a broker with its own registry.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import type { CommandContext } from '../../../src/cli/shared/context.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fakeContext } from '../fake-context.ts'

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] }
/** The magic byte, schema ID 1, and the int 7. */
const ENCODED = '\0\0\0\0\x01\x0e'

async function setUp() {
  const kafka = await startKafka({ schemaRegistry: true, topics: { orders: 1, plain: 1 } })
  onTestFinished(() => kafka.stop())
  await fetch(`${kafka.schemaRegistryUrl}/subjects/orders-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: JSON.stringify(ORDER) }),
  })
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
  return Object.assign(samsa, { registryUrl: kafka.schemaRegistryUrl })
}

test.each([
  ['orders', '{"id":7}', ENCODED],
  ['orders --format values', '{"id":7}', ENCODED],
  ['orders --format table', 'id\n7', ENCODED],
  ['orders --json', '{"value":{"id":7}}', ENCODED],
  ['orders --json', JSON.stringify({ value: ENCODED }), ENCODED],
  ['orders --json', '{"value":{"base64":"e30="}}', '{}'],
  ['orders --json', '{"key":"a","value":null}', ''],
  ['orders --format lines', '{"id":7}', '{"id":7}'],
  ['orders', 'poison', 'poison'],
  ['plain', '{"id":7}', '{"id":7}'],
])('produce %s stores %j as %j, which a pipe gets unchanged', async (words, input, stored) => {
  const samsa = await setUp()
  expect((await samsa(`produce ${words}`, input)).code).toBe(0)
  const { out } = await samsa(`consume ${words.split(' ')[0]} --from-beginning`)
  expect(out).toBe(`${stored}\n`)
})

test('produce rejects JSON that does not match the subject, and --generate uses it', async () => {
  const samsa = await setUp()
  expect((await samsa('produce orders', '{"name":7}')).code).toBe(1)
  expect((await samsa('consume orders --from-beginning')).out).toBe('')
  expect((await samsa('produce orders --generate 1')).code).toBe(0)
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

test.each(['--json', '--format records'])(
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
