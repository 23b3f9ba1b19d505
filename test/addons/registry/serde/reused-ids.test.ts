// Restarts a broker and its registry without their data, beside clients that have cached schema IDs.
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../../base/clock.ts'
import { Schemas as ProxySchemas } from '../../../../src/addons/rest-proxy/schemas.ts'
import { schemaNamed } from '../../../../src/addons/console/encoding.ts'
import { Schemas as ConsoleSchemas } from '../../../../src/addons/console/schemas.ts'
import { KafkaStreams, schemaSerde, Serdes } from '../../../../src/addons/streams/index.ts'
import { StreamsBuilder } from '../../../../src/addons/streams/index.ts'
import { runCommand } from '../../../../src/cli/commands.ts'
import { tcpNetwork } from '../../../../src/net/tcp-network.ts'
import { startKafka } from '../../../../src/testing/index.ts'
import { fakeContext } from '../../../cli/fake-context.ts'
import { stablePort } from '../../../support/port.ts'
import { sampleAt } from '../../../support/sample-at.ts'

const PAY = { cents: 500, fee: 5 }
const [SAME, SWAPPED] = [
  ['cents', 'fee'],
  ['fee', 'cents'],
]
const PATIENT = { timeout: 30_000 }

async function setUp() {
  const [port, registryPort] = [await stablePort(), await stablePort()]
  const url = `http://127.0.0.1:${registryPort}`
  const cluster = {
    url,
    registry: { url, network: tcpNetwork(), clock: systemClock() },
    kafka: undefined as Awaited<ReturnType<typeof startKafka>>,
    async restart(names: string[]) {
      await cluster.kafka?.stop()
      cluster.kafka = await startKafka({
        port,
        schemaRegistry: true,
        schemaRegistryPort: registryPort,
        topics: ['in', 'out'],
      })
      const fields = names.map((name) => ({ name, type: 'int' }))
      const schema = JSON.stringify({ type: 'record', name: 'Pay', fields })
      for (const subject of ['in-value', 'out-value']) await schemaSerde({ url, subject, schema })
    },
    decoded: async (topic: string) =>
      (await cluster.kafka.records(topic)).map((one) => one.decoded()),
  }
  await cluster.restart(SAME)
  onTestFinished(() => cluster.kafka.stop())
  return cluster
}

test.each([
  ['stops if its schema ID has another meaning', SWAPPED, 1, []],
  ['continues if its schema ID has the same meaning', SAME, 0, [PAY]],
])('a running samsa produce %s', async (_, names, code, written) => {
  const cluster = await setUp()
  const line = Buffer.from(`${JSON.stringify(PAY)}\n`)
  const context = fakeContext({
    network: async () => tcpNetwork(),
    clock: systemClock(),
    async *input() {
      yield line
      await cluster.kafka.waitFor('in')
      await cluster.restart(names)
      yield line
    },
  })
  const words = ['in', '-b', cluster.kafka.bootstrapServers, '--schema-registry', cluster.url]
  expect(await runCommand(context, ['produce', ...words]), context.printed.error).toBe(code)
  expect(context.printed.error.includes('has given ID 1 to another schema')).toBe(code === 1)
  expect(await cluster.decoded('in')).toEqual(written)
})

test.each(
  sampleAt(
    [1],
    [
      ['reads', SWAPPED, 'ERROR'],
      ['writes', SWAPPED, 'ERROR'],
      ['reads', SAME, 'RUNNING'],
      ['writes', SAME, 'RUNNING'],
    ],
  ),
)(
  'a job that %s with schemaSerde, after a restart with %j, is in state %s',
  async (use, names, state) => {
    const cluster = await setUp()
    const serde = await schemaSerde({ url: cluster.url, subject: 'in-value' })
    const [from, to] = use === 'reads' ? [serde, Serdes.json()] : [Serdes.json(), serde]
    const builder = new StreamsBuilder()
    builder
      .stream('in', { key: Serdes.string, value: from })
      .to('out', { key: Serdes.string, value: to })
    const { bootstrapServers } = cluster.kafka
    const failures = []
    const failed = (error) => failures.push(error.code)
    const streams = new KafkaStreams(builder.build(), {
      applicationId: 'job',
      bootstrapServers,
      failed,
      warn() {},
    })
    await streams.start()
    onTestFinished(() => streams.close().catch(() => {}))
    const send = () =>
      cluster.kafka.produce('in', { value: use === 'reads' ? PAY : JSON.stringify(PAY) })
    await send()
    await cluster.kafka.waitFor('out')
    await cluster.restart(names)
    await send()
    await vi.waitUntil(
      async () => failures.length + (await cluster.kafka.records('out')).length,
      PATIENT,
    )
    const written = (await cluster.kafka.records('out')).map((one) =>
      use === 'reads' ? one.json() : one.decoded(),
    )
    expect([failures, written]).toEqual(state === 'ERROR' ? [['CHANGED'], []] : [[], [PAY]])
  },
)

test('the REST proxy decodes the records of a recreated topic with the new schema', async () => {
  const cluster = await setUp()
  const schemas = new ProxySchemas(systemClock(), cluster.registry)
  const bytes = Buffer.from('00000000010204', 'hex')
  const decode = (topicId: string) =>
    schemas.decode('AVRO', bytes, undefined, { topic: 'in', topicId, of: 'value' })
  expect(await decode('old')).toBe('{"cents":1,"fee":2}')
  await cluster.restart(SWAPPED)
  expect(await decode('new')).toBe('{"fee":1,"cents":2}')
})

test('the console writes with the schema that an ID has now', async () => {
  const cluster = await setUp()
  const schemas = new ConsoleSchemas(cluster.registry)
  const json = JSON.stringify(PAY)
  const encode = async () => {
    const named = await schemaNamed({ schemas } as never, { id: 1, forSubject: 'in-value' })
    const decodedWith = { id: 1, type: 'AVRO', name: 'Pay' }
    const imported = await schemas.registry().select({ subject: 'in-value', decodedWith })
    return [schemas.registry().writer(named), imported].map((one) =>
      one.encode(json).toString('hex', 5),
    )
  }
  expect(await encode()).toEqual(['e8070a', 'e8070a'])
  await cluster.restart(SWAPPED)
  expect(await encode()).toEqual(['0ae807', '0ae807'])
})
