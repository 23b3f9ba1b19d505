// A simulated client that repeatedly creates a topic, writes to it occasionally, deletes it and
// recreates it, often immediately. The topic is idle for seconds between writes, so the brokers
// must bring its replicas in sync without client traffic. Each value is sent only once, so each
// topic id must contain all its acknowledged values in order.
import { randomBelow, type Random, randomOf } from '../../../base/random.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { errors } from '../../../protocol/errors.ts'
import { batchOf, valuesIn } from './batches.ts'
import { keyedBatchOf, keyOf } from './keyed-values.ts'
import type { SimulatedClient } from './client.ts'

const MAX_PAUSE_MS = 5000
const MAX_PARTITIONS = 6

export interface OwnedTopic {
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
  /**
   * While the topic exists, one in this many actions on average deletes it, and usually recreates
   * it. The other actions write values to it.
   */
  readonly actsPerChange: number
  readonly maxValues: number
  /** Whether the topic is compacted, so that only the latest value of each key must remain. */
  readonly isCompacted?: boolean
}

/**
 * A topic with two replicas. Like SYNCED below, it represents a configuration that people use in
 * practice.
 */
export const PAIR: OwnedTopic = {
  replicationFactor: 2,
  configs: { 'min.insync.replicas': '1' },
  actsPerChange: 5,
  maxValues: 4,
}
export const SYNCED: OwnedTopic = {
  replicationFactor: 3,
  configs: { 'min.insync.replicas': '2', 'flush.messages': '1' },
  actsPerChange: 5,
  maxValues: 4,
}

/** A compacted topic that is cleaned frequently, on both the leader and the followers. */
export const KEYED: OwnedTopic = {
  replicationFactor: 3,
  isCompacted: true,
  configs: {
    'cleanup.policy': 'compact',
    'internal.segment.bytes': '200',
    'min.cleanable.dirty.ratio': '0.01',
  },
  actsPerChange: 20,
  maxValues: 30,
}

export interface TopicOwnerOptions {
  /** Returns the topic's id in the committed metadata, which may lag behind a deletion. */
  committedId(): string | undefined
  readonly seed: number
  readonly kind: OwnedTopic
  readonly note: (line: string) => void
}

export class TopicOwner {
  readonly #client: SimulatedClient
  readonly #options: TopicOwnerOptions
  readonly #name: string
  /** The acknowledged values, keyed by topic id and partition. */
  readonly #ackedValues = new Map<string, string[]>()
  readonly #busyPartitions = new Set<number>()
  #state: 'absent' | 'changing' | 'there' = 'absent'
  #deletedId: string | undefined
  #partitions = 0
  #sentCount = 0
  #actionCount = 0
  #isHeld = false
  #afterWrite: (() => void) | undefined
  #isFinishing = false

  constructor(client: SimulatedClient, options: TopicOwnerOptions) {
    this.#client = client
    this.#options = options
    this.#name = client.topic
    this.#scheduleNext()
  }

  get topic(): string {
    return this.#name
  }

  /** Whether `finish` has been called and no operation is in flight. */
  get isDone(): boolean {
    return this.#isFinishing && this.#state !== 'changing' && this.#busyPartitions.size === 0
  }

  /**
   * Suspends writes and topic changes until `release` is called. Returns true if no operation is in
   * flight.
   */
  hold(): boolean {
    this.#isHeld = true
    return this.#state !== 'changing' && this.#busyPartitions.size === 0
  }

  release(): void {
    this.#isHeld = false
  }

  /** Runs `run` when the next write is acknowledged. */
  afterWrite(run: () => void): void {
    this.#afterWrite = run
  }

  finish(): void {
    this.#isFinishing = true
    this.#isHeld = false
  }

