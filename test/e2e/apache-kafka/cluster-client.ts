// Sends requests to chosen nodes of a Samsa or Apache Kafka cluster. `send`, `produce` and `fetch`
// never retry, so their callers see every error. The administrative methods wait until they succeed.
import * as protocol from '../../../protocol/index.ts'
import type { Api, RequestDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import { until } from '../../support/until.ts'
import type { ApiName } from '../kafka-responses/codec.ts'
import { RawClient } from '../kafka-responses/raw-client.ts'
import type { Endpoint } from './cluster.ts'

const { errors } = protocol

export interface Partition {
  readonly topic: string
  readonly partition: number
}

export type PartitionState = Partition &
  ResponseOf<typeof protocol.DescribeTopicPartitions>['topics'][number]['partitions'][number]

/** Replicas for three partitions, so that each node leads one and follows two. */
export const ROTATED = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
]
/** How long a broker may wait for replication. The client waits twice as long for the response. */
export const REQUEST_TIMEOUT_MS = 2000
/** Only detects a cluster that is stuck. */
export const STUCK_MS = 90_000
const POLL_MS = 50

export class ClusterClient {
  /** Returns the nodes that are neither down nor paused. */
  readonly running: () => number[]
  readonly #endpointOf: (node: number) => Endpoint
  readonly #idle = new Map<number, RawClient[]>()

  constructor(endpointOf: (node: number) => Endpoint, running: () => number[]) {
    this.#endpointOf = endpointOf
    this.running = running
  }

  /**
   * Resolves with undefined if no response arrives. Concurrent requests use separate connections,
   * so that a blocked request does not delay the others.
   */
  async send<A extends Api>(
    node: number,
    ...[api, version, request]: [A, number, RequestDraft<A>]
  ): Promise<ResponseOf<A> | undefined> {
    const connection = await this.#connect(node)
    if (connection === undefined) return undefined
    const header = { correlationId: 0, clientId: 'probe' }
    const frame = protocol.encodeRequest(api, version, header, request)
    const options = { timeoutMs: 2 * REQUEST_TIMEOUT_MS }
    const outcome = await connection.sendFrame(api.name as ApiName, version, frame, options)
    this.#idle.get(node)!.push(connection)
    return 'bytes' in outcome
      ? protocol.decodeResponse(api, version, outcome.bytes).response
      : undefined
  }

