// Who reads what since the last reset, as the broker sees it. A consumer that lives through a reset
// keeps its position: where the topic has as many records again by its next fetch, it would read on
// behind them and miss them all. So a client that comes back with such a position is told that it
// is out of range, and begins again by its own auto.offset.reset. What it commits of the records
// before the reset is not kept.
//
// A client is known by its id and not by its connection: it may look up offsets on one connection
// and fetch on another, and connect anew in between.
import { errors } from '../../protocol/errors.ts'
import type { ArrivedRequest } from '../broker/handlers/interceptor.ts'
import type { Connection } from '../net/connection.ts'
import { refusePart } from './places.ts'

interface Reader {
  connection: Connection
  /** Offset of the last fetch. */
  from: number
  /** Offset that it may have reached since. */
  to: number
  /** It fetches with isolation.level=read_uncommitted. */
  readsAborted: boolean
  /** When it fetched last, counted in requests. */
  at: number
  /** When it was told that its position is out of range. */
  refusedAt?: number
}

interface AskedPartition {
  readonly partition: number
  fetchOffset: number
  lastFetchedEpoch: number
  currentLeaderEpoch: number
}

interface Topics<Partition> {
  readonly name?: string
  readonly topic?: string
  readonly topicId?: string
  readonly partitions: readonly Partition[]
}

interface CommitRequest {
  readonly memberId: string
  readonly topics: readonly Topics<{
    readonly partitionIndex: number
    readonly committedOffset: number
  }>[]
}

/** Of the consumer protocol, and of that of Kafka Streams. */
interface Heartbeat {
  readonly memberId: string
  /** 0: it joins. */
  readonly memberEpoch: number
}

/** Of ListOffsets and OffsetFetch. */
interface FoundOffset {
  readonly partitionIndex: number
  readonly offset?: number
  readonly committedOffset?: number
}

interface OffsetsReply {
  readonly topics?: readonly Topics<FoundOffset>[]
  readonly groups?: readonly { readonly topics: readonly Topics<FoundOffset>[] }[]
}

interface FetchReply {
  readonly responses: readonly Topics<{
    readonly partitionIndex: number
    readonly highWatermark: number
  }>[]
}

export class Readers {
  /** By client and partition, as the other maps. */
  #current = new Map<string, Reader[]>()
  /** Have not begun again since the last reset. */
  #outdated = new Map<string, Reader[]>()
  /** When the broker has told clients of an offset, since the last reset. */
  #told = new Map<string, Map<number, number>>()
  /** Members that joined since the last reset. */
  #joined = new Set<string>()
  #requests = 0

  /** The requests that it has seen: a moment to compare with. */
  get moment(): number {
    return this.#requests
  }

