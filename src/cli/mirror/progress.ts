// Logs the progress of `samsa mirror`: every two seconds until it has caught up, then once a minute
// while records arrive. It also logs when the mirror stalls and when it resumes.
import type { Clock } from '../../../base/clock.ts'
import { formatCount, plural, size } from '../../../base/number-text.ts'
import type { Progress } from '../../addons/mirror/mirror.ts'
import type { Logger } from '../../../base/logger.ts'

const COPYING_MS = 2000
const FOLLOWING_MS = 60_000
/** Shorter stalls, such as those caused by a leader change, are not reported. */
const WAITING_MS = 3000

export class ProgressLines {
  readonly #clock: Clock
  readonly #log: Logger
  readonly #isJson: boolean
  #lastReport: { readonly at: number; readonly bytes: number; readonly hasArrived: boolean }
  #stall: { readonly since: number; isReported: boolean } | undefined

  constructor(clock: Clock, log: Logger, isJson: boolean) {
    this.#clock = clock
    this.#log = log
    this.#isJson = isJson
    this.#lastReport = { at: clock.monotonic(), bytes: 0, hasArrived: false }
  }

  progressed(progress: Progress): void {
    const { records, bytes, lag, hasInitialData: hasArrived } = progress
    const now = this.#clock.monotonic()
    this.#reportStall(progress, now)
    const last = this.#lastReport
    const isDue = now - last.at >= (hasArrived ? FOLLOWING_MS : COPYING_MS) && bytes > last.bytes
    if (hasArrived && !last.hasArrived) this.sum('Caught up', progress)
    else if (isDue) {
      const rate = size(Math.round(((bytes - last.bytes) * 1000) / (now - last.at)))
      const percent = Math.floor((100 * records) / Math.max(1, records + lag))
      const what = `${plural(records, 'record')}, ${size(bytes)}`
      if (hasArrived) this.#report('Following', `${what}, ${formatCount(lag)} behind`, progress)
      else this.#report('Copying', `${percent}%, ${what}, ${rate}/s`, progress)
    } else return
    this.#lastReport = { at: now, bytes, hasArrived }
  }

  sum(event: string, progress: Progress): void {
    const { topics, records, bytes, groups } = progress
    const counts = [plural(topics, 'topic'), plural(records, 'record'), size(bytes)]
    this.#report(event, [...counts, plural(groups, 'group')].join(', '), progress)
  }

  #reportStall({ waitsFor }: Progress, now: number): void {
    if (waitsFor === undefined) {
      if (this.#stall?.isReported === true) this.#log.info('Mirroring resumed')
      this.#stall = undefined
      return
    }
    this.#stall ??= { since: now, isReported: false }
    if (this.#stall.isReported || now - this.#stall.since < WAITING_MS) return
    this.#stall.isReported = true
    this.#log.warn(`Mirroring is stalled: ${waitsFor}`)
  }

  #report(event: string, text: string, progress: Progress): void {
    const { topics, partitions, groups, records, bytes, lag } = progress
    if (this.#isJson) this.#log.info(event, { topics, partitions, groups, records, bytes, lag })
    else this.#log.info(`${event}: ${text}`)
  }
}
