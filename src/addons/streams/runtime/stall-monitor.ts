// Enforces one rule: waiting input moves, or the user is told why within ten seconds.
//
// The runtime only declares what it is waiting for (waits.ts), and its retry loops report nothing.
// Once a wait has lasted too long, this class asks the cluster for the cause (diagnosis.ts). It
// warns once for each cause, and again when nothing waits because of it any more.
//
// An application can wait for the cluster, a topic, a leader, a rebalance, a restore, a schema
// registry, an asynchronous call or an open transaction. There is no warning while new partitions
// and topics wait to be found, for up to metadataMaxAgeMs.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { wasSuspended } from '../../../../base/suspension.ts'
import type { Warnings } from '../../../../base/warnings.ts'
import { messageOf } from '../errors.ts'
import type { Cause, Diagnose } from './diagnosis.ts'
import { BLOCKING_KINDS, listOf, type Wait } from './waits.ts'

const CHECK_MS = 1000
/** Together with one check and a diagnosis, this stays below ten seconds. */
const STALL_MS = 7000

interface Entry {
  wait: Wait
  readonly isPolled: boolean
  /** The latest error that is being retried. It is reported if the wait has no error of its own. */
  error: unknown
  /** Null until a check has seen the wait. */
  waitedMs: number | null
  /** The value of `waitedMs` when the cluster or another wait last explained this one. */
  explainedMs: number
  /** The IDs of the reported causes. */
  readonly causes: Set<string>
}

export class StallMonitor {
  readonly #clock: Clock
  readonly #warnings: Warnings
  readonly #entries = new Map<string, Entry>()
  /** The message for the end of each reported cause. */
  readonly #recoveryMessages = new Map<string, string>()
  /** The longest reported duration of the waits that can be routine, by their `what`. */
  readonly #routineMs = new Map<string, number>()
  #alarm: Alarm | null = null
  #isDiagnosing = false

  constructor(clock: Clock, warnings: Warnings) {
    this.#clock = clock
    this.#warnings = warnings
  }

  /** Starts the checks. `poll` returns the current waits that have no `begin` and `end`. */
  start(diagnose: Diagnose, poll: () => readonly Wait[]): void {
    const from = this.#clock.monotonic()
    this.#alarm = this.#clock.at(from + CHECK_MS, () => {
      this.start(diagnose, poll)
      this.#update(poll())
      const lateMs = Math.max(0, this.#clock.monotonic() - from - CHECK_MS)
      const stepMs = CHECK_MS + (wasSuspended(lateMs) ? CHECK_MS : lateMs)
      for (const entry of this.#entries.values())
        entry.waitedMs = entry.waitedMs === null ? 0 : entry.waitedMs + stepMs
      this.#reportEnds()
      void this.#reportStalls(diagnose)
    })
  }

  stop(): void {
    this.#alarm?.cancel()
    this.#alarm = null
  }

  /** Begins a wait, or continues the one with the same ID, as after a failed attempt. */
  begin(wait: Wait): void {
    this.#trackWait(wait, false)
  }

  end(id: string): void {
    this.#entries.delete(id)
  }

  /** Waits until `work` settles. */
  during<T>(wait: Wait, work: Promise<T>): Promise<T> {
    this.begin(wait)
    return work.finally(() => this.end(wait.id))
  }

  /** Remembers an error that is being retried, for the warnings about waits of these kinds. */
  noteError(error: unknown, ...kinds: readonly Wait['kind'][]): void {
    for (const entry of this.#entries.values())
      if (kinds.includes(entry.wait.kind)) entry.error = error
  }

  #trackWait(wait: Wait, isPolled: boolean): void {
    const known = this.#entries.get(wait.id)
    if (known !== undefined && (wait.progress ?? 0) <= (known.wait.progress ?? 0)) known.wait = wait
    else {
      const fresh = { error: undefined, waitedMs: null, explainedMs: 0, causes: new Set<string>() }
      this.#entries.set(wait.id, { wait, isPolled, ...fresh })
    }
  }

  #update(polled: readonly Wait[]): void {
    for (const wait of polled) this.#trackWait(wait, true)
    const current = new Set(polled.map(({ id }) => id))
    // A rebalance revokes all partitions for a moment, which does not end their problems.
    const isOpening = [...this.#entries.values()].some(({ wait }) => wait.kind === 'open')
    for (const [id, { isPolled, causes }] of this.#entries)
      if (isPolled && !current.has(id) && !(isOpening && causes.size > 0)) this.end(id)
  }

  #reportEnds(): void {
    for (const [cause, message] of this.#recoveryMessages) {
      if ([...this.#entries.values()].some(({ causes }) => causes.has(cause))) continue
      this.#recoveryMessages.delete(cause)
      this.#warnings.resolve(cause, message)
    }
  }

  async #reportStalls(diagnose: Diagnose): Promise<void> {
    const due = [...this.#entries.values()].filter(({ waitedMs }) => waitedMs! >= STALL_MS)
    if (due.length === 0 || this.#isDiagnosing) return
    const topics = new Map(due.map((entry) => [entry, entry.wait.topics()]))
    this.#isDiagnosing = true
    const found = await diagnose([...new Set([...topics.values()].flat())])
    this.#isDiagnosing = false
    if (this.#alarm === null) return
    const stalled = due.filter((entry) => this.#entries.get(entry.wait.id) === entry)
    const explained = new Set<Entry>()
    for (const cause of found) {
      const affected = stalled.filter((entry) =>
        topics.get(entry)!.some((topic) => topic === (cause.topic ?? topic)),
      )
      for (const entry of affected) explained.add(entry)
      if (affected.length > 0) this.#reportCause(cause, affected)
    }
    // While the processing loop is blocked, all other waits are only a consequence.
    const blocking = BLOCKING_KINDS.flatMap((kind) =>
      stalled.filter(({ wait }) => wait.kind === kind),
    )
    const blocker = blocking.find((entry) => explained.has(entry)) ?? blocking[0]
    for (const entry of stalled) {
      if (explained.has(entry) || entry !== (blocker ?? entry)) entry.explainedMs = entry.waitedMs!
      else if (entry.waitedMs! - entry.explainedMs >= STALL_MS) this.#reportUnexplained(entry)
    }
  }

  /** Reports a wait whose cause does not show in the metadata. */
  #reportUnexplained(entry: Entry): void {
    const { wait, waitedMs } = entry
    const error = wait.error ?? entry.error
    // The first error of a wait is news, even if the wait itself was reported.
    const id = `${error === undefined ? 'waiting' : 'failing'} ${wait.what()}`
    if (wait.canBeRoutine === true) {
      const longestMs = this.#routineMs.get(id) ?? 0
      if (!entry.causes.has(id) && waitedMs! <= 2 * longestMs) return
      this.#routineMs.set(id, Math.max(longestMs, waitedMs!))
    }
    const problem = error === undefined ? null : messageOf(error)
    this.#reportCause({ id, topic: null, problem, remedy: wait.remedy(error) }, [entry])
  }

  #reportCause({ id, problem, remedy }: Cause, affected: readonly Entry[]): void {
    for (const { causes } of affected) causes.add(id)
    if (this.#recoveryMessages.has(id)) return
    const what = listOf(affected.map(({ wait }) => wait.what()))
    const was = problem === null ? '' : ` (was: ${problem})`
    this.#recoveryMessages.set(id, `Resolved: no longer waiting ${what}${was}`)
    this.#warnings.raise(id, `Waiting ${what}${problem === null ? '' : `: ${problem}`}. ${remedy}`)
  }
}
