// Tests the hazard 'lost-ack' with producers that are unaware of it.
import { Kafka, logLevel } from 'kafkajs'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { produce, Producer, TransactionalProducer } from '../../../src/client/index.ts'
import { libraryOf } from '../../../src/net/client-software.ts'
import { describeEvent } from '../../../src/testing/hazards/wording.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { codecs } from '../../support/batches.ts'
import { fullTest } from '../../support/full-test.ts'
import { closeAll, connect, eventually, onClose, recordOf, valuesIn } from './clients.ts'

let kafka

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1, others: 1 } })
})
beforeEach(() => kafka.reset())
afterEach(closeAll)
afterAll(() => kafka.stop())

async function kafkajs(options = {}, retries = 5, topic = 'orders') {
  const producer = new Kafka({
    brokers: [kafka.bootstrapServers],
    clientId: 'shop',
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 10, retries },
  }).producer(options)
  onClose(() => producer.disconnect())
  await producer.connect()
  return (...values) => producer.send({ topic, messages: values.map((value) => ({ value })) })
}

test('a producer without idempotence writes its first batch twice', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  const send = await kafkajs()
  await send('a', 'b')
  await send('c')
  expect(await valuesIn(kafka)).toEqual(['a', 'b', 'a', 'b', 'c'])
  expect(hazard.events).toEqual([
    {
      kind: 'lost-ack',
      time: expect.any(Number),
      topic: 'orders',
      partition: 0,
      offset: 0,
      clientId: 'shop',
      isIdempotent: false,
      outcome: 'written-twice',
      other: { topic: 'orders', partition: 0, offset: 2 },
      message:
        'The broker wrote the record at orders-0@0, but the connection to client shop closed ' +
        'before the write was acknowledged. The record was written again as orders-0@2, ' +
        'because the producer is not idempotent.',
      advice: expect.stringMatching(/^Turn on idempotence if your client library has it/),
    },
  ])
})

test('each idempotent producer loses one response and writes every record once', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  for (const name of ['one', 'two']) {
    const send = await kafkajs({ idempotent: true, maxInFlightRequests: 1 })
    await send(`${name} a`)
    await send(`${name} b`)
  }
  expect(await valuesIn(kafka)).toEqual(['one a', 'one b', 'two a', 'two b'])
  expect(hazard.events).toMatchObject([
    { offset: 0, isIdempotent: true, outcome: 'deduplicated' },
    { offset: 2, isIdempotent: true, outcome: 'deduplicated' },
  ])
})

fullTest('reports a record without a key that kafkajs retries on another partition', async () => {
  await kafka.createTopic('wide', { partitions: 3 })
  const hazard = kafka.hazards.add('lost-ack')
  const send = await kafkajs({ idempotent: true, maxInFlightRequests: 1 }, 5, 'wide')
  await send('a')
  expect(await valuesIn(kafka, 'wide')).toEqual(['a', 'a'])
  const [event] = hazard.events
  expect(event).toMatchObject({
    outcome: 'written-twice',
    message: expect.stringContaining('another partition'),
    advice: expect.stringMatching(/^Give every record a key/),
  })
  expect(event.other.partition).not.toBe(event.partition)
})

test('compressed batches in flight keep their order', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  const producer = new Producer({ client: await connect(kafka), codecs, compression: 'gzip' })
  onClose(async () => producer.close())
  const values = Array.from({ length: 20 }, (_, i) => `${i}`)
  const sent: Promise<unknown>[] = []
  for (const value of values) {
    sent.push(new Promise((done) => producer.send('orders', recordOf(value), done)))
    await new Promise(setImmediate)
  }
  await Promise.all(sent)
  expect(await valuesIn(kafka)).toEqual(values)
  expect(hazard.events).toMatchObject([{ outcome: 'deduplicated' }])
})

test('a transaction commits each record once', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  const client = await connect(kafka)
  const producer = await TransactionalProducer.open({ client, transactionalId: 'tx' })
  onClose(() => producer.close())
  for (const topic of ['orders', 'others']) producer.send(topic, recordOf('a'))
  await producer.commit()
  expect([await valuesIn(kafka), await valuesIn(kafka, 'others')]).toEqual([['a'], ['a']])
  expect(hazard.events).toMatchObject([{ outcome: 'deduplicated' }])
})

test('reports a producer that does not retry', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  const send = await kafkajs({ retry: { retries: 0 } }, 0)
  await expect(send('a')).rejects.toThrow('Closed connection')
  expect(await valuesIn(kafka)).toEqual(['a'])
  expect(hazard.events).toMatchObject([{ outcome: 'not-retried' }])
  // The next reset would otherwise wait for the retry.
  await kafka.clock.advance('6s', { sessions: true })
})

test('a reset waits for the retry, so that it does not reach the next test', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  const sending = (await kafkajs())('a')
  await eventually(() => hazard.fired === 1)
  await kafka.reset()
  await sending
  expect(await valuesIn(kafka)).toEqual([])
  expect(hazard.events).toMatchObject([{ outcome: 'written-twice' }])
})

fullTest('a reset also waits for the retry after the hazard was removed', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  const sending = (await kafkajs({ retry: { initialRetryTime: 200 } }))('a')
  await eventually(() => hazard.fired === 1)
  kafka.hazards.clear()
  expect(kafka.hazards.list()).toEqual([])
  await produce(await connect(kafka, 'other'), 'others', [recordOf('b')])
  await kafka.reset()
  await sending
  expect(await valuesIn(kafka)).toEqual([])
  expect(hazard.events).toMatchObject([{ outcome: 'written-twice' }])
})

test('does not lose the response to a batch that was not written', async () => {
  const hazard = kafka.hazards.add('lost-ack')
  kafka.faults.add({ api: 'Produce', times: 1, then: { error: 'NOT_ENOUGH_REPLICAS' } })
  const send = await kafkajs()
  await send('a')
  const errors = kafka.requests('Produce').map(({ error }) => error)
  expect(errors).toEqual(['NOT_ENOUGH_REPLICAS', null, null])
  expect(hazard.fired).toBe(1)
})

test('exempts the fixture and spared clients, and reports acks=0 as not tried', async () => {
  const hazard = kafka.hazards.add('lost-ack', { spare: ['*.test'] })
  await kafka.produce('orders', 'a')
  await produce(await connect(kafka, 'shop.test'), 'orders', [recordOf('b')])
  await produce(await connect(kafka), 'orders', [recordOf('c')], { acks: 0 })
  await kafka.waitFor('orders', ({ value }) => value === 'c')
  expect(await valuesIn(kafka)).toEqual(['a', 'b', 'c'])
  expect(hazard.notTried).toBe('Client app produces with acks=0, so it gets no responses.')
})

test.each([
  ['apache-kafka-java', 'producer-1', /^Set enable.idempotence=true[^.]*\.$/],
  ['', 'kafkajs', /^Create the producer with idempotent: true\.$/],
  ['', 'app@host (github.com/segmentio/kafka-go)', /^kafka-go has no idempotent producer/],
])('advises the client "%s" "%s" only on its own settings', (softwareName, clientId, advice) => {
  const other = { topic: 'orders', partition: 0, offset: 1 }
  const library = libraryOf(softwareName || 'unknown', clientId)
  const facts = { ...other, offset: 0, time: 0, clientId, library, other }
  expect(describeEvent({ ...facts, kind: 'lost-ack', outcome: 'written-twice' }).advice).toMatch(
    advice,
  )
})
