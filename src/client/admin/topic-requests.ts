// Sends the requests of jobs that work concurrently, each on its own topic. The calls of one tick
// share one request for each broker, but each call has its own result and its own retries.
import { Produce } from '../../../protocol/api/00-produce.ts'
import { RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { alterResources, type ConfigChange, type DescribedConfigs } from './configs.ts'
import { describeTopicConfigs } from './configs.ts'
import { KafkaError } from '../errors.ts'
import { sendToLeaders } from '../connection/leaders.ts'
import { type OffsetRange, RangeReader } from '../readers/range-reader.ts'
import type { ConsumedRecord } from '../records/record-view.ts'
import { recordsField, splitIntoRequests } from '../producer/request-size.ts'
import { merging } from './topic-batches.ts'
import { offsetsFromLeaders, type OffsetsQuery, sendListOffsets } from './topic-offsets.ts'
import { byTopic, type TopicPartition } from '../topic-partition.ts'
import type { AdminResult } from './requests.ts'
import { createTopics, type NewTopic } from './topics.ts'
import { fetchMetadata } from './retries.ts'

interface OutgoingBatch extends TopicPartition {
  readonly to: number
  readonly topicId: string
  readonly records: Uint8Array
}

interface Scan {
  readonly range: OffsetRange
  readonly visit: (records: readonly ConsumedRecord[]) => boolean
}

/** Batches that fit a low socket.request.max.bytes alone must not exceed it together. */
const MAX_SHARED_PRODUCE_BYTES = 64 * 1024

/** The methods reject with KafkaError, PeerError or ClientError. */
export class TopicRequests {
  readonly client: Client
  readonly #metadata: (name: string) => Promise<undefined>
  readonly #brokerCount: (_: undefined) => Promise<number>
  readonly #create: (topic: NewTopic) => Promise<AdminResult>
  readonly #describe
  readonly #alter
  readonly #offsets
  readonly #scan
  readonly #produce: (batch: OutgoingBatch, to: number) => Promise<AdminResult>
  /** Scans run one after the other, which limits their memory. */
  #lastScan = Promise.resolve()

  constructor(client: Client) {
    this.client = client
    this.#metadata = merging(client, async (names: readonly string[]) => {
      await fetchMetadata(client, [...new Set(names)])
      return names.map(() => undefined)
    })
    this.#brokerCount = merging(client, async (calls) => {
      const { brokers } = await fetchMetadata(client, [])
      return calls.map(() => brokers.length)
    })
    this.#create = merging(client, async (topics: readonly NewTopic[]) =>
      inOrderOf(topics, await createTopics(client, topics), ({ name }) => name),
    )
    this.#describe = merging(
      client,
      async (topics: readonly { name: string; keys: readonly string[] | null }[]) => {
        const names = topics.map(({ name }) => name)
        const results = await describeTopicConfigs(client, names, topics[0]!.keys)
        return inOrderOf(topics, results, ({ resourceName }) => resourceName)
      },
    )
    this.#alter = merging(
      client,
      async (topics: readonly { name: string; changes: readonly ConfigChange[] }[]) => {
        const results = await alterResources(client, RESOURCE_TOPIC, topics)
        return inOrderOf(topics, results, ({ resourceName }) => resourceName)
      },
    )
    this.#offsets = merging(client, async (queries: readonly OffsetsQuery[]) =>
      inOrderOf(queries, await sendListOffsets(client, queries), ({ name }) => name),
    )
    this.#scan = merging(client, async (scans: readonly Scan[]) => {
      const reader = new RangeReader(
        client,
        scans.map(({ range }) => range),
      )
      return scans.map(({ range, visit }) => {
        const done = this.#lastScan.then(async () => {
          for await (const records of reader.read(range)) if (!visit(records)) break
        })
        this.#lastScan = done.catch(() => undefined)
        return done
      })
    })
    this.#produce = merging(client, async (batches: readonly OutgoingBatch[]) =>
      splitIntoRequests(batches, sizeOf, MAX_SHARED_PRODUCE_BYTES).flatMap((request) => {
        const sent = sendProduce(client, request)
        return request.map((_, index) => sent.then((results) => results[index]!))
      }),
    )
  }

  /** Like `Client.topic`. */
  async topic(name: string, allowAutoTopicCreation = false): Promise<TopicMetadata> {
    if (!this.client.hasCurrentTopic(name)) await this.#metadata(name)
    return this.client.topic(name, allowAutoTopicCreation)
  }

  brokerCount(): Promise<number> {
    return this.#brokerCount(undefined)
  }

  create(topic: NewTopic): Promise<AdminResult> {
    return this.#create(topic)
  }

  /** The caller must check the result's error code. */
  describeConfigs(name: string, keys: readonly string[] | null = null): Promise<DescribedConfigs> {
    return this.#describe({ name, keys }, keys?.join())
  }

  /** Applies all changes of the topic or none. Requires Apache Kafka 2.3. */
  alterConfigs(name: string, changes: readonly ConfigChange[]): Promise<AdminResult> {
    return this.#alter({ name, changes })
  }

  /** Returns the offset of each of the topic's partitions. See `listOffsets`. */
  async offsets(name: string, place: OffsetsQuery['place']): Promise<number[]> {
    const indexes = (await this.topic(name)).partitions.map((_, partition) => partition)
    const offsets = await this.partitionOffsets(name, indexes, place)
    return indexes.map((partition) => offsets.get(partition)!)
  }

  /** Like `listOffsets`. */
  partitionOffsets(
    name: string,
    partitions: readonly number[],
    place: OffsetsQuery['place'],
  ): Promise<Map<number, number>> {
    return offsetsFromLeaders(this.client, { name, partitions, place }, (query) =>
      this.#offsets(query, `${query.to} ${place}`),
    )
  }

  /** Passes the range's records, committed or not, to `visit` until it returns false. */
  scan(range: OffsetRange, visit: Scan['visit']): Promise<void> {
    return this.#scan({ range, visit })
  }

  /** Appends a batch that has its own producer ID and sequence number, which make retries safe. */
  async produce({ topic, partition }: TopicPartition, records: Uint8Array): Promise<void> {
    await this.topic(topic, true)
    await sendToLeaders(this.client, topic, [partition], async (to, _, { topicId }) => {
      const batch = { to, topic, topicId, partition, records }
      const { errorCode, errorMessage: why } = await this.#produce(batch, to)
      if (errorCode === errors.NONE) return
      const what = `Failed to produce to ${topic}-${partition}${why ? ` (${why})` : ''}`
      throw new KafkaError(errorCode, what)
    })
  }
}

