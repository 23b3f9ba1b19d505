// Tests the consumer on real in-memory brokers: poll results and partition assignment.
import { expect, test, vi } from 'vitest'
import { CreatePartitions } from '../../protocol/api/37-create-partitions.ts'
import { Codecs } from '../../protocol/records/index.ts'
import {
  Client,
  committedOffsets,
  Consumer,
  describeGroup,
  isRetriableError,
  Link,
  produce,
} from '../../src/client/index.ts'
import { clientPort } from '../../src/simulation/cluster.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { clientOf, passing, until } from '../support/broker-client.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { createTopic } from '../support/requests.ts'
import { TxnProducer } from '../support/txn-producer.ts'

const PROTOCOLS = ['classic', 'consumer'] as const
const [T0, T1] = [0, 1].map((partition) => ({ topic: 't', partition }))
const codecs = new Codecs()

const valuesIn = (polled) => polled.flatMap(({ records }) => records.map((one) => `${one.value}`))
const recordsFor = (partition, values) =>
  values.map((value) => ({ partition, key: null, value: Buffer.from(value) }))

/** A broker with the topic `t` of two partitions. */
async function start() {
  const bench = await BrokerHarness.start({ set: ['transaction.state.log.num.partitions=1'] })
  const client = await clientOf(bench)
  const pass = <Value>(work: Promise<Value>) => passing(bench, work)
  await pass(client.topic('t', true))
  let members = 0
  return {
    bench,
    client,
    pass,
    send: (partition, ...values) => pass(produce(client, 't', recordsFor(partition, values))),
    poll: async (consumer, limits = {}) =>
      valuesIn(await pass(consumer.poll({ timeoutMs: 5000, ...limits }))),
    consumer: ({ protocol = 'classic', ...options } = {} as Record<string, unknown>) =>
      new Consumer({
        client,
        codecs,
        groupId: 'g',
        reset: () => 'earliest',
        heartbeatIntervalMs: 100,
        protocol: { name: protocol as 'consumer', memberId: `member-${++members}` },
        ...options,
      }),
  }
}

/** Polls until the consumer is closed. */
function keepPolling(consumer) {
  const values: string[] = []
  const run = async () => {
    for (;;) values.push(...valuesIn(await consumer.poll({ timeoutMs: Infinity })))
  }
  run().catch((error) => error.code === 'CLOSED' || values.push(String(error)))
  return values
}

test('a poll respects its limits, and a commit covers only the returned records', async () => {
  const { consumer, send, poll, pass } = await start()
  await send(0, 'aaaa', 'bb', 'cc', 'dd', 'e', 'f')
  const reader = consumer()
  reader.assign([T0])
  expect(await poll(reader, { maxBytes: 1 })).toEqual(['aaaa'])
  expect(await poll(reader, { maxBytes: 5 })).toEqual(['bb', 'cc'])
  await pass(reader.commit())
  expect(await pass(reader.committed([T0, T1]))).toMatchObject([{ ...T0, offset: 3 }])
  expect(await poll(reader, { maxRecords: 2 })).toEqual(['dd', 'e'])
  expect(await pass(reader.position(T0))).toBe(5)
})

test('an empty poll ends on timeout, abort or close', async () => {
  const { bench, consumer, poll, pass } = await start()
  const reader = consumer()
  reader.assign([T0])
  const before = bench.clock.monotonic()
  expect(await poll(reader, { timeoutMs: 120 })).toEqual([])
  expect(bench.clock.monotonic() - before).toBeCloseTo(120, -1.5)
  const ended = new AbortController()
  const waiting = reader.poll({ timeoutMs: Infinity, signal: ended.signal })
  await expect(reader.poll({ timeoutMs: 0 })).rejects.toThrow('poll is already in progress')
  ended.abort()
  expect(await waiting).toEqual([])
  const last = reader.poll({ timeoutMs: Infinity })
  await pass(reader.close())
  expect(await last).toEqual([])
})

test('a busy partition does not starve another, and a paused one is not read', async () => {
  const { consumer, send, poll, pass } = await start()
  await send(0, 'a1', 'a2', 'a3')
  await send(1, 'b1', 'b2')
  const reader = consumer()
  reader.assign([T0, T1])
  await pass(Promise.all([reader.position(T0), reader.position(T1)]))
  const one = () => poll(reader, { maxRecords: 1 })
  expect([await one(), await one()]).toEqual([['a1'], ['b1']])
  reader.pause(T0)
  expect(await poll(reader)).toEqual(['b2'])
  reader.resume(T0)
  expect(await poll(reader)).toEqual(['a2', 'a3'])
})

