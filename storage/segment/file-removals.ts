// Deletes files in the background after a delay, one removal at a time, because many logs may
// delete segments at once and unlinking a gigabyte is slow. All partitions of a broker share one
// instance. Files that remain at shutdown are deleted when their log is next opened.
import type { Clock } from '../../base/clock.ts'

export interface FileRemoval {
  /** The delay before the removal, in milliseconds. */
  readonly delayMs: number
  /** Unlinks the files and calls `done` once. Reports errors itself. */
  readonly remove: (done: () => void) => void
}

interface PendingRemoval extends Pick<FileRemoval, 'remove'> {
  readonly due: number
}

/**
 * The maximum number of removals between two pauses. One removal deletes the files of one segment,
 * usually about four.
 */
const REMOVALS_PER_SLICE = 20
const PAUSE_MS = 1

export class FileRemovals {
  readonly #clock: Clock
  /** Sorted by due time. */
  readonly #waiting: PendingRemoval[] = []
  /** The time that the alarm is set for, or Infinity if none is set. */
  #alarmTime = Infinity
  /** Only one removal runs at a time, because each occupies a pool thread that reads need too. */
  #isRemoving = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add({ delayMs, remove }: FileRemoval): void {
    const due = this.#clock.monotonic() + delayMs
    let at = this.#waiting.length
    while (at > 0 && this.#waiting[at - 1]!.due > due) at--
    this.#waiting.splice(at, 0, { due, remove })
    if (!this.#isRemoving) this.#scheduleAlarm(due)
  }

  #scheduleAlarm(when: number): void {
    if (when >= this.#alarmTime) return
    this.#alarmTime = when
    this.#clock.at(when, () => {
      // This alarm was superseded by an earlier one.
      if (this.#alarmTime !== when) return
      this.#alarmTime = Infinity
      this.#isRemoving = true
      this.#removeNext(REMOVALS_PER_SLICE)
    })
  }

  /** Runs up to the given number of due removals, one after the other. */
  #removeNext(maxRemovals: number): void {
    const next = this.#waiting[0]
    const now = this.#clock.monotonic()
    if (maxRemovals > 0 && next !== undefined && next.due <= now) {
      this.#waiting.shift()
      next.remove(() => this.#removeNext(maxRemovals - 1))
      return
    }
    this.#isRemoving = false
    if (next !== undefined) this.#scheduleAlarm(Math.max(next.due, now + PAUSE_MS))
  }
}
