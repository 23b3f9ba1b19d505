// Tests a topic in which one partition has no leader, as when its only replica is down.
import { expect, test } from 'vitest'
import { Codecs } from '../../protocol/records/index.ts'
import { connectClient, Producer } from '../../src/client/index.ts'
import { TopicFollower } from '../../src/client/readers/topic-follower.ts'
import { FakeCluster } from './fake-cluster.ts'

async function start() {
  const cluster = await FakeCluster.start(2)
  const partitions = cluster.topic('t', [0, 1, 0])
  const { network, clock } = cluster
  const client = await cluster.run(
    connectClient({ network, clock, bootstrap: [cluster.address()] }),
  )
  const troubles = []
  const producer = new Producer({
    client,
    onRetriableError: (error) => troubles.push(error !== null),
  })
  /** Resolves with the partition that has the record. */
  const send = (partition, value = 'v') =>
    new Promise((resolve, reject) => {
      const record = { timestamp: 1, key: null, value: Buffer.from(value), partition }
      producer.send('t', record, (error, _offset, at) => (error ? reject(error) : resolve(at)))
    })
  const within = (ms, work) =>
    cluster.run(Promise.race([work, client.sleep(ms).then(() => 'late')]))
  return { cluster, partitions, client, send, within, troubles }
}

test('records for other partitions are not delayed, and the rest arrive once a leader returns', async () => {
  const { partitions, send, within, troubles } = await start()
  partitions[1].leader = -1
  const waiting = send(1)
  for (let round = 0; round < 5; round++) {
    expect(await within(100, Promise.all([send(0), send(2)]))).toEqual([0, 2])
    expect(await within(500, waiting)).toBe('late')
  }
  // Recovery is not reported while records are still waiting.
  expect(new Set(troubles)).toEqual(new Set([true]))
  partitions[1].leader = 1
  expect(await within(2000, waiting)).toBe(1)
  expect(troubles.at(-1)).toBe(false)
})

test("records without a key avoid the leaderless partition, as in Java's producer", async () => {
  const { partitions, send, within } = await start()
  partitions[1].leader = -1
  const sent = Array.from({ length: 4 }, () => send(null))
  expect(await within(100, Promise.all(sent))).toEqual([0, 2, 0, 2])
})

test('Follower reads the other partitions, and resumes this one when its leader returns', async () => {
  const { cluster, partitions, client, send, within } = await start()
  const taken = []
  const follower = new TopicFollower({
    client: client.fork(),
    codecs: new Codecs(),
    take: (_topic, records) => void taken.push(...records.map(({ value }) => String(value))),
    gone: () => undefined,
  })
  follower.add('t', new Map())
  await within(100, send(1, 'before'))
  await cluster.run(client.sleep(1000))
  partitions[1].leader = -1
  await cluster.run(client.sleep(1000))
  await within(100, send(0, 'meanwhile'))
  await cluster.run(client.sleep(1000))
  expect(taken).toEqual(['before', 'meanwhile'])
  partitions[1].leader = 1
  await within(2000, send(1, 'back'))
  await cluster.run(client.sleep(1000))
  expect(taken).toEqual(['before', 'meanwhile', 'back'])
  follower.close()
})
