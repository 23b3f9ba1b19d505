// Tests stopping and restarting the only broker of a fixture.
import { Kafka, logLevel } from 'kafkajs'
import { expect, test } from 'vitest'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka, type TestKafka } from '../../../src/testing/index.ts'
import { sharedPorts } from '../../../src/net/shared-port.ts'
import { startBrokers } from '../../../src/testing/setup/start-brokers.ts'
import { createKafkaOn } from '../../../src/testing/setup/start-kafka.ts'
import { commitOffset } from '../commit-offset.ts'

const PATIENT = { timeoutMs: 20_000 }

function clientOf(kafka: TestKafka): Kafka {
  const retry = { initialRetryTime: 10, maxRetryTime: 100, retries: 100 }
  return new Kafka({ ...kafka.clientSettings().kafkajs, logLevel: logLevel.NOTHING, retry })
}

const valuesIn = async (kafka: TestKafka) => (await kafka.records('orders')).map((one) => one.value)

test.each([
  ['by default', {}],
  ['with users and TLS', { users: { alice: 'secret' }, tls: true }],
  ['with its own listeners', { config: { listeners: 'PLAINTEXT://127.0.0.1:0' } }],
])('the only broker restarts with its address and records: %s', async (_, options) => {
  await using kafka = await startKafka({ topics: { orders: 1 }, ...options })
  const address = kafka.bootstrapServers
  const producer = clientOf(kafka).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }, { value: 'b' }] })
  await kafka.restartBroker(1)
  expect(kafka.bootstrapServers).toBe(address)
  await producer.send({ topic: 'orders', messages: [{ value: 'c' }] })
  expect(await valuesIn(kafka)).toEqual(['a', 'b', 'c'])
  await producer.disconnect()
})

test('committed offsets survive a restart of the only broker', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  await kafka.produce('orders', 'a', 'b')
  await commitOffset(kafka, 'billing', 'orders', 1)
  await kafka.restartBroker(1)
  expect(await kafka.lag('billing', PATIENT)).toBe(1)
})

test('calls report that the only broker is stopped, and a reset starts it', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  await kafka.produce('orders', 'a')
  await expect(kafka.stopBroker(2)).rejects.toThrow('Unknown broker 2: the only broker has ID 1.')
  await kafka.stopBroker(1)
  await kafka.stopBroker(1)
  await kafka.clock.advance('1m')
  const stopped = 'the only broker is stopped. Call restartBroker(1) first.'
  await expect(kafka.produce('orders', 'b')).rejects.toThrow(stopped)
  await expect(kafka.lag('billing', { timeoutMs: 1 })).rejects.toThrow('Broker 1 is stopped.')
  await kafka.reset()
  await kafka.produce('orders', 'c')
  expect(await valuesIn(kafka)).toEqual(['c'])
})

test('waits continue across concurrent restarts', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  const record = kafka.waitFor('orders', () => true, PATIENT)
  const lag = kafka.lag('billing', PATIENT)
  await Promise.all([kafka.restartBroker(1), kafka.restartBroker(1)])
  await kafka.produce('orders', 'a')
  await commitOffset(kafka, 'billing', 'orders', 0)
  expect((await record).value).toBe('a')
  expect(await lag).toBe(1)
})

test('a port that other workers share stays open while its own broker is stopped', async () => {
  let arrivals = 0
  const porter = {
    arrived: async () => {
      arrivals++
      return undefined
    },
    left: () => undefined,
  }
  const network = sharedPorts(tcpNetwork(), porter)
  const kafka = createKafkaOn((options) => startBrokers(options, network), {})
  await kafka.start()
  const { kafkajs } = kafka.clientSettings()
  const connect = async () => {
    const client = new Kafka({ ...kafkajs, logLevel: logLevel.NOTHING, retry: { retries: 0 } })
    const admin = client.admin()
    await admin.connect().finally(() => admin.disconnect())
  }
  await kafka.stopBroker(1)
  await expect(connect()).rejects.toThrow()
  expect(arrivals).toBeGreaterThan(0)
  await kafka.restartBroker(1)
  await connect()
  await kafka.stop()
  await expect(connect()).rejects.toThrow('ECONNREFUSED')
})
