// The stored state of one transactional id, like Apache Kafka's TransactionMetadata: its current
// producer, and its open or most recent transaction. Values are immutable, and each change replaces
// them.

/** The transaction states, indexed by the number stored in the log. */
export const TRANSACTION_STATES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
] as const

type TransactionState = (typeof TRANSACTION_STATES)[number]

export interface TopicPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

export interface Transaction {
  readonly producerId: number
  readonly producerEpoch: number
  /** The producer id before the last change, or -1 if the log does not record it. */
  readonly previousProducerId: number
  /**
   * The producer id to switch to when this transaction completes, if the epochs are exhausted.
   * Otherwise -1.
   */
  readonly nextProducerId: number
  readonly timeoutMs: number
  readonly state: TransactionState
  /** The partitions that need a marker. */
  readonly partitions: readonly TopicPartitions[]
  /** The time at which the transaction started, or -1 if none has started since InitProducerId. */
  readonly startTimestamp: number
  readonly lastUpdateTimestamp: number
  /**
   * The producer's transaction version. With version 2, every transaction ends with an epoch bump
   * (KIP-890).
   */
  readonly clientVersion: number
}

export const NO_PRODUCER_ID = -1
export const NO_EPOCH = -1
/**
 * The highest epoch. It is never given to a producer, so that every producer can still be fenced.
 */
export const LAST_EPOCH = 0x7fff

export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= LAST_EPOCH - 1
}

/** True while markers are being written. */
export function isEnding({ state }: Transaction): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort'
}

export function hasPartition(
  partitions: readonly TopicPartitions[],
  topic: string,
  partition: number,
): boolean {
  return partitions.some((one) => one.topic === topic && one.partitions.includes(partition))
}

export function union(
  known: readonly TopicPartitions[],
  added: readonly TopicPartitions[],
): readonly TopicPartitions[] {
  const byTopic = new Map(known.map(({ topic, partitions }) => [topic, new Set(partitions)]))
  for (const { topic, partitions } of added) {
    const all = byTopic.get(topic)
    if (all === undefined) byTopic.set(topic, new Set(partitions))
    else for (const partition of partitions) all.add(partition)
  }
  return Array.from(byTopic, ([topic, partitions]) => ({ topic, partitions: [...partitions] }))
}