/** A broker may respond in another order than that of the request. */
function inOrderOf<Result>(
  topics: readonly { readonly name: string }[],
  results: readonly Result[],
  nameOf: (result: Result) => string,
): Result[] {
  const byName = new Map(results.map((result) => [nameOf(result), result]))
  return topics.map(({ name }) => byName.get(name) ?? missingResult(name))
}

function sizeOf({ topic, records }: OutgoingBatch): number {
  return topic.length + records.length
}

function missingResult(topic: string): never {
  throw new KafkaError(errors.UNKNOWN_SERVER_ERROR, `The broker's response lacks topic ${topic}`)
}

async function sendProduce(
  client: Client,
  batches: readonly OutgoingBatch[],
): Promise<AdminResult[]> {
  const topicData = Array.from(byTopic(batches), ([name, ofTopic]) => ({
    name,
    topicId: ofTopic[0]!.topicId,
    partitionData: ofTopic.map(({ partition: index, records }) => {
      return { index, records: recordsField(records) }
    }),
  }))
  const draft = { acks: -1, timeoutMs: client.requestTimeoutMs, topicData }
  const { responses } = await client.send(Produce, draft, { to: batches[0]!.to })
  // Newer versions identify a topic only by its ID.
  const names = new Map(topicData.map(({ name, topicId }) => [topicId, name]))
  const results = new Map<string, AdminResult>()
  for (const { name, topicId, partitionResponses } of responses) {
    for (const result of partitionResponses)
      results.set(`${name || names.get(topicId)}-${result.index}`, result)
  }
  return batches.map(
    ({ topic, partition }) => results.get(`${topic}-${partition}`) ?? missingResult(topic),
  )
}
