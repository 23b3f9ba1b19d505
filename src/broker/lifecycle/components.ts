// Starts a broker's components in order and stops them in reverse order. Every component is stopped
// even if another one fails. Each published metadata image is passed to the components in startup
// order.
import type { ImageDelta, MetadataImage } from '../controller/image.ts'

/** Describes the shutdown that is in progress. */
interface Shutdown {
  /** True if the whole cluster is stopping, so no other node takes over this node's leaderships. */
  readonly withAll: boolean
  /** True if every component had started. */
  readonly wasRunning: boolean
  /**
   * True if the broker was running and every component that has stopped so far wrote all its data.
   */
  readonly isClean: boolean
}

export interface Component {
  /** The name used in the log message if the component fails to stop. */
  readonly name: string
  /** Starts the component. The next component starts only after this one has finished starting. */
  start?(): void | Promise<void>
  /**
   * Called with each image that is published after the component has started. Earlier changes are
   * already in the image that the component sees at startup.
   */
  published?(image: MetadataImage, delta: ImageDelta): void
  /**
   * Called only if the component was started. Returns false if some data was not written, in which
   * case the next startup has to check the logs.
   */
  stop?(shutdown: Shutdown): void | boolean | Promise<void | boolean>
}

export class Components {
  readonly #started: Component[] = []
  readonly #failed: (component: Component, error: unknown) => void
  #state: 'starting' | 'running' | 'stopping' | 'stopped' = 'starting'
  #stopped: Promise<void> | undefined

  /** `failed` is called with any error that a component throws while stopping. */
  constructor(failed: (component: Component, error: unknown) => void) {
    this.#failed = failed
  }

  get state(): 'starting' | 'running' | 'stopping' | 'stopped' {
    return this.#state
  }

  async start(components: Iterable<Component>): Promise<void> {
    for (const component of components) {
      const starting = component.start?.()
      // Await only if necessary. A component would miss any image that is published between its
      // start and its addition to the list.
      if (starting !== undefined) await starting
      this.#started.push(component)
    }
  }

  /** Marks startup as complete. */
  run(): void {
    this.#state = 'running'
  }

  publish(image: MetadataImage, delta: ImageDelta): void {
    for (const component of this.#started) component.published?.(image, delta)
  }

  /** Stops all started components. Safe to call repeatedly and at any point during startup. */
  stop(withAll = false): Promise<void> {
    this.#stopped ??= this.#stop(withAll)
    return this.#stopped
  }

  async #stop(withAll: boolean): Promise<void> {
    const wasRunning = this.#state === 'running'
    let isClean = wasRunning
    this.#state = 'stopping'
    for (const component of this.#started.toReversed()) {
      try {
        if ((await component.stop?.({ withAll, wasRunning, isClean })) === false) isClean = false
      } catch (error) {
        isClean = false
        this.#failed(component, error)
      }
    }
    this.#state = 'stopped'
  }
}
