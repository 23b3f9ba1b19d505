// One run: what is known of it, and the worker that plays it beside the page.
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
  /** Repeated at first, up to this moment. */
  readonly acts?: readonly Done[]
  readonly until?: number
  /** Steps of a lesson that it goes through then. */
  readonly steps?: readonly Step[]
  /** How it begins, where that is known before it is played. */
  readonly first?: LabEvent | undefined
  /** It leaves another run at `until`. */
  readonly parent?: Run
}

export class Run {
  readonly name: string
  readonly setup: Setup
  readonly parent: Run | undefined
  /** When it left its parent. */
  readonly forkedAt: number
  /** It has acts or steps to play before its first moment. */
  readonly hasPast: boolean
  readonly recording = new Recording()
  moments: Moment[] = []
  /** Nobody went back: what is known beyond the shown moment is a frame or two. */
  isLive = true
  isBusy = true
  /** It repeats what led to its first moment. */
  isComing = true
  failure: string | undefined
  /** undefined until the page has shown what it knows already. */
  #worker: Worker | undefined
  readonly #waiting: Order[] = []
  readonly #closing = new AbortController()
  readonly #told: () => void
  readonly #book = new Book()
  readonly #asking = new Map<number, (content: Content) => void>()
  readonly #repeated: readonly Done[]

  /** `spare`: a worker that has nothing to do. */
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
      // Two frames: the first one is drawn by then.
      requestAnimationFrame(() => requestAnimationFrame(() => this.#start(spare)))
    }
  }

  /** All that a viewer has done in it. */
  get acts(): readonly Done[] {
    const { acts } = this.recording
    return acts.length < this.#repeated.length ? this.#repeated : acts
  }

  /** What was done in it alone. */
  get ownActs(): readonly Done[] {
    return this.recording.acts.slice(this.#repeated.length)
  }

  /** From 0 to 1, while it is coming; unknown for the steps of a lesson. */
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

  /** Tells the story again, in the language that the page speaks now. */
  retell(): void {
    const book = new Book()
    this.moments = this.recording.events.flatMap((event) => {
      book.play(event.changes)
      return event.number > 0 ? momentsOf(event, book.view) : []
    })
  }

  /** Returns its worker where another run can have it: the program in it is warm. */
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
    // The event has no message where the file was not loaded.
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

  /** What happened, told once: later the moments are only looked up. */
  #tell(heard: Heard): LabEvent {
    const event = { ...heard, changes: this.#book.learn(heard.changes) }
    if (event.number > 0)
      for (const one of momentsOf(event, this.#book.view)) this.moments.push(one)
    return event
  }
}
