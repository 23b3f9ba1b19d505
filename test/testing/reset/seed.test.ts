import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Connection } from '../../../src/net/connection.ts'
import { Client, produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { FixtureSeed } from '../../../src/testing/brokers/seed.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { sampledTest } from '../../support/full-test.ts'

const seed = mkdtempSync(path.join(tmpdir(), 'samsa-seed-'))
afterAll(() => rmSync(seed, { recursive: true }))
writeFileSync(
  path.join(seed, 'seed.yaml'),
  `topics:
  orders: { records: orders.csv }
  stamped: { records: orders.csv, config: { message.timestamp.type: LogAppendTime } }
schemas: { note: note.avsc }
users: { bob: builder }
groups: { billing: { offsets: { orders: { 0: 1 } } } }`,
)
writeFileSync(path.join(seed, 'orders.csv'), 'value,timestamp\na,2020-01-01\nb,-2h\nc,\n')
writeFileSync(path.join(seed, 'note.avsc'), '"string"')

async function started(options = {}) {
  const kafka = await startKafka({ seed, ...options })
  onTestFinished(() => kafka.stop())
  return kafka
}

sampledTest(2).each([1, 3])('a reset returns to the seed (%i brokers)', async (brokers) => {
  const kafka = await started({ brokers, topics: { extra: 1, orders: 5 } })
  for (let round = 0; round < 3; round++) {
    const records = await kafka.records('orders')
    expect(records.map(({ offset, value }) => `${offset}${value}`)).toEqual(['0a', '1b', '2c'])
    expect((await kafka.records('stamped'))[0].timestamp).toBe(Date.UTC(2020, 0, 1))
    expect(await kafka.records('extra')).toEqual([])
    expect(await kafka.lag('billing')).toBe(2)
    expect(await (await fetch(`${kafka.schemaRegistryUrl}/subjects`)).json()).toEqual(['note'])
    await kafka.produce('orders', 'd')
    await fetch(`${kafka.schemaRegistryUrl}/subjects/note`, { method: 'DELETE' })
    await kafka.reset()
  }
})

test.each([
  [true, ['a', 'b', 'c', 'after']],
  [false, ['after']],
])(
  'a connected consumer restarts after a reset (fromBeginning: %s)',
  async (fromBeginning, all) => {
    const kafka = await started()
    const retry = { initialRetryTime: 10 }
    const client = new Kafka({
      ...kafka.clientSettings().kafkajs,
      retry,
      logLevel: logLevel.NOTHING,
    })
    const consumer = client.consumer({ groupId: 'live', retry })
    onTestFinished(() => consumer.disconnect())
    const seen: string[] = []
    await consumer.subscribe({ topic: 'orders', fromBeginning })
    await consumer.run({
      eachMessage: async ({ message }) => void seen.push(String(message.value)),
    })
    await kafka.waitForGroup('live')
    await kafka.produce('orders', 'before')
    await kafka.waitForNoLag('live')
    seen.length = 0
    await kafka.reset()
    await kafka.waitForNoLag('live')
    await kafka.produce('orders', 'after')
    await kafka.waitForNoLag('live')
    expect(seen).toEqual(all)
  },
)

test("the seed's users can authenticate if the users option is set", async () => {
  const kafka = await started({ users: { alice: 'secret' } })
  expect(kafka.clientSettings().librdkafka['sasl.username']).toBe('alice')
  expect(kafka.clientSettings({ user: 'bob' }).librdkafka['sasl.password']).toBe('builder')
})

test('rejects a folder without seed.yaml', async () => {
  await expect(startKafka({ seed: path.join(seed, 'missing') })).rejects.toThrow(
    'A seed is a folder that contains a file named seed.yaml.',
  )
})

test('a client cannot write to or create a seeded topic during a reset', async () => {
  const kafka = await started()
  const port = Number(kafka.clientSettings().kafkajs.brokers[0].split(':').at(-1))
  const bootstrap = [{ host: '127.0.0.1', port }]
  const client = new Client({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  const writes: Promise<unknown>[] = []
  const spy = vi.spyOn(FixtureSeed.prototype, 'apply')
  onTestFinished(() => spy.mockRestore())
  spy.mockImplementationOnce(async function (this: FixtureSeed, ...rest) {
    const postponed = vi.spyOn(Connection.prototype, 'postpone')
    for (const topic of ['orders', 'stamped'])
      writes.push(produce(client, topic, [{ key: null, value: Buffer.from('late') }]))
    while (postponed.mock.calls.length === 0) await new Promise(setImmediate)
    postponed.mockRestore()
    return this.apply(...rest)
  })
  await kafka.reset()
  await Promise.all(writes)
  for (const topic of ['orders', 'stamped']) {
    expect((await kafka.records(topic)).map(({ value }) => value)).toEqual(['a', 'b', 'c', 'late'])
  }
})
