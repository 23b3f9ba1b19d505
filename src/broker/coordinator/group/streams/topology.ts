// The topology of a Kafka Streams application, as stored by its group (KIP-1071). It consists of
// subtopologies, their source topics, and the internal topics that the broker creates for them.
import { errors } from '../../../../../protocol/errors.ts'
import { type GroupError, groupError } from '../modern/group-error.ts'
import type { ValueOf } from '../protocol-record.ts'

export type Topology = ValueOf<'StreamsGroupTopology'>
export type Subtopology = Topology['subtopologies'][number]
export type InternalTopic = Subtopology['stateChangelogTopics'][number]

export function sourceTopicsOf(subtopology: Subtopology): string[] {
  return [...subtopology.sourceTopics, ...subtopology.repartitionSourceTopics.map(nameOf)]
}

/** Returns the topics that must exist before the group can be assigned tasks. */
export function requiredTopics({ subtopologies }: Topology): string[] {
  return subtopologies.flatMap((subtopology) => [
    ...sourceTopicsOf(subtopology),
    ...subtopology.stateChangelogTopics.map(nameOf),
  ])
}

export function internalTopicsOf(subtopology: Subtopology): InternalTopic[] {
  return [...subtopology.repartitionSourceTopics, ...subtopology.stateChangelogTopics]
}

/** Returns the subtopology that reads the topic, if any. */
export function readerOf(topology: Topology, topic: string): Subtopology | undefined {
  return topology.subtopologies.find((subtopology) => sourceTopicsOf(subtopology).includes(topic))
}

export function isSameTopology(left: Topology, right: Topology): boolean {
  return textOf(left) === textOf(right)
}

/**
 * Serializes a topology for comparison. Decoded messages have their fields in schema order, so
 * equal topologies produce the same text.
 */
function textOf({ epoch, subtopologies }: Topology): string {
  return JSON.stringify([epoch, sortSubtopologies(subtopologies)])
}

export function sortSubtopologies(subtopologies: readonly Subtopology[]): Subtopology[] {
  return subtopologies.toSorted((left, right) =>
    left.subtopologyId < right.subtopologyId ? -1 : 1,
  )
}

function nameOf({ name }: InternalTopic): string {
  return name
}

export function invalidTopology(message: string): GroupError {
  return groupError(errors.STREAMS_INVALID_TOPOLOGY, message)
}
