// Apache Kafka's releases as feature levels (KIP-584, KIP-1022): the name of each level of
// metadata.version, and the levels of other features that belong to it. Tools print and translate
// them; which levels this build serves is in features.ts.
import { KRAFT_VERSION, METADATA_VERSION, MINIMUM_METADATA_VERSION } from './features.ts'

/** Levels of metadata.version, from the lowest on. */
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
  // Still in development: its name is known, `4.5` is no release yet.
  '4.5-IV0',
] as const

/** Of the last name. */
export const NEWEST_KNOWN_LEVEL = MINIMUM_METADATA_VERSION + NAMES.length - 1
/** 4.4-IV2: what Apache Kafka 4.4 gives a new cluster. */
export const NEWEST_RELEASED_LEVEL = 33

interface FeatureLevel {
  /** Clusters that begin at this metadata.version or a later one have it. */
  readonly since: number
  /** The lowest metadata.version at which it can be set. */
  readonly needs?: number
}

/** Levels from 0 on, in the order in which Apache Kafka's tools list the features. */
export const FEATURE_LEVELS: ReadonlyMap<string, readonly FeatureLevel[]> = new Map([
  ['kraft.version', [{ since: 7 }, { since: 21 }]],
  ['transaction.version', [{ since: 7 }, { since: 24 }, { since: 24 }]],
  ['group.version', [{ since: 7 }, { since: 22 }]],
  ['eligible.leader.replicas.version', [{ since: 7 }, { since: 26, needs: 23 }]],
  ['share.version', [{ since: 7 }, { since: 28 }, { since: 31 }]],
  ['streams.version', [{ since: 7 }, { since: 29 }]],
])

/** Such as 4.4-IV2. */
export function nameOfLevel(level: number): string | undefined {
  return NAMES[level - MINIMUM_METADATA_VERSION]
}

/** A release is the newest of its levels, and 3.7.2 is 3.7. */
export function levelOfRelease(release: string): number | undefined {
  const parts = release.replace(/\.+$/, '').split('.')
  const name = parts.length > 2 ? parts.slice(0, 2).join('.') : release
  const place = NAMES.findLastIndex((each, i) => {
    const isReleased = i + MINIMUM_METADATA_VERSION <= NEWEST_RELEASED_LEVEL
    return each === name || (isReleased && each.startsWith(`${name}-IV`))
  })
  return place < 0 ? undefined : place + MINIMUM_METADATA_VERSION
}

/** The names up to a level, as the tools list them. */
export function namesUpTo(level: number): string {
  return NAMES.slice(0, level - MINIMUM_METADATA_VERSION + 1).join(', ')
}

/** The level of another feature with which a cluster of that metadata.version begins. */
export function levelAtStart(feature: string, metadataVersion: number): number {
  const levels = FEATURE_LEVELS.get(feature) ?? []
  return Math.max(
    0,
    levels.findLastIndex(({ since }) => since <= metadataVersion),
  )
}

/** The levels with which a cluster of that metadata.version begins. That of kraft.version is told
 * by its voters. */
export function featuresAtStart(metadataVersion: number): Map<string, number> {
  const others = [...FEATURE_LEVELS.keys()].filter((feature) => feature !== KRAFT_VERSION)
  const levels = others.map((feature) => [feature, levelAtStart(feature, metadataVersion)] as const)
  return new Map([[METADATA_VERSION, metadataVersion], [KRAFT_VERSION, 0], ...levels])
}

/** Why a feature cannot be at that level, as Apache Kafka says it; `metadataVersion` is that of the
 * cluster afterwards. */
export function reasonAgainst(
  feature: string,
  level: number,
  metadataVersion: number,
): string | undefined {
  const { needs = 0 } = FEATURE_LEVELS.get(feature)?.[level] ?? {}
  if (metadataVersion >= needs) return undefined
  return `${feature} could not be set to ${level} because it depends on ${METADATA_VERSION} level ${needs}`
}
