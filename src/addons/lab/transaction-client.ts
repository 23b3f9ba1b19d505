// A transactional producer that the user controls step by step: begin, write, commit or abort. It
// retries each request until it succeeds or fails with a non-retriable error.
import { retry } from '../../../base/retry.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { COORDINATOR_TYPE } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch, type NewRecord } from '../../../protocol/records/builder.ts'
import type { Client } from '../../client/client.ts'
import { ClientError, KafkaError } from '../../client/errors.ts'
import { partitionOfKey } from '../../client/partitioner.ts'

/** The longest timeout that brokers allow by default, so the learner has time to read. */
const TIMEOUT_MS = 900_000
const REQUEST_MS = 3000

export interface Written {
  readonly partition: number
  readonly baseOffset: number
}

export class TransactionClient {
  readonly #client: Client
  readonly #id: string
  #producer = { producerId: -1, producerEpoch: -1 }
  readonly #sequences = new Map<string, number>()
  readonly #addedPartitions = new Set<string>()
  /** If set, the next transaction starts with a new producer epoch, which aborts any open one. */
  #hasFailed = false
  /** The last queued operation. Operations run one at a time, in order. */
  #lastOperation: Promise<unknown> = Promise.resolve()

  constructor(client: Client, id: string) {
    this.#client = client
    this.#id = id
  }

  begin(): Promise<void> {
    return this.#enqueue(async () => {
      this.#addedPartitions.clear()
      if (this.#producer.producerId >= 0 && !this.#hasFailed) return
      this.#hasFailed = false
      this.#sequences.clear()
      const draft = { transactionalId: this.#id, transactionTimeoutMs: TIMEOUT_MS }
      await this.#retry(async () => {
        const response = await this.#client.send(InitProducerId, draft, {
          to: await this.#coordinator(),
        })
        if (response.errorCode !== errors.NONE) throw new KafkaError(response.errorCode, this.#id)
        this.#producer = { producerId: response.producerId, producerEpoch: response.producerEpoch }
      })
    })
  }

  write(topic: string, record: Pick<NewRecord, 'key' | 'value'>): Promise<Written> {
    return this.#enqueue(async () => {
      this.#client.invalidateTopic(topic)
      const { partitions } = await this.#retry(() => this.#client.topic(topic))
      const { key } = record
      const partition = key === null ? 0 : partitionOfKey(key, partitions.length)
      await this.#addPartition(topic, partition)
      return this.#retry(() => this.#produce(topic, partition, record))
    })
  }

  end(committed: boolean): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#addedPartitions.size === 0) return
      const draft = { transactionalId: this.#id, ...this.#producer, committed }
      await this.#retry(async () => {
        const to = await this.#coordinator()
        const response = await this.#client.send(EndTxn, draft, { to, version: 4 })
        if (response.errorCode !== errors.NONE) throw new KafkaError(response.errorCode, this.#id)
      })
    })
  }

  async #produce(
    topic: string,
    index: number,
    { key, value }: Pick<NewRecord, 'key' | 'value'>,
  ): Promise<Written> {
    const name = `${topic}-${index}`
    const found = await this.#client.topic(topic)
    const to = found.partitions.find(({ partitionIndex }) => partitionIndex === index)?.leaderId
    const baseSequence = this.#sequences.get(name) ?? 0
    const fields = { ...this.#producer, baseSequence, transactional: true }
    const records = buildBatch([{ timestamp: this.#client.clock.now(), key, value }], fields)
    const topicData = [{ name: topic, partitionData: [{ index, records }] }]
    const draft = { transactionalId: this.#id, acks: -1, timeoutMs: REQUEST_MS, topicData }
    const response = await this.#client.send(Produce, draft, { to: to ?? 'any', version: 11 })
    const result = response.responses[0]!.partitionResponses[0]!
    if (result.errorCode !== errors.NONE) {
      this.#client.invalidateTopic(topic)
      throw new KafkaError(result.errorCode, name)
    }
    this.#sequences.set(name, baseSequence + 1)
    return { partition: index, baseOffset: result.baseOffset }
  }

  async #addPartition(topic: string, partition: number): Promise<void> {
    if (this.#addedPartitions.has(`${topic}-${partition}`)) return
    const { producerId, producerEpoch } = this.#producer
    const draft = {
      v3AndBelowTransactionalId: this.#id,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    }
    await this.#retry(async () => {
      const to = await this.#coordinator()
      const response = await this.#client.send(AddPartitionsToTxn, draft, { to, version: 3 })
      const [result] = response.resultsByTopicV3AndBelow.flatMap((each) => each.resultsByPartition)
      const errorCode = result?.partitionErrorCode ?? errors.NONE
      if (errorCode !== errors.NONE) throw new KafkaError(errorCode, this.#id)
    })
    this.#addedPartitions.add(`${topic}-${partition}`)
  }

  async #coordinator(): Promise<number> {
    const draft = { keyType: COORDINATOR_TYPE.transaction, coordinatorKeys: [this.#id] }
    const response = await this.#client.send(FindCoordinator, draft)
    const { errorCode, nodeId } = response.coordinators[0]!
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, this.#id)
    return nodeId
  }

  #enqueue<Result>(run: () => Promise<Result>): Promise<Result> {
    const result = this.#lastOperation.then(run)
    this.#lastOperation = result.catch(() => undefined)
    return result
  }

  /** Retries an operation. Throws if the error is not retriable or the client is closed. */
  async #retry<Result>(run: () => Promise<Result>): Promise<Result> {
    try {
      return await retry(this.#client.clock, run, { isRetriable, maxMs: 200 })
    } catch (error) {
      this.#hasFailed = true
      throw error
    }
  }
}

function isRetriable(error: unknown): boolean {
  if (error instanceof ClientError) return error.code !== 'CLOSED'
  return !(error instanceof KafkaError) || error.isRetriable
}
