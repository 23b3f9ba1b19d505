// Producers against topics that are recreated, and brokers that limit or throttle requests.
import { expect, test } from 'vitest'
import { partitionOfKey, produce, Producer } from '../../src/client/index.ts'
import { recordsOf } from '../support/broker-client.ts'
import { increasePartitions } from '../../src/client/admin/topics.ts'
import { type Outcome, send, startHarness } from './cluster-harness.ts'

test.each([
  [6, 1],
  [6, 4],
  [1, 6],
])('pending records are partitioned again after %i partitions became %i', async (before, after) => {
  const { create, remove, newClient, pass } = await startHarness()
  await create('t', before)
  const producer = new Producer({ client: newClient() })
  const sendAll = (value: string) =>
    Promise.all(Array.from('abcdefghijkl', (key) => send(producer, 't', { key, value })))
  await pass(sendAll('old'))
  await remove('t')
  await create('t', after)
  const outcomes = await pass(Promise.all([sendAll('1'), sendAll('2')]))
  expect(outcomes.flat().filter(({ error }) => error !== null)).toEqual([])
  const records = await pass(recordsOf(newClient(), 't'))
  for (const key of 'abcdefghijkl') {
    const own = records.filter((record) => `${record.key}` === key)
    const partition = partitionOfKey(Buffer.from(key), after)
    expect(own.map((one) => `${one.partition} ${one.value}`)).toEqual([
      `${partition} 1`,
      `${partition} 2`,
    ])
  }
})

test('pending records of a key stay in order if the topic grows and is then recreated', async () => {
  const set = ['min.insync.replicas=2']
  const { admin, cluster, create, newClient, pass, remove } = await startHarness({ nodes: 3, set })
  await cluster.createTopic('t', [1, 2], [1, 2])
  // Without node 2, both partitions reject writes with a retriable error.
  await cluster.stop(2)
  const partitionOf = (key: string, count: number) => partitionOfKey(Buffer.from(key), count)
  const key = Array.from('abcdefghijklmnopqrstuvwxyz').find(
    (one) => partitionOf(one, 2) === 1 && partitionOf(one, 3) === 0,
  )!
  const producer = new Producer({ client: newClient() })
  const sent = [
    send(producer, 't', { value: '0', partition: 0 }),
    send(producer, 't', { key, value: '1' }),
  ]
  await pass(admin.sleep(2000))
  await pass(increasePartitions(admin, ['t'], 3))
  await pass(admin.sleep(2000))
  sent.push(send(producer, 't', { key, value: '2' }))
  await pass(admin.sleep(2000))
  await remove('t')
  await create('t', 1)
  expect((await pass(Promise.all(sent))).map(({ error }) => error)).toEqual([null, null, null])
  const records = await pass(recordsOf(newClient(), 't'))
  expect(records.map(({ value }) => `${value}`)).toEqual(['0', '1', '2'])
})

test('a pending record fails if the recreated topic lacks its explicit partition', async () => {
  const { create, remove, newClient, pass } = await startHarness()
  await create('t', 6)
  const producer = new Producer({ client: newClient() })
  await pass(send(producer, 't', { value: 'old', partition: 5 }))
  await remove('t')
  await create('t', 1)
  const { error } = await pass(send(producer, 't', { value: 'new', partition: 5 }))
  expect(error?.message).toBe('Topic t has no partition 5: UNKNOWN_TOPIC_OR_PARTITION')
})

test('3 MB for 8 partitions reach a broker that limits requests to 2 MB', async () => {
  const set = ['socket.request.max.bytes=2097152']
  const { create, newClient, pass } = await startHarness({ set })
  await create('t', 8)
  const value = 'x'.repeat(400_000)
  const partitions = [0, 1, 2, 3, 4, 5, 6, 7]
  const troubles = []
  const producer = new Producer({
    client: newClient(),
    onRetriableError: (error) => troubles.push(error),
  })
  const sent = partitions.map((partition) => send(producer, 't', { value, partition }))
  expect((await pass(Promise.all(sent))).map(({ partition }) => partition)).toEqual(partitions)
  expect(troubles).toEqual([])
  const records = partitions.map((partition) => ({
    partition,
    key: null,
    value: Buffer.from(value),
  }))
  expect(await pass(produce(newClient(), 't', records))).toHaveLength(8)
})

test('a record above the request limit fails alone, and the error names the limit', async () => {
  const set = ['socket.request.max.bytes=700000']
  const { create, newClient, pass } = await startHarness({ set })
  await create('t', 3)
  const producer = new Producer({ client: newClient() })
  const sent = [800_000, 600_000, 10].map((bytes, partition) =>
    send(producer, 't', { value: 'x'.repeat(bytes), partition }),
  )
  expect((await pass(Promise.all(sent))).map(({ error }) => error?.message)).toEqual([
    expect.stringMatching(/socket\.request\.max\.bytes on the broker: MESSAGE_TOO_LARGE/),
    undefined,
    undefined,
  ])
  expect(await pass(recordsOf(newClient(), 't'))).toHaveLength(2)
})

test('a throttle beyond the request timeout is reported and duplicates nothing', async () => {
  const { cluster, create, newClient, pass, setQuota, admin } = await startHarness()
  await create('t', 1)
  await setQuota('producer_byte_rate', 1000)
  const troubles = []
  const client = newClient({ requestTimeoutMs: 2000 })
  const producer = new Producer({
    client,
    acks: 1,
    onRetriableError: (error) => troubles.push(error),
  })
  await pass(send(producer, 't', { value: 'x'.repeat(20_000) }))
  const start = cluster.clock.monotonic()
  // Any other request on the throttled connection waits too, and does not time out.
  const [{ error }] = await pass(
    Promise.all([send(producer, 't', { value: 'second' }), client.metadata(['t'])]),
  )
  expect(error).toBeNull()
  expect(cluster.clock.monotonic() - start).toBeGreaterThan(5000)
  expect(troubles.map((one) => one?.code)).toEqual(['THROTTLING_QUOTA_EXCEEDED', undefined])
  expect(await pass(recordsOf(admin, 't'))).toHaveLength(2)
})

test("pending records fail when the producer's client is closed", async () => {
  const { newClient, pass } = await startHarness()
  const client = newClient()
  const sent = send(new Producer({ client }), 't', { value: 'v' })
  await pass(client.close())
  expect((await pass(sent)).error).toMatchObject({ code: 'CLOSED' })
})

test('a record that is sent from the callback of a failed record settles', async () => {
  const { newClient, pass } = await startHarness()
  const producer = new Producer({ client: newClient({ requestTimeoutMs: 500 }) })
  const second = new Promise<Outcome>((resolve) => {
    const record = { timestamp: 1, key: null, value: null }
    producer.send('missing', record, () => resolve(send(producer, 'missing', { value: 'v' })))
  })
  expect((await pass(second, 5000)).error).toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

test('a throttle ends with its connection', async () => {
  const { cluster, create, newClient, pass, setQuota } = await startHarness()
  await create('t', 1)
  await setQuota('producer_byte_rate', 100)
  const client = newClient()
  const producer = new Producer({ client })
  await pass(send(producer, 't', { value: 'x'.repeat(100_000) }))
  const second = send(producer, 't', { value: 'second' })
  await setQuota('producer_byte_rate', null)
  await cluster.pass(100)
  ;(await pass(client.link(1))).peer.close()
  expect((await pass(second, 5000)).error).toBeNull()
})
