// The time of the page: which runs are shown, at which moment, how fast they go on. An act at the
// end of what is known continues a run; one in its past begins another, and both stay side by side.
import type { Act, Done } from '../acts.ts'
import type { LabEvent, Setup } from '../events.ts'
import { actOf } from '../instructions.ts'
import type { Step } from '../lesson.ts'
import { standardAction } from '../old-spellings.ts'
import type { Message } from '../tables.ts'
import { isQuiet } from './pace.ts'
import { Run, type RunOptions } from './run.ts'

/** Virtual milliseconds for each real one. */
export const SPEEDS = [0.02, 0.05, 0.1, 0.25, 1, 5] as const
/** While nothing happens that people look at. */
const QUIET_SPEED = 0.7
/** Virtual time between two acts that are shown one after the other. */
const SHOWN_EVERY_MS = 400
const LONGEST_FRAME_MS = 100
/** Of a frame while *Show me* waits for a message, which is on its way for 40 ms or more. */
const CATCHING_MS = 20
/** Each of them has a worker with a cluster. */
const MOST_RUNS = 6

export interface Opening {
  readonly acts?: readonly Done[]
  readonly until?: number
  readonly steps?: readonly Step[]
  /** How the run begins, where that is known before it is played. */
  readonly first?: LabEvent | undefined
}

export class Player {
  runs: Run[] = []
  /** The one that lessons and addresses mean. */
  run!: Run
  /** Shown beside it. */
  other: Run | undefined
  time = 0
  speed = 2
  isPlaying = true
  skipsQuiet = true
  /** Shows messages that only keep things going, and those of the metadata quorum. */
  showsAll = false
  showsQuorum = false
  selected: { readonly run: Run; readonly message: Message } | undefined
  /** Counts the acts of the learner and of *Show me*, in all runs. */
  actCount = 0
  lastActAt = 0
  readonly #listeners = new Set<() => void>()
  #spare: Worker | undefined
  #lastFrame = 0
  /** What a lesson asks for and is not done yet. */
  #shows: string[] = []
  #shownAt = 0
  /** The moment jumps there when it is played. */
  #follows = false

