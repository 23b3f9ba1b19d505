// The --like option of `start`, `run`, `embed` and `cluster`, which sets samsa.like.
import { LIKE_RULES } from '../../config/like.ts'
import { usageFailure } from '../../../base/start-failure.ts'

/** Returns the key=value settings for --like. Throws StartFailure for an unknown release. */
export function likeSettings(release: string | undefined): string[] {
  if (release === undefined) return []
  if (LIKE_RULES.pattern.test(release)) return [`samsa.like=${release}`]
  throw usageFailure(`Invalid value '${release}' for --like: expected ${LIKE_RULES.shape}.`)
}

/** Returns the line of the startup banner for a value of samsa.like, or '' if it is not set. */
export function likeLine(release: string | null): string {
  return release === null
    ? ''
    : `  like       Apache Kafka ${release} (API versions and features)\n`
}
