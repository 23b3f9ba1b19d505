// The fixed inputs whose work is counted. Each has only one request in flight at a time, so that
// accidental batching cannot change what the broker does.
import { ConsumerGroupHeartbeat } from '../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../protocol/errors.ts'
import { createTopics, deleteTopics } from '../../src/client/admin/topics.ts'
import {
  type Client,
  commitOffsets,
  coordinatorOf,
  fetchBatches,
  KafkaError,
  produce,
  TransactionalProducer,
} from '../../src/client/index.ts'

export interface Input {
  readonly name: string
  /**
   * The number of counted steps. The same number runs beforehand, so that V8 has optimized the
   * code.
   */
  readonly times: number
  /** The partition count of the input's topic (default: 1). */
  readonly partitions?: number
  /**
   * Returns a function that performs one step. The topic has the input's name.
   */
  prepare(client: Client, topic: string): Promise<() => Promise<unknown>>
}

function records(count: number, bytes: number) {
  return Array.from({ length: count }, () => ({ key: null, value: Buffer.alloc(bytes, 'x') }))
}

function producing(count: number, bytes: number): Input['prepare'] {
  const batch = records(count, bytes)
  return (client, topic) => Promise.resolve(() => produce(client, topic, batch))
}

function fetching(count: number, bytes: number): Input['prepare'] {
  return async (client, name) => {
    await produce(client, name, records(count, bytes))
    const topic = await client.topic(name)
    const from = { leader: topic.partitions[0]!.leaderId, topic, wanted: new Map([[0, 0]]) }
    const limits = { maxWaitMs: 0, maxBytes: 1e6, partitionMaxBytes: 1e6, committed: false }
    return async () => {
      const [fetched] = await fetchBatches(client, from, limits)
      if (fetched!.bytes.length < count * bytes) throw new Error(`${name} gave too little`)
    }
  }
}

function accepted<Response extends { readonly errorCode: number }>(response: Response | undefined) {
  if (response!.errorCode !== errors.NONE)
    throw new KafkaError(response!.errorCode, 'a counted step')
  return response!
}

export const INPUTS: readonly Input[] = [
  { name: 'produce-one', times: 1000, prepare: producing(1, 100) },
  { name: 'produce-100k', times: 1000, prepare: producing(100, 1000) },
  { name: 'fetch-one', times: 1000, prepare: fetching(1, 100) },
  { name: 'fetch-100k', times: 200, prepare: fetching(100, 1000) },
  {
    name: 'metadata',
    times: 1000,
    prepare: (client, topic) => Promise.resolve(() => client.metadata([topic])),
  },
  {
    name: 'commit',
    times: 500,
    prepare(client, topic) {
      let offset = 0
      const offsets = () => new Map([[topic, new Map([[0, ++offset]])]])
      return Promise.resolve(() => commitOffsets(client, topic, offsets()))
    },
  },
  {
    name: 'heartbeat',
    times: 1000,
    async prepare(client, topic) {
      const to = await coordinatorOf(client, topic)
      const member = { groupId: topic, memberId: 'counted' }
      const joining = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] }
      const draft = { ...member, ...joining, subscribedTopicNames: [topic] }
      let { memberEpoch } = accepted(await client.send(ConsumerGroupHeartbeat, draft, { to }))
      return async () => {
        const response = await client.send(
          ConsumerGroupHeartbeat,
          { ...member, memberEpoch },
          { to },
        )
        memberEpoch = accepted(response).memberEpoch
      }
    },
  },
  {
    name: 'transaction',
    times: 300,
    async prepare(client, topic) {
      const producer = await TransactionalProducer.open({ client, transactionalId: topic })
      return () => {
        producer.send(topic, { ...records(1, 100)[0]!, timestamp: client.clock.now() })
        return producer.commit()
      }
    },
  },
  {
    name: 'topic',
    times: 50,
    prepare(client, topic) {
      let made = 0
      return Promise.resolve(async () => {
        const name = `${topic}-${++made}`
        accepted((await createTopics(client, [{ name }]))[0])
        accepted((await deleteTopics(client, [name]))[0])
      })
    },
  },
]

/** Makes the detectors of findings sample keys, which they do only for several partitions. */
export const KEYED_INPUT: Input = {
  name: 'produce-keyed',
  times: 200,
  partitions: 3,
  prepare(client, topic) {
    const batch = records(100, 100).map((one, i) => ({ ...one, key: Buffer.from(`key-${i}`) }))
    return Promise.resolve(() => produce(client, topic, batch))
  },
}
