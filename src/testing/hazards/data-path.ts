// Presents Produce requests and the responses to Fetch and ShareFetch to hazards, one partition at
// a time, and applies their changes.
import { errors } from '../../../protocol/errors.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import { isFollowerFetch } from '../../diagnostics/consumers/tracker.ts'
import { rejectPartitions } from '../requests/topic-fields.ts'
import { readerKey } from '../clients/consumer-positions.ts'
import type { GroupMember } from '../clients/group-members.ts'
import type { Behavior, ClusterView, ResponseChange } from './behavior.ts'
import { isMultiplexing } from './libraries.ts'
import { PartitionRead, type ReadSource } from './partition-read.ts'
import { PartitionWrite } from './partition-write.ts'
import type { HazardEffect } from '../interceptor/interceptor.ts'

/**
 * The delay of a response whose records are all held back. The broker had records and so did not
 * wait, and without a delay the consumer would fetch in a busy loop.
 */
const EMPTY_RESPONSE_DELAY_MS = 25

interface FetchedPartition {
  readonly partitionIndex: number
  readonly errorCode: number
  readonly highWatermark?: number
  readonly abortedTransactions?: ReadSource['aborted'] | null
  readonly records: ReadSource['records']
}

interface FetchResponse {
  readonly responses: readonly {
    readonly topic?: string
    readonly topicId: string
    readonly partitions: readonly FetchedPartition[]
  }[]
}

export class DataPath {
  readonly #cluster: ClusterView
  readonly #behaviors: () => readonly Behavior[]
  readonly #codecs = new Codecs()

  constructor(cluster: ClusterView, behaviors: () => readonly Behavior[]) {
    this.#cluster = cluster
    this.#behaviors = behaviors
  }

