// The partitions that a consumer reads: their leaders, its position in each, and the records that
// were fetched and not yet taken. It has one Fetch under way for each leader, and sends requests
// only when it is told to. Knows nothing of groups.
import { Fetch } from '../../protocol/api/01-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import type { Codecs } from '../../protocol/records/index.ts'
import type { ResponseOf } from '../../protocol/schema/message.ts'
import { Backoff } from './backoff.ts'
import type { Client, TopicMetadata } from './client.ts'
import {
  type ConsumedRecord,
  EARLIEST,
  LAST_STABLE,
  LATEST,
  type StartingPoint,
} from './consume.ts'
import { asError, isPassing, KafkaError, NoOffset, readError } from './errors.ts'
import { Fetched, type Room } from './fetched.ts'
import { type CommittedPlace, NO_EPOCH } from './group-offsets.ts'
import { METADATA_MAX_AGE_MS } from './membership.ts'
import { byTopic, nameOf, runsByTopic, type TopicPartition } from './topic-partition.ts'
import { topicOffsets } from './topic-offsets.ts'

export interface FetcherOptions {
  readonly codecs: Codecs
  /** auto.offset.reset, asked each time that it is needed; undefined is `none`. Default: latest. */
  readonly reset?: (partition: TopicPartition) => StartingPoint | undefined
  /** isolation.level=read_committed. Default: false. */
  readonly onlyCommitted?: boolean
  /** fetch.max.wait.ms. Default 500. */
  readonly fetchMaxWaitMs?: number
  /** fetch.min.bytes. Default 1. */
  readonly fetchMinBytes?: number
  /** fetch.max.bytes: so much of each leader waits in memory at most. Default 50 MiB. */
  readonly fetchMaxBytes?: number
  readonly metadataMaxAgeMs?: number
  readonly trouble?: (error: Error) => void
}

/** What a poll has read of one partition. */
export interface Polled extends TopicPartition {
  /** A topic that was made anew has another one. */
  readonly topicId: string
  /** Empty where the position has only moved past markers or aborted records, or was reset. */
  readonly records: readonly ConsumedRecord[]
  /** The position before and behind them. */
  readonly fromOffset: number
  readonly nextOffset: number
  readonly highWatermark: number
}

export interface FetcherOwner {
  /** The group's offsets, by topic and partition. */
  committed(
    partitions: readonly TopicPartition[],
  ): Promise<Map<string, Map<number, CommittedPlace>>>
  /** Records, positions or a failure have come, or a request may be sent again. */
  changed(): void
}

/** An offset, and the id of the topic that it belongs to if that is known. */
export interface Position {
  readonly offset: number
  readonly topicId: string | undefined
}

interface Leader {
  readonly nodeId: number
  readonly epoch: number
  readonly topicId: string
}

/** A seek replaces the whole reading, so that answers to earlier requests find it gone. */
interface Reading extends TopicPartition {
  place: CommittedPlace | undefined
  /** Where to look for the place while there is none. */
  start: StartingPoint | 'committed'
  /** The position of an earlier assignment: it counts where it is ahead of the committed offset.
   * It is ignored if the topic was recreated since. */
  readonly earlier: Position | undefined
  leader: Leader | undefined
  /** False while the leader has to be asked for. */
  isLed: boolean
  isPaused: boolean
  /** The position was reset or moved back, and no poll has told so. */
  hasJumped: boolean
  fetched: Fetched | undefined
}

type Answer = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

const FETCH_WAIT_MS = 500
const FETCH_BYTES = 50 * 1024 * 1024
const PARTITION_BYTES = 1024 * 1024
/** Of Fetch, since Apache Kafka 2.7. */
const LAST_FETCHED_EPOCH_VERSION = 12

export class Fetcher {
  readonly #client: Client
  /** A Fetch waits for records, and holds up what is behind it. */
  readonly #own: Client
  readonly #options: FetcherOptions
  readonly #owner: FetcherOwner
  /** By name. A partition that has given records moves to the end, so that none starves. */
  readonly #readings = new Map<string, Reading>()
  /** 'leaders', 'committed', 'starts', and the node id of each leader. */
  readonly #jobs = new Map<string | number, { isBusy: boolean; readonly backoff: Backoff }>()
  #failure: Error | undefined
  #leadersAt: number

