// The metadata state that results from replaying the log. The controller's copy includes all
// appended records, and MetadataLoader's copy only the committed ones. Only `replay` modifies it.
// The records of a metadata transaction take effect together when it ends, and are dropped if it
// aborts.
import { assert } from '../../../base/assert.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { replayAccess } from './access.ts'
import { replayBroker } from './brokers.ts'
import { replayConfig } from './configs.ts'
import { replayFeatureLevel } from './features.ts'
import type { BrokerImage, ClientQuotaImage, TopicImage } from './image.ts'
import type { ValueOf, MetadataRecord } from './records.ts'
import { replayTopic } from './topics.ts'
import type { MutableMap } from './versioned-map.ts'

/**
 * The entities that have changed since the last image. MetadataLoader resets this for each image.
 */
export interface ChangedEntities {
  readonly topics: Map<Uuid, string>
  readonly brokers: Set<number>
  /** The changed configuration resources, keyed by 'type/name'. */
  readonly configs: Map<string, { readonly type: number; readonly name: string }>
  features: boolean
}

export interface MetadataState {
  readonly topicsById: MutableMap<Uuid, TopicImage>
  readonly topicsByName: MutableMap<string, TopicImage>
  /** The topic names that contain '.' or '_', keyed by the name with each '.' replaced by '_'. */
  readonly collidingNames: Map<string, Set<string>>
  readonly brokers: MutableMap<number, BrokerImage>
  readonly controllers: MutableMap<number, ValueOf<'RegisterControllerRecord'>>
  readonly configs: Map<number, MutableMap<string, ReadonlyMap<string, string>>>
  readonly features: MutableMap<string, number>
  producerIds: ValueOf<'ProducerIdsRecord'> | undefined
  readonly acls: MutableMap<Uuid, ValueOf<'AccessControlEntryRecord'>>
  readonly quotas: MutableMap<string, ClientQuotaImage>
  readonly scramCredentials: MutableMap<string, ValueOf<'UserScramCredentialRecord'>>
  readonly delegationTokens: MutableMap<string, ValueOf<'DelegationTokenRecord'>>
  /** The records of the open metadata transaction, or undefined if none is open. */
  transaction: { record: MetadataRecord; offset: number }[] | undefined
  readonly touched: ChangedEntities | undefined
  readonly newMap: <K, V>() => MutableMap<K, V>
}

/**
 * Creates an empty state. MetadataLoader passes a VersionedMap factory and `touched`. Other callers
 * use a plain Map and no `touched`.
 */
export function emptyState(
  newMap: <K, V>() => MutableMap<K, V>,
  touched: ChangedEntities | undefined,
): MetadataState {
  return {
    topicsById: newMap(),
    topicsByName: newMap(),
    collidingNames: new Map(),
    brokers: newMap(),
    controllers: newMap(),
    configs: new Map(),
    features: newMap(),
    producerIds: undefined,
    acls: newMap(),
    quotas: newMap(),
    scramCredentials: newMap(),
    delegationTokens: newMap(),
    transaction: undefined,
    touched,
    newMap,
  }
}

export function replay(state: MetadataState, record: MetadataRecord, offset: number): void {
  switch (record.name) {
    case 'BeginTransactionRecord':
      assert(
        state.transaction === undefined,
        `a transaction begins inside another transaction at offset ${offset}`,
      )
      state.transaction = []
      return
    case 'EndTransactionRecord':
    case 'AbortTransactionRecord': {
      const held = state.transaction
      assert(held !== undefined, `${record.name} outside a transaction at offset ${offset}`)
      state.transaction = undefined
      if (record.name === 'AbortTransactionRecord') return
      for (const each of held) replayOne(state, each.record, each.offset)
      return
    }
    default:
      if (state.transaction === undefined) replayOne(state, record, offset)
      else state.transaction.push({ record, offset })
  }
}

function replayOne(state: MetadataState, record: MetadataRecord, offset: number): void {
  switch (record.name) {
    case 'TopicRecord':
    case 'PartitionRecord':
    case 'PartitionChangeRecord':
    case 'RemoveTopicRecord':
    case 'ClearElrRecord':
      replayTopic(state, record)
      return
    case 'RegisterBrokerRecord':
    case 'UnregisterBrokerRecord':
    case 'FenceBrokerRecord':
    case 'UnfenceBrokerRecord':
    case 'BrokerRegistrationChangeRecord':
    case 'RegisterControllerRecord':
    case 'UnregisterControllerRecord':
      replayBroker(state, record)
      return
    case 'ConfigRecord':
      replayConfig(state, record.value)
      return
    case 'FeatureLevelRecord':
      replayFeatureLevel(state, record.value)
      return
    case 'ProducerIdsRecord':
      state.producerIds = record.value
      return
    case 'NoOpRecord':
    case 'ZkMigrationStateRecord':
      return
    case 'AccessControlEntryRecord':
    case 'RemoveAccessControlEntryRecord':
    case 'ClientQuotaRecord':
    case 'UserScramCredentialRecord':
    case 'RemoveUserScramCredentialRecord':
    case 'DelegationTokenRecord':
    case 'RemoveDelegationTokenRecord':
      replayAccess(state, record)
      return
    default:
      assert(false, `cannot replay ${record.name} at offset ${offset}`)
  }
}
