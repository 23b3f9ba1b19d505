// Tracks whether the metadata log accepts writes. A full disk pauses the log until there is space
// again, and any other error fails it permanently.
import { DiskReserve, RESERVE_FILE } from '../../../storage/directory/reserve.ts'
import { join } from '../../../storage/fs/path.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { MetadataOptions } from './metadata-options.ts'

/**
 * The size of the reserve file, which is released when the disk is full so that the node can still
 * start and delete topics. It is enough for a few hundred changes.
 */
const RESERVE_BYTES = 64 * 1024

type Settings = Pick<MetadataOptions, 'fs' | 'clock' | 'directory' | 'failed' | 'outOfSpace'>

/** The steps that pause and resume the users of the log. */
interface Steps {
  /** Stops the controller from writing, and rejects its pending requests. */
  resign(): void
  /** Reopens the log after a full disk. Returns the error if that is not possible. */
  reopen(): unknown
  /** Called when the reopened log accepts writes again. */
  resumed(): void
}

export class MetadataHealth {
  readonly #settings: Settings
  readonly #steps: Steps
  readonly #reserve: DiskReserve
  #hasReserve = false
  #state: 'open' | 'starved' | 'failed' | 'closed' = 'open'

  constructor(settings: Settings, steps: Steps) {
    this.#settings = settings
    this.#steps = steps
    const { fs, directory } = settings
    this.#reserve = new DiskReserve(fs, join(directory, RESERVE_FILE), RESERVE_BYTES)
  }

  get state(): 'open' | 'starved' | 'failed' | 'closed' {
    return this.#state
  }

  /** Runs the writes of the startup, which may use the reserve's space if the disk is full. */
  startWith(start: () => void): void {
    const { fs, directory } = this.#settings
    if (fs.space(directory).usableBytes < RESERVE_BYTES) this.#reserve.release()
    start()
    this.#hasReserve = this.#reserve.ensure()
  }

  /** Recreates the reserve file if it was released and there is space again. */
  restoreReserve(): void {
    if (!this.#hasReserve) this.#hasReserve = this.#reserve.ensure()
  }

  close(): void {
    this.#state = 'closed'
  }

  fail(error: unknown): void {
    if (this.#state !== 'open') return
    if (shortageOf(error) !== undefined) {
      this.#state = 'starved'
      this.#steps.resign()
      this.#settings.clock.endOfTurn(() => this.#awaitDiskSpace(error))
      return
    }
    this.#state = 'failed'
    // Report the error first, because the callers that are rejected next may want to mention it.
    this.#settings.failed(error)
    this.#steps.resign()
  }

  /**
   * Handles a full disk by releasing the reserve file and resuming. If that is not enough, waits to
   * be resumed when space is freed.
   */
  #awaitDiskSpace(failure: unknown): void {
    if (this.#state !== 'starved') return
    const isGivenUp = this.#hasReserve && this.#reserve.release()
    this.#hasReserve = false
    if (isGivenUp && this.#resume() === undefined) return
    const isWaiting = (): boolean => this.#state === 'starved'
    const resume = (): unknown => this.#resume()
    this.#settings.outOfSpace({ name: 'the metadata log', isWaiting, resume }, failure)
  }

  #resume(): unknown {
    const failure = this.#steps.reopen()
    if (failure !== undefined) return failure
    this.#state = 'open'
    this.#steps.resumed()
    return undefined
  }
}
