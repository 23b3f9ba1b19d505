// Tests consumers and producers on an in-memory cluster whose logs and addresses change.
import { expect, test } from 'vitest'
import { Codecs } from '../../protocol/records/index.ts'
import {
  Client,
  Consumer,
  Coordinator,
  produce,
  TransactionalProducer,
} from '../../src/client/index.ts'
import { clientPort, type ClusterOptions } from '../../src/simulation/cluster.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { deleteTopics } from '../../src/client/admin/topics.ts'

const T0 = { topic: 't', partition: 0 }
const ONE_OF_EACH = ['offsets.topic', 'transaction.state.log'].flatMap((log) => [
  `${log}.num.partitions=3`,
  `${log}.replication.factor=1`,
])

/** Node 1 is the only controller and stays up. */
async function start({ set = [], ...options }: ClusterOptions) {
  const all = [...ONE_OF_EACH, 'transaction.state.log.min.isr=1', ...set]
  const cluster = await ClusterHarness.start({ voters: 1, set: all, ...options })
  const bootstrap = [{ host: '127.0.0.1', port: clientPort(1) }]
  const clientOf = () =>
    new Client({ network: cluster.wires.shared, clock: cluster.clock, bootstrap })
  const pass = async <Value>(work: Promise<Value>) => {
    let isDone = false
    void Promise.allSettled([work]).then(() => (isDone = true))
    await cluster.until(() => isDone, 20_000)
    return work
  }
  return {
    cluster,
    clientOf,
    pass,
    send: (values) => {
      const records = Array.from(values, (value) => ({ key: null, value: Buffer.from(`${value}`) }))
      return pass(produce(clientOf(), 't', records))
    },
    consumer: (options = {}) =>
      new Consumer({
        client: clientOf(),
        codecs: new Codecs(),
        reset: () => 'earliest',
        ...options,
      }),
    poll: async (consumer) => {
      const polled = await pass<Awaited<ReturnType<Consumer['poll']>>>(
        consumer.poll({ timeoutMs: 10_000 }),
      )
      return polled.flatMap(({ records }) => records.map(({ value }) => `${value}`)).join('')
    },
  }
}

test('after an unclean election a consumer rewinds to where the logs diverge', async () => {
  const set = ['unclean.leader.election.enable=true']
  const { cluster, consumer, send, poll, pass } = await start({ set })
  await cluster.createTopic('t', [2, 3])
  await send('ab')
  await cluster.stop(3)
  await send('cd')
  const [reader, strict] = [consumer(), consumer({ reset: () => undefined })]
  for (const one of [reader, strict]) {
    one.assign([T0])
    one.seek(T0, 0)
    expect(await poll(one)).toBe('abcd')
  }
  await cluster.stop(2)
  cluster.boot(3)
  await cluster.running(3)
  await send('xyz')
  expect(await poll(reader)).toBe('xyz')
  await expect(poll(strict)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' })
  expect(await pass(strict.position(T0))).toBe(4)
})

test.each(['xy', 'wxyz'])('a recreated topic is read from the beginning: %s', async (values) => {
  const { cluster, clientOf, consumer, send, poll, pass } = await start({ nodes: 1 })
  await cluster.createTopic('t', [1])
  await send('abc')
  const reader = consumer()
  reader.assign([T0])
  expect(await poll(reader)).toBe('abc')
  await pass(deleteTopics(clientOf(), ['t']))
  await cluster.createTopic('t', [1])
  await send(values)
  expect(await poll(reader)).toBe(values)
})

test('finds a coordinator that restarts at another address', async () => {
  let port = clientPort(2)
  const setOf = (id) => (id === 2 ? [`listeners=PLAINTEXT://127.0.0.1:${port}`] : [])
  const { cluster, clientOf, pass } = await start({ nodes: 2, setOf })
  const client = clientOf()
  const nodeOf = (id) => pass(new Coordinator(client, 'transaction', id).find())
  let transactionalId = 'x'
  while ((await nodeOf(transactionalId)) !== 2) transactionalId += 'y'
  await pass(TransactionalProducer.open({ client, transactionalId }))
  await cluster.stop(2)
  port += 100
  cluster.boot(2)
  await expect(pass(TransactionalProducer.open({ client, transactionalId }))).resolves.toBeDefined()
})

test("a member reads an assigned topic that was missing from its broker's metadata", async () => {
  const { cluster, clientOf, consumer, send, poll, pass } = await start({ nodes: 2 })
  const nodeOf = (id) => pass(new Coordinator(clientOf(), 'group', id).find())
  let groupId = 'g'
  while ((await nodeOf(groupId)) !== 1) groupId += 'h'
  const bootstrap = [{ host: '127.0.0.1', port: clientPort(2) }]
  const { clock, wires } = cluster
  const client = new Client({ network: wires.shared, clock, bootstrap, prefersBootstrap: true })
  const protocol = { name: 'consumer', memberId: 'one' }
  const reader = consumer({ client, groupId, protocol, heartbeatIntervalMs: 100 })
  wires.cut(1, 2)
  await cluster.createTopic('t', [1])
  await send('a')
  reader.subscribe(['t'])
  await pass(reader.poll({ timeoutMs: 2000 }))
  wires.restore(1, 2)
  expect(await poll(reader)).toBe('a')
})