  async produce(
    node: number,
    { topic, partition }: Partition,
    records: Uint8Array,
    options: { acks?: number; transactionalId?: string } = {},
  ) {
    const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }]
    const request = { acks: -1, timeoutMs: REQUEST_TIMEOUT_MS, topicData, ...options }
    const response = await this.send(node, protocol.Produce, 12, request)
    return response?.responses[0]!.partitionResponses[0]
  }

  /** Fetches with the isolation level read_committed. */
  async fetch(node: number, { topic, partition }: Partition, fetchOffset = 0) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }]
    const request = {
      maxWaitMs: 0,
      minBytes: 0,
      isolationLevel: 1,
      topics,
      forgottenTopicsData: [],
    }
    return (await this.send(node, protocol.Fetch, 12, request))?.responses[0]!.partitions[0]
  }

  /** Returns one node's view of the partitions of these topics, or of all topics. */
  async describe(node: number, ...names: string[]): Promise<PartitionState[]> {
    const request = { topics: names.map((name) => ({ name })), cursor: null }
    const response = await this.send(node, protocol.DescribeTopicPartitions, 0, request)
    return (response?.topics ?? []).flatMap(({ name, partitions }) =>
      partitions
        .map((one) => ({ ...one, topic: name!, partition: one.partitionIndex }))
        .sort((a, b) => a.partition - b.partition),
    )
  }

  /** Waits until all partitions of these topics, or of all topics, pass on every running node. */
  async waitFor(what: string, passes: (state: PartitionState) => boolean, ...names: string[]) {
    let failing: PartitionState | undefined
    const check = async () => {
      const views = await Promise.all(this.running().map((node) => this.describe(node, ...names)))
      failing = views.flat().find((state) => !passes(state))
      return failing === undefined && views.every((view) => view.length > 0)
    }
    await until(() => `${what}: ${JSON.stringify(failing)}`, STUCK_MS, check, POLL_MS)
  }

  waitForFullIsr(...names: string[]): Promise<void> {
    return this.waitFor(
      'a full ISR',
      (one) => one.isrNodes.length === one.replicaNodes.length,
      ...names,
    )
  }

  async createTopic(name: string, replicas = ROTATED, config: Record<string, string> = {}) {
    const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }))
    const configs = Object.entries(config).map(([key, value]) => ({ name: key, value }))
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }]
    await this.retry(
      `CreateTopics of ${name}`,
      async (node) => {
        return (await this.send(node, protocol.CreateTopics, 7, { topics }))?.topics[0]
      },
      errors.TOPIC_ALREADY_EXISTS,
    )
    await this.waitFor('a leader', ({ leaderId }) => leaderId > 0, name)
  }

  /** Starts a reassignment, or cancels one if `replicas` is null. */
  async reassign({ topic, partition }: Partition, replicas: number[] | null): Promise<void> {
    const topics = [{ name: topic, partitions: [{ partitionIndex: partition, replicas }] }]
    await this.retry('AlterPartitionReassignments', async (node) => {
      const response = await this.send(node, protocol.AlterPartitionReassignments, 0, { topics })
      return response?.responses[0]?.partitions[0] ?? response
    })
  }

  async elect({ topic, partition }: Partition, type: 'preferred' | 'unclean'): Promise<void> {
    const topicPartitions = [{ topic, partitions: [partition] }]
    const request = { electionType: type === 'preferred' ? 0 : 1, topicPartitions }
    await this.retry(
      `ElectLeaders for ${topic}-${partition}`,
      async (node) => {
        const response = await this.send(node, protocol.ElectLeaders, 2, request)
        return response?.replicaElectionResults[0]?.partitionResult[0] ?? response
      },
      errors.ELECTION_NOT_NEEDED,
    )
  }

  /** Waits for all replicas, and moves every partition to its preferred leader. */
  async restoreLeaders(): Promise<void> {
    await until('the preferred leaders', STUCK_MS, async () => {
      await this.waitForFullIsr()
      const states = (await Promise.all(this.running().map((node) => this.describe(node)))).flat()
      const moved = states.filter(({ leaderId, replicaNodes }) => leaderId !== replicaNodes[0])
      const unique = new Map(moved.map((one) => [`${one.topic}-${one.partition}`, one]))
      await Promise.all([...unique.values()].map((one) => this.elect(one, 'preferred')))
      return states.length > 0 && moved.length === 0
    })
  }

  async activeController(): Promise<number> {
    const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
    const quorum = await this.retry('DescribeQuorum', async (node) => {
      return (await this.send(node, protocol.DescribeQuorum, 0, { topics }))?.topics[0]
        ?.partitions[0]
    })
    return quorum.leaderId
  }

  /** Tries the running nodes in turn until one returns no error, or `acceptedCode`. */
  async retry<Result extends { errorCode: number }>(
    what: string,
    attempt: (node: number) => Promise<Result | undefined>,
    acceptedCode: number = errors.NONE,
  ): Promise<Result> {
    let result: Result | undefined
    const succeeds = async () => {
      for (const node of this.running()) {
        result = await attempt(node)
        if (result?.errorCode === errors.NONE || result?.errorCode === acceptedCode) return true
      }
      return false
    }
    await until(() => `${what}: ${outcomeOf(result)}`, STUCK_MS, succeeds, POLL_MS)
    return result!
  }

  close(): void {
    for (const connection of [...this.#idle.values()].flat()) connection.close()
  }

  async #connect(node: number): Promise<RawClient | undefined> {
    const open = this.#idle.get(node)?.filter(({ isClosed }) => !isClosed) ?? []
    this.#idle.set(node, open)
    return open.pop() ?? RawClient.open(this.#endpointOf(node)).catch(() => undefined)
  }
}

/** Returns the name of a result's error code, or 'no response'. */
export function outcomeOf(result: { errorCode: number } | undefined): string {
  return result === undefined ? 'no response' : protocol.errorName(result.errorCode)
}
