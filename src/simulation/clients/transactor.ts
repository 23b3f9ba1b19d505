// A simulated transactional producer. Each transaction writes one value to every partition,
// sometimes commits an offset too, and is then committed or aborted. The producer may abandon a
// slow write and continue with the next epoch while that write is still pending at a broker. If it
// cannot learn a transaction's outcome, it reinitializes, as applications do.
import { randomBelow, type Random } from '../../../base/random.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { AddOffsetsToTxn } from '../../../protocol/api/25-add-offsets-to-txn.ts'
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import { errors } from '../../../protocol/errors.ts'
import type { BatchFields } from '../../../protocol/records/builder.ts'
import type { Read, Shape } from '../../../protocol/schema/field.ts'
import type { LinkCall } from '../../net/link.ts'
import { batchOf } from './batches.ts'
import type { SimulatedClient } from './client.ts'

const TIMEOUT_MS = 10_000
/** How many times a request is sent before the transaction is abandoned. */
const MAX_TRIES = 30
/**
 * Some transactions use a short random write timeout, which is this minimum plus up to
 * WRITE_TIMEOUT_RANGE_MS.
 */
const MIN_WRITE_TIMEOUT_MS = 200
const WRITE_TIMEOUT_RANGE_MS = 2000

/**
 * With `unknown`, the producer did not learn the outcome, so the transaction's value may be
 * committed in all partitions or in none.
 */
export type TxnOutcome = 'committed' | 'aborted' | 'unknown'

export interface TransactorOptions {
  readonly random: Random
  readonly partitions: number
  /**
   * Whether to use transaction.version 2 (KIP-890), in which a write adds its partition implicitly
   * and each EndTxn bumps the epoch.
   */
  readonly raisesEpochs: boolean
  /** Builds the batch for a value. By default its record has no key. */
  readonly batchOf?: (value: string, fields: BatchFields) => Buffer
  readonly note: (line: string) => void
  /**
   * Called if a node rejects a write as out of order. The producer sends one batch at a time, so
   * only a former leader may do that. It is fatal for librdkafka.
   */
  readonly onOutOfOrder?: (node: number, partition: number) => void
}

/** The highest API versions for each version of the transaction protocol. */
const VERSIONS = {
  first: { produce: 11, commit: 4, end: 4 },
  second: { produce: 12, commit: 5, end: 5 },
} as const
/** Later versions of AddPartitionsToTxn are only for brokers. */
const ADD_VERSION = 3

/**
 * The recipient of a request: a coordinator, identified by its key type, or a partition's leader.
 */
type Recipient = typeof GROUP | typeof TRANSACTION | { readonly partition: number }
const GROUP = 0
const TRANSACTION = 1

interface RetriedRequest<Q extends Shape, R extends Shape> extends LinkCall<Q, R> {
  readonly to: Recipient
  readonly errorOf: (response: Read<R>) => number | undefined
  readonly tries?: number
}

/** The attempt limit and timeout for each write of a transaction. */
type RetryLimits = { readonly tries?: number; readonly timeoutMs?: number }

export class SimulatedTransactor {
  readonly id: string
  /** The outcome of each transaction, keyed by the value that it wrote. */
  readonly outcomes = new Map<string, TxnOutcome>()
  readonly #client: SimulatedClient
  readonly #options: TransactorOptions
  readonly #versions: (typeof VERSIONS)[keyof typeof VERSIONS]
  readonly #partitions: readonly number[]
  /** The coordinators by key type. The group id is the same as the transactional id. */
  readonly #coordinators = new Map<number, number>()
  /** The producer id and epoch, or undefined if InitProducerId must be sent first. */
  #producer: { readonly producerId: number; readonly producerEpoch: number } | undefined
  #sequences: number[] = []
  #isBusy = false
  #hasPendingCommit = false

  constructor(client: SimulatedClient, options: TransactorOptions) {
    this.#client = client
    this.#options = options
    this.#versions = options.raisesEpochs ? VERSIONS.second : VERSIONS.first
    this.#partitions = Array.from({ length: options.partitions }, (_, i) => i)
    this.id = `txn-${client.id}`
  }

