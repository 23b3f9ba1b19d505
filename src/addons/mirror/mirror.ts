// Runs a mirror. It polls the source cluster for topics and groups, runs a fetch loop for each
// leader, and detects when everything is copied. A continuous mirror waits indefinitely for an
// unavailable source, whereas a one-time copy times out.
import type { Clock } from '../../../base/clock.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { MirrorTarget } from '../../broker/embedded/mirror-target.ts'
import { Notifier } from '../../client/connection/notifier.ts'
import type { Client, ClusterMetadata } from '../../client/client.ts'
import { isRetriableError } from '../../client/errors.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { Logger } from '../../../base/logger.ts'
import { MirroredGroups, type GroupOffsetsSnapshot } from './groups.ts'
import { LeaderLoop } from './leader-loop.ts'
import type { MirrorState } from './state.ts'
import type { PartitionCopy } from './partition-copy.ts'
import type { Selection } from './selection.ts'
import type { Source } from './source.ts'
import { MirroredTopics } from './topics.ts'

export interface MirrorConfig {
  readonly topics: Selection
  /** The groups whose offsets are copied, or undefined to copy none. */
  readonly groups: Selection | undefined
  /**
   * The size limit per partition, or Infinity for no limit. It does not apply to compact-only
   * topics.
   */
  readonly maxBytes: number
  readonly maxAgeMs: number
  /** How often to refresh topics, topic configurations and groups. */
  readonly refreshMs: number
  /** Whether to stop after copying the records that the source had at the start. */
  readonly isOnce: boolean
  /** Whether to discard what local clients have written to mirrored topics and groups. */
  readonly overwrites: boolean
}

export interface MirrorOptions extends MirrorConfig {
  readonly clock: Clock
  readonly log: Logger
  /** The source cluster. The mirror closes this client when it stops. */
  readonly source: Source
  readonly target: MirrorTarget
  /** A client of the local broker. */
  readonly local: Client
  readonly memory: MirrorState
  /** Called four times a second. */
  readonly onProgress: (progress: Progress) => void
}

export interface Progress {
  readonly topics: number
  readonly partitions: number
  readonly groups: number
  /** The number of records that this process has copied. */
  readonly records: number
  readonly bytes: number
  /** The number of offsets that remain to be copied. */
  readonly lag: number
  /**
   * Whether the mirror has everything that the source had at the start, apart from data that cannot
   * be copied.
   */
  readonly hasInitialData: boolean
  /** A description of the temporary problem that is blocking the mirror, if any. */
  readonly waitsFor: string | undefined
  /** A message for each topic that is not copied. */
  readonly leftOut: readonly string[]
}

const TICK_MS = 250
/** The delay between retries, and between metadata requests while partitions return errors. */
const RETRY_MS = 1000
/** A one-time copy fails after this long without progress. */
const STALL_TIMEOUT_MS = 60_000
/**
 * The number of warnings remembered in order to suppress duplicates. Beyond this, a warning may be
 * repeated.
 */
const MAX_REMEMBERED_WARNINGS = 10_000

export class Mirror {
  readonly #options: MirrorOptions
  readonly #topics: MirroredTopics
  readonly #groups: MirroredGroups | undefined
  readonly #copied = { records: 0, bytes: 0 }
  readonly #stopped = new AbortController()
  /**
   * Notified after each round of requests of a fetch loop, and on stop. `#stopNotifier` is notified
   * only on stop.
   */
  readonly #responseNotifier: Notifier
  readonly #stopNotifier: Notifier
  /** The running fetch loops, by leader ID. */
  readonly #loops = new Map<number, Promise<void>>()
  readonly #warned = new Set<string>()
  /** The error messages of the last topic refresh and group refresh, if they failed. */
  readonly #refreshErrors = new Map<'topics' | 'groups', string>()
  #failure: { readonly error: unknown } | undefined
  #hasTopics = false
  #hasGroups = false
  #needsLeaders = false

  constructor(options: MirrorOptions) {
    this.#options = options
    this.#responseNotifier = new Notifier(options.clock)
    this.#stopNotifier = new Notifier(options.clock)
    const shared = {
      ...options,
      confirm: (clusterId: string) => this.#verifyClusterId(clusterId),
      warnOnce: (line: string) => this.#warnOnce(line),
    }
    const topics = new MirroredTopics({
      ...shared,
      selection: options.topics,
      copied: this.#copied,
    })
    this.#topics = topics
    // Groups use separate connections, so that an unresponsive coordinator does not block metadata
    // requests.
    const source = options.source.fork()
    this.#groups =
      options.groups && new MirroredGroups({ ...shared, source, topics, selection: options.groups })
  }

