// The requests whose results are compared. Every running node gets them for every partition and
// coordinator, so the results include those of followers and of deposed leaders.
import assert from 'node:assert/strict'
import { stringHash } from '../../../base/java-map.ts'
import * as protocol from '../../../protocol/index.ts'
import { batchOf, recordsIn } from '../../support/batches.ts'
import {
  type ClusterClient,
  outcomeOf,
  type Partition,
  type PartitionState,
  ROTATED,
} from '../apache-kafka/cluster-client.ts'

const { NONE } = protocol.errors

/** Results by `PROBE: PLACE`, such as `Fetch: partition 0 at node 2`. */
export type Observation = Record<string, string>

export const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state']
/** The records of `batchOf` have an old timestamp. */
export const KEEP_RECORDS = { 'retention.ms': '-1' }
const PARTITIONS = [...ROTATED.keys()]
const TRANSACTION_TIMEOUT_MS = 900_000

interface Producer {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

export class Probes {
  readonly topic: string
  /** Transactions have their own topic, because an unfinished one blocks read_committed. */
  readonly #transactionTopic: string
  readonly #client: ClusterClient
  /** For each partition, the offsets of the values that were acknowledged with acks=all. */
  readonly #acknowledged = PARTITIONS.map(() => new Map<string, number>())
  #round = 0

  constructor(client: ClusterClient, topic: string) {
    this.#client = client
    this.topic = topic
    this.#transactionTopic = `${topic}-transactions`
  }

  async createTopics(replicas = ROTATED, config: Record<string, string> = {}): Promise<void> {
    await this.#client.createTopic(this.topic, replicas, { ...KEEP_RECORDS, ...config })
    await this.#client.createTopic(this.#transactionTopic, ROTATED, KEEP_RECORDS)
  }

