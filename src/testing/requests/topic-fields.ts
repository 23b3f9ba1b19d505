// Locates topics and partitions in requests and responses. A fault rule uses this to fail one topic
// of a request and let the broker handle the others.
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import { complete } from './error-response.ts'

/** The names of the topic and partition fields in a request and in its response. */
interface TopicFields {
  readonly topics: string
  readonly partitions?: string
  readonly partition?: string
  readonly responses: string
  readonly responsePartitions?: string
  readonly responsePartition?: string
  /** The fields that a failed partition or topic needs in addition to its error code. */
  readonly blank?: Readonly<Record<string, unknown>>
}

const TOPIC_FIELDS: Readonly<Record<string, TopicFields>> = {
  Produce: {
    topics: 'topicData',
    partitions: 'partitionData',
    partition: 'index',
    responses: 'responses',
    responsePartitions: 'partitionResponses',
    responsePartition: 'index',
    blank: { baseOffset: -1 },
  },
  Fetch: {
    topics: 'topics',
    partitions: 'partitions',
    partition: 'partition',
    responses: 'responses',
    responsePartitions: 'partitions',
    responsePartition: 'partitionIndex',
    blank: { highWatermark: -1, records: new Uint8Array(0) },
  },
  ListOffsets: partitionListFields('topics'),
  OffsetCommit: partitionListFields('topics'),
  TxnOffsetCommit: partitionListFields('topics'),
  DeleteRecords: { ...partitionListFields('topics'), blank: { lowWatermark: -1 } },
  OffsetForLeaderEpoch: {
    ...partitionListFields('topics'),
    partition: 'partition',
    responsePartition: 'partition',
  },
  Metadata: { topics: 'topics', responses: 'topics' },
  CreateTopics: { topics: 'topics', responses: 'topics' },
  DeleteTopics: { topics: 'topics', responses: 'responses' },
  CreatePartitions: { topics: 'topics', responses: 'results' },
}

function partitionListFields(topics: string): TopicFields {
  return {
    topics,
    partitions: 'partitions',
    partition: 'partitionIndex',
    responses: 'topics',
    responsePartitions: 'partitions',
    responsePartition: 'partitionIndex',
  }
}

type Fields = Record<string, unknown>

/** Returns whether a fault rule for this API can select a topic. */
export function namesTopics(api: string): boolean {
  return TOPIC_FIELDS[api] !== undefined
}

export function topicNamingApis(): readonly string[] {
  return Object.keys(TOPIC_FIELDS)
}

/** Returns the distinct topic names in a request. */
export function topicsIn(arrived: ArrivedRequest): readonly string[] {
  const { topics } = topicFieldsOf(arrived)
  const names = topics.map((topic) => nameOf(arrived, topic)).filter((name) => name !== '')
  return [...new Set(names)]
}

export interface PartitionSelector {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
}

/** Returns whether the request includes the selected topic and partition. */
export function includesPartition(arrived: ArrivedRequest, wanted: PartitionSelector): boolean {
  const { places: fields, topics } = topicFieldsOf(arrived)
  return topics.some((topic) => {
    if (wanted.topic !== undefined && nameOf(arrived, topic) !== wanted.topic) return false
    if (wanted.partition === undefined) return true
    return partitionsOf(topic, fields).some((one) => one[fields!.partition!] === wanted.partition)
  })
}

/**
 * Removes the selected partitions from the request, so that the broker handles only the others.
 * Returns a function that adds their errors to the response, or undefined if the API is not in
 * TOPIC_FIELDS.
 */
export function rejectPartitions(
  arrived: ArrivedRequest,
  wanted: PartitionSelector,
  errorCode: number,
): ((response: unknown) => unknown) | undefined {
  const { places: fields, topics } = topicFieldsOf(arrived)
  if (fields === undefined) return undefined
  const rejected: Fields[] = []
  const left = topics.filter((topic) => {
    if (wanted.topic !== undefined && nameOf(arrived, topic) !== wanted.topic) return true
    const { name, topic: other, topicId } = topic
    const names = { name, topic: other, topicId }
    const { partitions, partition, responsePartitions, responsePartition } = fields
    if (partitions === undefined) {
      rejected.push({ ...fields.blank, ...names, errorCode })
      return false
    }
    const all = partitionsOf(topic, fields)
    const isWanted = (one: Fields): boolean =>
      wanted.partition === undefined || one[partition!] === wanted.partition
    const responses = all
      .filter(isWanted)
      .map((one) => ({ ...fields.blank, [responsePartition!]: one[partition!], errorCode }))
    if (responses.length > 0) rejected.push({ ...names, [responsePartitions!]: responses })
    topic[partitions] = all.filter((one) => !isWanted(one))
    return (topic[partitions] as unknown[]).length > 0
  })
  ;(arrived.request as Fields)[fields.topics] = left
  const { api, version } = arrived
  const { [fields.responses]: errors } = complete(api.response.kind, version, {
    [fields.responses]: rejected,
  })
  return (response) => {
    const served = (response as Fields)[fields.responses] as readonly Fields[]
    const all = mergeTopics(served, errors as readonly Fields[], fields.responsePartitions)
    return { ...(response as Fields), [fields.responses]: all }
  }
}

/** franz-go rejects a response that lists a topic twice. */
function mergeTopics(
  served: readonly Fields[],
  added: readonly Fields[],
  partitions: string | undefined,
): Fields[] {
  const all = [...served]
  for (const topic of added) {
    const key = ['name', 'topic', 'topicId'].find((name) => Boolean(topic[name]))
    const at = key === undefined ? -1 : all.findIndex((one) => one[key] === topic[key])
    if (at === -1 || partitions === undefined) all.push(topic)
    else all[at] = { ...all[at], [partitions]: [all[at]![partitions], topic[partitions]].flat() }
  }
  return all
}

function topicFieldsOf(arrived: ArrivedRequest): {
  readonly places: TopicFields | undefined
  readonly topics: readonly Fields[]
} {
  const fields = TOPIC_FIELDS[arrived.api.name]
  const list = fields === undefined ? null : (arrived.request as Fields)[fields.topics]
  return { places: fields, topics: Array.isArray(list) ? (list as Fields[]) : [] }
}

function partitionsOf(topic: Fields, fields: TopicFields | undefined): readonly Fields[] {
  const list = fields?.partitions === undefined ? null : topic[fields.partitions]
  return Array.isArray(list) ? (list as Fields[]) : []
}

/** Returns the name of a topic in a request or response, or '' if its ID is unknown. */
export function nameOf({ topicName }: ArrivedRequest, entry: object): string {
  const { name, topic, topicId } = entry as Readonly<Record<string, string | null | undefined>>
  return name || topic || (topicName(topicId ?? '') ?? '')
}
