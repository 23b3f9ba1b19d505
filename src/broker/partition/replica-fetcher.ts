// The fetches of one broker from one leader, for all partitions that it follows there: appends what
// the leader sends, cuts off what the leader does not have, and starts over where the leader's log
// begins later. One request at a time, for everything. The offset asked for tells the leader what
// this replica has, so records that flush.messages wants on the disk are synced before.
import { minOf } from '../../../base/arrays.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { BatchView, nextBatch } from '../../../protocol/records/batch.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Truncated } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { Link } from '../../net/link.ts'
import type { ReplicationThrottle } from '../quotas/replication-throttle.ts'
import type { Partition } from './partition.ts'

type Answer = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

export interface FetcherOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly nodeId: number
  brokerEpoch(): number
  /** replica.fetch.wait.max.ms, .min.bytes, .response.max.bytes, .max.bytes, .backoff.ms */
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  readonly partitionMaxBytes: number
  readonly backoffMs: number
  readonly throttle: ReplicationThrottle
  /** The partition took records: they are written at the end of the turn. */
  took(partition: Partition): void
  /** Removes records from `offset` on, or all, in the background. The partition is no follower
   * until that is done. */
  truncate(partition: Partition, offset: number, removed?: Truncated): void
  note(line: string): void
}

interface Followed {
  /** It had all that was committed when the leader last answered. */
  isLevel: boolean
  /** Not asked for before this time: the leader did not know it, or refused. */
  notBefore: number
  /** Between that refusal and the next request. */
  waitMs: number
}

/** After an election the leader may hear of it later than its followers, by milliseconds. The wait
 * doubles with each refusal, up to replica.fetch.backoff.ms. */
const FIRST_WAIT_MS = 20

/** A disk that syncs more slowly holds up its own partitions only. */
const MOST_SYNC_WAIT_MS = 20

/** ListOffsets: the first offset that the leader still has, and the end of its log. */
const EARLIEST = -2
const LATEST = -1

const batch = new BatchView(new Uint8Array(0))

export class ReplicaFetcher {
  /** Fetch requests that were sent. */
  fetches = 0
  readonly #options: FetcherOptions
  readonly #link: Link
  /** By partition, not by name: a deleted topic's name may be used again at once. */
  readonly #followed = new Map<Partition, Followed>()
  #state: 'idle' | 'asking' | 'stopped' = 'idle'
  /** Partitions were added since the last request. */
  #hasNew = false
  /** The next request waits for their syncs. */
  #syncing: readonly Partition[] = []
  /** Monotonic time until which it does. */
  #syncsUntil = -Infinity
  /** Before the leader is asked again after it did not answer. */
  #waitMs = FIRST_WAIT_MS
  #retry: Deadline | undefined

  constructor(options: FetcherOptions, link: Link) {
    this.#options = options
    this.#link = link
  }

  get isEmpty(): boolean {
    return this.#followed.size === 0
  }