  /**
   * Resolves when the mirror is stopped or a one-time copy is complete. Rejects with StartFailure
   * or with a non-retriable error from the source.
   */
  async run(): Promise<Progress> {
    const { source, log, memory, isOnce } = this.#options
    const jobs = isOnce
      ? [this.#copyOnce(), this.#watchForStall()]
      : [this.#followTopics(), this.#followGroups()]
    await Promise.race([...jobs, this.#reportProgress()].map((job) => this.#stopOnFailure(job)))
    this.stop()
    const progress = this.#progress()
    await source.close()
    await Promise.allSettled([...jobs, ...this.#loops.values()])
    const aborted = await this.#topics.abortOpenTransactions()
    this.#topics.rememberRanges()
    if (aborted > 0)
      log.info('Aborted the transactions that were still open in the mirrored topics', {
        transactions: aborted,
      })
    if (this.#topics.copies().some((copy) => copy.hasLaterTransactions))
      log.warn(
        'Transactions were running in the source cluster. Those that committed just as the copy ' +
          'started may be missing from some of their partitions until the next run',
      )
    if (this.#failure !== undefined) throw this.#failure.error
    memory.save()
    return { ...progress, ...this.#copied }
  }

  stop(): void {
    this.#stopped.abort()
    this.#responseNotifier.notify()
    this.#stopNotifier.notify()
  }

  get #isStopped(): boolean {
    return this.#stopped.signal.aborted
  }

  /**
   * Stops the mirror on the first failure of a job. Errors that occur after the mirror has stopped
   * are ignored.
   */
  async #stopOnFailure(job: Promise<void>): Promise<void> {
    try {
      await job
    } catch (error) {
      if (!this.#isStopped) this.#failure = { error }
      this.stop()
    }
  }

  async #sleep(ms: number, notifier = this.#stopNotifier): Promise<void> {
    if (!this.#isStopped) await notifier.wait(this.#options.clock.monotonic() + ms)
  }

  /**
   * Copies once. Group offsets are read before the log end offsets, so that no committed offset is
   * past the end of its log.
   */
  async #copyOnce(): Promise<void> {
    const groups = this.#groups
    let reading: GroupOffsetsSnapshot | undefined
    if (groups !== undefined) {
      await this.#retryUntilSuccess('groups', async () => void (reading = await groups.read()))
    }
    await this.#followTopics(() => this.#hasRecords())
    if (reading !== undefined && !this.#isStopped) await groups?.write(reading)
    this.#hasGroups = !this.#isStopped
  }

  async #watchForStall(): Promise<void> {
    const { clock } = this.#options
    let last = { step: '', at: 0 }
    while (!this.#isStopped) {
      const {
        topics,
        bytes,
        lag,
        waitsFor = 'the source cluster is not sending data',
      } = this.#progress()
      const step = `${topics} ${bytes} ${lag}`
      if (step !== last.step) last = { step, at: clock.monotonic() }
      if (clock.monotonic() - last.at >= STALL_TIMEOUT_MS) {
        throw new StartFailure(
          `The mirror made no progress for a minute: ${waitsFor}. Run the same command ` +
            'again to resume.',
        )
      }
      await this.#sleep(RETRY_MS)
    }
  }

  async #followTopics(isDone = (): boolean => false): Promise<void> {
    const { clock, refreshMs, source } = this.#options
    let lookedAt = -Infinity
    let requestedAt = -Infinity
    while (!this.#isStopped && !isDone()) {
      const now = clock.monotonic()
      const isUnsure = this.#topics.awaited.size > 0 || this.#refreshErrors.has('topics')
      const isLookDue = now - lookedAt >= (isUnsure ? RETRY_MS : refreshMs)
      const lacksLeader = () => this.#topics.copies().some(({ leaderId }) => leaderId < 0)
      if (isLookDue || (now - requestedAt >= RETRY_MS && (this.#needsLeaders || lacksLeader()))) {
        if (this.#needsLeaders) source.switchBroker()
        this.#needsLeaders = false
        await this.#attempt('topics', async () => {
          const metadata = await this.#metadata()
          if (!isLookDue) return this.#topics.findLeaders(metadata)
          await this.#topics.follow(metadata)
          this.#hasTopics = true
        })
        requestedAt = clock.monotonic()
        if (isLookDue) lookedAt = requestedAt
      }
      this.#startLoops()
      // A one-time copy wakes up after each round of requests, so that it ends right after the last
      // round.
      await this.#sleep(TICK_MS, this.#options.isOnce ? this.#responseNotifier : this.#stopNotifier)
    }
  }

  async #metadata(): Promise<ClusterMetadata> {
    const metadata = await this.#options.source.metadata(null)
    await this.#verifyClusterId(metadata.clusterId ?? '')
    return metadata
  }

  /** Rejects with StartFailure unless `found` is the ID of the source cluster. */
  async #verifyClusterId(found: string): Promise<void> {
    const { memory, local } = this.#options
    if (found === memory.clusterId) return
    if (found === (await local.metadata([])).clusterId) {
      throw new StartFailure(
        'The mirror connected to itself, because the source cluster advertises the ' +
          'address on which the mirror listens. Choose a different --port, and check ' +
          'advertised.listeners on the source cluster.',
      )
    }
    throw new StartFailure(
      `The source address now belongs to cluster ${found}, but this is a mirror of cluster ` +
        `${memory.clusterId}. The mirrored data is unchanged. To mirror the new cluster, use ` +
        'a different --data-dir.',
    )
  }

  async #followGroups(): Promise<void> {
    const { clock, refreshMs } = this.#options
    let lookedAt = -Infinity
    while (!this.#isStopped) {
      const isLast = !this.#hasGroups && this.#hasRecords()
      if (this.#hasTopics && (isLast || clock.monotonic() - lookedAt >= refreshMs)) {
        const groups = this.#groups
        await this.#retryUntilSuccess('groups', async () => groups?.write(await groups.read()))
        this.#hasGroups ||= isLast && !this.#isStopped
        lookedAt = clock.monotonic()
      }
      await this.#sleep(TICK_MS)
    }
  }

  async #retryUntilSuccess(about: 'groups', work: () => Promise<void>): Promise<void> {
    while (!this.#isStopped && !(await this.#attempt(about, work))) await this.#sleep(RETRY_MS)
  }

  /** Runs `work`, and returns false if it failed with a retriable error or a LogFailure. */
  async #attempt(about: 'topics' | 'groups', work: () => Promise<void>): Promise<boolean> {
    try {
      await work()
      this.#refreshErrors.delete(about)
      return true
    } catch (error) {
      if (!isRetriableError(error) && !(error instanceof LogFailure)) throw error
      this.#refreshErrors.set(about, error.message)
      return false
    }
  }

  #startLoops(): void {
    const { clock, maxAgeMs } = this.#options
    for (const { leaderId } of this.#unfinishedCopies()) {
      if (leaderId < 0 || this.#loops.has(leaderId)) continue
      const source = this.#options.source.fork()
      const loop = new LeaderLoop({
        clock,
        source,
        leaderId,
        maxAgeMs,
        confirm: (clusterId) => this.#verifyClusterId(clusterId),
        copies: () => this.#unfinishedCopies().filter((copy) => copy.leaderId === leaderId),
        sleep: (ms) => this.#sleep(ms),
        onRoundComplete: (needsMetadata) => {
          this.#needsLeaders ||= needsMetadata
          this.#responseNotifier.notify()
        },
      })
      const ended = this.#stopOnFailure(loop.run()).then(() => {
        this.#loops.delete(leaderId)
        return source.close()
      })
      this.#loops.set(leaderId, ended)
    }
  }

  #unfinishedCopies(): PartitionCopy[] {
    if (this.#isStopped) return []
    const copies = this.#topics.copies()
    return this.#options.isOnce ? copies.filter((copy) => !isFinished(copy)) : copies
  }

  #hasRecords(): boolean {
    const topics = this.#topics
    return this.#hasTopics && topics.awaited.size === 0 && topics.copies().every(isFinished)
  }

