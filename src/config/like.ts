// The values of samsa.like, which limits client listeners to what an Apache Kafka release offers.
import { KAFKA_RELEASES, type KafkaRelease } from './kafka-releases.ts'

const NAMES = Object.keys(KAFKA_RELEASES)

/** A patch number is accepted and ignored, so that users can paste their production version. */
export const LIKE_RULES = {
  pattern: new RegExp(`^(${NAMES.join('|').replaceAll('.', '\\.')})(\\.\\d+)?$`),
  shape: `an Apache Kafka release from ${NAMES[0]} to ${NAMES.at(-1)}, such as 3.9`,
} as const

/** Returns the release that a valid value of samsa.like names. */
export function releaseNamed(value: string): KafkaRelease {
  return KAFKA_RELEASES[LIKE_RULES.pattern.exec(value)![1]!]!
}
