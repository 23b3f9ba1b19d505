// The page's side of one run: its recording, and the worker that executes it.
import type { Action, RecordedAction } from '../acts.ts'
import type { Branch, Replay } from '../address.ts'
import { EVERYTHING } from '../concepts.ts'
import type { LabEvent, Setup } from '../events.ts'
import { t } from '../language.ts'
import type { Step } from '../lesson.ts'
import type { WorkerEvent, WorkerCommand, WorkerReport } from '../worker-protocol.ts'
import { Recording } from '../recording.ts'
import { type Moment, momentsOf } from '../story.ts'
import { TableStore } from '../tables.ts'

export type Content = { readonly version: number; readonly body: unknown } | undefined

export interface RunOptions extends Partial<Replay> {
  readonly name: string
  readonly setup: Setup
  /** The time up to which the run is replayed first. */
  readonly until?: number
  /** The lesson steps to perform after the replayed actions. */
  readonly steps?: readonly Step[]
  /** The initial state of the run, if it was precomputed. */
  readonly first?: LabEvent | undefined
}

export class Run {
  readonly name: string
  readonly setup: Setup
  readonly branch: Branch | undefined
  /** Whether actions or steps must be replayed before the run is shown. */
  readonly hasPast: boolean
  readonly recording = new Recording()
  moments: Moment[] = []
  /** The concepts that the narration uses. */
  concepts = EVERYTHING
  /**
   * Whether the display follows the end of the run. If so, the recording is at most a few frames
   * ahead.
   */
  isLive = true
  isBusy = true
  /** Whether the run is still replaying up to its starting point. */
  isReplaying = true
  failure: string | undefined
  /** The worker. It is undefined until the page has rendered the precomputed state. */
  #worker: Worker | undefined
  readonly #pendingCommands: WorkerCommand[] = []
  readonly #closing = new AbortController()
  readonly #onChange: () => void
  readonly #tableStore = new TableStore()
  readonly #pendingDecodes = new Map<number, (content: Content) => void>()
  readonly #replayedActions: readonly RecordedAction[]
  readonly #replayedUntil: number

  /** `spare` is an idle worker to reuse. */
  constructor(options: RunOptions, spare: Worker | undefined, onChange: () => void) {
    const { name, setup, acts = [], until = 0, steps = [], first, lastEvent } = options
    this.name = name
    this.setup = setup
    this.branch = options.branch
    this.#replayedUntil = until
    this.hasPast = until > 0 || steps.length > 0
    this.#replayedActions = acts
    this.#onChange = onChange
    this.#send({ kind: 'open', setup, acts, steps, until, lastEvent })
    if (first === undefined) this.#start(spare)
    else {
      this.#add([first], 0)
      // Wait two frames, so that the initial state has been painted.
      requestAnimationFrame(() => requestAnimationFrame(() => this.#start(spare)))
    }
  }

  /** All actions in this run, including those inherited from its parent. */
  get acts(): readonly RecordedAction[] {
    const { acts } = this.recording
    return acts.length < this.#replayedActions.length ? this.#replayedActions : acts
  }

  /** The actions performed since this run branched. */
  get ownActs(): readonly RecordedAction[] {
    return this.recording.acts.slice(this.branch?.inheritedActs ?? 0)
  }

  /** Returns what another page needs to show this run as it is displayed at `time`. */
  replayAt(time: number): Replay {
    const { name, branch, acts } = this
    if (this.isReplaying) return { name, branch, acts: acts.filter(({ at }) => at <= time) }
    const lastEvent = this.recording.lastShown
    return { name, branch, acts: acts.filter(({ event }) => event <= lastEvent), lastEvent }
  }

  /** The replay progress from 0 to 1, or undefined when replaying lesson steps. */
  get progress(): number | undefined {
    const until = this.#replayedUntil
    return until === 0 ? undefined : Math.min(1, this.recording.end / until)
  }

  play(to: number): void {
    this.isBusy = true
    this.#send({ kind: 'play', to })
  }

  step(): void {
    this.isBusy = true
    this.#send({ kind: 'step' })
  }

  act(act: Action): void {
    this.isBusy = true
    this.#send({ kind: 'act', act })
  }

  decode(message: number): Promise<Content> {
    return new Promise((resolve) => {
      this.#pendingDecodes.set(message, resolve)
      this.#send({ kind: 'decode', message })
    })
  }

  /** Rebuilds the narration in the page's current language. */
  rebuildNarration(concepts = this.concepts): void {
    this.concepts = concepts
    const tableStore = new TableStore()
    this.moments = this.recording.events.flatMap((event) => {
      tableStore.play(event.changes)
      return event.number > 0 ? momentsOf(event, tableStore.view, concepts) : []
    })
  }

  /** Closes the run. Returns its worker if it is idle, because reusing a warm worker is faster. */
  close(): Worker | undefined {
    this.#closing.abort()
    const isIdle = !this.isBusy && this.failure === undefined && this.#pendingDecodes.size === 0
    if (isIdle) return this.#worker
    this.#worker?.terminate()
    return undefined
  }

  #start(spare: Worker | undefined): void {
    const { signal } = this.#closing
    if (signal.aborted) return
    const url = new URL('worker.js', import.meta.url)
    const worker = spare ?? new Worker(url, { type: 'module' })
    const onMessage = ({ data }: MessageEvent<WorkerReport>): void => this.#onReport(data)
    // The event has no message if the script failed to load.
    const fail = ({ message }: Partial<ErrorEvent>): void => {
      const why = t`Could not load worker.js. Check that the web server serves it as text/javascript.`
      this.#onReport({ kind: 'failed', why: message ?? why })
    }
    worker.addEventListener('message', onMessage, { signal })
    worker.addEventListener('error', fail, { signal })
    this.#worker = worker
    for (const order of this.#pendingCommands.splice(0)) worker.postMessage(order)
  }

  #send(order: WorkerCommand): void {
    if (this.#worker === undefined) this.#pendingCommands.push(order)
    else this.#worker.postMessage(order)
  }

  #onReport(report: WorkerReport): void {
    if (report.kind === 'decoded') {
      this.#pendingDecodes.get(report.message)?.(report.content)
      this.#pendingDecodes.delete(report.message)
      return
    }
    if (report.kind === 'failed') {
      this.failure = report.why
      this.isBusy = this.isReplaying = false
    } else {
      const isKnown = report.events[0]?.number === 0 && this.recording.events.length > 0
      this.#add(isKnown ? report.events.slice(1) : report.events, report.now)
      if (report.isDone) this.isBusy = this.isReplaying = false
    }
    this.#onChange()
  }

  #add(received: readonly WorkerEvent[], now: number): void {
    const events = received.map((event) => this.#applyEvent(event))
    this.recording.add(events, now)
  }

  /** Applies an event from the worker and narrates it once, so later rendering is only a lookup. */
  #applyEvent(received: WorkerEvent): LabEvent {
    const event = { ...received, changes: this.#tableStore.learn(received.changes) }
    if (event.number > 0)
      for (const one of momentsOf(event, this.#tableStore.view, this.concepts))
        this.moments.push(one)
    return event
  }
}
