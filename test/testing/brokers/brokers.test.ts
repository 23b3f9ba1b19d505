// Tests several brokers in one process. The tests stop brokers and move leaders while a client is
// connected.
import { Kafka, logLevel } from 'kafkajs'
import { expect, test, vi } from 'vitest'
import { PeerError } from '../../../src/net/peer.ts'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { systemClock } from '../../../base/clock.ts'
import { commitOffsets, connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleOf } from '../../support/sample.ts'
import { listGroups } from '../../../src/client/admin/groups.ts'

test('records survive the loss of any broker, and clients find the new leader', async () => {
  const kafka = await startKafka({ brokers: 3, topics: { orders: 1 } })
  const client = new Kafka({
    brokers: kafka.bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, maxRetryTime: 200, retries: 100 },
  })
  const producer = client.producer()
  const admin = client.admin()
  await Promise.all([producer.connect(), admin.connect()])
  const send = (value) => producer.send({ topic: 'orders', messages: [{ value }] })
  const leader = async () => {
    const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] })
    return topics[0].partitions[0].leader
  }
  await send('a')
  const first = await leader()
  const second = (first % 3) + 1
  await kafka.moveLeader('orders', 0, second)
  expect(await leader()).toBe(second)
  await send('b')
  await kafka.stopBroker(second)
  await send('c')
  expect(await leader()).not.toBe(second)
  await kafka.restartBroker(second)
  expect((await kafka.records('orders')).map(({ value }) => value)).toEqual(['a', 'b', 'c'])
  await kafka.reset()
  expect(await kafka.records('orders')).toEqual([])
  await expect(kafka.stopBroker(4)).rejects.toThrow('Unknown broker 4: expected an ID from 1 to 3.')
  await Promise.all([producer.disconnect(), admin.disconnect()])
  await kafka.stop()
})

fullTest('produce() looks its topic up again if that request loses its connection', async () => {
  const kafka = await startKafka({ brokers: 3, topics: { orders: 3 } })
  const lost = new PeerError('CONNECTION_LOST', 'the peer closed the connection')
  const lookUp = vi.spyOn(fixtureOf(kafka).cluster.client(), 'topic').mockRejectedValueOnce(lost)
  await kafka.produce('orders', 'a')
  expect(lookUp.mock.settledResults[0]).toEqual({ type: 'rejected', value: lost })
  expect(await kafka.records('orders')).toHaveLength(1)
  await kafka.stop()
})

test('rejects too many brokers', async () => {
  await expect(startKafka({ brokers: 9 })).rejects.toThrow(
    'Invalid brokers option: expected an integer from 1 to 7, got 9.',
  )
})

/**
 * Returns a client that bootstraps from this broker only, like an application with one bootstrap
 * address.
 */
function clientOf(kafka, id: number) {
  const port = Number(kafka.bootstrapServers.split(',')[id - 1].split(':')[1])
  const bootstrap = [{ host: '127.0.0.1', port }]
  const options = { network: tcpNetwork(), clock: systemClock(), bootstrap }
  return connectClient({ ...options, prefersBootstrap: true })
}

fullTest('a reset removes the groups of every broker, also of one that was stopped', async () => {
  const config = { 'offsets.topic.num.partitions': '3' }
  await using kafka = await startKafka({ brokers: 3, topics: { orders: 1 }, config })
  const client = await clientOf(kafka, 1)
  for (const stopped of [undefined, 2]) {
    for (const group of ['a', 'b', 'c']) {
      await commitOffsets(client, group, new Map([['orders', new Map([[0, 0]])]]))
    }
    expect(new Set((await listGroups(client)).map(({ node }) => node)).size).toBe(3)
    if (stopped !== undefined) await kafka.stopBroker(stopped)
    await kafka.reset()
    expect(await listGroups(client)).toEqual([])
  }
  await client.close()
})

fullTest('the fixture works while any one broker is stopped', async () => {
  await using kafka = await startKafka({ brokers: 3, topics: { orders: 1 } })
  const client = await clientOf(kafka, 1)
  await commitOffsets(client, 'app', new Map([['orders', new Map([[0, 0]])]]))
  await client.close()
  for (const id of sampleOf([1, 2, 3])) {
    await kafka.moveLeader('orders', 0, id)
    await kafka.produce('orders', 'before')
    await kafka.stopBroker(id)
    await kafka.produce('orders', 'after')
    await kafka.moveLeader('orders', 0, (id % 3) + 1)
    await kafka.moveLeader('orders', 0, ((id + 1) % 3) + 1)
    expect(await kafka.lag('app')).toBe(2 * id)
    await kafka.createTopic(`without-${id}`)
    expect(await kafka.records(`without-${id}`)).toEqual([])
    await kafka.restartBroker(id)
  }
})

fullTest('the fixture uses a stopped broker again after it restarts', async () => {
  await using kafka = await startKafka({ brokers: 3, topics: { orders: 1 } })
  await kafka.moveLeader('orders', 0, 2)
  await kafka.produce('orders', 'a')
  const waited = kafka.waitFor('orders', ({ value }) => value === 'c')
  await kafka.stopBroker(2)
  await kafka.produce('orders', 'b')
  await kafka.restartBroker(2)
  await kafka.moveLeader('orders', 0, 2)
  await kafka.produce('orders', 'c')
  expect(await waited).toMatchObject({ offset: 2 })
})

fullTest('brokers restart one by one after a full outage', async () => {
  await using kafka = await startKafka({ brokers: 3, topics: { orders: 1 } })
  await kafka.produce('orders', 'before')
  for (const id of [1, 2, 3]) await kafka.stopBroker(id)
  await kafka.restartBroker(1)
  await expect(kafka.records('orders')).rejects.toThrow('restartBroker for 1 more of the 3 brokers')
  await kafka.restartBroker(2)
  await kafka.restartBroker(3)
  await kafka.produce('orders', 'after')
  expect((await kafka.records('orders')).map(({ value }) => value)).toEqual(['before', 'after'])
})

fullTest(
  'a restart does not wait for the sessions of brokers that stopped without a quorum',
  async () => {
    const config = { 'broker.session.timeout.ms': '3600000', 'controlled.shutdown.enable': 'false' }
    await using kafka = await startKafka({ brokers: 3, topics: { orders: 1 }, config })
    await Promise.all([1, 2, 3].map((id) => kafka.stopBroker(id)))
    await kafka.reset()
    await kafka.produce('orders', 'a')
    expect(await kafka.records('orders')).toHaveLength(1)
  },
)