  /**
   * Called when a node starts. It may change the topic, so that the metadata changes while the
   * broker is loading its logs.
   */
  nodeStarts(random: Random): void {
    if (this.#state !== 'absent' && randomBelow(random, 2) === 0) return
    this.#client.later(() => this.#changeTopic(random), randomBelow(random, 300))
  }

  /**
   * Throws if `log`, the complete contents of a partition, has lost, duplicated or reordered
   * values. For a compacted topic, only the latest value of each key is checked.
   */
  check(topicId: string, index: number, log: Uint8Array): void {
    const wanted = this.#ackedValues.get(`${topicId}-${index}`) ?? []
    const values = valuesIn(log)
    const place = `${this.#name}-${index}`
    if (this.#options.kind.isCompacted === true) return checkNewest(place, wanted, values)
    if (new Set(values).size < values.length) throw new Error(`${place} contains a duplicate value`)
    let at = -1
    for (const value of wanted) {
      const next = values.indexOf(value, at + 1)
      if (next < 0)
        throw new Error(`${place}: ${value} was acknowledged but is missing or out of order`)
      at = next
    }
  }

  #scheduleNext(): void {
    const random = randomOf(this.#options.seed, `${this.#name} ${++this.#actionCount}`)
    this.#client.later(
      () => {
        if (this.#isFinishing) return
        this.#scheduleNext()
        const kind = randomBelow(random, this.#options.kind.actsPerChange)
        if (this.#state === 'absent' || kind === 0) this.#changeTopic(random)
        else this.#write(random)
      },
      randomBelow(random, MAX_PAUSE_MS),
    )
  }

  #changeTopic(random: Random): void {
    if (this.#isHeld || this.#isFinishing || this.#state === 'changing') return
    const before = this.#state
    this.#state = 'changing'
    const create = (): void => this.#create(1 + randomBelow(random, MAX_PARTITIONS))
    if (before === 'absent') return create()
    const isWanted = randomBelow(random, 4) > 0
    this.#options.note(`${this.#name} is deleted${isWanted ? ' and recreated' : ''}`)
    this.#delete(() => {
      this.#state = 'absent'
      if (!isWanted) return
      this.#state = 'changing'
      create()
    })
  }

  #create(numPartitions: number): void {
    const { replicationFactor, configs } = this.#options.kind
    const topic = {
      name: this.#name,
      numPartitions,
      replicationFactor,
      assignments: [],
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    }
    const client = this.#client
    const draft = () => ({ topics: [topic], timeoutMs: 3000, validateOnly: false })
    client.call(client.anyNode(), { api: CreateTopics, draft }, (response) => {
      const errorCode = response?.topics[0]?.errorCode
      // A stalled controller that does not know it was replaced may still report the deleted topic
      // as existing.
      const id = this.#options.committedId()
      const isNew = id !== undefined && id !== this.#deletedId
      const isKnown = errorCode === errors.TOPIC_ALREADY_EXISTS && isNew
      const isThere = errorCode === errors.NONE || isKnown
      if (!isThere) return client.later(() => this.#create(numPartitions))
      this.#partitions = numPartitions
      client.findLeaders(() => {
        this.#state = 'there'
      })
    })
  }

  /**
   * Deletes the topic by id, so that a delayed request cannot delete a later topic with the same
   * name.
   */
  #delete(done: () => void): void {
    const client = this.#client
    this.#deletedId = client.topicId
    const topics = [{ name: null, topicId: client.topicId }]
    const draft = () => ({ topics, timeoutMs: 3000 })
    client.call(client.anyNode(), { api: DeleteTopics, draft }, (response) => {
      const errorCode = response?.responses[0]?.errorCode
      // A stalled controller that was replaced may never have known the topic.
      const isGone = this.#options.committedId() !== this.#deletedId
      if (errorCode === errors.NONE || (errorCode === errors.UNKNOWN_TOPIC_ID && isGone)) done()
      else client.later(() => this.#delete(done))
    })
  }

  /** Writes a few values to each partition, with at most one request in flight per partition. */
  #write(random: Random): void {
    if (this.#isHeld || this.#state !== 'there') return
    const { maxValues } = this.#options.kind
    for (let index = 0; index < this.#partitions; index++) {
      if (!this.#busyPartitions.has(index)) this.#writeTo(index, 1 + randomBelow(random, maxValues))
    }
  }

  #writeTo(index: number, count: number): void {
    const client = this.#client
    const { topicId } = client
    const leader = client.leaderOf(index)
    if (count === 0 || this.#state !== 'there') return
    if (leader < 0 || topicId === ZERO_UUID) return client.findLeaders(() => undefined)
    this.#busyPartitions.add(index)
    const value = `${this.#name}:${this.#sentCount++}`
    const isKeyed = this.#options.kind.isCompacted === true
    const draft = () => {
      const records = isKeyed ? keyedBatchOf(value) : batchOf([value])
      const topicData = [{ topicId, partitionData: [{ index, records }] }]
      return { acks: -1, timeoutMs: 3000, topicData }
    }
    client.call(leader, { api: Produce, draft }, (response) => {
      this.#busyPartitions.delete(index)
      const errorCode = response?.responses[0]?.partitionResponses[0]?.errorCode
      if (errorCode !== errors.NONE) return client.findLeaders(() => undefined)
      const key = `${topicId}-${index}`
      const values = this.#ackedValues.get(key) ?? []
      this.#ackedValues.set(key, values)
      values.push(value)
      const run = this.#afterWrite
      this.#afterWrite = undefined
      run?.()
      this.#writeTo(index, count - 1)
    })
  }
}

/**
 * Checks that each key's latest value in the log is at least as new as its last acknowledged value.
 */
function checkNewest(place: string, wanted: readonly string[], values: readonly string[]): void {
  const newest = new Map(values.map((value) => [keyOf(value), value]))
  for (const value of wanted) {
    const found = newest.get(keyOf(value))
    if (found !== undefined && numberOf(found) >= numberOf(value)) continue
    throw new Error(
      `${place}: ${value} was acknowledged, but the latest value for its key is ${found}`,
    )
  }
}

function numberOf(value: string): number {
  return Number(value.slice(value.lastIndexOf(':') + 1))
}
