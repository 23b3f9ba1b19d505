// A broker that is never reset must forget the clients and topics that are gone.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { TrackedPartitions } from '../../../src/diagnostics/consumers/partitions.ts'
import { connectClient, Consumer, produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startBrokers } from '../../../src/testing/setup/start-brokers.ts'
import { stopBrokers } from '../../../src/testing/brokers/started.ts'
import { readerKey } from '../../../src/testing/clients/consumer-positions.ts'

test('forgets closed connections and deleted topics, but not an idle consumer', async () => {
  const started = await startBrokers({})
  onTestFinished(() => stopBrokers(started))
  const { readers, members } = started.instruments.traffic
  const bootstrap = [{ host: '127.0.0.1', port: started.port }]
  const options = { network: tcpNetwork(), clock: systemClock(), bootstrap, clientId: 'app' }
  const client = await connectClient(options)
  onTestFinished(() => client.close())
  const names = ['idle', 'closed', 'deleted']
  for (const name of names) {
    await client.topic(name, true)
    await produce(client, name, [{ key: null, value: null }])
    const codecs = new Codecs()
    const consumer = new Consumer({ client, groupId: name, codecs, reset: () => 'earliest' })
    onTestFinished(() => consumer.close())
    consumer.subscribe([name])
    await consumer.poll({ timeoutMs: 60_000 })
    if (name !== 'idle') await consumer.close()
  }
  for (let count = 0; count < 1000; count++) await deleteTopics(client, ['deleted'])
  const isRead = (key) => readers.fetchesOf(key).length + readers.closedFetchesOf(key).length > 0
  expect(names.filter((name) => isRead(readerKey('app', name, 0)))).toEqual(['idle'])
  expect(names.filter((name) => members.topicsOf(name).size > 0)).toEqual(['idle', 'closed'])
})

test('the tracker drops deleted topics long before it is full', () => {
  const tracked = new TrackedPartitions()
  for (let offset = 0; offset < 600; offset++) {
    const topic = { name: `t${offset}`, id: `${offset}`, partitions: [{}] }
    const image = { offset, topicsByName: new Set(['t0', topic.name]) }
    tracked.get(image as never, topic as never, 0)
  }
  expect(['t0', 't1'].filter((name) => tracked.find(name, 0))).toEqual(['t0'])
})
