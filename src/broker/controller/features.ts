// Defines the feature levels that this version supports, and queries the finalized levels
// (KIP-584). Supporting a level means understanding every record version that is allowed at that
// level.
import { assert } from '../../../base/assert.ts'
import type { VersionRange } from '../../../protocol/schema/versions.ts'
import type { MetadataImage } from './image.ts'
import type { ValueOf } from './records.ts'
import type { MetadataState } from './state.ts'

export const METADATA_VERSION = 'metadata.version'
export const KRAFT_VERSION = 'kraft.version'
/**
 * Level 1 writes version 1 records to __transaction_state. Level 2 bumps the producer epoch for
 * each transaction (KIP-890).
 */
export const TRANSACTION_VERSION = 'transaction.version'
/** Level 1 enables eligible leader replicas (KIP-966). */
export const ELR_VERSION = 'eligible.leader.replicas.version'
/** Level 1 enables the consumer rebalance protocol (KIP-848). */
export const GROUP_VERSION = 'group.version'
/** Level 1 enables share groups (KIP-932), and level 2 their dead letter queues (KIP-1191). */
export const SHARE_VERSION = 'share.version'
/** Level 1 enables streams groups (KIP-1071). */
export const STREAMS_VERSION = 'streams.version'

/** The level of 3.3-IV3, which is also the minimum in Apache Kafka 4. */
export const MINIMUM_METADATA_VERSION = 7

/** The level of 4.4-IV2. */
const HIGHEST_METADATA_VERSION = 33

/**
 * The feature levels that this version supports. All other features are supported only at level 0.
 */
export const SUPPORTED_FEATURES: ReadonlyMap<string, VersionRange> = new Map([
  [METADATA_VERSION, { min: MINIMUM_METADATA_VERSION, max: HIGHEST_METADATA_VERSION }],
  [KRAFT_VERSION, { min: 0, max: 1 }],
  [TRANSACTION_VERSION, { min: 0, max: 2 }],
  [ELR_VERSION, { min: 0, max: 1 }],
  [GROUP_VERSION, { min: 0, max: 1 }],
  [SHARE_VERSION, { min: 0, max: 2 }],
  [STREAMS_VERSION, { min: 0, max: 1 }],
])

/** The metadata.version levels at which a record version or behavior changes. */
const DIRECTORY_ASSIGNMENT = 17
const LEADER_EPOCH_KEPT_ON_SHRINK = 12
const METADATA_TRANSACTIONS = 13
const SCRAM = 11
const DELEGATION_TOKENS = 14
const CONTROLLER_REGISTRATION = 15
const ELIGIBLE_LEADER_REPLICAS = 23
const CORDONED_DIRECTORIES = 30
const NETWORKS_IN_ACLS = 32
const CONTROLLER_UNREGISTRATION = 33

export function isFeatureSupported(name: string, level: number): boolean {
  if (level === 0 && name !== METADATA_VERSION) return true
  const range = SUPPORTED_FEATURES.get(name)
  return range !== undefined && level >= range.min && level <= range.max
}

export function metadataVersionOf(state: Pick<MetadataImage, 'features'>): number {
  return state.features.get(METADATA_VERSION) ?? MINIMUM_METADATA_VERSION
}

export function assignsDirectories(metadataVersion: number): boolean {
  return metadataVersion >= DIRECTORY_ASSIGNMENT
}

export function bumpsLeaderEpochOnShrink(metadataVersion: number): boolean {
  return metadataVersion < LEADER_EPOCH_KEPT_ON_SHRINK
}

export function hasMetadataTransactions(metadataVersion: number): boolean {
  return metadataVersion >= METADATA_TRANSACTIONS
}

export function supportsScram(metadataVersion: number): boolean {
  return metadataVersion >= SCRAM
}

export function supportsDelegationTokens(metadataVersion: number): boolean {
  return metadataVersion >= DELEGATION_TOKENS
}

export function supportsControllerRegistration(state: Pick<MetadataImage, 'features'>): boolean {
  return metadataVersionOf(state) >= CONTROLLER_REGISTRATION
}

export function keepsEligibleLeaders(state: Pick<MetadataImage, 'features'>): boolean {
  return (state.features.get(ELR_VERSION) ?? 0) > 0
}

export function supportsControllerUnregistration(state: Pick<MetadataImage, 'features'>): boolean {
  return metadataVersionOf(state) >= CONTROLLER_UNREGISTRATION
}

export function cordonsDirectories(metadataVersion: number): boolean {
  return metadataVersion >= CORDONED_DIRECTORIES
}

/** Whether an ACL's host may be a CIDR pattern such as 10.0.0.0/8. */
export function supportsNetworksInAcls(metadataVersion: number): boolean {
  return metadataVersion >= NETWORKS_IN_ACLS
}

export function partitionRecordVersion(metadataVersion: number): number {
  if (metadataVersion >= ELIGIBLE_LEADER_REPLICAS) return 2
  return assignsDirectories(metadataVersion) ? 1 : 0
}

/**
 * Returns the RegisterBrokerRecord version: 1 from 3.3-IV3, 2 from 3.4-IV0 (level 8), 3 from
 * 3.7-IV2, and 4 from 4.3-IV0.
 */
export function registerBrokerRecordVersion(metadataVersion: number): number {
  if (cordonsDirectories(metadataVersion)) return 4
  if (assignsDirectories(metadataVersion)) return 3
  return metadataVersion >= 8 ? 2 : 1
}

export function replayFeatureLevel(
  state: MetadataState,
  body: ValueOf<'FeatureLevelRecord'>,
): void {
  const { name, featureLevel } = body
  const supported = isFeatureSupported(name, featureLevel)
  assert(
    supported,
    `${name} is at level ${featureLevel}, which this version of Samsa does not support`,
  )
  if (featureLevel === 0) state.features.delete(name)
  else state.features.set(name, featureLevel)
  if (state.touched !== undefined) state.touched.features = true
}
