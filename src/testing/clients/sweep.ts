// Decides when the fixture forgets clients and topics that are gone. A reset does that too, but the
// broker of `samsa start --control-port` may run for weeks without one.
import type { MetadataImage } from '../../broker/controller/image.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { Connection } from '../../net/connection.ts'

export interface Sweep {
  /** `ConsumerPositions.moment` at the previous sweep. A client seen since then may reconnect. */
  readonly before: number
  readonly image: MetadataImage
}

/** The number of new connections and DeleteTopics requests between two sweeps. */
const SWEEP_INTERVAL = 500

export class SweepSchedule {
  readonly #connections = new WeakSet<Connection>()
  #events = 0
  #lastMoment = 0

  /** Counts a request, and returns a sweep if one is due. */
  next({ api, connection, node }: ArrivedRequest, moment: number): Sweep | undefined {
    if (this.#connections.has(connection) && api.name !== 'DeleteTopics') return undefined
    this.#connections.add(connection)
    if (++this.#events % SWEEP_INTERVAL !== 0) return undefined
    const before = this.#lastMoment
    this.#lastMoment = moment
    return { before, image: node.metadata.image() }
  }
}