test.each([{ partitionMaxBytes: 1000 }, { fetchMaxBytes: 1000 }])(
  'a backlog does not starve a record that exceeds %o',
  async (limit) => {
    const { consumer, send, poll } = await start()
    for (let i = 0; i < 50; i++) await send(0, 'a'.repeat(600))
    const reader = consumer(limit)
    reader.assign([T0, T1])
    await poll(reader)
    await send(1, 'b'.repeat(5000))
    const values = []
    while (values.length < 8) values.push(...(await poll(reader)))
    expect(values).toContain('b'.repeat(5000))
  },
)

test('a merge that stays paused does not fetch its idle partition in a busy loop', async () => {
  const { consumer, poll } = await start()
  const reader = consumer({ mergesPartitions: true })
  reader.assign([T0, T1])
  await poll(reader)
  reader.pause(T0)
  await poll(reader)
  const call = vi.spyOn(Link.prototype, 'call')
  await poll(reader, { timeoutMs: 5000 })
  expect(call.mock.calls.length).toBeLessThanOrEqual(11)
})

test('a seek discards buffered and in-flight fetches', async () => {
  const { bench, consumer, send, poll } = await start()
  await send(0, 'a', 'b')
  bench.advance(1000)
  const timestamp = bench.clock.now()
  await send(0, 'c')
  const reader = consumer()
  reader.assign([T0])
  expect(await poll(reader, { maxRecords: 1 })).toEqual(['a'])
  reader.seek(T0, { timestamp })
  expect(await poll(reader)).toEqual(['c'])
  reader.seek(T0, 1)
  await send(0, 'd')
  expect(await poll(reader)).toEqual(['b', 'c', 'd'])
  reader.seek(T0, { timestamp: timestamp + 1e6 })
  expect(await poll(reader, { timeoutMs: 1000 })).toEqual([])
  await send(0, 'e')
  expect(await poll(reader)).toEqual(['e'])
  expect(() => reader.seek(T1, 0)).toThrow('t-1 is not assigned')
  expect(() => reader.seek(T0, -1)).toThrow('Invalid offset -1')
  expect(() => reader.subscribe(['t'])).toThrow('cannot use both subscribe() and assign()')
})