  /** Whether no transaction is open or about to start. */
  get isDone(): boolean {
    return !this.#isBusy
  }

  /**
   * Starts a transaction unless one is open. If the transaction is abandoned, another starts
   * immediately.
   */
  act(): void {
    if (!this.#isBusy) void this.#runTransaction()
  }

  /** Keeps running transactions until one that started after this call has been committed. */
  finish(): void {
    this.#hasPendingCommit = true
    this.act()
  }

  async #runTransaction(): Promise<void> {
    this.#isBusy = true
    for (let hasEnded = false; !hasEnded || this.#hasPendingCommit;) {
      while (this.#producer === undefined) await this.#initProducerId()
      const isLast = this.#hasPendingCommit
      hasEnded = await this.#transact(isLast)
      if (hasEnded && isLast) this.#hasPendingCommit = false
    }
    this.#isBusy = false
  }

  /** Sends InitProducerId, which aborts any open transaction. */
  async #initProducerId(): Promise<void> {
    const draft = () => ({ transactionalId: this.id, transactionTimeoutMs: TIMEOUT_MS })
    this.#setProducerId(await this.#send({ to: TRANSACTION, api: InitProducerId, draft, errorOf }))
  }

  #setProducerId(given: { producerId: number; producerEpoch: number } | undefined): void {
    this.#producer = given && { producerId: given.producerId, producerEpoch: given.producerEpoch }
    this.#sequences = this.#partitions.map(() => 0)
  }

  /** Runs one transaction. Returns true if it was committed or aborted as intended. */
  async #transact(isLast: boolean): Promise<boolean> {
    const { random, raisesEpochs, note } = this.#options
    const value = `${this.id}:${this.outcomes.size}`
    this.outcomes.set(value, 'aborted')
    const timeoutMs = MIN_WRITE_TIMEOUT_MS + randomBelow(random, WRITE_TIMEOUT_RANGE_MS)
    const patience = randomBelow(random, 3) === 0 ? {} : { tries: 2, timeoutMs }
    const writes = this.#partitions.map((index) => () => this.#write(value, index, patience))
    if (randomBelow(random, 2) === 0) {
      writes.splice(randomBelow(random, writes.length + 1), 0, () => this.#commitOffset(patience))
    }
    for (const write of raisesEpochs ? writes : [() => this.#addPartitions(), ...writes]) {
      if (await write()) continue
      note(`${this.id} abandons a write in epoch ${this.#producer!.producerEpoch}`)
      if (raisesEpochs) await this.#endTransaction(false)
      else this.#producer = undefined
      return false
    }
    const commits = isLast || randomBelow(random, 4) > 0
    if (commits) this.outcomes.set(value, 'unknown')
    const hasEnded = await this.#endTransaction(commits)
    if (commits && hasEnded) this.outcomes.set(value, 'committed')
    return hasEnded
  }

  async #addPartitions(): Promise<boolean> {
    const { producerId, producerEpoch } = this.#producer!
    const response = await this.#send({
      to: TRANSACTION,
      api: AddPartitionsToTxn,
      newest: ADD_VERSION,
      draft: () => ({
        v3AndBelowTransactionalId: this.id,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: this.#client.topic, partitions: [...this.#partitions] }],
      }),
      errorOf: ({ resultsByTopicV3AndBelow: [topic] }) =>
        topic?.resultsByPartition.find((one) => one.partitionErrorCode !== errors.NONE)
          ?.partitionErrorCode ?? errors.NONE,
    })
    return response !== undefined
  }

  async #write(value: string, index: number, patience: RetryLimits): Promise<boolean> {
    const baseSequence = this.#sequences[index]!
    const fields = { ...this.#producer!, baseSequence, transactional: true }
    const response = await this.#send({
      to: { partition: index },
      api: Produce,
      newest: this.#versions.produce,
      draft: () => {
        const records = this.#options.batchOf?.(value, fields) ?? batchOf([value], fields)
        const partitionData = [{ index, records }]
        const topicData = [{ name: this.#client.topic, partitionData }]
        return { transactionalId: this.id, acks: -1, timeoutMs: 3000, topicData }
      },
      errorOf: ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode,
      ...patience,
    })
    this.#sequences[index] = baseSequence + 1
    return response !== undefined
  }

  async #commitOffset(patience: RetryLimits): Promise<boolean> {
    const about = { transactionalId: this.id, groupId: this.id, ...this.#producer! }
    if (!this.#options.raisesEpochs) {
      const add = { to: TRANSACTION, api: AddOffsetsToTxn, draft: () => about, errorOf } as const
      if ((await this.#send(add)) === undefined) return false
    }
    const committedOffset = this.outcomes.size
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }]
    const response = await this.#send({
      to: GROUP,
      api: TxnOffsetCommit,
      newest: this.#versions.commit,
      draft: () => ({ ...about, topics: [{ name: this.#client.topic, partitions }] }),
      errorOf: ({ topics }) => topics[0]?.partitions[0]?.errorCode,
      ...patience,
    })
    return response !== undefined
  }

  async #endTransaction(committed: boolean): Promise<boolean> {
    const about = { transactionalId: this.id, ...this.#producer!, committed }
    const newest = this.#versions.end
    const draft = () => about
    const response = await this.#send({ to: TRANSACTION, api: EndTxn, newest, draft, errorOf })
    if (response === undefined || this.#options.raisesEpochs) this.#setProducerId(response)
    return response !== undefined
  }

  /**
   * Sends a request with retries. Returns undefined after a fatal error or when the attempts are
   * used up. A timeout closes the connection.
   */
  async #send<Q extends Shape, R extends Shape>(
    query: RetriedRequest<Q, R>,
  ): Promise<Read<R> | undefined> {
    const { to, tries = MAX_TRIES } = query
    for (let left = tries; left > 0; left--) {
      const node = await this.#findRecipient(to)
      const response = node < 0 ? undefined : await this.#client.request(node, query)
      const errorCode = response === undefined ? undefined : query.errorOf(response)
      if (errorCode === errors.NONE) return response
      if (errorCode === errors.OUT_OF_ORDER_SEQUENCE_NUMBER && typeof to !== 'number')
        this.#options.onOutOfOrder?.(node, to.partition)
      await new Promise<void>((resolve) => this.#client.later(resolve))
      if (errorCode !== undefined && NON_RETRIABLE_ERRORS.has(errorCode)) return undefined
      if (typeof to === 'number') this.#coordinators.delete(to)
      else await new Promise<void>((resolve) => this.#client.findLeaders(resolve))
    }
    return undefined
  }

  /** Returns the node id of the recipient, or -1 if it is unknown. */
  async #findRecipient(to: Recipient): Promise<number> {
    if (typeof to !== 'number') return this.#client.leaderOf(to.partition)
    const known = this.#coordinators.get(to)
    if (known !== undefined) return known
    const draft = () => ({ keyType: to, coordinatorKeys: [this.id] })
    const response = await this.#client.request(this.#client.anyNode(), {
      api: FindCoordinator,
      draft,
    })
    const node = response?.coordinators[0]?.nodeId ?? -1
    this.#coordinators.set(to, node)
    return node
  }
}

function errorOf({ errorCode }: { readonly errorCode: number }): number {
  return errorCode
}

/**
 * Errors that are not retried, because the transaction has ended or must be aborted, or another
 * producer has taken over the id.
 */
const NON_RETRIABLE_ERRORS = new Set<number>([
  errors.INVALID_PRODUCER_EPOCH,
  errors.PRODUCER_FENCED,
  errors.INVALID_TXN_STATE,
  errors.INVALID_PRODUCER_ID_MAPPING,
  errors.TRANSACTION_ABORTABLE,
])
