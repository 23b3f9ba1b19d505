// Fetches all partitions that one source broker leads. The loop sends one request at a time, after
// the records of the previous response are written. It ends when the broker leads no partition that
// is still being copied, or when the mirror stops.
import type { Clock } from '../../../base/clock.ts'
import { errors } from '../../../protocol/errors.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { MirroredLog } from '../../broker/embedded/mirror-target.ts'
import { EARLIEST, LATEST } from '../../client/readers/consume.ts'
import { isRetriableError } from '../../client/errors.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import type { PartitionCopy } from './partition-copy.ts'
import type { Source } from './source.ts'

export interface LeaderLoopOptions {
  readonly clock: Clock
  /** A source client with its own connections. */
  readonly source: Source
  readonly leaderId: number
  /**
   * The maximum age of records to copy, or Infinity for no limit. It does not apply to compact-only
   * topics.
   */
  readonly maxAgeMs: number
  /** Rejects if `clusterId` is not the ID of the source cluster. */
  readonly confirm: (clusterId: string) => Promise<void>
  /**
   * Returns the partitions that this broker leads and that are still being copied, or an empty list
   * when the mirror is stopping.
   */
  readonly copies: () => readonly PartitionCopy[]
  /** Waits for `ms`, or until the mirror stops. */
  readonly sleep: (ms: number) => Promise<void>
  /**
   * Called after each round of requests. The argument is true after a retriable error, which may
   * mean that leaders have changed.
   */
  readonly onRoundComplete: (needsMetadata: boolean) => void
}

const RETRY_MS = 250
const PERMANENT_ERROR_RETRY_MS = 10_000
/** How often to look up the first offset within the age limit. */
const AGE_CHECK_MS = 60_000

export class LeaderLoop {
  readonly #options: LeaderLoopOptions
  /**
   * For each partition, the value of `#count` when it last received a batch. Recently served
   * partitions go last in the next request, so that no partition starves.
   */
  readonly #lastServed = new WeakMap<PartitionCopy, number>()
  #count = 0

  constructor(options: LeaderLoopOptions) {
    this.#options = options
  }

  /** Runs the loop. Rejects on an error that is not retriable. */
  async run(): Promise<void> {
    const { clock, copies, sleep, maxAgeMs } = this.#options
    let agedAt = clock.monotonic()
    for (let all = copies(); all.length > 0; all = copies()) {
      const now = clock.monotonic()
      if (maxAgeMs < Infinity && now - agedAt >= AGE_CHECK_MS) {
        agedAt = now
        for (const copy of all) if (copy.topic.isLimited) copy.invalidatePosition()
      }
      const due = all.filter(({ isBusy, notBefore }) => !isBusy && notBefore <= now)
      if (due.length === 0) await sleep(RETRY_MS)
      else await this.#runRound(due)
    }
  }

  async #runRound(due: readonly PartitionCopy[]): Promise<void> {
    const { clock, onRoundComplete } = this.#options
    for (const copy of due) copy.isBusy = true
    try {
      await this.#place(due.filter(({ needsPlace }) => needsPlace))
      await this.#fetch(due.filter(({ needsPlace }) => !needsPlace))
    } catch (error) {
      if (!isRetriableError(error)) throw error
      for (const copy of due) copy.failed({ text: error.message, isPermanent: false })
    } finally {
      for (const copy of due) copy.isBusy = false
    }
    const unplaced = due.filter(({ needsPlace }) => needsPlace)
    for (const copy of unplaced) {
      const waitMs = copy.problem?.isPermanent === true ? PERMANENT_ERROR_RETRY_MS : RETRY_MS
      copy.notBefore = clock.monotonic() + waitMs
    }
    onRoundComplete(unplaced.some(({ problem }) => problem?.isPermanent === false))
  }

  async #place(copies: readonly PartitionCopy[]): Promise<void> {
    if (copies.length === 0) return
    const { clock, source, leaderId, maxAgeMs, confirm } = this.#options
    const send = (of: readonly PartitionCopy[], timestamp: number) => {
      return source.offsets(
        leaderId,
        of.map((copy) => copy.toSourcePartition()),
        timestamp,
      )
    }
    // Get the end offset first. If the search by timestamp then finds nothing, all records before
    // that offset are known to be too old.
    const ends = await send(copies, LATEST)
    const starts = await send(copies, EARLIEST)
    const aging = maxAgeMs < Infinity ? copies.filter(({ topic }) => topic.isLimited) : []
    const young = await send(aging, Math.max(0, clock.now() - maxAgeMs))
    // Verify the cluster ID, because these requests identify topics only by name. Offsets from a
    // different cluster could truncate the local log.
    await confirm(await source.clusterId(leaderId))
    await withLogs(copies, async (copy, log) => {
      const end = ends.get(copy.name)
      const start = starts.get(copy.name)
      const first = young.get(copy.name) ?? start
      if (end === undefined || start === undefined || first === undefined) {
        return copy.handleErrorCode(errors.UNKNOWN_TOPIC_OR_PARTITION)
      }
      const failure = [end, start, first].find(({ errorCode }) => errorCode !== errors.NONE)
      if (failure !== undefined) return copy.handleErrorCode(failure.errorCode)
      const firstWithinMaxAge = first.offset < 0 ? end.offset : first.offset
      const range = {
        start: start.offset,
        end: Math.max(start.offset, end.offset),
        firstWithinMaxAge,
      }
      await copy.place(log, range)
    })
  }

  async #fetch(copies: readonly PartitionCopy[]): Promise<void> {
    const { clock, source, leaderId, sleep } = this.#options
    const rank = (copy: PartitionCopy): number => this.#lastServed.get(copy) ?? 0
    const wanted = copies
      .toSorted((one, other) => rank(one) - rank(other))
      .flatMap((copy) => {
        const log = logOf(copy)
        return log === undefined
          ? []
          : [{ ...copy.toSourcePartition(), offset: copy.fetchOffset(log) }]
      })
    if (wanted.length === 0) return
    const sentAt = clock.now()
    const { partitions, throttleTimeMs } = await source.fetch(leaderId, wanted)
    const responses = new Map(partitions.map((one) => [formatTopicPartition(one), one]))
    const isEmpty = partitions.every(({ bytes }) => bytes.length === 0)
    await withLogs(copies, async (copy, log) => {
      const response = responses.get(copy.name)
      if (response === undefined) {
        // A broker responds without partitions while it is throttling the client.
        if (throttleTimeMs === 0) copy.handleErrorCode(errors.UNKNOWN_SERVER_ERROR)
      } else if (
        await copy.handleFetchResponse(log, response, isEmpty && throttleTimeMs === 0, sentAt)
      ) {
        this.#lastServed.set(copy, ++this.#count)
      }
    })
    if (throttleTimeMs > 0) await sleep(throttleTimeMs)
  }
}

/**
 * Runs `work` for all partitions concurrently, so that their writes are batched. A failing log does
 * not block the others.
 */
async function withLogs(
  copies: readonly PartitionCopy[],
  work: (copy: PartitionCopy, log: MirroredLog) => Promise<void>,
): Promise<void> {
  await Promise.all(
    copies.map(async (copy) => {
      try {
        const log = logOf(copy)
        if (log !== undefined) await work(copy, log)
      } catch (error) {
        if (!(error instanceof LogFailure)) throw error
        copy.failed({ text: error.message, isPermanent: false })
      }
    }),
  )
}

function logOf(copy: PartitionCopy): MirroredLog | undefined {
  const log = copy.topic.log(copy.partition)
  if (log === undefined)
    copy.failed({ text: 'the local log cannot be written', isPermanent: false })
  return log
}