  async observe(): Promise<Observation> {
    this.#round++
    const seen: Observation = {}
    const note = async (place: string, results: Promise<Observation>) => {
      for (const [probe, result] of Object.entries(await results))
        seen[`${probe}: ${place}`] = result
    }
    const ofNode = (node: number) => [
      note(`node ${node}`, this.#probeNode(node)),
      ...PARTITIONS.flatMap((partition) =>
        [
          this.#probeLog(node, partition),
          this.#probeGroup(node, partition),
          this.#probeTransaction(node, partition),
        ].map((results) => note(`partition ${partition} at node ${node}`, results)),
      ),
    ]
    await Promise.all(this.#client.running().flatMap(ofNode))
    return seen
  }

  /** Opens a transaction, and returns a function that commits it and checks its record. */
  async openTransaction(): Promise<() => Promise<void>> {
    const client = this.#client
    const target = { topic: `${this.topic}-open`, partition: 0 }
    await client.createTopic(target.topic, [[1, 2, 3]], KEEP_RECORDS)
    const id = keyOf(target.topic, 0)
    const producer = await client.retry('InitProducerId', (node) => this.#init(node, id))
    await client.retry('a transactional Produce', (node) => this.#write(node, target, producer))
    return async () => {
      const read = () => client.retry('Fetch', (node) => client.fetch(node, target))
      assert.equal((await read()).lastStableOffset, 0, 'The open transaction has ended')
      await client.retry('EndTxn', (node) => this.#commit(node, producer))
      const { records, abortedTransactions } = await client.retry('the commit marker', async () => {
        const fetched = await read()
        return fetched.lastStableOffset > 0 ? fetched : undefined
      })
      assert.deepEqual([String(recordsIn(records)[0]?.value), abortedTransactions], [id, []])
    }
  }

  /** Throws if an acknowledged record is lost. */
  async assertNothingLost(): Promise<void> {
    const client = this.#client
    for (const partition of PARTITIONS) {
      const target = { topic: this.topic, partition }
      const stored: string[] = []
      for (const [value, offset] of this.#acknowledged[partition]!) {
        if (stored[offset] === undefined) {
          const { records } = await client.retry('Fetch', (node) =>
            client.fetch(node, target, offset),
          )
          for (const record of recordsIn(records)) stored[record.offset] = String(record.value)
        }
        assert.equal(stored[offset], value, `Partition ${partition} lost the record at ${offset}`)
      }
    }
  }

  async #probeNode(node: number): Promise<Observation> {
    const client = this.#client
    const [states, groups, transactions] = await Promise.all([
      client.describe(node, this.topic, ...INTERNAL_TOPICS),
      client.send(node, protocol.ListGroups, 4, {}),
      client.send(node, protocol.ListTransactions, 0, {
        stateFilters: ['Ongoing'],
        producerIdFilters: [],
      }),
    ])
    const seen: Observation = {
      ListGroups: outcomeOf(groups),
      ListTransactions: outcomeOf(transactions),
    }
    for (const state of states) {
      const name = state.topic === this.topic ? 'partition' : state.topic
      seen[`${name} ${state.partition}`] = stateText(state)
    }
    return seen
  }

  async #probeLog(node: number, partition: number): Promise<Observation> {
    const target = { topic: this.topic, partition }
    const value = `round ${this.#round} at node ${node}`
    const [all, one, fetched] = await Promise.all([
      this.#client.produce(node, target, batchOf([value])),
      this.#client.produce(node, target, batchOf(['may be lost']), { acks: 1 }),
      this.#client.fetch(node, target),
    ])
    if (all?.errorCode === NONE) this.#acknowledged[partition]!.set(value, all.baseOffset)
    return {
      'Produce acks=all': outcomeOf(all),
      'Produce acks=1': outcomeOf(one),
      Fetch: outcomeOf(fetched),
    }
  }

  async #probeGroup(node: number, partition: number): Promise<Observation> {
    const client = this.#client
    const groupId = keyOf(this.topic, partition)
    const partitions = [{ partitionIndex: 0, committedOffset: this.#round, committedMetadata: '' }]
    const commit = await client.send(node, protocol.OffsetCommit, 8, {
      groupId,
      topics: [{ name: this.topic, partitions }],
    })
    const committed = commit?.topics[0]!.partitions[0]
    const [offsets, described, found] = await Promise.all([
      client.send(node, protocol.OffsetFetch, 8, { groups: [{ groupId, topics: null }] }),
      client.send(node, protocol.DescribeGroups, 5, {
        groups: [groupId],
        includeAuthorizedOperations: false,
      }),
      client.send(node, protocol.FindCoordinator, 3, { key: groupId }),
    ])
    // A failed commit must not be visible, and a successful one must be.
    const offset = offsets?.groups[0]!.topics[0]?.partitions[0]?.committedOffset
    const age = offset === this.#round ? 'new offset' : 'old offset'
    return {
      OffsetCommit: outcomeOf(committed),
      OffsetFetch: offset === undefined ? outcomeOf(offsets?.groups[0]) : age,
      DescribeGroups: outcomeOf(described?.groups[0]),
      FindCoordinator: found?.errorCode === NONE ? `node ${found.nodeId}` : outcomeOf(found),
    }
  }

  /** Writes to the next partition, whose leader is usually not the coordinator. */
  async #probeTransaction(node: number, partition: number): Promise<Observation> {
    const producer = await this.#init(
      node,
      keyOf(`${this.topic}-${this.#round}-${node}`, partition),
    )
    if (producer?.errorCode !== NONE) return { InitProducerId: outcomeOf(producer) }
    const states = await this.#client.describe(node, this.#transactionTopic)
    const target = states[(partition + 1) % PARTITIONS.length]
    const written =
      target && target.leaderId > 0
        ? await this.#write(target.leaderId, target, producer)
        : undefined
    return {
      InitProducerId: outcomeOf(producer),
      'Transactional Produce': outcomeOf(written),
      ...(written?.errorCode === NONE && { EndTxn: outcomeOf(await this.#commit(node, producer)) }),
    }
  }

  async #init(node: number, transactionalId: string) {
    const request = { transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }
    const response = await this.#client.send(node, protocol.InitProducerId, 4, request)
    return response && { ...response, transactionalId }
  }

  #write(
    node: number,
    target: Partition,
    { transactionalId, producerId, producerEpoch }: Producer,
  ) {
    const fields = { producerId, producerEpoch, baseSequence: 0, transactional: true }
    return this.#client.produce(node, target, batchOf([transactionalId], fields), {
      transactionalId,
    })
  }

  #commit(node: number, producer: Producer) {
    return this.#client.send(node, protocol.EndTxn, 5, { ...producer, committed: true })
  }
}

export function stateText({ leaderId, isrNodes, replicaNodes }: PartitionState): string {
  return `leader ${leaderId}, ISR [${isrNodes.toSorted((a, b) => a - b).join()}] of [${replicaNodes.join()}]`
}

/** Returns a group ID or transactional ID that belongs to this partition of its internal topic. */
function keyOf(prefix: string, partition: number): string {
  for (let suffix = 0; ; suffix++) {
    const key = `${prefix}-${suffix}`
    if (Math.abs(stringHash(key)) % PARTITIONS.length === partition) return key
  }
}
