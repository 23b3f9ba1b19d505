// Lists the metadata.version levels that both Samsa and Apache Kafka support, and some older ones.
import type { ApacheVersion } from '../../apache-kafka/libs.ts'

export interface Level {
  readonly number: number
  /** The name that `--release-version` accepts. */
  readonly name: string
}

/** The levels up to 3.9, starting with the oldest that Samsa and Apache Kafka 4 support. */
export const OLDER_LEVELS: readonly Level[] = [
  { number: 7, name: '3.3-IV3' },
  { number: 8, name: '3.4-IV0' },
  { number: 9, name: '3.5-IV0' },
  { number: 10, name: '3.5-IV1' },
  { number: 11, name: '3.5-IV2' },
  { number: 12, name: '3.6-IV0' },
  { number: 13, name: '3.6-IV1' },
  { number: 14, name: '3.6-IV2' },
  { number: 15, name: '3.7-IV0' },
  { number: 16, name: '3.7-IV1' },
  { number: 17, name: '3.7-IV2' },
  { number: 18, name: '3.7-IV3' },
  { number: 19, name: '3.7-IV4' },
  { number: 20, name: '3.8-IV0' },
  { number: 21, name: '3.9-IV0' },
]

/** The level at which each Apache Kafka 4 release formats a directory, with matching features. */
export const NEWER_LEVELS: readonly Level[] = [
  { number: 25, name: '4.0-IV3' },
  { number: 27, name: '4.1-IV1' },
  { number: 29, name: '4.2-IV1' },
  { number: 30, name: '4.3-IV0' },
  { number: 33, name: '4.4-IV2' },
]

/** The newest level that each release supports, which is also its default. */
export const NEWEST_OF: { readonly [Version in ApacheVersion]: Level } = {
  '3.9.2': { number: 21, name: '3.9-IV0' },
  '4.3.1': { number: 30, name: '4.3-IV0' },
  '4.4.0': { number: 33, name: '4.4-IV2' },
}

/** Levels at which Apache Kafka 3.9 can still format a directory, but newer releases cannot. */
export const TOO_OLD: readonly Level[] = [
  { number: 4, name: '3.3-IV0' },
  { number: 6, name: '3.3-IV2' },
]

/** The first level at which SCRAM credentials can be stored in the metadata log. */
export const FIRST_WITH_SCRAM = 11