  add(partition: Partition): void {
    this.#followed.set(partition, { isLevel: false, notBefore: 0, waitMs: FIRST_WAIT_MS })
    // A power loss may have taken records from the middle of the log. The leader has them, and this
    // broker left the ISR when it registered.
    const { gapFrom, logStartOffset } = partition.log
    if (gapFrom < Infinity) this.#options.truncate(partition, Math.max(gapFrom, logStartOffset))
    if (this.#hasNew) return
    this.#hasNew = true
    // Many come in one turn.
    this.#options.clock.endOfTurn(() => this.#askForNew())
  }

  /** Writes with acks=all wait for the new partitions, and the leader may hold the last request for
   * replica.fetch.wait.max.ms: a new connection does not wait for the answer. */
  #askForNew(): void {
    if (!this.#hasNew || this.#state === 'stopped') return
    if (this.#state === 'asking' && this.#retry === undefined) this.#link.close(false)
    else this.#next()
  }

  remove(partition: Partition): void {
    this.#followed.delete(partition)
  }

  /** Syncs may have come to their end. */
  endTurn(): void {
    if (this.#syncing.length === 0) return
    this.#syncing = this.#syncing.filter(isSyncing)
    if (this.#syncing.length === 0) this.#next()
  }

  stop(): void {
    this.#state = 'stopped'
    this.#syncing = []
    this.#link.close()
  }

  #ask(): void {
    if (this.#state !== 'idle') return
    this.#syncing = []
    const now = this.#options.clock.monotonic()
    const followed = [...this.#followed]
    const { throttle } = this.#options
    const isOver = throttle.isSet() && throttle.isExceeded()
    const due = followed.filter(([partition, { notBefore, isLevel }]) => {
      if (notBefore > now || partition.state !== 'follower') return false
      return !isOver || isLevel || !throttle.names(partition)
    })
    if (due.length === 0) {
      const next = minOf(followed.map(([, { notBefore }]) => notBefore))
      if (next < Infinity) this.#later(Math.max(next - now, FIRST_WAIT_MS))
      return
    }
    // An offset that is asked for says that everything below it is in the file.
    for (const [{ log }] of due) log.flushWrites()
    const partitions = due.map(([partition]) => partition).filter((one) => !isSyncing(one))
    const isSyncingSome = partitions.length < due.length
    if (isSyncingSome && (partitions.length === 0 || now < this.#syncsUntil)) {
      this.#syncing = due.map(([partition]) => partition).filter(isSyncing)
      this.#later(Math.max(this.#syncsUntil - now, FIRST_WAIT_MS))
      return
    }
    this.#state = 'asking'
    this.#hasNew = false
    const { nodeId, minBytes, maxBytes } = this.#options
    // The leader may hold this request, and these partitions wait for the next one.
    const isBusy = followed.some(([one]) => one.state === 'truncating' || isSyncing(one))
    const maxWaitMs = Math.min(this.#options.maxWaitMs, isBusy ? FIRST_WAIT_MS : Infinity)
    const draft = () => ({
      replicaState: { replicaId: nodeId, replicaEpoch: this.#options.brokerEpoch() },
      maxWaitMs,
      minBytes,
      maxBytes,
      topics: this.#topicsOf(partitions),
      forgottenTopicsData: [],
    })
    const asked = new Map(partitions.map((one) => [`${one.topicId} ${one.index}`, one]))
    const epochs = new Map(partitions.map((one) => [one, one.leaderEpoch]))
    this.fetches++
    // The reply's bytes are borrowed: the logs copy the batches before the callback returns.
    this.#link.call({ api: Fetch, draft }, (result) => {
      if (this.#state === 'stopped') return
      if (!('reply' in result)) return this.#hasNew ? this.#next() : this.#failed()
      for (const { topicId, partitions: answers } of result.reply.responses) {
        for (const answer of answers) {
          const partition = asked.get(`${topicId} ${answer.partitionIndex}`)
          if (partition === undefined || !this.#isStill(partition, epochs)) continue
          this.#take(partition, answer)
        }
      }
      if (result.reply.errorCode !== errors.NONE) return this.#failed()
      this.#waitMs = FIRST_WAIT_MS
      const { clock } = this.#options
      this.#syncsUntil = clock.monotonic() + MOST_SYNC_WAIT_MS
      // The next request says that what came is written, so it waits for the end of the turn.
      clock.endOfTurn(() => this.#next())
    })
  }

  #topicsOf(partitions: readonly Partition[]) {
    const byTopic = new Map<string, Partition[]>()
    for (const partition of partitions) {
      const known = byTopic.get(partition.topicId)
      if (known === undefined) byTopic.set(partition.topicId, [partition])
      else known.push(partition)
    }
    return [...byTopic].map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map(({ index, log, leaderEpoch }) => ({
        partition: index,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: log.logEndOffset,
        lastFetchedEpoch: log.leaderEpochs.latest()?.epoch ?? -1,
        logStartOffset: log.logStartOffset,
        partitionMaxBytes: this.#options.partitionMaxBytes,
      })),
    }))
  }

  /** Neither the leader nor the log is another one than when the request was written. */
  #isStill(partition: Partition, epochs: ReadonlyMap<Partition, number>): boolean {
    return (
      this.#followed.has(partition) &&
      partition.state === 'follower' &&
      partition.leaderEpoch === epochs.get(partition)
    )
  }

  #take(partition: Partition, answer: Answer): void {
    const { errorCode, divergingEpoch } = answer
    try {
      if (errorCode === errors.OFFSET_OUT_OF_RANGE) this.#findRange(partition)
      else if (errorCode !== errors.NONE) this.#refused(partition, errorCode)
      else if (divergingEpoch.epoch >= 0) this.#cut(partition, divergingEpoch)
      else this.#append(partition, answer)
    } catch (error) {
      if (!(error instanceof LogFailure)) throw error
      partition.fence()
    }
  }

  #append(partition: Partition, answer: Answer): void {
    const { log } = partition
    const bytes = answer.records ?? EMPTY
    const end = wholeBatches(bytes)
    if (end < 0) {
      this.#options.note(`${partition.name}: the leader sent a damaged batch; it is fetched again`)
      return this.#delay(partition)
    }
    const isBehind = end > 0 && batch.at(bytes, 0).baseOffset < log.logEndOffset
    const isEmpty = log.logStartOffset === log.logEndOffset
    if (isBehind && !isEmpty) return this.#delay(partition)
    if (isBehind) {
      // The leader's first batch begins before its start offset, which this empty log took over.
      const failure = log.truncateFullyAndStartAt(batch.baseOffset)
      if (failure !== undefined) throw failure
    }
    partition.replicate(bytes.subarray(0, end), answer)
    this.#options.took(partition)
    const { throttle } = this.#options
    if (throttle.isSet() && throttle.names(partition)) throttle.record(end)
    const start = Math.min(answer.logStartOffset, log.writtenEndOffset)
    if (start > log.logStartOffset) log.moveStartTo(start)
    const followed = this.#followed.get(partition)
    if (followed === undefined) return
    followed.waitMs = FIRST_WAIT_MS
    followed.isLevel = log.logEndOffset >= answer.highWatermark
  }

  #cut(partition: Partition, diverging: { readonly epoch: number; readonly endOffset: number }) {
    const { log } = partition
    const own = log.endOffsetForEpoch(diverging.epoch)
    const offset = Math.min(own?.endOffset ?? log.logEndOffset, diverging.endOffset)
    this.#options.truncate(partition, offset)
  }

  /** The leader's log begins behind the end of this one, or ends before it. */
  #findRange(partition: Partition): void {
    this.#delay(partition)
    const { leaderEpoch } = partition
    const offsetAt = (timestamp: number, found: (offset: number) => void): void => {
      const asked = { partitionIndex: partition.index, currentLeaderEpoch: leaderEpoch, timestamp }
      const draft = () => ({
        replicaId: this.#options.nodeId,
        isolationLevel: 0,
        topics: [{ name: partition.topic, partitions: [asked] }],
      })
      this.#link.call({ api: ListOffsets, draft }, (result) => {
        const answer = 'reply' in result ? result.reply.topics[0]?.partitions[0] : undefined
        const isStill = partition.state === 'follower' && partition.leaderEpoch === leaderEpoch
        if (answer?.errorCode === errors.NONE && isStill) found(answer.offset)
      })
    }
    offsetAt(LATEST, (end) => {
      const { log } = partition
      if (end < log.logEndOffset) this.#options.truncate(partition, end)
      else {
        offsetAt(EARLIEST, (start) => {
          if (start > log.logEndOffset) this.#options.truncate(partition, start, 'all')
        })
      }
    })
  }

  #refused(partition: Partition, errorCode: number): void {
    // Metadata is on its way, here or there: the next epoch brings the partition back.
    const isUsual =
      errorCode === errors.NOT_LEADER_OR_FOLLOWER ||
      errorCode === errors.UNKNOWN_LEADER_EPOCH ||
      errorCode === errors.FENCED_LEADER_EPOCH ||
      errorCode === errors.UNKNOWN_TOPIC_ID
    if (!isUsual) {
      this.#options.note(`${partition.name}: its leader refuses fetches: ${errorName(errorCode)}`)
    }
    this.#delay(partition)
  }

  #delay(partition: Partition): void {
    const followed = this.#followed.get(partition)
    const { clock, backoffMs } = this.#options
    if (followed === undefined) return
    followed.notBefore = clock.monotonic() + followed.waitMs
    followed.waitMs = Math.min(followed.waitMs * 2, backoffMs)
  }

  /** The leader did not answer. */
  #failed(): void {
    const waitMs = this.#waitMs
    this.#waitMs = Math.min(waitMs * 2, this.#options.backoffMs)
    this.#later(waitMs)
  }

  #later(waitMs: number): void {
    this.#state = 'asking'
    const { clock, deadlines } = this.#options
    this.#retry = deadlines.set(clock.monotonic() + waitMs, () => this.#next())
  }

  #next(): void {
    if (this.#retry !== undefined) this.#options.deadlines.cancel(this.#retry)
    this.#retry = undefined
    if (this.#state === 'stopped') return
    this.#state = 'idle'
    this.#ask()
  }
}

const EMPTY = Buffer.alloc(0)

/** flush.messages wants records on the disk that are not there yet. */
function isSyncing({ state, log }: Partition): boolean {
  const isOpen = state === 'follower' && log.state === 'open'
  return isOpen && log.promisedEndOffset < log.logEndOffset
}

/** Where the whole batches in `bytes` end; the last one may be cut off. -1 when one is damaged. */
function wholeBatches(bytes: Uint8Array): number {
  let at = 0
  while (at < bytes.length) {
    const size = nextBatch(bytes, at, bytes.length)
    if (size === 0) return at
    if (!batch.at(bytes, at).verifyCrc()) return -1
    at += size
  }
  return at
}
