// One transactional id as the log of its coordinator holds it: who may write with it, and the
// transaction that is open or ended last. Values are never changed, only replaced.

/** By the number that stands in the log. */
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

export type TransactionState = (typeof TRANSACTION_STATES)[number]

export interface TopicPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

export interface Transaction {
  readonly producerId: number
  readonly producerEpoch: number
  /** The producer id before the last change, -1 where the log does not hold it. */
  readonly previousProducerId: number
  /** Follows when the transaction has ended, because the epochs are used up; else -1. */
  readonly nextProducerId: number
  readonly timeoutMs: number
  readonly state: TransactionState
  /** Those that need a marker. */
  readonly partitions: readonly TopicPartitions[]
  /** -1 before the first transaction. */
  readonly startTimestamp: number
  readonly lastUpdateTimestamp: number
  /** 2: each transaction ends with a new epoch (KIP-890). */
  readonly clientVersion: number
}

export const NO_PRODUCER_ID = -1
export const NO_EPOCH = -1
/** Never given to a producer, so that every producer can be fenced. */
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
