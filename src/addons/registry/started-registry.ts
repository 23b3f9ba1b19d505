// The handle of a schema registry that runs inside a broker's process, for `samsa start` and the
// test fixture.
import type { Socket, SocketEvents } from '../../net/network.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'

export interface SavedCatalog {
  /** The name of the schemas topic. */
  readonly topic: string
  /** Stores the saved subjects and settings again. Call it after `reset`. */
  readonly restore: () => Promise<void>
}

/** The methods with which a test fixture resets the registry and explains a failed test. */
interface CatalogControls {
  /** Clears the registry's catalog. Call it after the topics have been deleted. */
  reset(): void
  save(): Promise<SavedCatalog>
  subjects(): readonly string[]
  /** Returns the number of requests that have failed with status 404. */
  misses(): number
}

export interface StartedRegistry extends CatalogControls {
  readonly url: string
  readonly port: number
  /** Handles a request from this process, without HTTP or authentication. */
  readonly serve: RestHandler
  /**
   * Serves a connection that did not arrive on this registry's port, such as one that was handed
   * over or an in-process connection from the REST proxy.
   */
  accept(socket: Socket): SocketEvents
  stop(): Promise<void>
}

export function catalogControlsOf(registry: CatalogControls): CatalogControls {
  return {
    reset: () => registry.reset(),
    save: () => registry.save(),
    subjects: () => registry.subjects(),
    misses: () => registry.misses(),
  }
}
