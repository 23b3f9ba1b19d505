// Maps Apache Kafka releases to feature levels (KIP-584, KIP-1022): the name of each
// metadata.version level, and the default levels of the other features. The command-line tools use
// this mapping. features.ts defines which levels Samsa supports.
import { KRAFT_VERSION, METADATA_VERSION, MINIMUM_METADATA_VERSION } from './features.ts'

/** The names of the metadata.version levels in ascending order. */
const NAMES = [
  '3.3-IV3',
  '3.4-IV0',
  '3.5-IV0',
  '3.5-IV1',
  '3.5-IV2',
  '3.6-IV0',
  '3.6-IV1',
  '3.6-IV2',
  '3.7-IV0',
  '3.7-IV1',
  '3.7-IV2',
  '3.7-IV3',
  '3.7-IV4',
  '3.8-IV0',
  '3.9-IV0',
  '4.0-IV0',
  '4.0-IV1',
  '4.0-IV2',
  '4.0-IV3',
  '4.1-IV0',
  '4.1-IV1',
  '4.2-IV0',
  '4.2-IV1',
  '4.3-IV0',
  '4.4-IV0',
  '4.4-IV1',
  '4.4-IV2',
  // This level is still in development. Its full name is accepted, but `4.5` is not yet a release.
  '4.5-IV0',
] as const

/** The level of the last entry in NAMES. */
export const NEWEST_KNOWN_LEVEL = MINIMUM_METADATA_VERSION + NAMES.length - 1
/** The level that the release in base/kafka-version.ts uses for new clusters. */
export const NEWEST_RELEASED_LEVEL = 33

interface FeatureLevel {
  /** This level is the default for clusters created at this metadata.version or later. */
  readonly since: number
  /** The lowest metadata.version at which it can be set. */
  readonly needs?: number
}

/**
 * The levels of each feature, starting at 0. The features are in the order in which Apache Kafka's
 * tools list them.
 */
export const FEATURE_LEVELS: ReadonlyMap<string, readonly FeatureLevel[]> = new Map([
  ['kraft.version', [{ since: 7 }, { since: 21 }]],
  ['transaction.version', [{ since: 7 }, { since: 24 }, { since: 24 }]],
  ['group.version', [{ since: 7 }, { since: 22 }]],
  ['eligible.leader.replicas.version', [{ since: 7 }, { since: 26, needs: 23 }]],
  ['share.version', [{ since: 7 }, { since: 28 }, { since: 31 }]],
  ['streams.version', [{ since: 7 }, { since: 29 }]],
])

/** Returns the name of a metadata.version level, such as 4.4-IV2. */
export function nameOfLevel(level: number): string | undefined {
  return NAMES[level - MINIMUM_METADATA_VERSION]
}

/**
 * Returns the metadata.version level for a level name, or the highest level of a release. A patch
 * version is ignored, so 3.7.2 means 3.7.
 */
export function levelOfRelease(release: string): number | undefined {
  const parts = release.replace(/\.+$/, '').split('.')
  const name = parts.length > 2 ? parts.slice(0, 2).join('.') : release
  const place = NAMES.findLastIndex((levelName, i) => {
    const isReleased = i + MINIMUM_METADATA_VERSION <= NEWEST_RELEASED_LEVEL
    return levelName === name || (isReleased && levelName.startsWith(`${name}-IV`))
  })
  return place < 0 ? undefined : place + MINIMUM_METADATA_VERSION
}

/** Returns a comma-separated list of the level names up to `level`. */
export function namesUpTo(level: number): string {
  return NAMES.slice(0, level - MINIMUM_METADATA_VERSION + 1).join(', ')
}

/**
 * Returns the default level of a feature for a cluster that is created with this metadata.version.
 */
export function levelAtStart(feature: string, metadataVersion: number): number {
  const levels = FEATURE_LEVELS.get(feature) ?? []
  return Math.max(
    0,
    levels.findLastIndex(({ since }) => since <= metadataVersion),
  )
}

/**
 * Returns the default feature levels for a cluster that is created with this metadata.version.
 * kraft.version is 0 here, because its level depends on how the voters are set up.
 */
export function featuresAtStart(metadataVersion: number): Map<string, number> {
  const others = [...FEATURE_LEVELS.keys()].filter((feature) => feature !== KRAFT_VERSION)
  const levels = others.map((feature) => [feature, levelAtStart(feature, metadataVersion)] as const)
  return new Map([[METADATA_VERSION, metadataVersion], [KRAFT_VERSION, 0], ...levels])
}

/**
 * Returns Apache Kafka's error message if the feature level requires a newer metadata.version.
 * `metadataVersion` is the cluster's level after the update.
 */
export function dependencyError(
  feature: string,
  level: number,
  metadataVersion: number,
): string | undefined {
  const { needs = 0 } = FEATURE_LEVELS.get(feature)?.[level] ?? {}
  if (metadataVersion >= needs) return undefined
  return `${feature} could not be set to ${level} because it depends on ${METADATA_VERSION} level ${needs}`
}
