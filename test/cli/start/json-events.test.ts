// Tests the names, fields and levels of the events in the JSON log, which docs/reference/log.md lists.
import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { begin, run } from '../../support/command-line.ts'
import { stablePort } from '../../support/port.ts'
import { stepUntil } from '../../support/until.ts'

const PATIENT = { timeout: 100_000, interval: 10 }

async function start(settings: Record<string, string | number>) {
  const set = Object.entries(settings).flatMap(([key, value]) => ['--set', `${key}=${value}`])
  const { context, ended } = begin([
    'start',
    '--memory',
    '--no-console',
    '--log-format',
    'json',
    ...set,
  ])
  const stop = () => {
    context.signal('SIGTERM')
    return ended
  }
  onTestFinished(async () => {
    await stop()
  })
  const lines = () => context.printed.out.match(/.+/g)?.map((line) => JSON.parse(line)) ?? []
  await expect.poll(lines, PATIENT).toContainEqual(expect.objectContaining({ message: 'Ready' }))
  return { lines, stop }
}

test('each event has its name, its fields and the level info', async () => {
  const [port, controllerPort] = [await stablePort(), await stablePort()]
  const cluster = {
    'samsa.cluster.id': 'c2Ftc2EtcmVsZWFzZS10ZQ',
    'controller.quorum.voters': `1@localhost:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'offsets.topic.num.partitions': 1,
    'offsets.topic.replication.factor': 1,
  }
  const { lines } = await start({
    ...cluster,
    'node.id': 1,
    'process.roles': 'broker,controller',
    listeners: `PLAINTEXT://localhost:${port},CONTROLLER://localhost:${controllerPort}`,
  })
  const expectEvents = async (...events: string[]) => {
    const fields = { time: expect.stringMatching(/^\d{4}-.*Z$/), message: expect.any(String) }
    const expected = events.map((event) =>
      expect.objectContaining({ event, level: 'info', ...fields }),
    )
    await expect.poll(lines, PATIENT).toEqual(expect.arrayContaining(expected))
  }
  const topics = (line: string) => run(['topics', ...line.split(' '), '-b', `localhost:${port}`])
  const client = new Kafka({ brokers: [`localhost:${port}`], logLevel: logLevel.NOTHING })
  const [admin, producer] = [client.admin(), client.producer()]
  const consumer = client.consumer({ groupId: 'billing', maxWaitTimeInMs: 50 })
  onTestFinished(async () => {
    await Promise.all([admin, producer, consumer].map((one) => one.disconnect()))
  })

  await topics('create orders')
  await topics('alter orders --config segment.ms=1')
  await producer.connect()
  for (const value of ['tea', 'coffee']) {
    await producer.send({ topic: 'orders', messages: [{ value }] })
    // The next record must arrive more than segment.ms after this one.
    const sentAt = Date.now()
    await stepUntil(() => Date.now() > sentAt + 2)
  }
  // kafkajs deletes records only in a topic that it has looked up.
  await admin.fetchTopicOffsets('orders')
  await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
  await expectEvents('topic-created', 'topic-configured', 'segment-rolled', 'segments-deleted')

  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async () => {} })
  await consumer.disconnect()
  await topics('alter orders --partitions 2')
  await topics('delete orders')
  await expectEvents('member-joined', 'rebalanced', 'member-left', 'topic-grown', 'topic-deleted')

  const second = await start({
    ...cluster,
    'node.id': 2,
    'process.roles': 'broker',
    listeners: `PLAINTEXT://localhost:${await stablePort()}`,
  })
  await topics('create copies --replication-factor 2')
  await second.stop()
  await expectEvents('partitions-changed')
})
