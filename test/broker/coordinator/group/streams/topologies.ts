// Topologies as Kafka Streams sends them.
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

/** Counts words: reads lines, regroups them by word, keeps the counts. */
export const WORD_COUNT = topologyOf(
  subtopology('0', { sourceTopics: ['lines'], repartitionSinkTopics: ['words'] }),
  subtopology('1', {
    repartitionSourceTopics: [internal('words')],
    stateChangelogTopics: [internal('counts')],
  }),
)
