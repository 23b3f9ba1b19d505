// The fetch loop below Consumer, `consume` and TopicFollower, like Fetcher and SubscriptionState in
// the Java client. It tracks each partition's leader, position and buffered records, and handles
// retries, offset resets, log truncation and recreated topics. It keeps at most one Fetch in flight
// per leader. While a leader has a backlog, the next Fetch is sent as soon as a response arrives,
// so that the broker works while the owner processes records. Any other request is sent only when
// the owner calls the fetcher.
import { assert } from '../../../base/assert.ts'
import { append } from '../../../base/maps.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/index.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { CompletedFetch, type PollBudget } from './completed-fetch.ts'
import { asError, isRetriableError } from '../errors.ts'
import { FetchLookups, type LookupOptions, type LookupOwner } from './fetch-lookups.ts'
import { type FetchedBatches, sendFetch } from './fetch-request.ts'
import { hasBuffered, hasUnfetched, isAtEnd, isFetchable, moveTo } from './fetch-state.ts'
import { lastFetchedEpochOf, PartitionErrors, statusOf, takeFrom } from './fetch-state.ts'
import type { FetchStatus, PartitionState, Position } from './fetch-state.ts'
import { type OffsetAndMetadata, NO_EPOCH } from '../admin/group-offsets.ts'
import type { Notifier } from '../connection/notifier.ts'
import type { ConsumedRecord } from '../records/record-view.ts'
import type { StartingPoint } from '../admin/topic-offsets.ts'
import { formatTopicPartition, type TopicPartition } from '../topic-partition.ts'

export interface FetcherOptions extends LookupOptions {
  readonly codecs: Codecs
  /** How long the broker may wait for records (fetch.max.wait.ms). Default: 500. */
  readonly fetchMaxWaitMs?: number | undefined
  /** How many bytes the broker waits for before it responds (fetch.min.bytes). Default: 1. */
  readonly fetchMinBytes?: number | undefined
  /**
   * The maximum size of a Fetch response (fetch.max.bytes). No further Fetch is sent to a leader
   * while this much of its data is buffered. Default: 50 MiB.
   */
  readonly fetchMaxBytes?: number | undefined
  /** The same limit for each partition (max.partition.fetch.bytes). Default: 1 MiB. */
  readonly partitionMaxBytes?: number | undefined
  /** The most records that one `step` returns. Default: 4,096. */
  readonly stepRecords?: number
  /** How often metadata is refreshed even though nothing fails (metadata.max.age.ms). */
  readonly metadataMaxAgeMs?: number
  /**
   * For an owner that merges partitions by timestamp, and pauses those that are ahead. It must not
   * mistake a partition that was not fetched for an empty one. `readableEnd` is then Infinity until
   * the next response, which a poll reports even if it has no records. Default: false.
   */
  readonly mergesPartitions?: boolean
}

/** The result of a poll for one partition. */
export interface PolledPartition extends TopicPartition {
  /** The topic id, which changes if the topic is recreated. */
  readonly topicId: string
  /**
   * The records. The list is empty if the position was reset or only moved past transaction markers
   * or aborted records.
   */
  readonly records: readonly ConsumedRecord[]
  /** The position before these records. `nextOffset` is the position after them. */
  readonly fromOffset: number
  readonly nextOffset: number
  readonly highWatermark: number
  /** The last stable offset if only committed records are read, or else the high watermark. */
  readonly readableEnd: number
}

export interface FetcherOwner extends LookupOwner {
  /**
   * The client for Fetch requests: `client`, or a client that shares its metadata. A Fetch that
   * waits for records blocks the requests after it.
   */
  readonly fetching: Client
  /** Notified when records, positions or an error have arrived, or when a retry is due. */
  readonly notifier: Notifier
  /**
   * Returns true if `throwIfFailed` should throw the error, and false if the fetcher should retry.
   * By default, an error is fatal if it is not retriable.
   */
  isFatal?(error: Error, failingMs: number): boolean
}

const FETCH_WAIT_MS = 500
/** The wait of a Fetch that would otherwise delay a merge. */
const MERGE_WAIT_MS = 5
/** While a merge is stuck, that wait grows to this share of the time without progress. */
const STALLED_WAIT_FRACTION = 1 / 8
const FETCH_BYTES = 50 * 1024 * 1024
const PARTITION_BYTES = 1024 * 1024
/**
 * Backpressure: no Fetch is sent to a leader while this many bytes from it are buffered, or while
 * one of its partitions has MAX_BUFFERED_RESPONSES. Paused partitions do not count. The buffer can
 * exceed the limit by one response.
 */
