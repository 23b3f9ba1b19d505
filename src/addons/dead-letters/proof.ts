// The header that proves that a dead letter was sent back. The returned record carries it, so the
// record and its proof are written together or not at all. Its value is TOPIC-ID:PARTITION:OFFSET.
import { ZERO_UUID } from '../../../base/uuid.ts'
import type { TopicMetadata } from '../../client/index.ts'
import type { Header } from './headers.ts'
import type { Place } from './offset-set.ts'

export const PROOF_HEADER = 'samsa.dead-letter'

/** Before Apache Kafka 2.8, topics have no IDs, so the name stands in. */
export function proofIdOf({ topicId, name }: TopicMetadata): string {
  return topicId === ZERO_UUID ? name! : topicId
}

export function proofHeader(id: string, { partition, offset }: Place): Header {
  return { key: PROOF_HEADER, value: Buffer.from(`${id}:${partition}:${offset}`) }
}

export function proofIn(headers: readonly Header[]): string | undefined {
  const value = headers.findLast(({ key }) => key === PROOF_HEADER)?.value
  return value ? Buffer.from(value).toString() : undefined
}

/** Returns the dead letter that a record's proof names, if it is one of the topic with this ID. */
export function provenLetter(id: string, headers: readonly Header[]): Place | undefined {
  const [, topic, partition, offset] = /^(.+):(\d+):(\d+)$/.exec(proofIn(headers) ?? '') ?? []
  return topic === id ? { partition: Number(partition), offset: Number(offset) } : undefined
}
