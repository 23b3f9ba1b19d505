// Keeps an HTTP connection for a request that follows at once. That saves a lookup and a handshake
// for each of many subjects, and leaves nothing that must be closed.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { SocketStream } from './socket-stream.ts'

const IDLE_MS = 10

/** All connections must lead to the same server. */
export class IdleConnections {
  readonly #clock: Clock
  readonly #idle = new Map<SocketStream, { readonly alarm: Alarm; readonly until: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(stream: SocketStream): void {
    const until = this.#clock.monotonic() + IDLE_MS
    const alarm = this.#clock.at(until, () => {
      this.#idle.delete(stream)
      stream.destroy()
    })
    this.#idle.set(stream, { alarm, until })
  }

  take(): SocketStream | undefined {
    for (const [stream, { alarm, until }] of this.#idle) {
      this.#idle.delete(stream)
      alarm.cancel()
      // The alarm is late if the process was busy.
      if (stream.isOpen && this.#clock.monotonic() < until) return stream
      stream.destroy()
    }
    return undefined
  }
}
