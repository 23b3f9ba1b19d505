// The handle of a schema registry that runs inside a broker's process, for `samsa start` and the
// test fixture.
import type { Socket, SocketEvents } from '../../net/network.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'

export interface StartedRegistry {
  readonly url: string
  readonly port: number
  /** Handles a request from this process, without HTTP or authentication. */
  readonly serve: RestHandler
  /** Takes over a connection that arrived on another registry's port. */
  accept(socket: Socket): SocketEvents
  /** Called when the topics have been deleted. */
  reset(): void
  stop(): Promise<void>
}
