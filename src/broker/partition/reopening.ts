// Resumes writers that failed for lack of disk space or file descriptors. While any are waiting, it
// periodically probes the directory by writing and deleting a file, and resumes them when the probe
// succeeds. It logs when a shortage starts and ends.
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { FileHandle, FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { type Shortage, shortageOf } from '../../../storage/fs/shortage.ts'
import { WRITE_PROBE } from '../../config/data-directory.ts'

/** A writer that has stopped for lack of disk space or file descriptors. */
export interface Starved {
  readonly name: string
  /** Returns false if the writer was deleted or has already resumed. */
  isWaiting(): boolean
  /** Tries to resume. Returns the error on failure, or undefined on success. */
  resume(): unknown
}

export interface ReopeningOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly deadlines: Deadlines
  /** The log directory to probe. */
  readonly directory: string
  /** Writes a line to the broker's log output. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

/** The delay between probes. It doubles whenever a shortage returns soon after it ended. */
const FIRST_WAIT_MS = 500
const LONGEST_WAIT_MS = 30_000
const SOON_MS = 10_000

/** A probe must write this many bytes and open PROBE_HANDLES files before writers resume. */
const PROBE_BYTES = 1024 * 1024
const PROBE_WRITE_BYTES = 256 * 1024
const PROBE_HANDLES = 8

const SLICE_MS = 5
const NAMES_IN_LINE = 3

export class Reopening {
  readonly #options: ReopeningOptions
  /** Not keyed by name, because a new topic can reuse a deleted topic's name and fail too. */
  readonly #waiting = new Set<Starved>()
  /** Names of the writers that have resumed since the last log message. */
  #resumed: string[] = []
  #resumedAt = -Infinity
  #waitMs = FIRST_WAIT_MS
  #look: Deadline | undefined
  #state: 'open' | 'stopped' = 'open'

  constructor(options: ReopeningOptions) {
    this.#options = options
  }

  /** Resumes the writer when resources are available. `failure` is the error that stopped it. */
  add(starved: Starved, failure: unknown): void {
    if (this.#state === 'stopped') return
    this.#waiting.add(starved)
    if (this.#look !== undefined) return
    const { clock } = this.#options
    const again = clock.monotonic() - this.#resumedAt < SOON_MS
    this.#waitMs = again ? Math.min(this.#waitMs * 2, LONGEST_WAIT_MS) : FIRST_WAIT_MS
    this.#options.note('error', this.#sentence(shortageOf(failure) ?? 'space'))
    this.#arm()
  }

  stop(): void {
    this.#state = 'stopped'
    this.#waiting.clear()
    if (this.#look !== undefined) this.#options.deadlines.cancel(this.#look)
    this.#look = undefined
  }

  #arm(): void {
    if (this.#state === 'stopped') return
    const { clock, deadlines } = this.#options
    this.#look = deadlines.set(clock.monotonic() + this.#waitMs, () => {
      if (this.#hasRoom()) this.#resumeSome([...this.#waiting])
      else this.#arm()
    })
  }

  /** Resumes writers in time slices, because a full disk stops all its partitions at once. */
  #resumeSome(left: Starved[]): void {
    const { clock } = this.#options
    const until = clock.monotonic() + SLICE_MS
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      // There was not enough space for all writers. The rest wait for the next probe.
      if (!this.#resumeOne(next)) break
      if (clock.monotonic() < until || left.length === 0) continue
      clock.endOfTurn(() => this.#resumeSome(left))
      return
    }
    this.#tellResumed()
    if (this.#waiting.size > 0) this.#arm()
    else this.#look = undefined
  }

  /** Returns false if the writer runs into a shortage again. */
  #resumeOne(starved: Starved): boolean {
    const failure = starved.isWaiting() ? starved.resume() : 'gone'
    if (shortageOf(failure) !== undefined) return false
    this.#waiting.delete(starved)
    if (failure === undefined) this.#resumed.push(starved.name)
    else if (failure !== 'gone') {
      this.#options.note('error', `${starved.name} stays fenced: ${reasonOf(failure)}`)
    }
    return true
  }

  #tellResumed(): void {
    const names = this.#resumed
    if (names.length === 0) return
    this.#resumed = []
    this.#resumedAt = this.#options.clock.monotonic()
    const more = names.length - NAMES_IN_LINE
    const rest = more > 0 ? ` and ${more} more` : ''
    const shown = names.slice(0, NAMES_IN_LINE).join(', ')
    this.#options.note(
      'info',
      `resumed writing to ${shown}${rest}: disk space and file descriptors are available again`,
    )
  }

  #sentence(shortage: Shortage): string {
    const { directory } = this.#options
    const goesOn = 'Writing will resume automatically.'
    if (shortage === 'descriptors') {
      return `too many open files for ${directory}. Raise the process limit (ulimit -n). ${goesOn}`
    }
    return (
      `the disk of ${directory} is full (${this.#bytesLeft()}). Free some space, delete ` +
      `topics or lower their retention. ${goesOn}`
    )
  }

  #bytesLeft(): string {
    const { fs, directory } = this.#options
    try {
      return `${fs.space(directory).usableBytes} bytes left`
    } catch (error) {
      return `free space unknown: ${String(error)}`
    }
  }

  /** Probes with real files, because statfs does not reflect quotas or process limits. */
  #hasRoom(): boolean {
    const { fs, directory } = this.#options
    const path = join(directory, WRITE_PROBE)
    const handles: FileHandle[] = []
    try {
      while (handles.length < PROBE_HANDLES) handles.push(fs.open(path, 'create'))
      const bytes = Buffer.alloc(PROBE_WRITE_BYTES, 1)
      for (let at = 0; at < PROBE_BYTES; at += bytes.length) {
        handles[0]!.write(bytes, 0, bytes.length, at)
      }
    } catch {
      // Whatever the error is, the writers cannot resume yet.
      return this.#givenBack(path, handles, false)
    }
    return this.#givenBack(path, handles, true)
  }

  #givenBack(path: string, handles: readonly FileHandle[], hasRoom: boolean): boolean {
    try {
      for (const handle of handles) handle.close()
      if (handles.length > 0) removeFile(this.#options.fs, path)
      return hasRoom
    } catch (error) {
      this.#options.note('warn', `${path} could not be removed: ${String(error)}`)
      return false
    }
  }
}

function reasonOf(failure: unknown): string {
  return isError(failure) ? failure.message : 'unknown error'
}
