// Maintains eligible leader replicas, or ELR (KIP-966). The high watermark does not advance while
// the ISR is smaller than min.insync.replicas. Replicas that leave the ISR during that time
// therefore still have every committed record, and can be elected if the ISR becomes empty.
import { errors } from '../../../protocol/errors.ts'
import { apiError, type ApiError } from './api-error.ts'
import { type ConfigChanges, type ConfigResource, configsOf, DELETE } from './configs.ts'
import { ELR_VERSION, keepsEligibleLeaders } from './features.ts'
import { type PartitionImage, RESOURCE_BROKER, RESOURCE_TOPIC } from './image.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

const MIN_INSYNC_REPLICAS = 'min.insync.replicas'

/**
 * Returns the ISR size that the leader needs in order to advance the high watermark. While ELR is
 * enabled, the topic-level and cluster-level values are both in the metadata log, and there are no
 * broker-level values.
 */
export function minInsyncOf(
  state: Pick<MetadataState, 'configs' | 'topicsById'>,
  { topicId }: PartitionImage,
  replicas: readonly number[],
): number {
  const topic = state.topicsById.get(topicId)?.name ?? ''
  const text =
    configsOf(state, RESOURCE_TOPIC, topic).get(MIN_INSYNC_REPLICAS) ??
    configsOf(state, RESOURCE_BROKER, '').get(MIN_INSYNC_REPLICAS)
  return Math.min(text === undefined ? 1 : Number(text), replicas.length)
}

export interface NextReplicas {
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /**
   * A broker that may have lost records, because it stopped without syncing its logs or lost the
   * replica's log directory.
   */
  readonly uncleanBroker?: number | undefined
}

/**
 * Returns the replicas that left the ISR and are still eligible, sorted by ID. Unlike in Apache
 * Kafka, brokers that no longer have a replica are dropped, because they could otherwise be elected
 * with a new, empty replica.
 */
export function eligibleAfter(partition: PartitionImage, next: NextReplicas): readonly number[] {
  const { replicas, isr, uncleanBroker } = next
  const had = [...partition.isr, ...partition.eligibleLeaderReplicas]
  return replicas
    .filter((id) => had.includes(id) && !isr.includes(id) && id !== uncleanBroker)
    .toSorted((a, b) => a - b)
}

/**
 * Returns the next value of `lastKnownElr`: the last leader if the partition is leaderless, and
 * otherwise an empty list. If the partition lost its leader before ELR was enabled, the last ISR
 * member is used instead.
 */
export function lastLeaderAfter(
  { leader: before, isr, lastKnownElr }: PartitionImage,
  next: { readonly leader: number; readonly isr: readonly number[] },
): readonly number[] {
  if (next.leader >= 0) return []
  if (before >= 0) return [before]
  const isAlone = lastKnownElr.length === 0 && next.isr.length === 0 && isr.length === 1
  return isAlone ? isr : lastKnownElr
}

/** Rejects changes that would let nodes disagree about min.insync.replicas while ELR is enabled. */
export function minIsrChangeError(
  state: MetadataState,
  { type, name }: ConfigResource,
  changes: ConfigChanges,
): ApiError | undefined {
  const change = changes.get(MIN_INSYNC_REPLICAS)
  if (change === undefined || type !== RESOURCE_BROKER || !keepsEligibleLeaders(state)) return
  if (name !== '') {
    const text = `Broker-level ${MIN_INSYNC_REPLICAS} cannot be altered while ELR is enabled.`
    return apiError(errors.INVALID_CONFIG, text)
  }
  if (change.operation !== DELETE) return
  const text = `Cluster-level ${MIN_INSYNC_REPLICAS} cannot be removed while ELR is enabled.`
  return apiError(errors.INVALID_CONFIG, text)
}

/**
 * Returns the ClearElrRecords that must follow a change of min.insync.replicas. Replicas that were
 * eligible under the old value may lack records that are committed under the new one.
 */
export function clearElrRecords(
  state: MetadataState,
  records: readonly MetadataRecord[],
): MetadataRecord[] {
  if (!keepsEligibleLeaders(state)) return []
  return records.flatMap(({ name, value }) => {
    if (name !== 'ConfigRecord' || value.name !== MIN_INSYNC_REPLICAS) return []
    const topicName = value.resourceType === RESOURCE_TOPIC ? value.resourceName : ''
    return [newRecord('ClearElrRecord', 0, { topicName })]
  })
}

/**
 * If `changes` enables ELR, returns the records that must accompany it. They set a cluster-level
 * min.insync.replicas if there is none, remove the broker-level values, and clear any leftover ELR.
 */
export function enableElrRecords(
  state: MetadataState,
  changes: readonly MetadataRecord[],
  minInsync: number,
): readonly MetadataRecord[] {
  if (!changes.some(enablesElr)) return []
  const minimum = (resourceName: string, value: string | null): MetadataRecord =>
    newRecord('ConfigRecord', 0, {
      resourceType: RESOURCE_BROKER,
      resourceName,
      name: MIN_INSYNC_REPLICAS,
      value,
    })
  const records: MetadataRecord[] = []
  const hasMinimum = (name: string): boolean =>
    configsOf(state, RESOURCE_BROKER, name).has(MIN_INSYNC_REPLICAS)
  if (!hasMinimum('')) records.push(minimum('', String(minInsync)))
  for (const name of state.configs.get(RESOURCE_BROKER)?.keys() ?? []) {
    if (name !== '' && hasMinimum(name)) records.push(minimum(name, null))
  }
  const isLeftOver = [...state.topicsById.values()].some(({ partitions }) =>
    partitions.some((one) => one.eligibleLeaderReplicas.length + one.lastKnownElr.length > 0),
  )
  if (isLeftOver) records.push(newRecord('ClearElrRecord', 0, { topicName: '' }))
  return records
}

function enablesElr({ name, value }: MetadataRecord): boolean {
  return name === 'FeatureLevelRecord' && value.name === ELR_VERSION && value.featureLevel > 0
}
