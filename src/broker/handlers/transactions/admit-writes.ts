// Verifies that a producer may write to partitions in its transaction (KIP-890). Before the
// transaction's first write to each partition, the broker asks the transaction coordinator, which
// may be on another broker. Without this check, a late write would open a transaction that never
// ends. Producers that use the newer transaction protocol add a partition implicitly by writing to
// it. Compare Apache Kafka's `AddPartitionsToTxnManager`.
import { AddPartitionsToTxn } from '../../../../protocol/api/24-add-partitions-to-txn.ts'
import { errors } from '../../../../protocol/errors.ts'
import { effectiveValue } from '../../../config/layers.ts'
import type { PartitionsRequest } from '../../coordinator/txn/messages.ts'
import type { MarkerOutcome } from '../../coordinator/txn/marker-channel-manager.ts'
import type { Partition } from '../../partition/partition.ts'
import { GROUP_METADATA_TOPIC, TRANSACTION_STATE_TOPIC } from '../metadata/internal-topics.ts'
import type { Node } from '../dispatch/node.ts'
import type { Check, WaitingWrite } from './verifications.ts'

export interface TxnWrite {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
  readonly places: readonly {
    readonly topic: string
    readonly index: number
    readonly baseSequence: number
  }[]
  /**
   * The transaction support of the request's version. With 'add', the write adds the partition to
   * the transaction. Otherwise the partition is only verified. With 'verify', the client also does
   * not know the error code TRANSACTION_ABORTABLE.
   */
  readonly support: 'verify' | 'abortable' | 'add'
}

export interface Admission {
  /**
   * Returns the outcome for one partition: an error code if the write is rejected, the `Check` if
   * it passed verification, or undefined if no verification was needed.
   */
  of(topic: string, index: number): number | Check | undefined
}

const ADMITTED: Admission = { of: () => undefined }

/**
 * Verifies the write if necessary. The callback is called once, possibly before this function
 * returns.
 */
export function admitWrites(
  node: Node,
  write: TxnWrite,
  onAdmitted: (admission: Admission) => void,
): void {
  const adds = write.support === 'add'
  const verifies = effectiveValue(node.configLayers(), 'transaction.partition.verification.enable')
  if (!adds && !verifies) return onAdmitted(ADMITTED)
  const places = partitionsToVerify(node, write)
  if (places.length === 0) onAdmitted(ADMITTED)
  else new PendingAdmission(node, write, onAdmitted).start(places)
}

/** Transient coordinator errors, after which the producer should retry its write. */
export const TRANSIENT_COORDINATOR_ERRORS: ReadonlySet<number> = new Set([
  errors.CONCURRENT_TRANSACTIONS,
  errors.NETWORK_EXCEPTION,
  errors.COORDINATOR_LOAD_IN_PROGRESS,
  errors.COORDINATOR_NOT_AVAILABLE,
  errors.NOT_COORDINATOR,
])

interface UnverifiedPartition {
  readonly partition: Partition
  readonly baseSequence: number
}

/** Returns the partitions in which this write would open a transaction. */
function partitionsToVerify(node: Node, write: TxnWrite): UnverifiedPartition[] {
  const found: UnverifiedPartition[] = []
  for (const { topic, index, baseSequence } of write.places) {
    const partition = servedPartition(node, topic, index)
    if (partition === undefined || hasOpenTransaction(partition, write)) continue
    found.push({ partition, baseSequence })
  }
  return found
}

function servedPartition(node: Node, topic: string, index: number): Partition | undefined {
  const partition = node.partitions.get(topic, index)
  return partition?.check(-1) === errors.NONE ? partition : undefined
}

function hasOpenTransaction({ log }: Partition, { producerId, producerEpoch }: TxnWrite): boolean {
  const known = log.producers.get(producerId)
  return known?.currentTxnFirstOffset !== undefined && known.epoch === producerEpoch
}

interface Leadership {
  readonly partition: Partition
  readonly leaderEpoch: number
}

/**
 * Tracks one write until the coordinator responds or a write with a newer producer epoch fences it.
 */
class PendingAdmission implements WaitingWrite {
  readonly producerId: number
  readonly epoch: number
  readonly supportsEpochBump: boolean
  readonly #node: Node
  readonly #write: TxnWrite
  readonly #onAdmitted: (admission: Admission) => void
  /**
   * The verification of each partition, by partition name. The value is undefined if the write was
   * fenced before that verification began.
   */
  readonly #checks = new Map<string, Check | undefined>()
  /**
   * The leadership of each partition of the write when verification began, by partition name. The
   * value is undefined if this broker was not serving the partition.
   */
  readonly #leaderships = new Map<string, Leadership | undefined>()
  #isFinished = false

  constructor(node: Node, write: TxnWrite, onAdmitted: (admission: Admission) => void) {
    this.producerId = write.producerId
    this.epoch = write.producerEpoch
    this.supportsEpochBump = write.support === 'add'
    this.#node = node
    this.#write = write
    this.#onAdmitted = onAdmitted
  }