  open(setup: Setup, { acts = [], until = 0, steps = [], first }: Opening = {}): void {
    for (const run of this.runs) {
      const worker = run.close()
      if (this.#spare === undefined) this.#spare = worker
      else worker?.terminate()
    }
    this.runs = []
    this.other = undefined
    this.#shows = []
    this.time = until
    this.selected = undefined
    this.#begin({ setup, acts, until, steps, first })
    this.#follows = steps.length > 0
  }

  /** `told` is called after each change. Returns what ends that. */
  listen(told: () => void): () => void {
    this.#listeners.add(told)
    return () => this.#listeners.delete(told)
  }

  changed(): void {
    for (const told of this.#listeners) told()
  }

  start(): void {
    const frame = (now: number): void => {
      const passed = Math.min(LONGEST_FRAME_MS, now - this.#lastFrame)
      this.#lastFrame = now
      this.#pass(passed)
      requestAnimationFrame(frame)
    }
    requestAnimationFrame(frame)
  }

  /** In the order in which they began, so that none changes its place. */
  get shown(): readonly Run[] {
    return this.runs.filter((run) => run === this.run || run === this.other)
  }

  /** What is known of the shown runs ends there. */
  get end(): number {
    return Math.max(...this.shown.map(({ recording }) => recording.end))
  }

  isAtEnd(run: Run): boolean {
    return run.isLive || this.time >= run.recording.end
  }

  seek(time: number): void {
    this.isPlaying = false
    this.#follows = false
    this.#shows = []
    for (const run of this.shown) run.isLive = false
    this.#show(Math.max(0, Math.min(time, this.end)))
  }

  toggle(): void {
    this.isPlaying = !this.isPlaying
    this.changed()
  }

  step(): void {
    this.isPlaying = false
    const { recording, isBusy } = this.run
    const next = recording.events.slice(recording.shown).find(({ at }) => at > this.time)
    if (next !== undefined) {
      this.run.isLive = false
      return this.#show(next.at)
    }
    if (!isBusy) {
      this.#follows = true
      this.run.step()
    }
    this.changed()
  }

  /** To what was before the last thing that happened. */
  back(): void {
    const { moments } = this.run
    const last = moments.findLast(({ at }) => at < this.time)
    this.seek(last?.at ?? 0)
  }

  /** Does what a lesson asks for, with time to look in between. */
  demonstrate(lines: readonly string[]): void {
    this.#shows = [...lines]
    this.#shownAt = -Infinity
    this.isPlaying = true
    this.changed()
  }

  endDemonstration(): void {
    this.#shows = []
  }

  get isDemonstrating(): boolean {
    return this.#shows.length > 0
  }

  /** Does it now. In the past of a run this begins another one. */
  act(act: Act, run = this.run): void {
    this.actCount++
    this.lastActAt = this.time
    if (run !== this.run) this.choose(run)
    if (this.isAtEnd(run)) {
      this.#follows = true
      run.act(act)
      return
    }
    const acts = run.acts.filter(({ at }) => at <= this.time)
    this.#begin({ setup: run.setup, acts, until: this.time, parent: run })
    this.other = run
    this.run.act(act)
    this.isPlaying = true
  }

  /** Two stay side by side: the chosen one, and the one that was. */
  choose(run: Run): void {
    if (run === this.run) return
    if (this.other !== undefined) this.other = this.run
    this.run = run
    this.endDemonstration()
    this.#show(Math.min(this.time, run.recording.end))
  }

  /** Shows one run, or the one it left beside it. */
  compare(isWanted: boolean): void {
    const { run } = this
    const others = this.runs.filter((one) => one !== run)
    this.other = isWanted ? (run.parent ?? others.at(-1)) : undefined
    this.#show(this.time)
  }

  #begin(options: Omit<RunOptions, 'name'>): void {
    const used = new Set(this.runs.map(({ name }) => name))
    const names = Array.from({ length: 26 }, (_, i) => String.fromCharCode(65 + i))
    const name = names.find((one) => !used.has(one))!
    const run = new Run({ ...options, name }, this.#spare, () => this.#heard(run))
    this.#spare = undefined
    this.run = run
    this.runs = [...this.runs, run]
    if (this.runs.length > MOST_RUNS) this.#forget()
    this.#show(this.time)
  }

  /** The oldest one but for the run that the new one has left. */
  #forget(): void {
    const oldest = this.runs.find((run) => run !== this.run.parent)!
    this.runs = this.runs.filter((run) => run !== oldest)
    oldest.close()?.terminate()
  }

  #heard(run: Run): void {
    // The next frame draws it anyway, and drawing twice costs as much again.
    const isAhead = run.recording.end > this.time && run.failure === undefined
    if (isAhead && this.isPlaying && !this.#follows && !this.#isWaiting) return
    if (run === this.run) {
      if (this.#follows) this.time = run.recording.end
      if (!run.isBusy) this.#follows = false
    }
    if (this.shown.includes(run)) this.#show(this.time)
  }

  #show(time: number): void {
    this.time = time
    for (const run of this.shown) {
      if (time >= run.recording.end) run.isLive = true
      run.recording.showTime(time)
    }
    this.changed()
  }

  get #isWaiting(): boolean {
    return this.shown.some(({ isComing }) => isComing)
  }

  #pass(realMs: number): void {
    const shown = this.shown.filter(({ failure }) => failure === undefined)
    if (!this.isPlaying || shown.length === 0 || this.#isWaiting) return
    const chosen = SPEEDS[this.speed]!
    const isNothing = shown.every(({ recording }) => isQuiet(recording.view))
    const isSkipping = this.skipsQuiet && chosen < QUIET_SPEED && isNothing
    const most = standardAction(this.#shows[0] ?? '').startsWith('drop ') ? CATCHING_MS : Infinity
    const wanted = this.time + Math.min(most, realMs * (isSkipping ? QUIET_SPEED : chosen))
    const known = Math.min(...shown.map(({ recording }) => recording.end))
    const time = Math.min(wanted, Math.max(this.time, known))
    if (time !== this.time) this.#show(time)
    // Before the worker plays on, so that an act meets the cluster that is shown.
    this.#demonstrate()
    for (const run of shown) if (wanted > run.recording.end && !run.isBusy) run.play(wanted)
  }

  #demonstrate(): void {
    const { run } = this
    const [next] = this.#shows
    if (next === undefined || run.isBusy) return
    const act = actOf(next, run.recording.view)
    // Where it has to wait for something, it comes at that very moment.
    if (act === undefined) this.#shownAt = -Infinity
    else if (this.time >= this.#shownAt + SHOWN_EVERY_MS) {
      this.#shows.shift()
      this.#shownAt = this.time
      this.act(act)
    }
  }
}
