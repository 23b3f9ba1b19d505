// Schedules compaction for topics with cleanup.policy=compact, on leaders and followers alike. Of
// the logs that are due, it picks the one with the highest dirty ratio and compacts it in short
// time slices, throttled by log.cleaner.io.max.bytes.per.second. If no log is due, it checks again
// after log.cleaner.backoff.ms. A log that fails to compact keeps serving and is retried with
// exponential backoff. The compaction itself is in storage/cleaner. Apache Kafka's counterpart has
// the same name.
//
// Unlike Apache Kafka's cleaner, this one compacts one log at a time, ignores log.cleaner.threads
// and merges at most 100 segments into one. A failed compaction is retried after 15 seconds, and
// the delay doubles up to one hour, whereas Apache Kafka skips the log until a restart.
import { assert } from '../../../base/assert.ts'
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { cleanablePart, dirtyRatio } from '../../../storage/cleaner/cleanable.ts'
import type { CleanablePart } from '../../../storage/cleaner/cleanable.ts'
import { Cleaner, type CleanerStats } from '../../../storage/cleaner/cleaner.ts'
import { SECRET_BYTES } from '../../../storage/cleaner/key-hash.ts'
import type { CleanerSettings } from './cleaner-settings.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'
import type { CompactionRound } from './rounds.ts'

export interface LogCleanerOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly codecs: Codecs
  readonly partitions: ReplicaManager
  /** Returns the current settings. */
  readonly settings: () => CleanerSettings
  /**
   * Applies retention to these partitions (cleanup.policy=compact,delete). As in Apache Kafka, this
   * runs each time the cleaner looks for work.
   */
  readonly retain: (partitions: readonly Partition[]) => void
  /** Writes a line to the broker's log output. */
  readonly note: (level: 'info' | 'warn', line: string) => void
  /** Called when the partition's log may have failed, so that waiting requests are notified. */
  readonly touched: (partition: Partition) => void
}

type CompactionCallback = (round: CompactionRound | Error) => void

interface CompactionRequest {
  /** The partitions that remain to be cleaned. The next one is at the end. */
  readonly partitions: Partition[]
  readonly round: { -readonly [Name in keyof CompactionRound]: number }
  readonly onDone: CompactionCallback
}

interface Job {
  readonly partition: Partition
  readonly part: CleanablePart
  readonly request: CompactionRequest | undefined
  readonly cleaning: Cleaner
}

interface Failure {
  readonly attempts: number
  /** The monotonic time of the next attempt. */
  readonly retryAt: number
}

/** How long the cleaner runs before it yields to I/O. One step takes a small part of this. */
const SLICE_MS = 2
const STEP_BYTES = 32 * 1024
/** Limits a slice when the clock does not advance, as in tests. */
const MAX_STEPS_PER_SLICE = 1000
const PARTITIONS_PER_TICK = 100
/**
 * If a timer fires late, the cleaner may use up to this much of the lost time to catch up with its
 * I/O rate limit. The value equals the check interval of Apache Kafka's throttler.
 */
const MAKE_UP_MS = 300
/** A change of the I/O rate limit takes effect within this time. */
const MAX_PAUSE_MS = 1000
const MIN_RETRY_MS = 15_000
const MAX_RETRY_MS = 3_600_000

export class LogCleaner {
  readonly #options: LogCleanerOptions
  readonly #secret: Uint8Array
  readonly #failures = new WeakMap<Partition, Failure>()
  readonly #requests: CompactionRequest[] = []
  #state: 'idle' | 'looking' | 'cleaning' | 'stopped' = 'idle'
  #job: Job | undefined
  #next: Deadline | undefined
  /** The monotonic time at which the I/O done so far is within the throttle's limit. */
  #throttledUntil = 0
  /** The limit, in bytes per second, from which `#throttledUntil` was computed. */
  #throttledRate = Infinity

  constructor(options: LogCleanerOptions) {
    this.#options = options
    this.#secret = options.random.bytes(SECRET_BYTES)
  }

  start(): void {
    this.#findWorkLater()
  }