test('without a reset policy a poll reports partitions without an offset, until a seek', async () => {
  const { consumer, send, poll } = await start()
  await send(0, 'a')
  const reader = consumer({ reset: () => undefined })
  reader.assign([T0])
  await expect(poll(reader)).rejects.toMatchObject({ name: 'NoOffset', partitions: ['t-0'] })
  reader.seek(T0, 7)
  await expect(poll(reader)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' })
  reader.seek(T0, 0)
  expect(await poll(reader)).toEqual(['a'])
})

test('a read_committed consumer advances past aborted records and markers', async () => {
  const { bench, consumer, pass } = await start()
  const link = bench.link()
  createTopic(link, 'marked')
  const producer = new TxnProducer(link, 'marked')
  producer.findCoordinator()
  producer.init()
  producer.run('marked', ['dropped'], false)
  const reader = consumer({ onlyCommitted: true })
  reader.assign([{ topic: 'marked', partition: 0 }])
  const polled = await pass(reader.poll({ timeoutMs: 5000 }))
  expect(polled).toMatchObject([{ records: [], fromOffset: 0, nextOffset: 2 }])
})

test.each(PROTOCOLS)(
  '%s members hand over partitions without duplicating records',
  async (protocol) => {
    const { bench, consumer, send, pass } = await start()
    const [one, other] = [1, 2].map(() => consumer({ protocol, autoCommitIntervalMs: 60_000 }))
    one.subscribe(['t'])
    const first = keepPolling(one)
    await send(0, 'a')
    await send(1, 'b')
    await until(bench, () => first.length === 2)
    other.subscribe(['t'])
    const second = keepPolling(other)
    await until(bench, () => [one, other].every((each) => each.assignment().length === 1))
    await send(0, 'c')
    await send(1, 'd')
    await until(bench, () => first.length === 3 && second.length === 1)
    await pass(one.close())
    await send(0, 'e')
    await send(1, 'f')
    await until(bench, () => second.length >= 3)
    expect([...first, ...second].sort().join('')).toBe('abcdef')
  },
)

test.each(PROTOCOLS)('a %s member keeps its partitions until its next poll', async (protocol) => {
  const { client, consumer, send, poll, pass } = await start()
  const [busy, other] = [consumer({ protocol }), consumer({ protocol })]
  await send(0, 'a')
  busy.subscribe(['t'])
  expect(await poll(busy)).toEqual(['a'])
  other.subscribe(['t'])
  await poll(other, { timeoutMs: 1000 })
  expect([busy.isSettled(), busy.assignment().length, other.assignment()]).toEqual([false, 2, []])
  await pass(busy.commit())
  expect((await pass(committedOffsets(client, 'g'))).get('t')!.get(0)).toBe(1)
})

test.each(PROTOCOLS)(
  'a %s member that stops polling leaves the group, and rejoins on the next poll',
  async (protocol) => {
    const { client, consumer, send, poll, pass } = await start()
    const reader = consumer({ protocol, maxPollIntervalMs: 1000 })
    await send(0, 'a')
    reader.subscribe(['t'])
    expect(await poll(reader)).toEqual(['a'])
    await pass(client.sleep(1500))
    expect(await pass(describeGroup(client, 'g'))).toMatchObject({ members: [] })
    await expect(pass(reader.commit())).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER_ID' })
    await send(0, 'b')
    expect(await poll(reader)).toEqual(['b'])
  },
)

test.each(PROTOCOLS)('a %s member finds new partitions and topics', async (protocol) => {
  const { client, consumer, send, poll, pass } = await start()
  const reader = consumer({ protocol, metadataMaxAgeMs: 500 })
  await send(0, 'a')
  reader.subscribe(['t', 'later'])
  expect(await poll(reader)).toEqual(['a'])
  const topics = [{ name: 't', count: 3, assignments: null }]
  await pass(client.send(CreatePartitions, { topics, timeoutMs: 1000, validateOnly: false }))
  client.invalidateTopic('t')
  await send(2, 'b')
  expect(await poll(reader)).toEqual(['b'])
  await pass(produce(client, 'later', recordsFor(0, ['c'])))
  expect(await poll(reader)).toEqual(['c'])
  reader.subscribe((name) => name === 'later')
  await send(0, 'unread')
  expect(await poll(reader, { timeoutMs: 2000 })).toEqual([])
  expect(reader.assignment().map(({ topic }) => topic)).toEqual(['later', 'later'])
})

test("a poll rejects with the group coordinator's error", async () => {
  const { client, poll } = await start()
  const protocol = { name: 'classic', sessionTimeoutMs: 2 ** 30 } as const
  const reader = new Consumer({ client, codecs, groupId: 'g', protocol })
  reader.subscribe(['t'])
  await expect(poll(reader)).rejects.toMatchObject({ code: 'INVALID_SESSION_TIMEOUT' })
})

test('a request on a lost connection is retriable, but not after the client is closed', async () => {
  const { client, pass } = await start()
  const send = () => pass(client.metadata([]).catch((error: unknown) => error))
  const link = await pass(client.link())
  const sending = send()
  link.peer.close()
  const lost = await sending
  expect([lost, isRetriableError(lost)]).toMatchObject([
    { name: 'PeerError', code: 'CLOSED' },
    true,
  ])
  await pass(client.close())
  expect(isRetriableError(await send())).toBe(false)
})

test('a leaderless partition does not block the others, and is read once it has a leader', async () => {
  const cluster = await ClusterHarness.start()
  await cluster.createTopic('t', [1], [2])
  const bootstrap = [1, 2, 3].map((node) => ({ host: '127.0.0.1', port: clientPort(node) }))
  const client = new Client({ network: cluster.wires.shared, clock: cluster.clock, bootstrap })
  let isSent = false
  const records = [...recordsFor(0, ['a']), ...recordsFor(1, ['b'])]
  void produce(client, 't', records).then(() => (isSent = true))
  await cluster.until(() => isSent)
  await cluster.stop(1)
  const reader = new Consumer({ client, codecs, reset: () => 'earliest' })
  reader.assign([T0, T1])
  const values = keepPolling(reader)
  await cluster.until(() => values.length > 0)
  cluster.boot(1)
  await cluster.until(() => values.length > 1)
  expect(values).toEqual(['b', 'a'])
})

test.each(PROTOCOLS)(
  'a %s member that was outside its group follows an offset reset',
  async (protocol) => {
    const { client, consumer, pass, poll, send } = await start()
    await send(0, 'a', 'b')
    const member = consumer({ protocol })
    member.subscribe(['t'])
    expect(await poll(member)).toEqual(['a', 'b'])
    await pass(member.commit())
    await pass(member.leaveUntilNextPoll())
    await pass(new Consumer({ client, codecs, groupId: 'g' }).commit([{ ...T0, offset: 1 }]))
    expect(await poll(member)).toEqual(['b'])
  },
)
