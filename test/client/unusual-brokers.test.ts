// The commands against responses that Apache Kafka sends in ZooKeeper mode, with old formats or
// under a quota.
import { expect, test } from 'vitest'
import { ZERO_UUID } from '../../base/uuid.ts'
import { AlterClientQuotas } from '../../protocol/api/49-alter-client-quotas.ts'
import { errors } from '../../protocol/errors.ts'
import { buildMessageSet, Codecs } from '../../protocol/records/index.ts'
import { silentLogger as log } from '../../base/logger.ts'
import { recreateTopics } from '../../src/addons/seed/reload.ts'
import { TopicWatch } from '../../src/addons/streams/runtime/topic-watch.ts'
import type { Intervention } from '../../src/broker/handlers/dispatch/interceptor.ts'
import { produce } from '../../src/client/index.ts'
import { launch, run } from '../cli/run-client-command.ts'
import { clientOf, passing, until } from '../support/broker-client.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { fullTest } from '../support/full-test.ts'
import { append, createTopic, readAll } from '../support/requests.ts'
import { createTopics, increasePartitions } from '../../src/client/admin/topics.ts'

async function start() {
  const rules = new Map<string, Intervention>()
  const arrived = ({ api }) => rules.get(api.name) ?? null
  const broker = await BrokerHarness.start({ interceptor: { arrived } })
  createTopic(broker.link(), 't')
  append(broker.link(), 't', ['a', 'b'])
  const { clock } = broker
  const during = (ms: number, api: string, rule) => {
    rules.set(api, rule)
    clock.at(clock.monotonic() + ms, () => rules.delete(api))
  }
  const pass = <Value>(work: Promise<Value>) => passing(broker, work)
  return { broker, client: await clientOf(broker), during, pass }
}

const UNKNOWN = [{ name: 't', errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION, partitions: [] }]

test.each([
  ['for seven seconds', 7000, {}],
  ['for longer, by a broker that lists no brokers', 20_000, { brokers: [] }],
])('consume --follow outlasts a topic that is reported as unknown %s', async (_, ms, more) => {
  const { broker, client, during, pass } = await start()
  const reading = launch(broker, 'consume t --from-beginning -f -n 3')
  await until(broker, () => reading.printed.out !== '')
  during(ms, 'Metadata', { response: (real) => ({ ...real, topics: UNKNOWN, ...more }) })
  await pass(client.sleep(ms))
  append(broker.link(), 't', ['c'])
  expect(await reading.finished()).toMatchObject({ code: 0, out: 'a\nb\nc\n' })
})

test('streams takes only a lasting absence for a deletion', async () => {
  const { client, during, pass } = await start()
  const watch = await pass(TopicWatch.open(client, ['t']))
  const rule = { response: (real) => ({ ...real, topics: UNKNOWN }) }
  during(5000, 'Metadata', rule)
  await pass(watch.check())
  during(15_000, 'Metadata', rule)
  await expect(pass(watch.check())).rejects.toMatchObject({ code: 'MISSING_TOPIC' })
})

test('fetches by name from a new broker whose topics have no IDs', async () => {
  const { broker, during } = await start()
  const response = (real) => ({
    ...real,
    topics: real.topics.map((one) => ({ ...one, topicId: ZERO_UUID })),
  })
  during(60_000, 'Metadata', { response })
  expect((await run(broker, 'consume t --from-beginning')).out).toBe('a\nb\n')
})

test.each([0, 1])('reads messages of format v1 with codec %i', async (codec) => {
  const { broker, during } = await start()
  const messages = ['x', 'y'].map((text, offset) => ({
    offset,
    timestamp: 1,
    key: null,
    value: Buffer.from(text),
  }))
  const records = buildMessageSet(messages, { magic: 1, codec }, new Codecs())
  const response = ({ responses: [topic], ...real }) => ({
    ...real,
    responses: [{ ...topic, partitions: [{ ...topic.partitions[0], records }] }],
  })
  during(60_000, 'Fetch', { response })
  expect((await run(broker, 'consume t --from-beginning')).out).toBe('x\ny\n')
})

const rejection = (name: string, errorCode: number) => ({
  reject: {
    response: {
      throttleTimeMs: 0,
      topics: [{ name, errorCode, errorMessage: null, topicId: ZERO_UUID, configs: [] }],
    },
  },
})

test('creates a topic when controller_mutation_rate allows it again', async () => {
  const { client, during, pass } = await start()
  during(3000, 'CreateTopics', rejection('u', errors.THROTTLING_QUOTA_EXCEEDED))
  expect(await pass(createTopics(client, [{ name: 'u' }]))).toMatchObject([{ errorCode: 0 }])
})

fullTest(
  'creates topics for longer than the request timeout while the quota admits some',
  async () => {
    const { broker, client, pass } = await start()
    const entity = [{ entityType: 'client-id', entityName: null }]
    const ops = [{ key: 'controller_mutation_rate', value: 1, remove: false }]
    await pass(client.send(AlterClientQuotas, { entries: [{ entity, ops }], validateOnly: false }))
    const topics = Array.from({ length: 60 }, (_, i) => ({ name: 'u' + String(i) }))
    const startedAt = broker.clock.monotonic()
    let codes: number[] = []
    const creating = createTopics(client, topics).then((results) => {
      codes = results.map(({ errorCode }) => errorCode)
    })
    while (codes.length === 0) await pass(Promise.race([creating, client.sleep(5000)]))
    expect(codes).toEqual(topics.map(() => errors.NONE))
    expect(broker.clock.monotonic() - startedAt).toBeGreaterThan(client.requestTimeoutMs)
  },
)

test('a reload waits while the topic is marked for deletion', async () => {
  const { client, during, pass } = await start()
  during(3000, 'CreateTopics', rejection('t', errors.TOPIC_ALREADY_EXISTS))
  const topic = { name: 't', partitions: 3, config: new Map() }
  await pass(recreateTopics(client, [topic as never], { log } as never))
  expect((await pass(client.topic('t'))).partitions).toHaveLength(3)
})

test('produce finds partitions that another client has added', async () => {
  const { broker, client, pass } = await start()
  await pass(client.topic('t'))
  await pass(increasePartitions(await clientOf(broker), ['t'], 3))
  await pass(client.sleep(5000))
  await pass(produce(client, 't', [{ key: null, value: Buffer.from('c'), partition: 2 }]))
  expect(readAll(broker.link(), 't', 2)).toEqual(['c'])
})

test('produce splits batches for a small max.message.bytes', async () => {
  const { broker, client, pass } = await start()
  createTopic(broker.link(), 'small', { configs: { 'max.message.bytes': '500' } })
  const values = Array.from({ length: 200 }, (_, i) => `${i}`)
  await pass(
    produce(
      client,
      'small',
      values.map((one) => ({ key: null, value: Buffer.from(one) })),
    ),
  )
  expect(readAll(broker.link(), 'small')).toEqual(values)
})