  async #reportProgress(): Promise<void> {
    while (!this.#isStopped) {
      this.#options.onProgress(this.#progress())
      await this.#sleep(TICK_MS)
    }
  }

  #progress(): Progress {
    const topics = this.#topics
    const copies = topics.copies()
    const reasons = new Map(topics.leftOut)
    for (const { topic, problem } of copies) {
      if (problem?.isPermanent === true) reasons.set(topic.name, problem.text)
    }
    const leftOut = Array.from(reasons, ([name, why]) => `Skipping topic ${name}: ${why}`)
    for (const line of leftOut) this.#warnOnce(line)
    const held = copies.find(({ problem }) => problem?.isPermanent === false)
    const [awaited] = topics.awaited
    const [refreshError] = this.#refreshErrors.values()
    const lagging = copies.filter(({ problem }) => problem?.isPermanent !== true)
    return {
      ...this.#copied,
      topics: topics.count - (reasons.size - topics.leftOut.size),
      partitions: lagging.length,
      groups: this.#groups?.count ?? 0,
      lag: lagging.reduce((sum, { lag }) => sum + lag, 0),
      hasInitialData: this.#hasGroups,
      waitsFor:
        refreshError ??
        (held && `${held.name}: ${held.problem!.text}`) ??
        (awaited &&
          `the source cluster has not returned metadata or configuration for topic ${awaited}`),
      leftOut,
    }
  }

  #warnOnce(line: string): void {
    if (this.#warned.has(line)) return
    if (this.#warned.size >= MAX_REMEMBERED_WARNINGS) this.#warned.clear()
    this.#warned.add(line)
    this.#options.log.warn(line)
  }
}

function isFinished({ hasInitialData, problem }: PartitionCopy): boolean {
  return hasInitialData || problem?.isPermanent === true
}