  /** From here on what was read before is of other records. */
  outdate(): void {
    const outdated = new Map(this.#current)
    for (const [key, readers] of this.#outdated) {
      const left = readers.filter(({ connection }) => connection.isServing())
      if (left.length > 0) outdated.set(key, [...left, ...(outdated.get(key) ?? [])])
    }
    this.#outdated = outdated
    this.#current = new Map()
    this.#told = new Map()
    this.#joined = new Set()
  }

  /** How many connections of the client have fetched the partition after that moment. */
  countSince(key: string, moment: number): number {
    const readers = this.#current.get(key) ?? []
    return readers.filter(({ at, connection }) => at > moment && connection.isServing()).length
  }

  /** The last fetch of each open connection on which the client reads the partition. */
  fetchesOf(key: string): readonly Readonly<Pick<Reader, 'from' | 'readsAborted'>>[] {
    return (this.#current.get(key) ?? []).filter(({ connection }) => connection.isServing())
  }

  /** Sees a request before it is served. Returns what changes its reply. */
  look(arrived: ArrivedRequest): ((reply: unknown) => unknown) | undefined {
    this.#requests++
    const { api } = arrived
    if (api.name === 'Fetch') return this.#fetch(arrived)
    if (api.name === 'OffsetCommit') return this.#commit(arrived)
    if (api.name === 'ListOffsets' || api.name === 'OffsetFetch') {
      return (reply) => this.#tell(arrived, reply as OffsetsReply)
    }
    if (api.name === 'JoinGroup') {
      return (reply) => {
        this.#joined.add((reply as { readonly memberId: string }).memberId)
        return reply
      }
    }
    if (api.name === 'ShareGroupHeartbeat') {
      return (reply) => joinsAgain(reply as { errorCode: number })
    }
    if (api.name === 'ConsumerGroupHeartbeat' || api.name === 'StreamsGroupHeartbeat') {
      const { memberEpoch, memberId: asked } = arrived.request as Heartbeat
      if (memberEpoch !== 0) return (reply) => joinsAgain(reply as { errorCode: number })
      return (reply) => {
        this.#joined.add((reply as { readonly memberId: string | null }).memberId ?? asked)
        return reply
      }
    }
    return undefined
  }

  #fetch(arrived: ArrivedRequest): (reply: unknown) => unknown {
    const { connection, request } = arrived
    const { isolationLevel } = request as { readonly isolationLevel: number }
    for (const topic of (request as { topics: readonly Topics<AskedPartition>[] }).topics) {
      for (const partition of topic.partitions) {
        const key = keyOf(arrived, topic, partition.partition)
        if (this.#isCurrent(key, connection, partition.fetchOffset)) {
          this.#move(key, connection, partition.fetchOffset, isolationLevel === 0)
          continue
        }
        partition.fetchOffset = Number.MAX_SAFE_INTEGER
        partition.lastFetchedEpoch = -1
        partition.currentLeaderEpoch = -1
      }
    }
    return (reply) => {
      for (const topic of (reply as FetchReply).responses) {
        for (const { partitionIndex, highWatermark } of topic.partitions) {
          const readers = this.#current.get(keyOf(arrived, topic, partitionIndex))
          const reader = readers?.find((one) => one.connection === connection)
          if (reader !== undefined) reader.to = Math.max(reader.from, highWatermark)
        }
      }
      return reply
    }
  }

  /** Whether the offset is one of this round. */
  #isCurrent(key: string, connection: Connection, offset: number): boolean {
    const current = this.#current.get(key) ?? []
    if (offset === 0 || current.some((one) => one.connection === connection)) return true
    const candidates = (this.#outdated.get(key) ?? []).filter((one) => covers(one, offset))
    const old = candidates.find((one) => one.connection === connection) ?? candidates[0]
    if (old === undefined) return true
    const isBack = (one: Reader): boolean => !one.connection.isServing() && covers(one, offset)
    if (current.some(isBack)) return true
    // It begins again where it is told to, after it was refused. Another one of the same client may
    // have a position of its own.
    const toldAt = this.#told.get(key)?.get(offset) ?? -1
    if (toldAt > (old.refusedAt ?? (old.connection === connection ? Infinity : -1))) return true
    old.refusedAt = this.#requests
    return false
  }

  #move(key: string, connection: Connection, offset: number, readsAborted: boolean): void {
    let readers = this.#current.get(key)
    if (readers === undefined) this.#current.set(key, (readers = []))
    const reader = { connection, from: offset, to: offset, readsAborted, at: this.#requests }
    const known = indexOfReader(readers, connection)
    if (known === -1) {
      readers.push(reader)
      const outdated = this.#outdated.get(key) ?? []
      const old = indexOfReader(outdated, connection)
      if (old !== -1) outdated.splice(old, 1)
    } else readers[known] = reader
  }

  #tell(arrived: ArrivedRequest, reply: OffsetsReply): OffsetsReply {
    const ofGroups = (reply.groups ?? []).flatMap(({ topics }) => topics)
    for (const topic of [...(reply.topics ?? []), ...ofGroups]) {
      for (const { partitionIndex, offset, committedOffset = offset } of topic.partitions) {
        const key = keyOf(arrived, topic, partitionIndex)
        const told = this.#told.get(key) ?? new Map<number, number>()
        this.#told.set(key, told.set(committedOffset!, this.#requests))
      }
    }
    return reply
  }

  /** A member that has not begun again may still commit what it read before the reset. It is told
   * that this went well; the group would have no lag with records that nobody has read. */
  #commit(arrived: ArrivedRequest): ((reply: unknown) => unknown) | undefined {
    const { memberId, topics } = arrived.request as CommitRequest
    if (memberId === '' || this.#joined.has(memberId)) return undefined
    const changes: ((reply: unknown) => unknown)[] = []
    for (const topic of topics) {
      for (const { partitionIndex: partition, committedOffset } of topic.partitions) {
        const key = keyOf(arrived, topic, partition)
        if (this.#current.has(key) || committedOffset <= 0) continue
        if (this.#outdated.get(key)?.some((one) => covers(one, committedOffset)) !== true) continue
        const change = refusePart(
          arrived,
          { topic: nameOf(arrived, topic), partition },
          errors.NONE,
        )
        if (change !== undefined) changes.push(change)
      }
    }
    if (changes.length === 0) return undefined
    return (reply) => changes.reduce((changed, change) => change(changed), reply)
  }
}

/** Moved time removes a group with its last member, which takes minutes elsewhere. Clients give
 * up when their group is not there, and join again when they are unknown. */
function joinsAgain<Reply extends { readonly errorCode: number }>(reply: Reply): Reply {
  if (reply.errorCode !== errors.GROUP_ID_NOT_FOUND) return reply
  return { ...reply, errorCode: errors.UNKNOWN_MEMBER_ID }
}

/** The same connection, or else one that is gone: whose reader has come back on this one. */
function indexOfReader(readers: readonly Reader[], connection: Connection): number {
  const same = readers.findIndex((one) => one.connection === connection)
  return same === -1 ? readers.findIndex((one) => !one.connection.isServing()) : same
}

function covers({ from, to }: Reader, offset: number): boolean {
  return from <= offset && offset <= to
}

function nameOf({ topicName }: ArrivedRequest, topic: Omit<Topics<unknown>, 'partitions'>): string {
  return topic.name || topic.topic || (topicName(topic.topicId ?? '') ?? '')
}

function keyOf(
  arrived: ArrivedRequest,
  topic: Omit<Topics<unknown>, 'partitions'>,
  partition: number,
): string {
  return readerKey(arrived.clientId, nameOf(arrived, topic), partition)
}

export function readerKey(clientId: string | null, topic: string, partition: number): string {
  return `${partition}:${topic}:${clientId ?? ''}`
}
