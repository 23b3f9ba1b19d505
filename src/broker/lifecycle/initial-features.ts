// Chooses the initial feature levels for a directory that is formatted at startup. The levels are
// those of a Kafka release, as with `samsa storage format --release-version`.
import { KAFKA_RELEASE } from '../../../base/kafka-version.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { isFeatureSupported, SUPPORTED_FEATURES, supportsScram } from '../controller/features.ts'
import {
  featuresAtStart,
  levelOfRelease,
  namesUpTo,
  NEWEST_RELEASED_LEVEL,
} from '../controller/releases.ts'

const KEY = 'samsa.release.version'

/**
 * Returns the feature levels of samsa.release.version, or undefined to use the defaults. `hasUsers`
 * is true if SCRAM users are created during formatting. Throws StartFailure.
 */
export function configuredFeatures(
  config: BrokerConfig,
  hasUsers: boolean,
): ReadonlyMap<string, number> | undefined {
  const release = config.get(KEY)
  if (release === null) return undefined
  const metadataVersion = levelOfRelease(release)
  if (metadataVersion === undefined || metadataVersion > NEWEST_RELEASED_LEVEL) {
    const known = namesUpTo(NEWEST_RELEASED_LEVEL)
    throw usageFailure(
      `Invalid value '${release}' for ${KEY}: expected a release such as 3.9 or ` +
        `${KAFKA_RELEASE}, or one of these metadata versions: ${known}.`,
    )
  }
  if (hasUsers && !supportsScram(metadataVersion)) {
    throw usageFailure(
      `Cannot use samsa.scram.users with ${KEY}=${release}: SCRAM users require 3.5-IV2 or ` +
        'later.',
    )
  }
  const features = featuresAtStart(metadataVersion)
  for (const [feature, level] of features) {
    if (isFeatureSupported(feature, level)) continue
    const { max } = SUPPORTED_FEATURES.get(feature) ?? { max: 0 }
    const served = `this version of Samsa supports only levels up to ${max}`
    throw usageFailure(
      `Invalid value '${release}' for ${KEY}: that Kafka release uses ` +
        `${feature}=${level}, but ${served}. Choose an earlier release.`,
    )
  }
  return features
}
