// The page's side of one run: its recording, and the worker that executes it.
import type { Act, Done } from '../acts.ts'
import type { LabEvent, Setup } from '../events.ts'
import { t } from '../language.ts'
import type { Step } from '../lesson.ts'
import type { Heard, Order, Report } from '../orders.ts'
import { Recording } from '../recording.ts'
import { type Moment, momentsOf } from '../story.ts'
import { Book } from '../tables.ts'

export type Content = { readonly version: number; readonly body: unknown } | undefined

export interface RunOptions {
  readonly name: string
  readonly setup: Setup
  /** The actions to replay first, up to the time `until`. */
  readonly acts?: readonly Done[]
  readonly until?: number
  /** The lesson steps to perform after those actions. */
  readonly steps?: readonly Step[]
  /** The initial state of the run, if it was precomputed. */
  readonly first?: LabEvent | undefined
  /** The run that this run branches from at `until`. */
  readonly parent?: Run
}

export class Run {
  readonly name: string
  readonly setup: Setup
  readonly parent: Run | undefined
  /** The time at which this run branched from its parent. */
  readonly forkedAt: number
  /** Whether actions or steps must be replayed before the run is shown. */
  readonly hasPast: boolean
  readonly recording = new Recording()
  moments: Moment[] = []
  /**
   * Whether the display follows the end of the run. If so, the recording is at most a few frames
   * ahead.
   */
  isLive = true
  isBusy = true
  /** Whether the run is still replaying up to its starting point. */
  isComing = true
  failure: string | undefined
  /** The worker. It is undefined until the page has rendered the precomputed state. */
  #worker: Worker | undefined
  readonly #waiting: Order[] = []
  readonly #closing = new AbortController()
  readonly #told: () => void
  readonly #book = new Book()
  readonly #asking = new Map<number, (content: Content) => void>()
  readonly #repeated: readonly Done[]

  /** `spare` is an idle worker to reuse. */
  constructor(options: RunOptions, spare: Worker | undefined, told: () => void) {
    const { name, setup, acts = [], until = 0, steps = [], first, parent } = options
    this.name = name
    this.setup = setup
    this.parent = parent
    this.forkedAt = until
    this.hasPast = until > 0 || steps.length > 0
    this.#repeated = acts
    this.#told = told
    this.#send({ kind: 'open', setup, acts, steps, until })
    if (first === undefined) this.#start(spare)
    else {
      this.#add([first], 0)
      // Wait two frames, so that the initial state has been painted.
      requestAnimationFrame(() => requestAnimationFrame(() => this.#start(spare)))
    }
  }

  /** All actions in this run, including those inherited from its parent. */
  get acts(): readonly Done[] {
    const { acts } = this.recording
    return acts.length < this.#repeated.length ? this.#repeated : acts
  }

  /** The actions performed since this run branched. */
  get ownActs(): readonly Done[] {
    return this.recording.acts.slice(this.#repeated.length)
  }

  /** The replay progress from 0 to 1, or undefined when replaying lesson steps. */
  get progress(): number | undefined {
    return this.forkedAt === 0 ? undefined : Math.min(1, this.recording.end / this.forkedAt)
  }

  play(to: number): void {
    this.isBusy = true
    this.#send({ kind: 'play', to })
  }

  step(): void {
    this.isBusy = true
    this.#send({ kind: 'step' })
  }

  act(act: Act): void {
    this.isBusy = true
    this.#send({ kind: 'act', act })
  }

  decode(message: number): Promise<Content> {
    return new Promise((resolve) => {
      this.#asking.set(message, resolve)
      this.#send({ kind: 'decode', message })
    })
  }

  /** Rebuilds the narration in the page's current language. */
  retell(): void {
    const book = new Book()
    this.moments = this.recording.events.flatMap((event) => {
      book.play(event.changes)
      return event.number > 0 ? momentsOf(event, book.view) : []
    })
  }

  /** Closes the run. Returns its worker if it is idle, because reusing a warm worker is faster. */
  close(): Worker | undefined {
    this.#closing.abort()
    const isIdle = !this.isBusy && this.failure === undefined && this.#asking.size === 0
    if (isIdle) return this.#worker
    this.#worker?.terminate()
    return undefined
  }

  #start(spare: Worker | undefined): void {
    const { signal } = this.#closing
    if (signal.aborted) return
    const url = new URL('worker.js', import.meta.url)
    const worker = spare ?? new Worker(url, { type: 'module' })
    const hear = ({ data }: MessageEvent<Report>): void => this.#hear(data)
    // The event has no message if the script failed to load.
    const fail = ({ message }: Partial<ErrorEvent>): void => {
      const why = t`Could not load worker.js. Check that the web server serves it as text/javascript.`
      this.#hear({ kind: 'failed', why: message ?? why })
    }
    worker.addEventListener('message', hear, { signal })
    worker.addEventListener('error', fail, { signal })
    this.#worker = worker
    for (const order of this.#waiting.splice(0)) worker.postMessage(order)
  }

  #send(order: Order): void {
    if (this.#worker === undefined) this.#waiting.push(order)
    else this.#worker.postMessage(order)
  }

  #hear(report: Report): void {
    if (report.kind === 'decoded') {
      this.#asking.get(report.message)?.(report.content)
      this.#asking.delete(report.message)
      return
    }
    if (report.kind === 'failed') {
      this.failure = report.why
      this.isBusy = this.isComing = false
    } else {
      const isKnown = report.events[0]?.number === 0 && this.recording.events.length > 0
      this.#add(isKnown ? report.events.slice(1) : report.events, report.now)
      if (report.isDone) this.isBusy = this.isComing = false
    }
    this.#told()
  }

  #add(heard: readonly Heard[], now: number): void {
    const events = heard.map((event) => this.#tell(event))
    this.recording.add(events, now)
  }

  /** Applies an event from the worker and narrates it once, so later rendering is only a lookup. */
  #tell(heard: Heard): LabEvent {
    const event = { ...heard, changes: this.#book.learn(heard.changes) }
    if (event.number > 0)
      for (const one of momentsOf(event, this.#book.view)) this.moments.push(one)
    return event
  }
}