  start(places: readonly UnverifiedPartition[]): void {
    const { transactionalId, producerId, producerEpoch } = this.#write
    for (const { topic, index } of this.#write.places) {
      const partition = servedPartition(this.#node, topic, index)
      const leadership = partition && { partition, leaderEpoch: partition.leaderEpoch }
      this.#leaderships.set(`${topic}-${index}`, leadership)
    }
    for (const { partition } of places) this.#checks.set(partition.name, undefined)
    for (const { partition, baseSequence } of places) {
      const logged = partition.log.producers.get(producerId)?.epoch ?? producerEpoch
      if (logged > producerEpoch) return this.fenced()
      const check = this.#node.verifications.start(partition, this, baseSequence)
      if (check === undefined) return this.fenced()
      this.#checks.set(partition.name, check)
    }
    const partitions = places.map(({ partition: { topic, index } }) => ({
      topic,
      partitions: [index],
    }))
    const adds = this.supportsEpochBump
    const clientVersion = adds ? 2 : 0
    const request = { transactionalId, producerId, producerEpoch, partitions, clientVersion }
    sendToCoordinator(this.#node, request, adds, (outcome) => this.#onResponse(places, outcome))
  }

  fenced(): void {
    if (this.#isFinished) return
    this.#release()
    this.#admit(() => errors.INVALID_PRODUCER_EPOCH)
  }

  #onResponse(places: readonly UnverifiedPartition[], outcome: MarkerOutcome): void {
    if (this.#isFinished) return
    // If the producer's previous transaction ended in the meantime, the response is outdated,
    // because it may refer to that transaction. A transient coordinator error does not count as
    // outdated: it is returned to the producer, which backs off before it retries.
    const isOutdated = places.some(
      ({ partition: { name, topic, index } }) =>
        !this.#node.verifications.isCurrent(this.#checks.get(name)!) &&
        !TRANSIENT_COORDINATOR_ERRORS.has(outcome(topic, index)),
    )
    this.#release()
    // Verifying again is safe only if the epoch changes with every transaction. Otherwise the write
    // could be verified against the producer's next transaction, and be committed with it.
    if (isOutdated && this.supportsEpochBump) admitWrites(this.#node, this.#write, this.#onAdmitted)
    else this.#admit(outcome)
  }

  #release(): void {
    this.#isFinished = true
    for (const check of this.#checks.values()) {
      if (check !== undefined) this.#node.verifications.release(check, this)
    }
  }

  #admit(outcome: MarkerOutcome): void {
    this.#onAdmitted({
      of: (topic, index) => {
        const name = `${topic}-${index}`
        if (!this.#leaderships.has(name)) return undefined
        const errorCode = this.#checks.has(name) ? outcome(topic, index) : errors.NONE
        if (errorCode !== errors.NONE) return toProducerError(errorCode, this.#write.support)
        return this.#errorAfterWaiting(topic, index) ?? this.#checks.get(name)
      },
    })
  }

  /**
   * Returns an error code if, while the write was waiting, the partition's leadership changed or
   * the write's verification or transaction ended. This also applies to partitions that needed no
   * verification.
   */
  #errorAfterWaiting(topic: string, index: number): number | undefined {
    const name = `${topic}-${index}`
    const partition = servedPartition(this.#node, topic, index)
    const before = this.#leaderships.get(name)
    const isSame = partition === before?.partition && partition?.leaderEpoch === before?.leaderEpoch
    if (partition === undefined || !isSame) {
      return topic === GROUP_METADATA_TOPIC ? errors.NOT_COORDINATOR : errors.NOT_LEADER_OR_FOLLOWER
    }
    const check = this.#checks.get(name)
    if (check !== undefined && this.#node.verifications.isCurrent(check)) return undefined
    if (hasOpenTransaction(partition, this.#write)) return undefined
    const loggedEpoch = partition.log.producers.get(this.producerId)?.epoch ?? this.epoch
    return loggedEpoch > this.epoch ? errors.INVALID_PRODUCER_EPOCH : errors.INVALID_TXN_STATE
  }
}

function toProducerError(errorCode: number, support: TxnWrite['support']): number {
  if (errorCode === errors.PRODUCER_FENCED) return errors.INVALID_PRODUCER_EPOCH
  const isUnknown = errorCode === errors.TRANSACTION_ABORTABLE && support === 'verify'
  return isUnknown ? errors.INVALID_TXN_STATE : errorCode
}

function sendToCoordinator(
  node: Node,
  request: PartitionsRequest,
  adds: boolean,
  onResponse: (outcome: MarkerOutcome) => void,
): void {
  const coordinator = coordinatorOf(node, request.transactionalId)
  if (coordinator === node.id) {
    if (!adds) return node.transactions.verifyPartitions(request, onResponse)
    return node.transactions.addPartitions(request, (errorCode) => onResponse(() => errorCode))
  }
  if (coordinator < 0) return onResponse(() => errors.COORDINATOR_NOT_AVAILABLE)
  const { transactionalId, producerId, producerEpoch, partitions: topics } = request
  const transaction = {
    transactionalId,
    producerId,
    producerEpoch,
    verifyOnly: !adds,
    topics: topics.map(({ topic: name, partitions }) => ({ name, partitions })),
  }
  const call = { api: AddPartitionsToTxn, draft: () => ({ transactions: [transaction] }) }
  node.brokers.call({ brokerId: coordinator, purpose: 'transactions' }, call, (result) => {
    if (!('response' in result)) return onResponse(() => errors.NETWORK_EXCEPTION)
    const { errorCode, resultsByTransaction } = result.response
    if (errorCode !== errors.NONE) return onResponse(() => errorCode)
    const codes = new Map<string, number>()
    for (const { name, resultsByPartition } of resultsByTransaction[0]?.topicResults ?? []) {
      for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
        codes.set(`${name}-${partitionIndex}`, partitionErrorCode)
      }
    }
    onResponse((topic, index) => codes.get(`${topic}-${index}`) ?? errors.UNKNOWN_SERVER_ERROR)
  })
}

/** Returns the ID of the broker that coordinates the transactional ID, or -1 if there is none. */
function coordinatorOf(node: Node, transactionalId: string): number {
  const topic = node.metadata.image().topicsByName.get(TRANSACTION_STATE_TOPIC)
  return topic?.partitions[node.transactions.partitionOf(transactionalId)]?.leader ?? -1
}