  stop(): void {
    this.#state = 'stopped'
    if (this.#next !== undefined) this.#options.deadlines.cancel(this.#next)
    this.#job?.cleaning.abandon()
    this.#job = undefined
    for (const { onDone } of this.#requests.splice(0))
      onDone(new Error('Compaction was cancelled because the broker is stopping.'))
  }

  /**
   * Compacts these partitions ahead of scheduled work, regardless of their dirty ratio. Calls the
   * callback asynchronously with the totals or an error.
   */
  compact(partitions: readonly Partition[], onDone: CompactionCallback): void {
    const round = { bytesRead: 0, bytesWritten: 0, recordsRead: 0, recordsRemoved: 0 }
    this.#requests.push({ partitions: [...partitions].reverse(), round, onDone })
    if (this.#state === 'idle') this.#findWork()
  }

  #findWorkLater(): void {
    const { clock, deadlines } = this.#options
    this.#state = 'idle'
    const backoffMs = Math.max(1, this.#options.settings().backoffMs)
    this.#next = deadlines.set(clock.monotonic() + backoffMs, () => this.#findWork())
  }

  #findWork(): void {
    const { deadlines, clock, partitions } = this.#options
    if (this.#state !== 'idle') return
    if (this.#next !== undefined) deadlines.cancel(this.#next)
    this.#state = 'looking'
    clock.endOfTurn(() => {
      if (this.#state !== 'looking') return
      const request = this.#requests[0]
      if (request !== undefined) this.#serve(request)
      else if (!this.#options.settings().enabled) this.#findWorkLater()
      else {
        const opened = [...partitions.opened()].reverse()
        this.#options.retain(
          opened.filter(({ settings }) => settings.compacted && settings.deletes),
        )
        this.#findDirtiest(opened, undefined)
      }
    })
  }

  #serve(request: CompactionRequest): void {
    const partition = request.partitions.at(-1)
    const part = partition === undefined ? undefined : this.#partOf(partition)
    if (partition !== undefined && part !== undefined && part.dirtyBytes > 0) {
      this.#start(partition, part, request)
      return
    }
    if (partition === undefined) {
      this.#requests.shift()
      request.onDone(request.round)
    } else {
      request.partitions.pop()
    }
    this.#nextRequest()
  }

  /** Checks a few partitions per tick, then cleans the due one with the highest dirty ratio. */
  #findDirtiest(left: Partition[], found: Partition | undefined, ratio = -1): void {
    let best = found
    let bestRatio = ratio
    const { clock } = this.#options
    // Checking max.compaction.lag.ms may need a file read, so the slice is limited by time too.
    const until = clock.monotonic() + SLICE_MS
    for (let n = 0; n < PARTITIONS_PER_TICK && clock.monotonic() <= until; n++) {
      const partition = left.pop()
      if (partition === undefined) break
      if (!partition.settings.compacted || this.#isBackingOff(partition)) continue
      const part = this.#partOf(partition)
      if (part === undefined || !isDue(part, partition) || dirtyRatio(part) <= bestRatio) continue
      best = partition
      bestRatio = dirtyRatio(part)
    }
    if (left.length > 0) {
      clock.endOfTurn(() => {
        if (this.#state === 'looking') this.#findDirtiest(left, best, bestRatio)
      })
      return
    }
    // Check again, because the search may have taken several ticks.
    const part = best === undefined ? undefined : this.#partOf(best)
    if (best !== undefined && part !== undefined && isDue(part, best)) this.#start(best, part)
    else this.#nextRequest()
  }

  #partOf(partition: Partition): CleanablePart | undefined {
    const { log, settings, lastStableOffset } = partition
    const isServed = partition.state === 'leader' || partition.state === 'follower'
    if (!isServed || log.state !== 'open' || this.#isMoving(partition)) return undefined
    try {
      const now = this.#options.clock.now()
      return cleanablePart(log, settings.compaction, { now, lastStableOffset })
    } catch (error) {
      this.#backOff(partition, error)
      return undefined
    }
  }

  /**
   * A log is not compacted during a move, because the copy may already hold old records. If their
   * tombstone or abort marker were removed before being copied, they would reappear after the move.
   */
  #isMoving(partition: Partition): boolean {
    return this.#options.partitions.futureOf(partition) !== undefined
  }

  #isBackingOff(partition: Partition): boolean {
    const failure = this.#failures.get(partition)
    return failure !== undefined && this.#options.clock.monotonic() < failure.retryAt
  }

  #start(partition: Partition, part: CleanablePart, request?: CompactionRequest): void {
    const { clock, codecs, settings } = this.#options
    const cleaning = new Cleaner({
      log: partition.log,
      firstDirtyOffset: part.firstDirtyOffset,
      upTo: part.upTo,
      deleteRetentionMs: partition.settings.compaction.deleteRetentionMs,
      highWatermark: () => partition.highWatermark,
      codecs,
      limits: settings().limits,
      hashSecret: this.#secret,
      resume: () => this.#scheduleSlice(job),
    })
    const job: Job = { partition, part, request, cleaning }
    this.#job = job
    this.#throttledUntil = Math.max(this.#throttledUntil, clock.monotonic())
    this.#state = 'cleaning'
    this.#scheduleSlice(job)
  }

  #scheduleSlice(job: Job): void {
    const { clock } = this.#options
    const run = (): void => this.#run(job)
    const now = clock.monotonic()
    const pauseMs = this.#throttledUntil - now
    if (pauseMs < 1) clock.endOfTurn(run)
    else if (pauseMs <= MAX_PAUSE_MS) clock.at(this.#throttledUntil, run)
    else clock.at(now + MAX_PAUSE_MS, () => this.#checkThrottle(job))
  }

  /** Continues a long pause, or ends it if the limit has been raised. */
  #checkThrottle(job: Job): void {
    if (this.#job !== job) return
    const { clock, settings } = this.#options
    if (settings().maxBytesPerSecond > this.#throttledRate) this.#throttledUntil = clock.monotonic()
    this.#scheduleSlice(job)
  }

  #run(job: Job): void {
    if (this.#job !== job) return
    const { clock, settings, touched } = this.#options
    const { cleaning, partition } = job
    if (this.#isMoving(partition)) {
      cleaning.abandon()
      return this.#ended(job, 'overtaken')
    }
    const startedAt = clock.monotonic()
    const before = ioBytes(cleaning.counts)
    let step: ReturnType<Cleaner['step']> = 'more'
    try {
      for (let steps = 0; step === 'more' && steps < MAX_STEPS_PER_SLICE; steps++) {
        step = cleaning.step(STEP_BYTES)
        if (clock.monotonic() - startedAt >= SLICE_MS) break
      }
    } catch (fault) {
      this.#ended(job)
      this.#backOff(partition, fault)
      touched(partition)
      this.#failed(job, fault)
      return
    }
    this.#throttledRate = settings().maxBytesPerSecond
    const seconds = (ioBytes(cleaning.counts) - before) / this.#throttledRate
    this.#throttledUntil = Math.max(this.#throttledUntil, startedAt - MAKE_UP_MS) + seconds * 1000
    if (step === 'more') this.#scheduleSlice(job)
    else if (step !== 'waiting') this.#ended(job, step)
  }

  #ended(job: Job, how?: 'done' | 'overtaken'): void {
    const { counts } = job.cleaning
    this.#job = undefined
    this.#state = 'idle'
    if (job.request !== undefined) {
      const { round } = job.request
      round.bytesRead += counts.bytesRead
      round.bytesWritten += counts.bytesWritten
      round.recordsRead += counts.recordsRead
      round.recordsRemoved += counts.recordsRead - counts.recordsKept
    }
    if (how === undefined) return
    if (how === 'done') {
      this.#failures.delete(job.partition)
      // After a crash, only this checkpoint tells the new gaps between segments from lost files.
      this.#options.partitions.directories.writeLater([job.partition])
      this.#options.note('info', summaryLine(job))
    }
    this.#findWork()
  }

  #failed({ request }: Job, fault: unknown): void {
    if (request === undefined) {
      this.#nextRequest()
      return
    }
    const at = this.#requests.indexOf(request)
    assert(at >= 0, 'a compaction request stays queued until it is completed')
    this.#requests.splice(at, 1)
    request.onDone(isError(fault) ? fault : new Error(String(fault)))
    this.#nextRequest()
  }

  /** Continues with the next on-demand request, or waits for the next scheduled check. */
  #nextRequest(): void {
    this.#state = 'idle'
    if (this.#requests.length > 0) this.#findWork()
    else this.#findWorkLater()
  }

  #backOff(partition: Partition, fault: unknown): void {
    const { clock, note, settings } = this.#options
    const attempts = (this.#failures.get(partition)?.attempts ?? 0) + 1
    const baseDelayMs = Math.max(MIN_RETRY_MS, settings().backoffMs)
    const delayMs = Math.min(MAX_RETRY_MS, baseDelayMs * 2 ** (attempts - 1))
    this.#failures.set(partition, { attempts, retryAt: clock.monotonic() + delayMs })
    const reason = isError(fault) ? fault.message : String(fault)
    const again =
      'the partition stays available and compaction will be retried in ' +
      `${Math.round(delayMs / 1000)} s`
    note('warn', `failed to compact ${partition.name}: ${reason}; ${again}`)
  }
}

/** Whether the log has dirty bytes and either exceeds the dirty ratio or is overdue. */
function isDue(part: CleanablePart, { settings }: Partition): boolean {
  if (part.dirtyBytes === 0) return false
  return part.isOverdue || dirtyRatio(part) > settings.compaction.minCleanableDirtyRatio
}

function ioBytes({ bytesRead, bytesWritten }: CleanerStats): number {
  return bytesRead + bytesWritten
}

function summaryLine({ partition, part, cleaning }: Job): string {
  const { bytesRead, bytesWritten, recordsRead, recordsKept, keylessRecords } = cleaning.counts
  const keyless = keylessRecords === 0 ? '' : ` (${keylessRecords} had no key)`
  return (
    `${partition.name} is compacted up to offset ${cleaning.endOffset} (from ` +
    `${part.firstDirtyOffset}): ${recordsRead - recordsKept} of ${recordsRead} records ` +
    `removed${keyless}; ${bytesRead} bytes read, ${bytesWritten} written`
  )
}
