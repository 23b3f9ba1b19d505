// The topology of a streams application as its group keeps it: subtopologies with the topics that
// they read, and the internal topics that the broker makes for them. KIP-1071.
import { errors } from '../../../../../protocol/errors.ts'
import { type Refusal, refuse } from '../modern/refusal.ts'
import type { ValueOf } from '../protocol-record.ts'

export type Topology = ValueOf<'StreamsGroupTopology'>
export type Subtopology = Topology['subtopologies'][number]
export type InternalTopic = Subtopology['stateChangelogTopics'][number]

export function sourceTopicsOf(subtopology: Subtopology): string[] {
  return [...subtopology.sourceTopics, ...subtopology.repartitionSourceTopics.map(nameOf)]
}

/** Every topic that has to exist before the group gets tasks. */
export function requiredTopics({ subtopologies }: Topology): string[] {
  return subtopologies.flatMap((subtopology) => [
    ...sourceTopicsOf(subtopology),
    ...subtopology.stateChangelogTopics.map(nameOf),
  ])
}

export function internalTopicsOf(subtopology: Subtopology): InternalTopic[] {
  return [...subtopology.repartitionSourceTopics, ...subtopology.stateChangelogTopics]
}

/** The subtopology that reads the topic. */
export function readerOf(topology: Topology, topic: string): Subtopology | undefined {
  return topology.subtopologies.find((subtopology) => sourceTopicsOf(subtopology).includes(topic))
}

export function isSameTopology(left: Topology, right: Topology): boolean {
  return textOf(left) === textOf(right)
}

/** Decoded messages have their fields in the order of the schema, so equal ones have one text. */
function textOf({ epoch, subtopologies }: Topology): string {
  return JSON.stringify([epoch, inOrder(subtopologies)])
}

export function inOrder(subtopologies: readonly Subtopology[]): Subtopology[] {
  return subtopologies.toSorted((left, right) =>
    left.subtopologyId < right.subtopologyId ? -1 : 1,
  )
}

function nameOf({ name }: InternalTopic): string {
  return name
}

export function invalidTopology(sentence: string): Refusal {
  return refuse(errors.STREAMS_INVALID_TOPOLOGY, sentence)
}
