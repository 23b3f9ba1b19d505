// Eligible leader replicas (KIP-966). While fewer replicas are in sync than min.insync.replicas
// asks for, the high watermark stands still. So those that leave the ISR then still have every
// committed record, and may lead when the ISR is empty.
import { errors } from '../../../protocol/errors.ts'
import { apiError, type ApiError } from './api-error.ts'
import { type ConfigChanges, type ConfigResource, configsOf, DELETE } from './configs.ts'
import { ELR_VERSION, keepsEligibleLeaders } from './features.ts'
import { type PartitionImage, RESOURCE_BROKER, RESOURCE_TOPIC } from './image.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

const MIN_INSYNC_REPLICAS = 'min.insync.replicas'

/**
 * How many replicas have to be in sync before the leader moves the high watermark. Both levels lie
 * in the metadata log while the feature is on, and single brokers have no value of their own then.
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
  /** A broker that stopped without syncing its logs: it may lack what it had. */
  readonly uncleanBroker?: number | undefined
}

/** Those that left the ISR, and were not cleared since, in the order of their ids. Apache
 * Kafka also keeps brokers without a replica; one that gets a new, empty replica could lead. */
export function eligibleAfter(partition: PartitionImage, next: NextReplicas): readonly number[] {
  const { replicas, isr, uncleanBroker } = next
  const had = [...partition.isr, ...partition.eligibleLeaderReplicas]
  return replicas
    .filter((id) => had.includes(id) && !isr.includes(id) && id !== uncleanBroker)
    .toSorted((a, b) => a - b)
}

/** Who led last, while nobody leads. A partition that lost its leader before the feature was on has
 * the last member of its ISR instead. */
export function lastLeaderAfter(
  { leader: before, isr, lastKnownElr }: PartitionImage,
  next: { readonly leader: number; readonly isr: readonly number[] },
): readonly number[] {
  if (next.leader >= 0) return []
  if (before >= 0) return [before]
  const isAlone = lastKnownElr.length === 0 && next.isr.length === 0 && isr.length === 1
  return isAlone ? isr : lastKnownElr
}

/** All nodes have to know one minimum, whatever their files say. */
export function minimumError(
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

/** What follows records that change a minimum: replicas that were eligible by the old one may lack
 * what is committed by the new one. */
export function clearedBy(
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

/** What records that switch the feature on need beside them: one minimum for the cluster, none for
 * single brokers, and nobody who was eligible when it was on before. */
export function safetyRecords(
  state: MetadataState,
  changes: readonly MetadataRecord[],
  minInsync: number,
): readonly MetadataRecord[] {
  if (!changes.some(isSwitchedOn)) return []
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

function isSwitchedOn({ name, value }: MetadataRecord): boolean {
  return name === 'FeatureLevelRecord' && value.name === ELR_VERSION && value.featureLevel > 0
}
