// Syncs one log in the background, and advances its recoveryPoint and promisedEndOffset. It applies
// flush.messages and flush.ms, and orders the fsyncs of one sync: the segments, then the directory.
// background-sync.ts decides when a requested sync gets its turn.
import type { LogFailure } from '../segment/log-failure.ts'
import { BackgroundSync, type SyncSlots, type SyncWaiter } from './background-sync.ts'
import { FlushAlarm } from './flush-alarm.ts'
import { isUsable, type LogParts, type LogState } from './log-parts.ts'

export interface SyncOptions {
  /** Limits how many logs fsync at the same time, to leave pool threads free for reads. */
  readonly syncSlots?: SyncSlots
  /** Called after a background fsync that acknowledgements wait for, and after one that failed. */
  readonly onSynced?: () => void
}

/** The public members of `Log` that its syncer uses. */
interface SyncedLog {
  readonly state: LogState
  readonly failure: LogFailure | undefined
  flushWrites(): LogFailure | undefined
}

/** Access to the private state of `Log`. */
interface SyncHooks {
  /** Whether the leader epochs on disk may be out of date. */
  readonly isChanged: () => boolean
  /** Fails the log after a failed fsync. Returns the log's first failure. */
  readonly fail: (cause: unknown) => LogFailure
}

export class LogSyncer {
  readonly #log: SyncedLog
  readonly #parts: LogParts
  readonly #options: SyncOptions
  readonly #hooks: SyncHooks
  readonly flushAlarm: FlushAlarm
  /** Created by the first background fsync. */
  #background: BackgroundSync | undefined
  /** True while a background fsync that will advance promisedEndOffset is pending. */
  #isAckSyncPending = false

  constructor(log: SyncedLog, parts: LogParts, options: SyncOptions, hooks: SyncHooks) {
    this.#log = log
    this.#parts = parts
    this.#options = options
    this.#hooks = hooks
    this.flushAlarm = new FlushAlarm(parts.context, () => {
      if (isUsable(log.state)) this.request(() => undefined, false)
    })
  }

  /** Advances promisedEndOffset to writtenEndOffset. If flush.messages or more records are
   * unsynced, the advance waits for a background fsync, shared with records written meanwhile. */
  advancePromisedEnd(): void {
    const { context, offsets } = this.#parts
    if (offsets.writtenEndOffset - offsets.recoveryPoint < context.limits.flushMessages) {
      offsets.promisedEndOffset = offsets.writtenEndOffset
      return
    }
    offsets.promisedEndOffset = Math.max(offsets.promisedEndOffset, offsets.recoveryPoint)
    if (this.#isAckSyncPending) return
    this.#isAckSyncPending = true
    const synced = (): void => {
      this.#isAckSyncPending = false
      if (this.#log.state === 'open') this.advancePromisedEnd()
      this.#options.onSynced?.()
    }
    this.request(synced, true)
  }

  /** Records that everything below `target` is on disk. */
  advanceRecoveryPoint(target: number): void {
    const { offsets } = this.#parts
    offsets.recoveryPoint = Math.max(offsets.recoveryPoint, target)
    offsets.promisedEndOffset = Math.max(offsets.promisedEndOffset, offsets.recoveryPoint)
    if (offsets.recoveryPoint >= offsets.writtenEndOffset) this.flushAlarm.stop()
  }

  /** Requests a sync and calls `done` once, later. `isUrgent` means that a client is waiting. */
  request(done: SyncWaiter, isUrgent: boolean): void {
    this.#background ??= new BackgroundSync((synced) => this.#run(synced), this.#options.syncSlots)
    this.#background.request(done, isUrgent)
  }

  /** Starts all fsyncs at once, without a slot. Ignores errors and advances no offset. */
  syncAhead(done: () => void): void {
    const segments = this.#parts.segments.unsynced()
    let left = segments.length + 1
    const finish = (): void => {
      left--
      if (left === 0) done()
    }
    for (const segment of segments) segment.syncLater(finish)
    this.#syncDirectory(finish)
  }

  /** Syncs the segments and then the directory. Calls `done` once, asynchronously. */
  #run(done: SyncWaiter): void {
    const log = this.#log
    const { context, offsets, cleaned } = this.#parts
    const failure = log.flushWrites()
    const target = offsets.writtenEndOffset
    const { cuts } = cleaned
    const segments = isUsable(log.state) ? this.#parts.segments.unsynced() : []
    const next = (error: Error | null): void => {
      if (failure !== undefined) return done(failure)
      if (error !== null) return done(this.#fail(error))
      if (!isUsable(log.state)) return done(log.failure)
      const segment = segments.shift()
      if (segment === undefined) this.#syncDirectory(finish)
      // The segment was deleted in the meantime.
      else if (segment.closed) next(null)
      else segment.syncLater(after)
    }
    // Handle a failed fsync without yielding the slot, so that possibly lost data is not served.
    const after = (error: Error | null): void => {
      if (error === null) this.#background!.pass(() => next(null))
      else next(error)
    }
    const finish = (error: Error | null): void => {
      if (!isUsable(log.state)) return done(log.failure)
      if (error !== null) return done(this.#fail(error))
      // Advance the recovery point, unless the log was truncated meanwhile, perhaps below `target`.
      if (cuts === cleaned.cuts) this.advanceRecoveryPoint(target)
      done(undefined)
    }
    if (segments.length > 0) next(null)
    else context.clock.endOfTurn(() => next(null))
  }

  #syncDirectory(done: (error: Error | null) => void): void {
    const { directory } = this.#parts
    try {
      if (this.#hooks.isChanged()) directory.writeEpochs()
    } catch (cause) {
      return done(cause as Error)
    }
    directory.syncLater(done)
  }

  #fail(cause: unknown): LogFailure {
    const failure = this.#hooks.fail(cause)
    this.#options.onSynced?.()
    return failure
  }
}
