// Runs producers and a consumer on virtual time, while topics are deleted, recreated and resized,
// leaders move, and brokers restart, throttle and limit request sizes. When the faults have
// stopped, every send has settled, and every acknowledged record that is still in its topic arrives
// exactly once.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { randomBelow, randomOf } from '../../base/random.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { Consumer, Producer } from '../../src/client/index.ts'
import { moveLeader } from '../../src/testing/brokers/move-leader.ts'
import { recordsOf } from '../support/broker-client.ts'
import { seedsOf } from '../support/seeds.ts'
import { increasePartitions } from '../../src/client/admin/topics.ts'
import { send, startHarness } from './cluster-harness.ts'

const TOPICS = ['a', 'b']
const STEPS = 14
/** Requests of the producers never exceed the first limit. Most large ones exceed the second. */
const REQUEST_LIMITS = [1_100_000, 100_000]

interface Sent {
  readonly topic: string
  readonly id: number
  readonly key: string
  /** undefined until the send has settled. */
  error?: Error | null
  /** The id that the topic had when the record was sent and when it was acknowledged. */
  readonly topicIds: (string | undefined)[]
}

const idOf = (value: Uint8Array | null) => parseInt(Buffer.from(value!.subarray(0, 8)).toString())

async function start(seed: number) {
  const random = randomOf(seed, 'faults')
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!
  let requestLimit = REQUEST_LIMITS[0]!
  const setOf = (id) => [`socket.request.max.bytes=${id === 1 ? REQUEST_LIMITS[0] : requestLimit}`]
  const set = ['quota.window.num=2', 'broker.heartbeat.interval.ms=500']
  const harness = await startHarness({ nodes: 3, seed, set, setOf })
  const { cluster, admin, pass } = harness
  /** The topics that exist. Each partition is on node 1, which stays up, and on one other node. */
  const topicIds = new Map<string, string>()
  const describe = async (topic) => (await pass(admin.metadata([topic]))).topics[0]!
  const create = async (topic: string) => {
    const replicas = () =>
      pick([
        [1, 2],
        [2, 1],
        [1, 3],
        [3, 1],
      ])
    await cluster.createTopic(
      topic,
      ...Array.from({ length: 1 + randomBelow(random, 6) }, replicas),
    )
    topicIds.set(topic, (await describe(topic)).topicId)
  }
  const remove = async (topic: string) => {
    if (topicIds.delete(topic)) await harness.remove(topic)
  }
  const restart = async (id: number) => {
    await cluster.stop(id)
    cluster.boot(id)
    await cluster.running(id)
  }
  const faults: Record<string, (topic: string) => Promise<void>> = {
    remove,
    async recreate(topic) {
      await remove(topic)
      await create(topic)
    },
    async grow(topic) {
      const count = (await describe(topic)).partitions.length + 1 + randomBelow(random, 2)
      await pass(increasePartitions(admin, [topic], count))
    },
    async moveLeader(topic) {
      const { partitions } = await describe(topic)
      if (partitions.length === 0) return
      const { partitionIndex: partition, isrNodes } = pick(partitions)
      await pass(moveLeader(admin, { topic, partition, to: pick(isrNodes) }), 40_000)
    },
    throttle: () =>
      harness.setQuota(pick(['producer_byte_rate', 'consumer_byte_rate']), pick([100_000, null])),
    limitRequests() {
      requestLimit = pick(REQUEST_LIMITS)
      return restart(pick([2, 3]))
    },
  }
  const heal = async () => {
    for (const key of ['producer_byte_rate', 'consumer_byte_rate'])
      await harness.setQuota(key, null)
    requestLimit = REQUEST_LIMITS[0]!
    for (const id of [2, 3]) await restart(id)
    for (const topic of TOPICS) if (!topicIds.has(topic)) await create(topic)
  }
  for (const topic of TOPICS) await create(topic)
  return { ...harness, random, pick, topicIds, faults, heal }
}

