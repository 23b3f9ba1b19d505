// Returns parts of the metadata to an earlier state, for the reset of the test fixture. No request
// reaches this code. The values were validated when they were first written.
import { configsOf } from './configs.ts'
import { type MetadataImage, RESOURCE_TOPIC } from './image.ts'
import { partitionChange } from './partition-change.ts'
import { type MetadataRecord, newRecord } from './records.ts'
import { CONFIG_TYPES } from './snapshot-records.ts'
import type { MetadataState } from './state.ts'

type Config = ReadonlyMap<string, string>

export interface TopicLayout {
  /** The replicas of each partition. The first one is the leader. */
  readonly replicas: readonly (readonly number[])[]
  readonly config: Config
}

/** The users, ACLs and quotas, and the configuration of all resources other than topics. */
export interface ClusterSettings extends Pick<
  MetadataImage,
  'acls' | 'quotas' | 'scramCredentials' | 'delegationTokens'
> {
  readonly configs: ReadonlyMap<number, ReadonlyMap<string, Config>>
}

export interface MetadataTarget {
  /** Existing topics by name. Only the order of their replicas may differ. */
  readonly topics?: ReadonlyMap<string, TopicLayout>
  /** By topic, the leader epoch that each partition must at least have. */
  readonly leaderEpochs?: ReadonlyMap<string, number>
  readonly settings?: ClusterSettings
}

/** Copies the settings, because a reference to the image would keep all later changes in memory. */
export function settingsIn(image: MetadataImage): ClusterSettings {
  const ofType = (type: number) =>
    new Map(Array.from(image.configNames(type), (name) => [name, image.config(type, name)]))
  const types = CONFIG_TYPES.filter((type) => type !== RESOURCE_TOPIC)
  return {
    acls: new Map(image.acls),
    quotas: new Map(image.quotas),
    scramCredentials: new Map(image.scramCredentials),
    delegationTokens: new Map(image.delegationTokens),
    configs: new Map(types.map((type) => [type, ofType(type)])),
  }
}

export function* restoreRecords(
  state: MetadataState,
  { topics, leaderEpochs, settings }: MetadataTarget,
): Generator<MetadataRecord> {
  const partitionsOf = (topic: string) => state.topicsByName.get(topic)?.partitions ?? []
  for (const [topic, epoch] of leaderEpochs ?? []) {
    for (const partition of partitionsOf(topic)) {
      const record = partitionChange(state, partition, { election: 'online', isNewEpoch: true })!
      for (let next = partition.leaderEpoch; next < epoch; next++) yield record
    }
  }
  for (const [topic, { replicas, config }] of topics ?? []) {
    yield* configRecords(state, RESOURCE_TOPIC, topic, config)
    for (const partition of partitionsOf(topic)) {
      const assignment = { replicas: replicas[partition.index]!, adding: [], removing: [] }
      const record = partitionChange(state, partition, { assignment, election: 'preferred' })
      if (record !== undefined) yield record
    }
  }
  if (settings !== undefined) yield* settingsRecords(state, settings)
}

function* settingsRecords(state: MetadataState, to: ClusterSettings): Generator<MetadataRecord> {
  for (const [type, configs] of to.configs) {
    for (const [name, , config] of differences(state.configs.get(type), configs))
      yield* configRecords(state, type, name, config)
  }
  for (const [id, , acl] of differences(state.acls, to.acls)) {
    if (acl !== undefined) yield newRecord('AccessControlEntryRecord', 0, acl)
    else yield newRecord('RemoveAccessControlEntryRecord', 0, { id })
  }
  for (const [, current, user] of differences(state.scramCredentials, to.scramCredentials)) {
    if (user !== undefined) yield newRecord('UserScramCredentialRecord', 0, user)
    else yield newRecord('RemoveUserScramCredentialRecord', 0, current!)
  }
  for (const [tokenId, , token] of differences(state.delegationTokens, to.delegationTokens)) {
    if (token !== undefined) yield newRecord('DelegationTokenRecord', 0, token)
    else yield newRecord('RemoveDelegationTokenRecord', 0, { tokenId })
  }
  for (const [, current, quota] of differences(state.quotas, to.quotas)) {
    const { entity } = (current ?? quota)!
    for (const [key, , value] of differences(current?.values, quota?.values)) {
      const remove = value === undefined
      yield newRecord('ClientQuotaRecord', 0, { entity, key, value: value ?? 0, remove })
    }
  }
}

function configRecords(
  state: MetadataState,
  resourceType: number,
  resourceName: string,
  target: Config | undefined,
): MetadataRecord[] {
  return differences(configsOf(state, resourceType, resourceName), target).map(
    ([name, , value = null]) =>
      newRecord('ConfigRecord', 0, { resourceType, resourceName, name, value }),
  )
}

/** Returns each key whose values differ, with both values. */
function differences<Key, Value>(
  current: ReadonlyMap<Key, Value> = new Map(),
  target: ReadonlyMap<Key, Value> = new Map(),
): (readonly [Key, Value | undefined, Value | undefined])[] {
  return [...new Set([...current.keys(), ...target.keys()])]
    .map((key) => [key, current.get(key), target.get(key)] as const)
    .filter(([, one, other]) => one !== other)
}