const MAX_BUFFERED_BYTES = 16 * 1024 * 1024
const MAX_BUFFERED_RESPONSES = 2
/** The maximum size of the keys, values and headers that one `step` returns. */
const STEP_BYTES = 8 * 1024 * 1024
/** More records would survive a garbage collection, which then has to copy them. */
const STEP_RECORDS = 4096

export class Fetcher {
  readonly #client: Client
  readonly #options: FetcherOptions
  readonly #owner: FetcherOwner
  /**
   * The partitions, keyed by name. A partition moves to the end after it receives or returns
   * records, so that no partition starves.
   */
  readonly #states = new Map<string, PartitionState>()
  readonly #lookups: FetchLookups
  /** The running jobs: 'leaders', 'committed', 'starts' and, for a Fetch, the leader's node id. */
  readonly #jobs = new Set<string | number>()
  #failure: Error | undefined
  /** The partitions that caused `#failure`. */
  #failedPartitions: readonly PartitionState[] = []
  #leadersAt: number
  /** When `take` last returned something, in monotonic time. */
  #takenAt: number

  constructor(owner: FetcherOwner, options: FetcherOptions) {
    this.#client = owner.client
    this.#owner = owner
    this.#options = options
    this.#lookups = new FetchLookups(owner, options, {
      states: this.#states,
      isCurrent: (state) => this.#isCurrent(state),
      fail: (states, cause) => this.#fail(states, cause),
    })
    this.#leadersAt = this.#takenAt = owner.client.clock.monotonic()
  }

  partitions(): TopicPartition[] {
    return Array.from(this.#states.values(), ({ topic, partition }) => ({ topic, partition }))
  }

  statuses(): FetchStatus[] {
    return Array.from(this.#states.values(), (state) => {
      const { hasLeader, leader, place, start } = state
      const lookup = start === 'committed' ? start : 'starts'
      const job = !hasLeader ? 'leaders' : place === undefined ? lookup : leader!.nodeId
      return statusOf(state, this.#jobs.has(job))
    })
  }

  has(partition: TopicPartition): boolean {
    return this.#states.has(formatTopicPartition(partition))
  }

  /**
   * Adds a partition. Reading starts at the group's committed offset, or at `earlier` if that is
   * further ahead.
   */
  add({ topic, partition }: TopicPartition, earlier?: Position, end = Infinity): void {
    this.#states.set(formatTopicPartition({ topic, partition }), {
      topic,
      partition,
      place: undefined,
      next: undefined,
      end,
      start: 'committed',
      earlier,
      leader: undefined,
      nextAtRestore: undefined,
      hasLeader: false,
      isPaused: false,
      hasJumped: false,
      buffered: [],
      hasDeferredError: false,
      readableEnd: 0,
      isEndUnknown: this.#options.mergesPartitions === true,
      backoff: undefined,
      error: undefined,
      responses: 0,
      highWatermark: 0,
      isWaiting: false,
    })
  }

  /** Adds or replaces a partition that is read from `offset` up to, but not including, `end`. */
  addAt(partition: TopicPartition, offset: number, end = Infinity): void {
    this.add(partition, undefined, end)
    moveTo(this.#stateOf(partition), { offset, leaderEpoch: NO_EPOCH })
  }

  remove(partition: TopicPartition): void {
    this.#dropFailureOf(this.#states.get(formatTopicPartition(partition)))
    this.#states.delete(formatTopicPartition(partition))
    if (!this.#some(({ topic }) => topic === partition.topic)) this.#lookups.forget(partition.topic)
  }

  /**
   * Removes all partitions, and ignores responses in flight. `throwIfFailed` then throws any
   * `failure`.
   */
  clear(failure?: Error): void {
    this.#failure ??= failure
    this.#states.clear()
  }

  /** Returns the partition's position, or undefined while it is being looked up. */
  offsetAndEpochOf(partition: TopicPartition): OffsetAndMetadata | undefined {
    return this.#stateOf(partition).place
  }

  /**
   * Returns the position with its topic id. While the committed offset is being looked up, returns
   * the position from the earlier assignment.
   */
  position(partition: TopicPartition): Position | undefined {
    const { place, leader, start, earlier } = this.#stateOf(partition)
    if (place !== undefined) return { offset: place.offset, topicId: leader?.topicId }
    return start === 'committed' ? earlier : undefined
  }

  seek(partition: TopicPartition, to: number | StartingPoint): void {
    const state = this.#stateOf(partition)
    if (to === state.place?.offset) return
    this.#dropFailureOf(state)
    const fresh = { ...state, isWaiting: false }
    if (typeof to !== 'number') fresh.start = to
    moveTo(fresh, typeof to === 'number' ? { offset: to, leaderEpoch: NO_EPOCH } : undefined)
    this.#states.set(formatTopicPartition(partition), fresh)
  }

  pause(partition: TopicPartition, isPaused: boolean): void {
    this.#stateOf(partition).isPaused = isPaused
  }

  #stateOf(partition: TopicPartition): PartitionState {
    const state = this.#states.get(formatTopicPartition(partition))
    if (state !== undefined) return state
    throw new RangeError(`${formatTopicPartition(partition)} is not assigned to this consumer`)
  }

  #isCurrent(state: PartitionState): boolean {
    return this.#states.get(formatTopicPartition(state)) === state
  }

  #some(matches: (state: PartitionState) => boolean): boolean {
    for (const state of this.#states.values()) if (matches(state)) return true
    return false
  }

  #moveToBack(state: PartitionState): void {
    const name = formatTopicPartition(state)
    this.#states.delete(name)
    this.#states.set(name, state)
  }

  /** Discards the pending error of an abandoned position. Other partitions will fail again. */
  #dropFailureOf(state: PartitionState | undefined): void {
    if (state !== undefined && this.#failedPartitions.includes(state)) this.#failure = undefined
  }

  /** Throws the pending fatal error, if there is one, and clears it. */
  throwIfFailed(): void {
    const failure = this.#failure
    this.#failure = undefined
    this.#failedPartitions = []
    if (failure !== undefined) throw failure
  }

  /**
   * Returns true if a partition that is not paused has records that are buffered or are known to be
   * on its leader. Returns false while an error is pending.
   */
  hasBacklog(): boolean {
    if (this.#failure !== undefined) return false
    return this.#some((one) => !one.isPaused && (hasBuffered(one) || hasUnfetched(one)))
  }

  /** Returns the `readableEnd` of the partition's latest Fetch response, or 0 if there is none. */
  readableEnd(partition: TopicPartition): number {
    const state = this.#states.get(formatTopicPartition(partition))
    return state?.isEndUnknown === true ? Infinity : (state?.readableEnd ?? 0)
  }

  /** Returns true if a partition has failed since its last successful Fetch. */
  isFailing(): boolean {
    return this.#some((one) => one.backoff !== undefined && !isAtEnd(one))
  }

  /** Returns true if the position of every partition has reached its `end`. */
  isAtEnd(): boolean {
    return !this.#some((one) => !isAtEnd(one))
  }

  /**
   * Returns the buffered records of one leader, for a loop that alternates `step` and `ready`. A
   * large compressed batch takes several steps.
   */
  step(asViews = false): PolledPartition[] {
    const first = [...this.#states.values()].find(hasBuffered)
    const budget = {
      records: this.#options.stepRecords ?? STEP_RECORDS,
      bytes: STEP_BYTES,
      isEmpty: true,
      isStepwise: true,
      asViews,
    }
    const polled = first === undefined ? [] : this.take(budget, first.leader!.nodeId)
    // A Fetch that waits for records would block the owner's own requests on a shared client.
    this.#fetch('backlog')
    return polled
  }

  /** Sends the requests that are due, and resolves when the next `step` may make progress. */
  ready(signal?: AbortSignal): Promise<void> {
    const isOver = this.#failure !== undefined || (this.#states.size > 0 && this.isAtEnd())
    if (!isOver && signal?.aborted !== true) {
      this.startLookups()
      this.fetch()
    }
    if (this.#some(hasBuffered)) return this.#client.yieldToEventLoop()
    return isOver ? Promise.resolve() : this.#owner.notifier.wait(Infinity, signal)
  }

  /** Returns buffered records, of all leaders by default, and advances the positions. */
  take(room: PollBudget, leaderId?: number): PolledPartition[] {
    const polled: PolledPartition[] = []
    for (const state of [...this.#states.values()].filter(hasBuffered)) {
      if (!room.isEmpty && (room.records <= 0 || room.bytes <= 0)) break
      if (state.isPaused || (leaderId !== undefined && leaderId !== state.leader!.nodeId)) continue
      const one = this.#poll(state, room)
      if (one !== undefined) polled.push(one)
    }
    if (polled.length > 0) this.#takenAt = this.#client.clock.monotonic()
    return polled
  }

  /** Like `take` for one partition, in a time that does not depend on the number of the others. */
  takeOf(partition: TopicPartition, room: PollBudget): PolledPartition | undefined {
    const state = this.#stateOf(partition)
    return hasBuffered(state) ? this.#poll(state, room, true) : undefined
  }

  #poll(state: PartitionState, room: PollBudget, isAlone = false): PolledPartition | undefined {
    const { topic, partition, leader, hasJumped, readableEnd } = state
    const fromOffset = state.place!.offset
    const records: ConsumedRecord[] = []
    const { highWatermark } = state.buffered.at(-1)!
    const [response] = state.buffered
    this.#takeFromPartition(state, room, records)
    const nextOffset = state.place!.offset
    if (nextOffset === fromOffset && !hasJumped) return undefined
    state.hasJumped = false
    // The next step continues this response, so that the order does not depend on its limits.
    const takesTurns = room.isStepwise !== true && !isAlone
    if (takesTurns || state.buffered[0] !== response) this.#moveToBack(state)
    const { topicId } = leader!
    return {
      topic,
      topicId,
      partition,
      records,
      fromOffset,
      nextOffset,
      highWatermark,
      readableEnd,
    }
  }

  #takeFromPartition(state: PartitionState, room: PollBudget, records: ConsumedRecord[]): void {
    for (let fetched = state.buffered[0]; fetched !== undefined; fetched = state.buffered[0]) {
      try {
        takeFrom(state, fetched, room, records)
      } catch (error) {
        moveTo(state, state.place)
        return this.#fail([state], error)
      }
      if (!fetched.isDrained) return
      state.buffered.shift()
      // Records that can be fetched but never decoded remain a failure, so only now is it over.
      state.backoff = undefined
    }
  }

  /** Starts looking up any leaders and positions that are unknown. */
  startLookups(): void {
    const all = [...this.#states.values()].filter((one) => !one.isWaiting && !isAtEnd(one))
    const now = this.#client.clock.monotonic()
    const isOld = now - this.#leadersAt > (this.#options.metadataMaxAgeMs ?? Infinity)
    const leaderless = isOld ? all : all.filter(({ hasLeader }) => !hasLeader)
    this.#startJob('leaders', leaderless, () => {
      if (isOld) this.#leadersAt = now
      if (isOld) this.#client.rotateBroker()
      return this.#lookups.findLeaders(leaderless)
    })
    const unplaced = all.filter(({ place }) => place === undefined)
    // An earlier position can be validated only after the topic's current id is known.
    const committed = unplaced.filter(
      ({ start, earlier, hasLeader }) =>
        start === 'committed' && (hasLeader || earlier === undefined),
    )
    this.#startJob('committed', committed, () => this.#lookups.findCommitted(committed))
    const others = unplaced.filter(({ start, hasLeader }) => start !== 'committed' && hasLeader)
    this.#startJob('starts', others, () => this.#lookups.findStartOffsets(others))
  }

  /** Applies metadata that the owner has fetched. Stale metadata is ignored. */
  setMetadata(topics: readonly TopicMetadata[]): void {
    this.#lookups.setMetadata(topics)
  }

  /** Sends a Fetch to each leader whose buffer is empty, or has room for a known backlog. */
  fetch(): void {
    this.#fetch('all')
  }

  /**
   * A Fetch always covers all of a leader's partitions. If it covered only the idle ones, it would
   * wait for them while the busy partitions run out of records.
   */
  #fetch(scope: 'all' | 'backlog'): void {
    const byLeader = new Map<number, PartitionState[]>()
    for (const state of this.#states.values()) {
      if (state.leader === undefined) continue
      const { nodeId } = state.leader
      if (this.#jobs.has(nodeId)) continue
      if (state.isPaused) {
        state.isEndUnknown = this.#options.mergesPartitions === true
        continue
      }
      append(byLeader, nodeId, state)
    }
    for (const [nodeId, states] of byLeader) {
      const isDue = (scope === 'all' && !states.some(hasBuffered)) || this.#mayPrefetch(states)
      if (!isDue) continue
      // The other partitions need no Fetch now, but their buffered records count towards the limit.
      const fetchable = states.filter(isFetchable)
      this.#startJob(nodeId, fetchable, () => this.#fetchFrom(nodeId, fetchable))
    }
  }

  #mayPrefetch(states: readonly PartitionState[]): boolean {
    let room = Math.min(this.#options.fetchMaxBytes ?? FETCH_BYTES, MAX_BUFFERED_BYTES)
    for (const { buffered, hasDeferredError } of states) {
      if (buffered.length >= (hasDeferredError ? 1 : MAX_BUFFERED_RESPONSES)) return false
      for (const { sizeInBytes } of buffered) room -= sizeInBytes
    }
    if (room <= 0 || this.#failure !== undefined) return false
    return states.some((one) => isFetchable(one) && hasUnfetched(one))
  }

  /** Starts the job unless it has no partitions or is already running. */
  #startJob(
    name: string | number,
    states: readonly PartitionState[],
    work: () => Promise<void>,
  ): void {
    if (states.length === 0 || this.#jobs.has(name)) return
    this.#jobs.add(name)
    const end = (): void => {
      const { notifier } = this.#owner
      this.#jobs.delete(name)
      if (typeof name === 'number' && states.some(hasBuffered)) this.#fetch('backlog')
      // Requests are written at the end of the tick. If the owner woke up before that, it would
      // process the records before the next Fetch is sent.
      if (this.#jobs.has(name)) this.#client.clock.endOfTurn(() => notifier.notify())
      else notifier.notify()
    }
    void work()
      .catch((error: unknown) => this.#fail(states, error))
      .then(end)
  }

  /**
   * Keeps a fatal error for `throwIfFailed`, or else delays the next attempt for these partitions.
   */
  #fail(failed: readonly PartitionState[], cause: unknown): void {
    const states = failed.filter((one) => this.#isCurrent(one))
    if (states.length === 0) return
    const error = asError(cause)
    const backoff =
      states.find((one) => one.backoff)?.backoff ??
      this.#client.backoff(this.#options.onRetriableError)
    if (this.#owner.isFatal?.(error, backoff.failingMs) ?? !isRetriableError(error)) {
      if (this.#failure === undefined) [this.#failure, this.#failedPartitions] = [error, states]
      return
    }
    if (states.every(({ isWaiting }) => isWaiting)) return
    for (const state of states) {
      state.backoff = backoff
      state.error = error
      state.isWaiting = true
    }
    const { clock } = this.#client
    clock.at(clock.monotonic() + backoff.failed(error), () => {
      for (const state of states) state.isWaiting = false
      this.#owner.notifier.notify()
    })
  }

  async #fetchFrom(to: number, states: readonly PartitionState[]): Promise<void> {
    const requested = new Map(
      states.map((one) => [formatTopicPartition(one), { state: one, from: one.next }]),
    )
    // While the Fetch is in flight, a partition may move to another leader or position.
    const isUnchanged = (state: PartitionState): boolean =>
      this.#isCurrent(state) &&
      state.leader!.nodeId === to &&
      state.next === requested.get(formatTopicPartition(state))!.from
    const response = await this.#send(to, states).catch((error: unknown) => {
      const failed = states.filter(isUnchanged)
      for (const state of failed) state.hasLeader = false
      this.#fail(failed, error)
      return undefined
    })
    const failures = new PartitionErrors()
    for (const result of response?.partitions ?? []) {
      const state = requested.get(formatTopicPartition(result))?.state
      if (state !== undefined && isUnchanged(state)) this.#handle(state, result, failures)
    }
    this.#fail(failures.states, failures.worst)
  }

  #maxWaitMs(to: number, states: readonly PartitionState[]): number {
    const { fetchMaxWaitMs = FETCH_WAIT_MS } = this.#options
    if (states.some(({ isEndUnknown }) => isEndUnknown)) return MERGE_WAIT_MS
    // A paused partition counts too, because it cannot be fetched until this request returns.
    const isUrgent = this.#some(
      (one) => one.isEndUnknown && one.hasLeader && one.leader!.nodeId === to,
    )
    if (!isUrgent) return fetchMaxWaitMs
    const stuckMs = this.#client.clock.monotonic() - this.#takenAt
    return Math.max(
      MERGE_WAIT_MS,
      Math.min(fetchMaxWaitMs, Math.floor(stuckMs * STALLED_WAIT_FRACTION)),
    )
  }

  #send(to: number, states: readonly PartitionState[]): ReturnType<typeof sendFetch> {
    const { onlyCommitted: committed = false } = this.#options
    const maxWaitMs = this.#maxWaitMs(to, states)
    const { fetchMinBytes: minBytes = 1, fetchMaxBytes: maxBytes = FETCH_BYTES } = this.#options
    const { partitionMaxBytes = PARTITION_BYTES } = this.#options
    const wanted = states.map((state) => ({
      topic: state.topic,
      topicId: state.leader!.topicId,
      partition: state.partition,
      offset: state.next!.offset,
      leaderEpoch: state.leader!.epoch,
      lastFetchedEpoch: lastFetchedEpochOf(state),
    }))
    const limits = { maxWaitMs, minBytes, maxBytes, partitionMaxBytes, committed }
    return sendFetch(this.#owner.fetching, to, wanted, limits)
  }

  #handle(state: PartitionState, response: FetchedBatches, failures: PartitionErrors): void {
    const { errorCode } = response
    const what = `Failed to fetch ${formatTopicPartition(state)}`
    state.hasDeferredError = errorCode !== errors.NONE && hasBuffered(state)
    // The buffered records come first. The Fetch that follows them gets the error again.
    if (state.hasDeferredError) return
    if (errorCode === errors.NONE && response.divergingEpoch.endOffset < 0) {
      if (this.#buffer(state, response)) return
      // A new leader is still catching up, or the log was truncated and may never reach the offset
      // at which reading should stop.
      const why = `${what}, which ends at offset ${response.highWatermark} instead of ${state.end}`
      if (!hasBuffered(state)) failures.add(state, errors.OFFSET_NOT_AVAILABLE, why)
    } else if (hasBuffered(state)) {
      // The log was truncated, perhaps within the buffered records, so they are fetched again.
      moveTo(state, state.place)
    } else if (errorCode === errors.NONE) {
      this.#handleTruncation(state, response.divergingEpoch, failures)
    } else if (errorCode === errors.OFFSET_OUT_OF_RANGE && this.#lookups.reset(state)) {
      state.hasJumped = true
    } else {
      state.hasLeader = false
      // Java's consumer also retries after UNKNOWN_SERVER_ERROR, although it is not marked as
      // retriable.
      if (errorCode !== errors.UNKNOWN_SERVER_ERROR) failures.add(state, errorCode, what)
      else failures.add(state, errors.LEADER_NOT_AVAILABLE, `${what} (UNKNOWN_SERVER_ERROR)`)
    }
  }

  /** Buffers the fetched records. Returns false if the log ends before the partition's `end`. */
  #buffer(state: PartitionState, response: FetchedBatches): boolean {
    const { partition, end } = state
    const { bytes, aborted, highWatermark } = response
    state.readableEnd = this.#options.onlyCommitted ? response.lastStableOffset : highWatermark
    state.highWatermark = highWatermark
    state.responses++
    state.error = undefined
    state.hasJumped ||= state.isEndUnknown
    state.isEndUnknown = false
    if (bytes.length === 0) {
      if (highWatermark < end && end < Infinity) return false
      state.backoff = undefined
      if (!state.hasJumped || hasBuffered(state)) return true
    }
    const found = { partition, bytes, aborted, highWatermark, end }
    const fetched = new CompletedFetch(found, state.next!, this.#options.codecs)
    const last = state.buffered.at(-1)
    assert(last === undefined || last.next === state.next, 'A Fetch must continue the buffered one')
    state.buffered.push(fetched)
    // A partition that got only a part of its next batch keeps its place in the next Fetch.
    if (fetched.next !== state.next) this.#moveToBack(state)
    state.next = fetched.next
    return true
  }

  /**
   * Handles log truncation. The leader has lost records that were already read, and may have
   * different records at those offsets.
   */
  #handleTruncation(
    state: PartitionState,
    end: FetchedBatches['divergingEpoch'],
    failures: PartitionErrors,
  ): void {
    const offset = Math.min(end.endOffset, state.place!.offset)
    if (offset < state.place!.offset) {
      if (this.#lookups.resetOf(state) === undefined) {
        const what =
          `Failed to fetch ${formatTopicPartition(state)}: its log was truncated to offset ${offset}, which ` +
          "is before the consumer's position"
        return failures.add(state, errors.OFFSET_OUT_OF_RANGE, what)
      }
      state.hasJumped = true
    }
    moveTo(state, { offset, leaderEpoch: end.epoch })
  }
}
