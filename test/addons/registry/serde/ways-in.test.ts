// Writes the same keys and values through each user of the topic codec, and compares the bytes.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../../base/clock.ts'
import { parseExact } from '../../../../base/exact-json.ts'
import { seededRandom } from '../../../../base/random.ts'
import { ClusterSession } from '../../../../src/addons/console/cluster-session.ts'
import { parseImport } from '../../../../src/addons/console/import.ts'
import { writeRecords } from '../../../../src/addons/console/produce.ts'
import { runCommand } from '../../../../src/cli/commands.ts'
import { tcpNetwork } from '../../../../src/net/tcp-network.ts'
import { Clusters } from '../../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../../../src/testing/index.ts'
import { remoteKafka } from '../../../../src/testing/remote.ts'
import { fakeContext } from '../../../cli/fake-context.ts'

const avro = (name: string, type: unknown) =>
  JSON.stringify({ type: 'record', name: 'R', fields: [{ name, type }] })
const SCHEMAS = {
  'id.avsc': avro('id', 'long'),
  'list.avsc': '{"type":"array","items":"string"}',
  'note.avsc': avro('note', ['null', 'string']),
  'pay.proto': 'syntax = "proto3"; message Pay { int64 cents = 1; bytes code = 2; }',
  'any.json': '{"type":"object"}',
}
const text = (json: string) => Buffer.from(json).toString('hex')

/** A schema file, the JSON, and the bytes that follow the schema ID. */
type Cell = [schema: keyof typeof SCHEMAS | null, json: string, hex: string]
const TABLE: [key: Cell, value: Cell][] = [
  [
    ['id.avsc', '{"id":7}', '0e'],
    ['note.avsc', '{"note":"Zoë"}', '02085a6fc3ab'],
  ],
  [
    ['id.avsc', '{"id":9007199254740993}', '8280808080808020'],
    [null, '{"id":9007199254740993}', text('{"id":9007199254740993}')],
  ],
  [
    [null, '{"id":7}', text('{"id":7}')],
    ['list.avsc', '["a","b"]', '040261026200'],
  ],
  [
    ['list.avsc', '[]', '00'],
    ['pay.proto', '{"cents":500,"code":"/wA="}', '0008f4031202ff00'],
  ],
  [
    ['pay.proto', '{"cents":1}', '000801'],
    ['any.json', '{"b":[1,true],"a":null}', text('{"b":[1,true],"a":null}')],
  ],
  [
    [null, '[1,2]', text('[1,2]')],
    [null, '{"a":{}}', text('{"a":{}}')],
  ],
]

let kafka
let port
beforeAll(async () => {
  kafka = await startKafka({ schemaRegistry: true })
  port = await openControlPort(
    { clusters: new Clusters(kafka) },
    { host: '127.0.0.1', port: 0 },
    '1',
  )
})
afterAll(async () => {
  await port.stop()
  await kafka.stop()
})

async function samsa(words: string[], input = '', files: Record<string, string> = {}) {
  const context = fakeContext({
    network: async () => tcpNetwork(),
    clock: systemClock(),
    environment: {
      SAMSA_RUN_BOOTSTRAP_SERVERS: kafka.bootstrapServers,
      SAMSA_RUN_SCHEMA_REGISTRY_URL: kafka.schemaRegistryUrl,
    },
    async *input() {
      yield Buffer.from(input)
    },
  })
  context.fs.mkdir('/seed')
  for (const [name, content] of Object.entries(files)) context.addFile(`/seed/${name}`, content)
  expect(await runCommand(context, words), context.printed.error).toBe(0)
}

function openConsole(): ClusterSession {
  const [network, clock] = [tcpNetwork(), systemClock()]
  const session = new ClusterSession({
    bootstrap: [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':')[1]) }],
    network,
    clock,
    random: seededRandom(1),
    fs: fakeContext().fs,
    startSearch: undefined,
    registry: { url: kafka.schemaRegistryUrl, network, clock },
    version: 'test',
    consoleCommand: '',
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
  onTestFinished(() => session.close())
  return session
}

test.each(TABLE)(
  'one table of JSON keys and values gives equal bytes through every way in: %j, %j',
  async (...cells) => {
    const topic = `t${TABLE.findIndex((row) => row[0] === cells[0])}`
    const [[keyFile, key], [valueFile, value]] = cells
    const line = `{"key":${key},"value":${value}}`
    const record = { key: parseExact(key), value: parseExact(value) } as { value: object }
    const subjects = [`${topic}-key`, `${topic}-value`]
    const manifest = JSON.stringify({
      schemas: {
        ...(keyFile && { [subjects[0]]: keyFile }),
        ...(valueFile && { [subjects[1]]: valueFile }),
      },
      topics: { [topic]: { partitions: 1, records: 'data.jsonl' } },
    })
    const session = openConsole()
    const controlUrl = `http://127.0.0.1:${port.address.port}`
    const registry = valueFile ? ['--schema-registry', kafka.schemaRegistryUrl] : []
    const ways = {
      seed: () =>
        samsa(['seed', '/seed'], '', { ...SCHEMAS, 'seed.yaml': manifest, 'data.jsonl': line }),
      fixture: () => kafka.produce(topic, record),
      'control port': () =>
        remoteKafka({ controlUrl, bootstrapServers: '' }).produce(topic, record),
      'produce -k': () => samsa(['produce', topic, '-k', '|'], `${key}|${value}`),
      'produce --key': () => samsa(['produce', topic, '--key', key], value),
      'produce --json': () => samsa(['produce', topic, '--json'], line),
      'produce --schema-registry': () => samsa(['produce', topic, '--json', ...registry], line),
      'produce --format': () => samsa(['produce', topic, '--format', 'records'], line),
      async 'console import'() {
        const file = { topic, name: 'data.jsonl', form: {} }
        const base64 = Buffer.from(line).toString('base64')
        const { records } = await parseImport(session, { file, base64, isLast: true })
        await writeRecords(session, { topic, records: records.map(({ draft }) => draft) })
      },
    }
    for (const write of Object.values(ways)) await write()

    const expected = await Promise.all(
      cells.map(async ([file, , hex], i) => {
        if (file === null) return hex
        const url = `${kafka.schemaRegistryUrl}/subjects/${subjects[i]}/versions/1`
        const { id } = JSON.parse(await (await fetch(url)).text())
        return id.toString(16).padStart(10, '0') + hex
      }),
    )
    const stored = (await kafka.records(topic)).map((one) =>
      [one.keyBytes(), one.valueBytes()].map((bytes) => Buffer.from(bytes).toString('hex')),
    )
    const names = Object.keys(ways)
    expect(names.map((name, i) => [name, stored[i]])).toEqual(names.map((name) => [name, expected]))
  },
)
