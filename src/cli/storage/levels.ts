// Computes the initial feature levels for `samsa storage format`: those of a release, overridden by
// any --feature options.
import { usageFailure } from '../../../base/start-failure.ts'
import {
  isFeatureSupported,
  KRAFT_VERSION,
  METADATA_VERSION,
  SUPPORTED_FEATURES,
} from '../../broker/controller/features.ts'
import {
  FEATURE_LEVELS,
  featuresAtStart,
  levelOfRelease,
  nameOfLevel,
  NEWEST_RELEASED_LEVEL,
  dependencyError,
} from '../../broker/controller/releases.ts'
import { levelOf, unknownRelease } from '../shared/feature-levels.ts'

interface RequestedLevels {
  readonly release: string | undefined
  /** The --feature options, as NAME=LEVEL. */
  readonly features: readonly string[]
  /**
   * 'first' if the initial voters of a dynamic quorum are given, 'unknown' with
   * --no-initial-controllers, and undefined otherwise.
   */
  readonly voters: 'first' | 'unknown' | undefined
}

/**
 * Returns the initial feature levels, by default those of the newest release. Throws StartFailure.
 */
export function initialFeatures({
  release,
  features,
  voters,
}: RequestedLevels): Map<string, number> {
  const own = new Map(features.map(featureAndLevel))
  if (release !== undefined && own.has(METADATA_VERSION)) {
    throw usageFailure(
      `Use --release-version instead of --feature ${METADATA_VERSION}=X to avoid ambiguity.`,
    )
  }
  const metadataVersion =
    release === undefined
      ? (own.get(METADATA_VERSION) ?? NEWEST_RELEASED_LEVEL)
      : levelOfFormat(release)
  const levels = featuresAtStart(metadataVersion)
  if (voters === 'first') levels.set(KRAFT_VERSION, 1)
  for (const [feature, level] of own) {
    if (!levels.has(feature)) {
      const known = [...FEATURE_LEVELS.keys()].sort().join(', ')
      throw usageFailure(`Unsupported feature: ${feature}. Supported features are: ${known}`)
    }
    if (feature === KRAFT_VERSION) validateKraftVersion(level, voters)
    levels.set(feature, level)
  }
  for (const [feature, level] of levels) validateLevel(feature, level, { own, metadataVersion })
  return levels
}

function levelOfFormat(release: string): number {
  const level = levelOfRelease(release)
  if (level !== undefined && level <= NEWEST_RELEASED_LEVEL) return level
  throw usageFailure(unknownRelease(release, NEWEST_RELEASED_LEVEL))
}

/** Parses --feature NAME=LEVEL. Throws StartFailure. */
export function featureAndLevel(text: string): [string, number] {
  const [, name, digits] = /^([^=]+)=(.+)$/.exec(text) ?? []
  const level = levelOf(digits?.trim() ?? '')
  if (name !== undefined && level !== undefined) return [name.trim(), level]
  throw usageFailure(`Invalid value '${text}' for --feature: expected NAME=LEVEL.`)
}

/** Throws StartFailure if kraft.version conflicts with the quorum options. */
function validateKraftVersion(level: number, voters: RequestedLevels['voters']): void {
  if (voters === 'first' && level === 0) {
    throw usageFailure(
      `Cannot set ${KRAFT_VERSION} to 0 with --standalone or --initial-controllers, because ` +
        'they create a dynamic quorum, which requires level 1.',
    )
  }
  if (voters === undefined && level > 0) {
    throw usageFailure(
      `Cannot set ${KRAFT_VERSION} to ${level} without one of --standalone, --initial-controllers ` +
        'and --no-initial-controllers.',
    )
  }
}

interface LevelContext {
  readonly own: ReadonlyMap<string, number>
  readonly metadataVersion: number
}

function validateLevel(
  feature: string,
  level: number,
  { own, metadataVersion }: LevelContext,
): void {
  const reason = dependencyError(feature, level, metadataVersion)
  if (reason !== undefined) throw usageFailure(`${reason}.`)
  if (isFeatureSupported(feature, level)) return
  const { min, max } = SUPPORTED_FEATURES.get(feature) ?? { min: 0, max: 0 }
  if (own.has(feature)) {
    throw usageFailure(
      `Invalid value '${feature}=${level}' for --feature: expected a level from ${min} to ` +
        `${max}.`,
    )
  }
  const release = nameOfLevel(metadataVersion)
  throw usageFailure(
    `Release ${release} uses ${feature} ${level}, but this version of Samsa supports only ` +
      `up to ${max}. ` +
      (feature === METADATA_VERSION
        ? `Use --release-version ${nameOfLevel(max)} or earlier.`
        : `Add --feature ${feature}=${max} to use the supported level, or choose an earlier ` +
          'release with --release-version.'),
  )
}
