// A connection to the leader that passes each result to the invariants of its partition.
import { Fetch, ListOffsets, Metadata, Produce } from '../../../../protocol/api/index.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { Api, RequestDraft, ResponseOf } from '../../../../protocol/schema/message.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { ACKS_ALL, LATEST, LONG_MS } from '../orders.ts'
import { noHint, Rule } from '../rule.ts'
import type { History, Query, Write } from './history.ts'

const KEEP_WAITING = new Rule(
  'Hold a Fetch until it has records or an error, or until maxWaitMs has passed.',
)

export class Client {
  /** Set before an election, which may discard the batches that were written with acks=1. */
  expectsElection = false
  readonly #cluster: Cluster
  readonly #connection: Connection
  readonly #nodeId: number
  #isAbandoned = false

  static async open(cluster: Cluster, count: number): Promise<Client[]> {
    const connections = await cluster.connectMany(cluster.state.leader, count)
    return connections.map((connection) => new Client(cluster, connection))
  }

  constructor(cluster: Cluster, connection: Connection) {
    this.#cluster = cluster
    this.#connection = connection
    this.#nodeId = cluster.state.leader
  }

  /** Whether the client was closed, or its node is no longer a running leader. */
  get isStale(): boolean {
    return this.#isAbandoned || this.#isDeposed || !this.#cluster.isRunning(this.#nodeId)
  }

  close(): void {
    this.#isAbandoned = true
    this.#connection.close()
  }

  /** Sends one request with batches for different partitions. */
  async produce(writes: readonly Write[]): Promise<void> {
    const { acks } = writes[0]!
    const topicData = byTopic(writes).map(([name, items]) => ({
      name,
      partitionData: items.map(({ history, bytes }) => ({
        index: history.partition,
        records: bytes,
      })),
    }))
    const response = await this.#call(Produce, { acks, timeoutMs: LONG_MS, topicData })
    if (response === undefined) return
    const results = response.responses.flatMap(({ name, partitionResponses }) =>
      partitionResponses.map((one) => [`${name}-${one.index}`, one] as const),
    )
    for (const [write, result] of this.#pairWithResults('Produce', writes, results)) {
      noHint.expectError(`The write of batch ${write.id}`, result, 'NONE')
      if (acks === ACKS_ALL || !this.expectsElection)
        write.history.acknowledged(write, result.baseOffset, this.#nodeId)
    }
  }

  /** Returns the next offset for the first query, or undefined if the client has become stale. */
  async fetch(queries: readonly Query[], maxWaitMs = 0): Promise<number | undefined> {
    const topics = byTopic(queries).map(([topic, items]) => ({
      topic,
      partitions: items.map(({ history: { partition }, fetchOffset, partitionMaxBytes }) => ({
        partition,
        fetchOffset,
        partitionMaxBytes,
      })),
    }))
    const response = await this.#call(Fetch, { maxWaitMs, minBytes: 1, topics })
    if (response === undefined) return undefined
    const results = response.responses.flatMap(({ topic, partitions }) =>
      partitions.map((one) => [`${topic}-${one.partitionIndex}`, one] as const),
    )
    const offsets = this.#pairWithResults('Fetch', queries, results).map(([query, result]) =>
      query.history.fetched(query, result, this.#nodeId),
    )
    if (this.isStale) return undefined
    if (
      maxWaitMs === LONG_MS &&
      queries.every(({ fetchOffset }, i) => fetchOffset === offsets[i])
    ) {
      const message = `Node ${this.#nodeId} returned no records to a Fetch with a maxWaitMs of one hour.`
      const isEmpty = results.every(([, { highWatermark }], i) => highWatermark === offsets[i])
      throw (isEmpty ? KEEP_WAITING : noHint).failure('wrong-response', message)
    }
    return offsets[0]
  }

  async listLatest(history: History): Promise<void> {
    const { topic, partition: partitionIndex, committed } = history
    const topics = [{ name: topic, partitions: [{ partitionIndex, timestamp: LATEST }] }]
    const response = await this.#call(ListOffsets, { replicaId: -1, topics })
    if (response === undefined) return
    const results = response.topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => [`${name}-${one.partitionIndex}`, one] as const),
    )
    for (const [, result] of this.#pairWithResults('ListOffsets', [{ history }], results)) {
      const what = `ListOffsets for ${history.name}`
      noHint.expectError(what, result, 'NONE')
      history.reported(`${what} returned the latest offset`, result.offset, committed)
    }
  }

  /** A partition never disappears, not even while the node applies a line of the controller. */
  async findInMetadata({ topic, partition, name }: History): Promise<void> {
    const response = await this.#call(Metadata, { topics: [{ name: topic }] })
    if (response === undefined) return
    const found = response.topics
      .flatMap((one) => (one.name === topic ? one.partitions : []))
      .filter(({ partitionIndex }) => partitionIndex === partition)
    noHint.expect(`The number of entries for ${name} in Metadata`, found.length, 1)
  }

  get #isDeposed(): boolean {
    return this.#cluster.state.leader !== this.#nodeId
  }

  #call<A extends Api>(api: A, body: RequestDraft<A>): Promise<ResponseOf<A> | undefined> {
    return this.#connection.callUnless(
      api,
      body,
      () => this.#isAbandoned || !this.#cluster.isRunning(this.#nodeId),
    )
  }

  /** Finds the result for each item, and omits those that a former leader has rightly rejected. */
  #pairWithResults<
    Item extends { readonly history: History },
    Result extends { readonly errorCode: number },
  >(
    api: string,
    items: readonly Item[],
    results: readonly (readonly [string, Result])[],
  ): (readonly [Item, Result])[] {
    const expected = items.map(({ history }) => history.name).sort()
    noHint.expect(
      `The partitions in a ${api} response`,
      results.map(([name]) => name).sort(),
      expected,
    )
    const byName = new Map(results)
    return items
      .map((item) => [item, byName.get(item.history.name)!] as const)
      .filter(
        ([, { errorCode }]) => !this.#isDeposed || errorCode !== errors.NOT_LEADER_OR_FOLLOWER,
      )
  }
}

function byTopic<Item extends { readonly history: History }>(
  items: readonly Item[],
): [string, Item[]][] {
  const topics = new Set(items.map(({ history }) => history.topic))
  return [...topics].map((topic) => [topic, items.filter(({ history }) => history.topic === topic)])
}
