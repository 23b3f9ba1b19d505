// Recognizes the writes that may save a rejected record: retries and dead letters.
import { isUtf8 } from 'node:buffer'
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { exactFingerprint, maskedFingerprint } from '../../records/fingerprint.ts'
import { maskedTopic } from '../../records/masking.ts'

const DEAD_LETTER_WORDS = /dl[qt]|dead|retry|error|fail|parking/gi

export interface Fingerprints {
  readonly exact: string
  /** The checksum of the key, or '' if there is no key. */
  readonly key: string
  readonly value: string
  /** Equal for records that differ only in IDs and times, as a retry may. */
  readonly likeness: string
  /** Masking cannot find the IDs in a binary value, so `likeness` then covers only the key. */
  readonly isBinary: boolean
}

export function fingerprintsOf({ key, value }: DecodedRecord): Fingerprints {
  const isBinary = value !== null && (!isUtf8(value) || value.includes(0))
  const likeness = maskedFingerprint({ key, value: isBinary ? null : value })
  const parts = { key: checksumOf(key), value: checksumOf(value) }
  return { ...parts, exact: `${parts.key}/${parts.value}`, likeness, isBinary }
}

export function checksumOf(bytes: Uint8Array | null): string {
  return bytes === null || bytes.length === 0 ? '' : exactFingerprint({ key: null, value: bytes })
}

/** Topics are often named after their test, so a word that the input has too proves nothing. */
export function isDeadLetterTopic(topic: string, input: string): boolean {
  const wordsIn = (name: string): number => name.match(DEAD_LETTER_WORDS)?.length ?? 0
  return wordsIn(topic) > wordsIn(input)
}

/** Libraries number their default client IDs, as in producer-1. */
export function stemOf(clientId: string): string {
  return maskedTopic(clientId).replace(/\d+$/, '')
}
