// Builds topologies in the form that Kafka Streams sends to the coordinator.
import type {
  Subtopology,
  Topology,
} from '../../../../../src/broker/coordinator/group/streams/topology.ts'

type Internal = Subtopology['stateChangelogTopics'][number]

export function internal(name: string, partitions = 0): Internal {
  return { name, partitions, replicationFactor: 0, topicConfigs: [] }
}

export function subtopology(subtopologyId: string, fields: Partial<Subtopology> = {}): Subtopology {
  return {
    subtopologyId,
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    ...fields,
  }
}

export function topologyOf(...subtopologies: Subtopology[]): Topology {
  return { epoch: 0, subtopologies }
}

/** A word count topology. It reads lines, repartitions them by word and stores the counts. */
export const WORD_COUNT = topologyOf(
  subtopology('0', { sourceTopics: ['lines'], repartitionSinkTopics: ['words'] }),
  subtopology('1', {
    repartitionSourceTopics: [internal('words')],
    stateChangelogTopics: [internal('counts')],
  }),
)
