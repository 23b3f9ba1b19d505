// Handles UpdateFeatures, which upgrades and downgrades finalized feature levels (KIP-584). The
// updates in a request are applied atomically.
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { errors } from '../../../protocol/errors.ts'
import type { VersionRange } from '../../../protocol/schema/versions.ts'
import {
  KRAFT_VERSION,
  METADATA_VERSION,
  metadataVersionOf,
  SUPPORTED_FEATURES,
  supportsControllerRegistration,
} from './features.ts'
import type { UpdateFeaturesRequest, UpdateFeaturesResponse } from './messages.ts'
import { type MetadataRecord, newRecord } from './records.ts'
import { FEATURE_LEVELS, dependencyError } from './releases.ts'
import type { MetadataState } from './state.ts'

/**
 * The metadata.version levels that introduced new records or fields. Downgrading below one of them
 * would lose metadata.
 */
const LEVELS_WITH_NEW_METADATA = [8, 11, 13, 14, 15, 17, 23, 30, 32, 33]

const UPGRADE = 1
const SAFE_DOWNGRADE = 2
const UNSAFE_DOWNGRADE = 3

/** The active controller and its quorum. */
export interface DecidingController {
  readonly nodeId: number
  readonly kraftVersion: number
  readonly voterIds: () => readonly number[]
}

type FeatureUpdate = UpdateFeaturesRequest['featureUpdates'][number]

export function updateFeatures(
  state: MetadataState,
  request: UpdateFeaturesRequest,
  by: DecidingController,
): { readonly records: readonly MetadataRecord[]; readonly response: UpdateFeaturesResponse } {
  const { featureUpdates, validateOnly } = request
  const updates = new Map(featureUpdates.map((update) => [update.feature, update]))
  const metadataVersion = updates.get(METADATA_VERSION)?.maxVersionLevel ?? metadataVersionOf(state)
  const records: MetadataRecord[] = []
  for (const update of inHashMapOrder([...updates.values()], ({ feature }) =>
    stringHash(feature),
  )) {
    const { feature, maxVersionLevel: featureLevel } = update
    const reason = reasonToReject(state, update, { ...by, metadataVersion })
    if (reason !== undefined) return { records: [], response: rejection(reason) }
    // kraft.version is stored in the log's control records instead of a FeatureLevelRecord.
    if (feature === KRAFT_VERSION) continue
    records.push(newRecord('FeatureLevelRecord', 0, { name: feature, featureLevel }))
  }
  const results = featureUpdates.map(({ feature }) => ({
    feature,
    errorCode: errors.NONE,
    errorMessage: 'NONE',
  }))
  const response = { throttleTimeMs: 0, errorCode: errors.NONE, errorMessage: null, results }
  return { records: validateOnly ? [] : records, response }
}

function rejection(reason: string): UpdateFeaturesResponse {
  const errorMessage = `The update failed for all features since the following feature had an error: ${reason}`
  return { throttleTimeMs: 0, errorCode: errors.INVALID_UPDATE_VERSION, errorMessage, results: [] }
}

interface UpdateContext extends DecidingController {
  /** The cluster's metadata.version after the request. */
  readonly metadataVersion: number
}

function reasonToReject(
  state: MetadataState,
  { feature, maxVersionLevel: level, upgradeType }: FeatureUpdate,
  context: UpdateContext,
): string | undefined {
  const rejected = (why: string): string =>
    `Invalid update version ${level} for feature ${feature}. ${why}`
  if (upgradeType < UPGRADE || upgradeType > UNSAFE_DOWNGRADE) {
    return rejected('The controller does not support the given upgrade type.')
  }
  if (level < 0) return rejected('A feature version cannot be less than 0.')
  const unsupported = reasonNotSupported(state, { feature, level }, context)
  if (unsupported !== undefined) return rejected(unsupported)
  const isKraftVersion = feature === KRAFT_VERSION
  const current = isKraftVersion ? context.kraftVersion : (state.features.get(feature) ?? 0)
  if (level < current && upgradeType === UPGRADE) {
    return rejected(
      "Can't downgrade the version of this feature without setting the upgrade type to either " +
        'safe or unsafe downgrade.',
    )
  }
  if (level > current && upgradeType !== UPGRADE) {
    return rejected("Can't downgrade to a newer version.")
  }
  if (feature === METADATA_VERSION) return downgradeError(current, level, upgradeType)
  if (isKraftVersion) {
    if (level === current) return undefined
    return rejected(
      level < current
        ? "Can't downgrade the version of this feature."
        : 'It cannot be changed here.',
    )
  }
  if (!FEATURE_LEVELS.has(feature)) return rejected(`Feature ${feature} not found.`)
  const reason = dependencyError(feature, level, context.metadataVersion)
  return reason && rejected(reason)
}

function downgradeError(from: number, to: number, upgradeType: number): string | undefined {
  if (!LEVELS_WITH_NEW_METADATA.some((level) => level > to && level <= from)) return undefined
  const why =
    upgradeType === SAFE_DOWNGRADE
      ? 'Refusing to perform the requested downgrade because it might delete metadata information.'
      : 'Unsafe metadata downgrade is not supported in this version.'
  return `Unsupported metadata.version downgrade from ${from} to ${to}. ${why}`
}

const DISABLED: VersionRange = { min: 0, max: 0 }

/** Returns an error message unless every broker and controller supports the level. */
function reasonNotSupported(
  state: MetadataState,
  { feature, level }: { readonly feature: string; readonly level: number },
  { nodeId, voterIds }: DecidingController,
): string | undefined {
  const isRegistered = supportsControllerRegistration(state)
  const others = isRegistered
    ? [...state.controllers.values()].filter(({ controllerId }) => controllerId !== nodeId)
    : []
  const ranges: readonly (readonly [node: string, VersionRange | undefined])[] = [
    [`Local controller ${nodeId}`, SUPPORTED_FEATURES.get(feature)],
    ...[...state.brokers.values()].map(
      ({ id, features }) => [`Broker ${id}`, features.get(feature)] as const,
    ),
    ...others.map(({ controllerId, features }) => {
      const range = features.find(({ name }) => name === feature)
      const { minSupportedVersion: min = 0, maxSupportedVersion: max = 0 } = range ?? {}
      return [`Controller ${controllerId}`, { min, max }] as const
    }),
  ]
  for (const [node, { min, max } = DISABLED] of ranges) {
    if (level >= min && level <= max) continue
    if (max === 0) return `${node} does not support this feature.`
    return `${node} only supports versions ${min === max ? min : `${min}-${max}`}`
  }
  const known = new Set([nodeId, ...others.map(({ controllerId }) => controllerId)])
  const silent = isRegistered ? voterIds().find((id) => !known.has(id)) : undefined
  if (silent === undefined) return undefined
  return `controller ${silent} has not registered, and may not support this feature`
}

/**
 * Whether the request upgrades kraft.version from 0 to 1 and the quorum is ready for that. The
 * upgrade itself is written by the Raft layer as control records.
 */
export function upgradesKraftVersion(
  { featureUpdates }: UpdateFeaturesRequest,
  quorum: { readonly kraftVersion: number; canUpgradeKraftVersion?(): boolean },
): boolean {
  const isRequested = featureUpdates.some(
    ({ feature, maxVersionLevel, upgradeType }) =>
      feature === KRAFT_VERSION && maxVersionLevel === 1 && upgradeType === 1,
  )
  return isRequested && quorum.kraftVersion === 0 && quorum.canUpgradeKraftVersion?.() === true
}
