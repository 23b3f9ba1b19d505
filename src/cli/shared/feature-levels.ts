// The output about releases and feature levels that kafka-features.sh and kafka-storage.sh share.
// It needs no cluster.
import { METADATA_VERSION } from '../../broker/controller/features.ts'
import {
  FEATURE_LEVELS,
  levelAtStart,
  namesUpTo,
  nameOfLevel,
} from '../../broker/controller/releases.ts'

/** Formats the feature levels of a new cluster of this release. */
export function versionMapping(release: string, metadataVersion: number): string {
  const others = [...FEATURE_LEVELS.keys()].map(
    (feature) => `${feature}=${levelAtStart(feature, metadataVersion)}\n`,
  )
  return `${METADATA_VERSION}=${metadataVersion} (${release})\n${others.join('')}`
}

export function unknownRelease(release: string, newestLevel: number): string {
  const known = namesUpTo(newestLevel)
  return `Unknown metadata.version '${release}'. Supported metadata.version are: ${known}`
}

/** Formats the dependencies of a feature level. Returns undefined if the level does not exist. */
export function featureDependencies(feature: string, level: number): string | undefined {
  if (feature === METADATA_VERSION) {
    const name = nameOfLevel(level)
    return name && `${feature}=${level} (${name}) has no dependencies.\n`
  }
  const found = FEATURE_LEVELS.get(feature)?.[level]
  if (found === undefined) return undefined
  const { needs } = found
  if (needs === undefined) return `${feature}=${level} has no dependencies.\n`
  return `${feature}=${level} requires:\n    ${METADATA_VERSION}=${needs} (${nameOfLevel(needs)})\n`
}

/** Parses a level as Java parses a short. Returns undefined if the text is not one. */
export function levelOf(text: string): number | undefined {
  const level = /^[+-]?\d{1,20}$/.test(text) ? Number(text) : NaN
  return level >= -32_768 && level <= 32_767 ? level : undefined
}