  constructor(client: Client, owner: FetcherOwner, options: FetcherOptions) {
    this.#client = client
    this.#own = client.fork()
    this.#owner = owner
    this.#options = options
    this.#leadersAt = client.clock.monotonic()
  }

  partitions(): TopicPartition[] {
    return Array.from(this.#readings.values(), ({ topic, partition }) => ({ topic, partition }))
  }

  has(partition: TopicPartition): boolean {
    return this.#readings.has(nameOf(partition))
  }

  /** Begins at the group's offset, or at `earlier` if that is ahead of it. */
  add({ topic, partition }: TopicPartition, earlier?: Position): void {
    const flags = { isLed: false, isPaused: false, hasJumped: false }
    const unknown = { place: undefined, leader: undefined, fetched: undefined }
    const reading = { topic, partition, start: 'committed', earlier, ...flags, ...unknown } as const
    this.#readings.set(nameOf(reading), reading)
  }

  remove(partition: TopicPartition): void {
    this.#readings.delete(nameOf(partition))
  }

  /** Undefined while it is being looked up. */
  place(partition: TopicPartition): CommittedPlace | undefined {
    return this.#reading(partition).place
  }

  /** The position, or the earlier one while the committed offset is still being looked up. */
  position(partition: TopicPartition): Position | undefined {
    const { place, leader, start, earlier } = this.#reading(partition)
    if (place !== undefined) return { offset: place.offset, topicId: leader?.topicId }
    return start === 'committed' ? earlier : undefined
  }

  seek(partition: TopicPartition, to: number | StartingPoint): void {
    const reading = this.#reading(partition)
    if (to === reading.place?.offset) return
    const where =
      typeof to === 'number'
        ? { place: { offset: to, leaderEpoch: NO_EPOCH } }
        : { place: undefined, start: to }
    this.#readings.set(nameOf(partition), { ...reading, ...where, fetched: undefined })
  }

  pause(partition: TopicPartition, isPaused: boolean): void {
    this.#reading(partition).isPaused = isPaused
  }

  #reading(partition: TopicPartition): Reading {
    const reading = this.#readings.get(nameOf(partition))
    if (reading !== undefined) return reading
    throw new RangeError(`${nameOf(partition)} is not assigned to this consumer`)
  }