test.each(seedsOf(1, 3))(
  'every send settles and every acknowledged record arrives once (seed %i)',
  async (seed) => {
    const { cluster, admin, newClient, pass, random, pick, topicIds, faults, heal } =
      await start(seed)
    // The request timeout is shorter than many throttles.
    const clientOf = () => newClient({ requestTimeoutMs: 3000 })
    const producer = new Producer({ client: clientOf(), metadataMaxAgeMs: 2000 })
    const consumer = new Consumer({
      client: clientOf(),
      codecs: new Codecs(),
      groupId: 'g',
      reset: () => 'earliest',
      metadataMaxAgeMs: 2000,
      heartbeatIntervalMs: 1000,
    })
    consumer.subscribe(TOPICS)
    /** `topic id, record id` of everything that the consumer returned. */
    const consumed: string[] = []
    const reading = { isOver: false }
    const read = (async () => {
      while (!reading.isOver) {
        for (const { topicId, records } of await consumer.poll({ timeoutMs: 500 })) {
          for (const { value } of records) consumed.push(`${topicId} ${idOf(value)}`)
        }
      }
    })()
    read.catch(() => undefined)

    const sent: Sent[] = []
    const sendSome = () => {
      const bytes = pick([10, 10, 10, 60_000])
      for (let left = randomBelow(random, 25); left > 0; left--) {
        const topic = pick(TOPICS)
        const key = `k${randomBelow(random, 8)}`
        const one: Sent = { topic, id: sent.length, key, topicIds: [topicIds.get(topic)] }
        sent.push(one)
        void send(producer, topic, { key, value: `${one.id}`.padEnd(bytes) }).then(({ error }) => {
          one.error = error
          one.topicIds.push(topicIds.get(topic))
        })
      }
    }
    for (let step = 0; step < STEPS; step++) {
      sendSome()
      await cluster.pass(pick([0, 1, 30, 600]))
      if (randomBelow(random, 6) === 0) consumer.rejoin()
      await pick(Object.values(faults))(pick(TOPICS))
    }
    await heal()
    await cluster.until(() => sent.every(({ error }) => error !== undefined), 120_000)
    const firstAfterFaults = sent.length
    sendSome()
    await cluster.until(() => sent.every(({ error }) => error !== undefined), 120_000)
    for (const { id, error } of sent.slice(firstAfterFaults)) assert.equal(error, null, `${id}`)
    for (const { error } of sent) assert.match(error?.message ?? 'UNKNOWN_TOPIC', /UNKNOWN_TOPIC/)

    const stored: string[] = []
    for (const topic of TOPICS) {
      admin.invalidateTopic(topic)
      const topicId = topicIds.get(topic)
      const records = await pass(recordsOf(admin, topic))
      const ids = new Set(records.map(({ value }) => idOf(value)))
      assert.equal(ids.size, records.length, `${topic} has duplicates`)
      for (const one of sent.filter(({ error }) => error === null)) {
        // A record that was sent before the topic was recreated may have gone with the old one.
        const isOfThisTopic = one.topic === topic && one.topicIds.every((id) => id === topicId)
        assert.ok(!isOfThisTopic || ids.has(one.id), `record ${one.id} is lost`)
      }
      const lastIds = new Map<string, number>()
      for (const { partition, key, value } of records) {
        const lane = `${key} in ${topic}-${partition}`
        assert.ok(idOf(value) > (lastIds.get(lane) ?? -1), `${lane} is out of order`)
        lastIds.set(lane, idOf(value))
      }
      for (const id of ids) stored.push(`${topicId} ${id}`)
    }
    const hasAll = () => new Set([...consumed, ...stored]).size === new Set(consumed).size
    await Promise.race([read, cluster.until(hasAll, 120_000)])
    reading.isOver = true
    await pass(read)
    assert.equal(new Set(consumed).size, consumed.length, 'the consumer returned a record twice')
    assert.deepEqual(cluster.failures, [])
  },
  60_000,
)
