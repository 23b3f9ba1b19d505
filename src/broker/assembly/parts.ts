// The parts of a broker in the order of their start. They stop in the reverse order, and every one
// of them is stopped although another one fails. Each published image goes through the parts in the
// same order. Does not know what the parts are.
import type { ImageDelta, MetadataImage } from '../controller/image.ts'

/** How a broker stops. */
export interface Ending {
  /** The other nodes of the cluster stop too, so none of them takes over what this one leads. */
  readonly withAll: boolean
  /** Every part had started. */
  readonly wasRunning: boolean
  /** It was running, and all parts that stopped before this one have written everything. */
  readonly isClean: boolean
}

export interface Part {
  /** Begins the line of the log that says why the part did not stop. */
  readonly name: string
  /** The next part starts when this one has. */
  start?(): void | Promise<void>
  /** Called with each published image from the part's start on. Earlier changes are in the image
   * that the part finds at its start. */
  published?(image: MetadataImage, delta: ImageDelta): void
  /** Called if the part was started. False: not everything was written, so the next start has to
   * check the logs. */
  stop?(ending: Ending): void | boolean | Promise<void | boolean>
}

export class Parts {
  readonly #started: Part[] = []
  readonly #failed: (part: Part, error: unknown) => void
  #state: 'starting' | 'running' | 'stopping' | 'stopped' = 'starting'
  #stopped: Promise<void> | undefined

  /** `failed` is told what a part threw while it stopped. */
  constructor(failed: (part: Part, error: unknown) => void) {
    this.#failed = failed
  }

  get state(): 'starting' | 'running' | 'stopping' | 'stopped' {
    return this.#state
  }

  async start(parts: Iterable<Part>): Promise<void> {
    for (const part of parts) {
      const starting = part.start?.()
      // An image that is published between the start of a part and the first that it is told of
      // would be lost on it: so there is no wait where none is needed.
      if (starting !== undefined) await starting
      this.#started.push(part)
    }
  }

  /** All parts are started. */
  run(): void {
    this.#state = 'running'
  }

  publish(image: MetadataImage, delta: ImageDelta): void {
    for (const part of this.#started) part.published?.(image, delta)
  }

  /** May be called again, and at any time of a start. */
  stop(withAll = false): Promise<void> {
    this.#stopped ??= this.#stop(withAll)
    return this.#stopped
  }

  async #stop(withAll: boolean): Promise<void> {
    const wasRunning = this.#state === 'running'
    let isClean = wasRunning
    this.#state = 'stopping'
    for (const part of this.#started.toReversed()) {
      try {
        if ((await part.stop?.({ withAll, wasRunning, isClean })) === false) isClean = false
      } catch (error) {
        isClean = false
        this.#failed(part, error)
      }
    }
    this.#state = 'stopped'
  }
}