  produce(arrived: ArrivedRequest<'Produce'>, isInside: boolean): HazardEffect {
    const { acks, topicData } = arrived.request
    const broker = this.#cluster.broker(arrived.nodeId)
    const writes = new Map<string, PartitionWrite>()
    for (const { name, topicId, partitionData } of topicData) {
      const topic = name || (arrived.topicName(topicId) ?? '')
      for (const { index, records: bytes } of partitionData) {
        const target = broker.partitions.get(topic, index)
        if (bytes === null || target?.check(-1) !== errors.NONE) continue
        const source = { arrived, broker, target, isInside, acks, bytes }
        const write = new PartitionWrite(source, this.#codecs)
        writes.set(`${topic}-${index}`, write)
        for (const behavior of this.#behaviors()) behavior.write?.(write)
      }
    }
    const rejections = [...writes.values()].flatMap((write) =>
      write.rejection === undefined ? [] : rejectPartitions(arrived, write, write.rejection)!,
    )
    const response: ResponseChange = (response) => {
      const { responses } = responseTo(arrived, response)
      for (const { name, topicId, partitionResponses } of responses) {
        const topic = name || (arrived.topicName(topicId) ?? '')
        for (const { index, errorCode, baseOffset } of partitionResponses) {
          if (errorCode === errors.NONE) writes.get(`${topic}-${index}`)?.acknowledge(baseOffset)
        }
      }
      if (rejections.length === 0) return response
      return withMergedTopics(
        rejections.reduce((changed, change) => change(changed), response),
        arrived,
      )
    }
    const isLost = (): boolean => [...writes.values()].some((write) => write.losesResponse)
    return { response, delivery: () => (isLost() ? { loseResponse: true } : {}) }
  }

  /** Returns undefined for the requests of followers, which must get the log as it is. */
  fetch(
    arrived: ArrivedRequest<'Fetch' | 'ShareFetch'>,
    isInside: boolean,
  ): HazardEffect | undefined {
    if (arrived.apiName === 'Fetch' && isFollowerFetch(arrived.request)) return undefined
    let delayMs = 0
    const response: ResponseChange = (given) => {
      if (this.#behaviors().length === 0) return given
      for (const behavior of this.#behaviors()) behavior.fetched?.(arrived)
      const response: FetchResponse = responseTo(arrived, given)
      const reads = this.#readsIn(arrived, isInside, response)
      const all = [...reads.values()]
      const hadRecords = all.some((read) => !read.isEmpty)
      for (const step of ['preview', 'filter', 'served'] as const) {
        for (const behavior of this.#behaviors()) for (const read of all) behavior[step]?.(read)
      }
      if (hadRecords && all.every((read) => read.isEmpty)) delayMs = EMPTY_RESPONSE_DELAY_MS
      for (const read of all) delayMs = Math.max(delayMs, read.delayMs)
      const responses = response.responses.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((partition) => {
          const read = reads.get(partition)
          return read === undefined
            ? partition
            : { ...partition, ...read.offsets, records: read.records }
        }),
      }))
      return { ...response, responses }
    }
    return { response, delivery: () => (delayMs > 0 ? { delayMs } : {}) }
  }

  #readsIn(
    { apiName, request, connection, clientId, topicName }: ArrivedRequest<'Fetch' | 'ShareFetch'>,
    isInside: boolean,
    { responses }: FetchResponse,
  ): Map<FetchedPartition, PartitionRead> {
    const { members, readers } = this.#cluster
    const { groupId } = request
    const shareGroup = apiName === 'ShareFetch' ? (groupId ?? '') : undefined
    const isDedicated = isForOnePartition(request) && !isMultiplexing(connection)
    const client = { clientId: clientId ?? '', connection, isInside, isDedicated, shareGroup }
    const candidates = isInside || shareGroup !== undefined ? [] : members.withClientId(clientId)
    const reads = new Map<FetchedPartition, PartitionRead>()
    for (const { topic: name, topicId, partitions } of responses) {
      const topic = name || topicName(topicId)
      for (const fetched of partitions) {
        if (topic === undefined || fetched.errorCode !== errors.NONE) continue
        const key = readerKey(clientId, topic, fetched.partitionIndex)
        const source: ReadSource = {
          ...client,
          topic,
          partition: fetched.partitionIndex,
          // The request does not repeat an unchanged offset within a fetch session.
          fetchOffset: readers.fetchOffsetOf(key, connection) ?? 0,
          highWatermark: fetched.highWatermark ?? -1,
          records: fetched.records,
          aborted: fetched.abortedTransactions ?? [],
          members: ownersOf(key, candidates),
        }
        reads.set(fetched, new PartitionRead(source, this.#codecs))
      }
    }
    return reads
  }
}

/** Lists each topic once, because a client may keep only one entry for a topic. */
function withMergedTopics(given: unknown, arrived: ArrivedRequest<'Produce'>): unknown {
  const response = responseTo(arrived, given)
  const topics = new Map<string | undefined, (typeof response.responses)[number]>()
  for (const topic of response.responses) {
    const name = topic.name || (arrived.topicName(topic.topicId) ?? topic.topicId)
    const earlier = topics.get(name)?.partitionResponses ?? []
    topics.set(name, { ...topic, partitionResponses: [...earlier, ...topic.partitionResponses] })
  }
  return { ...response, responses: [...topics.values()] }
}

/** Whether a request is for one partition. Within a fetch session, it lists only changes. */
function isForOnePartition(request: ArrivedRequest<'Fetch' | 'ShareFetch'>['request']): boolean {
  const { topics } = request
  const sessionEpoch = 'sessionEpoch' in request ? request.sessionEpoch : -1
  return sessionEpoch <= 0 && topics.length === 1 && topics[0]!.partitions.length === 1
}

/**
 * Returns, for each group, the member that was assigned the partition most recently. There can be
 * several candidates, because a removed member stays known for as long as its connection is open.
 * The members of a streams group are always candidates, because their partitions are unknown.
 */
function ownersOf(key: string, members: readonly GroupMember[]): GroupMember[] {
  const owners = new Map<string, GroupMember>()
  for (const member of members) {
    if (member.partitions?.some(({ reader }) => reader === key) === false) continue
    if (member.since >= (owners.get(member.group)?.since ?? 0)) owners.set(member.group, member)
  }
  return [...owners.values()]
}