  #isCurrent(reading: Reading): boolean {
    return this.#readings.get(nameOf(reading)) === reading
  }

  /** Throws, once, what trying again does not mend. */
  check(): void {
    const failure = this.#failure
    this.#failure = undefined
    if (failure !== undefined) throw failure
  }

  /** Takes fetched records and moves the positions on. */
  take(room: Room): Polled[] {
    const polled: Polled[] = []
    const waiting = [...this.#readings].filter(([, one]) => one.fetched && !one.isPaused)
    for (const [name, reading] of waiting) {
      if (!room.isEmpty && (room.records <= 0 || room.bytes <= 0)) break
      const { topic, partition, hasJumped } = reading
      const fetched = reading.fetched!
      const fromOffset = fetched.place.offset
      const records: ConsumedRecord[] = []
      try {
        fetched.take(room, records)
        if (fetched.isDrained) reading.fetched = undefined
      } catch (error) {
        this.#failure ??= asError(error)
        reading.fetched = undefined
      }
      const { place, highWatermark } = fetched
      if (place.offset === fromOffset && !hasJumped) continue
      reading.place = place
      reading.hasJumped = false
      polled.push({
        topic,
        topicId: reading.leader!.topicId,
        partition,
        records,
        fromOffset,
        nextOffset: place.offset,
        highWatermark,
      })
      this.#readings.delete(name)
      this.#readings.set(name, reading)
    }
    return polled
  }

  /** Asks for the leaders and positions that are not known. */
  locate(): void {
    const all = [...this.#readings.values()]
    const now = this.#client.clock.monotonic()
    const isOld = now - this.#leadersAt > (this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS)
    const unled = isOld ? all : all.filter(({ isLed }) => !isLed)
    this.#run('leaders', unled, () => {
      if (isOld) this.#leadersAt = now
      if (isOld) this.#client.askAnother()
      return this.#findLeaders(unled)
    })
    const unplaced = all.filter(({ place }) => place === undefined)
    // An earlier position can only be judged when the topic's current id is known.
    const committed = unplaced.filter(
      ({ start, earlier, isLed }) => start === 'committed' && (isLed || earlier === undefined),
    )
    this.#run('committed', committed, () => this.#findCommitted(committed))
    const others = unplaced.filter(({ start, isLed }) => start !== 'committed' && isLed)
    this.#run('starts', others, () => this.#findStarts(others))
  }

  /** Sends a Fetch to each leader whose records have all been taken. An earlier one would wait for
   * the silent partitions while the busy ones run dry. */
  fetch(): void {
    const byLeader = new Map<number, Reading[]>()
    for (const reading of this.#readings.values()) {
      if (!reading.isLed || reading.isPaused || reading.place === undefined) continue
      const { nodeId } = reading.leader!
      const others = byLeader.get(nodeId)
      if (others === undefined) byLeader.set(nodeId, [reading])
      else others.push(reading)
    }
    for (const [nodeId, readings] of byLeader) {
      if (readings.some(({ fetched }) => fetched !== undefined)) continue
      this.#run(nodeId, readings, () => this.#fetchFrom(nodeId, readings))
    }
  }

  close(): Promise<void> {
    this.#readings.clear()
    return this.#own.close()
  }

  /** Starts the job, unless it has nothing to do, is under way, or pauses after a failure. */
  #run(name: string | number, readings: readonly Reading[], work: () => Promise<void>): void {
    if (readings.length === 0) return
    const job = this.#jobs.get(name) ?? { isBusy: false, backoff: this.#backoff() }
    this.#jobs.set(name, job)
    if (job.isBusy) return
    job.isBusy = true
    const end = (): void => {
      job.isBusy = false
      this.#owner.changed()
    }
    const failed = (error: unknown): void => {
      if (!readings.some((reading) => this.#isCurrent(reading))) return end()
      if (!isPassing(error)) {
        this.#failure ??= asError(error)
        return end()
      }
      const { clock } = this.#client
      clock.at(clock.monotonic() + job.backoff.failed(error), end)
      this.#owner.changed()
    }
    work().then(() => {
      job.backoff.succeeded()
      end()
    }, failed)
  }

  #backoff(): Backoff {
    return new Backoff(this.#client, this.#options.trouble)
  }

  async #findLeaders(readings: readonly Reading[]): Promise<void> {
    const { topics } = await this.#client.metadata([...byTopic(readings).keys()])
    const byName = new Map(topics.map((topic) => [topic.name, topic]))
    const problems = new Problems()
    for (const reading of readings) {
      const leader = leaderOf(reading, byName.get(reading.topic))
      reading.isLed = typeof leader !== 'number'
      if (typeof leader !== 'number') this.#follow(reading, leader)
      else problems.add(leader, `leader of ${nameOf(reading)}`)
    }
    problems.check()
  }

  #follow(reading: Reading, leader: Leader): void {
    const { place, leader: known = leader } = reading
    reading.leader = leader
    if (known.topicId === leader.topicId || place === undefined) return
    // The topic was made anew: offsets and epochs of the old one say nothing about its log.
    reading.fetched = undefined
    if (this.#reset(reading)) reading.hasJumped = true
    else reading.place = { offset: place.offset, leaderEpoch: NO_EPOCH }
  }

  async #findCommitted(readings: readonly Reading[]): Promise<void> {
    const committed = await this.#owner.committed(readings)
    const undefinedOnes: string[] = []
    for (const reading of readings.filter((one) => this.#isCurrent(one))) {
      const { earlier, leader } = reading
      const isSameTopic = earlier?.topicId === undefined || earlier.topicId === leader?.topicId
      const offset = earlier !== undefined && isSameTopic ? earlier.offset : -1
      const place = committed.get(reading.topic)?.get(reading.partition)
      if (offset > (place?.offset ?? -1)) reading.place = { offset, leaderEpoch: NO_EPOCH }
      else if (place !== undefined) reading.place = place
      else if (!this.#reset(reading)) undefinedOnes.push(nameOf(reading))
    }
    if (undefinedOnes.length > 0) throw new NoOffset(undefinedOnes)
  }

  /** False where auto.offset.reset is `none`. */
  #reset(reading: Reading): boolean {
    const start = this.#resetOf(reading)
    if (start === undefined) return false
    reading.start = start
    reading.place = undefined
    return true
  }

  #resetOf({ topic, partition }: TopicPartition): StartingPoint | undefined {
    const { reset = () => 'latest' } = this.#options
    return reset({ topic, partition })
  }

  /** Of those readings that have the same starting point as the first. */
  async #findStarts(all: readonly Reading[]): Promise<void> {
    const start = all[0]!.start as StartingPoint
    const readings = all.filter((one) => timeOf(one.start) === timeOf(start))
    const topics = Array.from(byTopic(readings), ([name, group]) => {
      const partitions = group.map((one) => ({
        partitionIndex: one.partition,
        leaderId: one.leader!.nodeId,
      }))
      return { name, partitions }
    })
    // The records of an open transaction are still to come for a reader of committed ones.
    const end = this.#options.onlyCommitted === true ? LAST_STABLE : LATEST
    try {
      // The end is asked for first: a record that comes meanwhile is then found by its time.
      const edges = await topicOffsets(this.#client, topics, start === 'earliest' ? EARLIEST : end)
      const byTime =
        typeof start === 'string'
          ? edges
          : await topicOffsets(this.#client, topics, start.timestamp)
      for (const reading of readings) {
        const found = byTime.get(reading.topic)?.get(reading.partition)
        const offset = found === -1 ? edges.get(reading.topic)?.get(reading.partition) : found
        if (offset !== undefined) reading.place = { offset, leaderEpoch: NO_EPOCH }
      }
    } finally {
      for (const reading of readings) if (reading.place === undefined) reading.isLed = false
    }
    const missed = readings.find(({ place }) => place === undefined)
    if (missed === undefined) return
    throw new KafkaError(errors.OFFSET_NOT_AVAILABLE, `list offsets of ${nameOf(missed)}`)
  }

  async #fetchFrom(to: number, readings: readonly Reading[]): Promise<void> {
    const { fetchMaxWaitMs: maxWaitMs = FETCH_WAIT_MS, onlyCommitted = false } = this.#options
    const { fetchMinBytes: minBytes = 1, fetchMaxBytes: maxBytes = FETCH_BYTES } = this.#options
    const asked = new Map(readings.map((one) => [nameOf(one), { reading: one, from: one.place }]))
    // The broker fills its response in the order of the request, so the order must be kept.
    const topics = runsByTopic(readings).map(([topic, group]) => ({
      topic,
      topicId: group[0]!.leader!.topicId,
      partitions: group.map(({ partition, place, leader }) => ({
        partition,
        // A former leader must not say that the offset is out of range.
        currentLeaderEpoch: leader!.epoch,
        fetchOffset: place!.offset,
        // The leader says whether its log has what was read before (KIP-320). It would call a
        // position with an epoch beyond its own out of range.
        lastFetchedEpoch: place!.leaderEpoch <= leader!.epoch ? place!.leaderEpoch : NO_EPOCH,
        partitionMaxBytes: PARTITION_BYTES,
      })),
    }))
    const limits = { maxWaitMs, minBytes, maxBytes, isolationLevel: onlyCommitted ? 1 : 0 }
    const timeoutMs = this.#client.requestTimeoutMs + maxWaitMs
    const reply = await this.#own
      .link(to)
      .then((link) => {
        if ((link.version(Fetch) ?? 0) < LAST_FETCHED_EPOCH_VERSION) {
          for (const one of topics.flatMap((each) => each.partitions))
            one.lastFetchedEpoch = NO_EPOCH
        }
        const draft = { ...limits, topics, forgottenTopicsData: [] }
        return link.call({ api: Fetch, draft, timeoutMs })
      })
      .catch((error: unknown) => {
        for (const reading of readings) reading.isLed = false
        throw error
      })
    if (reply.errorCode !== errors.NONE) throw new KafkaError(reply.errorCode, 'fetch')
    const problems = new Problems()
    for (const { topic: named, topicId, partitions } of reply.responses) {
      // Up to version 12 a topic is answered by its name, from 13 on by its id.
      const topic = named || (topics.find((each) => each.topicId === topicId)?.topic ?? '')
      for (const answer of partitions) {
        const { reading, from } =
          asked.get(nameOf({ topic, partition: answer.partitionIndex })) ?? {}
        // The partition may have moved, and its new leader may have answered first.
        if (reading === undefined || reading.place !== from || reading.fetched) continue
        if (this.#isCurrent(reading)) this.#answered(reading, answer, problems)
      }
    }
    problems.check()
  }

  #answered(reading: Reading, answer: Answer, problems: Problems): void {
    const { errorCode, records, highWatermark, divergingEpoch } = answer
    if (errorCode === errors.NONE && divergingEpoch.endOffset >= 0) {
      this.#diverged(reading, divergingEpoch, problems)
    } else if (errorCode === errors.NONE) {
      const bytes = records ?? new Uint8Array(0)
      if (bytes.length === 0 && !reading.hasJumped) return
      const aborted = answer.abortedTransactions ?? []
      const found = { partition: reading.partition, bytes, aborted, highWatermark }
      reading.fetched = new Fetched(found, reading.place!, this.#options.codecs)
    } else if (errorCode === errors.OFFSET_OUT_OF_RANGE && this.#reset(reading)) {
      reading.hasJumped = true
    } else {
      reading.isLed = false
      const what = `fetch ${nameOf(reading)}`
      // Java's consumer goes on after this one too, although it is not listed as retriable.
      if (errorCode !== errors.UNKNOWN_SERVER_ERROR) problems.add(errorCode, what)
      else problems.add(errors.LEADER_NOT_AVAILABLE, `${what} (UNKNOWN_SERVER_ERROR)`)
    }
  }

  /** The leader has lost records that were read, and may have others at their offsets. */
  #diverged(reading: Reading, end: Answer['divergingEpoch'], problems: Problems): void {
    const offset = Math.min(end.endOffset, reading.place!.offset)
    if (offset < reading.place!.offset) {
      if (this.#resetOf(reading) === undefined) {
        const what = `fetch ${nameOf(reading)}, which was truncated to offset ${offset}`
        return problems.add(errors.OFFSET_OUT_OF_RANGE, what)
      }
      reading.hasJumped = true
    }
    reading.place = { offset, leaderEpoch: end.epoch }
  }
}

/** The errors of single partitions in one answer. */
class Problems {
  #worst: KafkaError | undefined

  add(errorCode: number, what: string): void {
    if (this.#worst?.isRetriable !== false) this.#worst = readError(errorCode, what)
  }

  check(): void {
    if (this.#worst !== undefined) throw this.#worst
  }
}

/** The leader, or an error code. */
function leaderOf(reading: Reading, topic: TopicMetadata | undefined): Leader | number {
  if (topic !== undefined && topic.errorCode !== errors.NONE) return topic.errorCode
  const found = topic?.partitions.find((each) => each.partitionIndex === reading.partition)
  if (topic === undefined || found === undefined) return errors.UNKNOWN_TOPIC_OR_PARTITION
  const { leaderId: nodeId, leaderEpoch: epoch } = found
  const known = reading.leader
  // The broker that was asked is behind one that was asked before.
  const isStale = known?.topicId === topic.topicId && epoch < known.epoch
  if (nodeId < 0 || isStale) return errors.LEADER_NOT_AVAILABLE
  return { nodeId, epoch, topicId: topic.topicId }
}

function timeOf(start: Reading['start']): string | number {
  return typeof start === 'string' ? start : start.timestamp
}
