// `samsa produce` and `samsa consume` with a real broker and registry in this process.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { consume } from '../../src/cli/consume.ts'
import { produce } from '../../src/cli/produce.ts'
import { StartFailure } from '../../src/config/start-failure.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { startKafka } from '../../src/testing/index.ts'
import { fakeContext } from './fake-context.ts'

const order = (...more) =>
  JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }, ...more] })
const FILES = {
  '/order.avsc': order(),
  '/wrong.json': order({ name: 'note', type: 'string' }),
  '/key.json': '{"type":"integer"}',
  '/money.proto': 'syntax = "proto3"; message Money { int64 cents = 1; }',
  '/pay.proto':
    'syntax = "proto3"; import "money.proto"; message First {} message Pay { Money sum = 1; }',
}

let kafka: Awaited<ReturnType<typeof startKafka>>
beforeAll(async () => {
  kafka = await startKafka({ schemaRegistry: true })
})
afterAll(() => kafka.stop())

/** `@` stands for the registry. */
async function run(line: string, input: string | Uint8Array = '') {
  const [name, ...words] = line
    .replace('@', `--schema-registry ${kafka.schemaRegistryUrl}`)
    .split(' ')
  const context = fakeContext({
    network: async () => tcpNetwork(),
    clock: systemClock(),
    isInteractive: name === 'consume',
    input: async function* () {
      yield Buffer.from(input)
    },
  })
  for (const [path, text] of Object.entries(FILES)) context.addFile(path, text)
  const all = [
    ...words,
    '-b',
    kafka.bootstrapServers,
    ...(name === 'consume' ? ['--from-beginning'] : []),
  ]
  const code = await (name === 'consume' ? consume : produce)(context, all).catch((error) => {
    if (!(error instanceof StartFailure)) throw error
    context.printed.error += error.sentence
    return error.exitCode
  })
  return { code, ...context.printed }
}

test('lines of JSON become Avro, and one that does not fit costs the others nothing', async () => {
  expect((await run('produce orders @')).error).toContain(
    'no subject orders-value: --value-schema FILE registers one',
  )
  expect(
    await run(
      'produce orders @ --value-schema /order.avsc',
      '{"id":9007199254740993}\n{"id":"x"}\n',
    ),
  ).toMatchObject({
    code: 1,
    error:
      'samsa: line 2 was not sent: Order.id must be a whole number (long) and is "x".\n1 record sent to orders\n',
  })
  await run('produce orders @ -k : --key-schema /key.json', '7:{"id":2}\n7:null\n')
  expect(await run('consume orders @ -k =')).toEqual({
    code: 0,
    error: '',
    out: '={"id":9007199254740993}\n7={"id":2}\n7=\n',
  })
  expect((await run('consume orders @ --json -n 1')).out).toMatch(
    /"key":null,"value":\{"id":9007199254740993\},"headers":\[\],"valueSchema":\{"id":\d+,"type":"AVRO","name":"Order"\}\}\n$/,
  )
  expect((await run('consume orders')).error).toContain('--schema-registry URL prints them as JSON')
  expect((await run('produce orders @ --value-schema /wrong.json')).error).toMatch(
    /answers 409: .*Order\.note has no default/,
  )
})

test("Protobuf's imports are the subjects of their names", async () => {
  await run('produce money @ --value-schema /money.proto --value-subject money.proto')
  await run('produce pay @ --value-schema /pay.proto --value-message Pay', '{"sum":{"cents":5}}')
  expect((await run('consume pay @')).out).toBe('{"sum":{"cents":5}}\n')
})

test('a file alone gives records without a prefix', async () => {
  await run('produce bare --value-schema /money.proto', '{"cents":65}')
  expect((await run('consume bare')).out).toBe('\bA\n')
  expect((await run('consume bare --value-schema /money.proto')).out).toBe('{"cents":65}\n')
  expect((await run('consume bare --value-schema /none.desc')).error).toContain(
    'there is no such file',
  )
})

test('text stays text, an unknown id is named, and a registry that is away ends the command', async () => {
  await run('produce mixed', Buffer.from('plain\n\0\x7f\x7f\x7f\x7fx\n', 'latin1'))
  const read = await run('consume mixed @')
  expect(read).toMatchObject({ code: 1, out: 'plain\n\0\x7f\x7f\x7f\x7fx\n' })
  expect(read.error).toMatch(
    /^samsa: the value at offset 1 of partition 0 is shown as it is\. .* answers 404/,
  )
  const away = await startKafka({ schemaRegistry: true })
  const url = away.schemaRegistryUrl
  await away.stop()
  expect((await run(`consume mixed --schema-registry ${url}`)).error).toContain('does not answer')
})
