// Relays the connections of one cell, keeps its clients on the relay, and counts their requests.
import * as protocol from '../../../protocol/index.ts'
import { type LinkState, Relay, type Route } from '../../support/relay.ts'

const { errors, InitProducerId, JoinGroup } = protocol
const GROUP_HEARTBEATS = [
  protocol.ConsumerGroupHeartbeat,
  protocol.ShareGroupHeartbeat,
  protocol.StreamsGroupHeartbeat,
]

export class Wire {
  readonly ports: number[] = []
  /** Whether the first generation of a classic group had only one member. */
  joinedAlone = false
  /** Whether InitProducerId returned CONCURRENT_TRANSACTIONS. */
  retriedInit = false
  readonly #relay = new Relay()
  readonly #requests: string[] = []
  readonly #rewrites: (readonly [Buffer, Buffer])[] = []
  readonly #classicMembers = new Set<string>()
  #heartbeatJoins = 0
  #state: LinkState = 'open'

  async open(targetPorts: readonly number[]): Promise<void> {
    for (const targetPort of targetPorts) {
      const port = await this.#relay.listen(0, targetPort, () => this.#route())
      this.ports.push(port)
      // Both names have nine characters, and every response puts the port right after the host.
      for (const host of ['localhost', '127.0.0.1'])
        this.#rewrites.push([encodeAddress(host, targetPort), encodeAddress('127.0.0.1', port)])
    }
  }

  /** How often a consumer was admitted as a new member. */
  get memberships(): number {
    return this.#classicMembers.size + this.#heartbeatJoins
  }

  /** Counts the requests whose API name matches. */
  count(api: RegExp): number {
    return this.#requests.filter((name) => api.test(name)).length
  }

  /** Applies to open connections and to new ones. */
  set(state: LinkState): void {
    this.#state = state
    this.#relay.update()
  }

  reset(): void {
    this.set('refusing')
    this.set('open')
  }

  close(): void {
    this.#relay.close()
  }

  #route(): Route {
    const pending = new Map<number, Buffer>()
    return {
      state: () => this.#state,
      onRequest: (frame) => {
        this.#requests.push(protocol.apis.find(({ key }) => key === frame.readInt16BE(0))!.name)
        pending.set(frame.readInt32BE(4), frame)
      },
      onResponse: (frame) => {
        const correlationId = frame.readInt32BE(0)
        this.#inspect(pending.get(correlationId)!, frame)
        pending.delete(correlationId)
        for (const [from, to] of this.#rewrites)
          for (let at; (at = frame.indexOf(from)) >= 0;) to.copy(frame, at)
      },
    }
  }

  #inspect(request: Buffer, frame: Buffer): void {
    const { apiKey, apiVersion, bodyStart } = protocol.readRequestHeader(request, 0, request.length)
    const heartbeat = GROUP_HEARTBEATS.find(({ key }) => key === apiKey)
    if (heartbeat !== undefined) {
      const source = new protocol.Reader(request, bodyStart)
      const { memberEpoch } = protocol.reader(
        (heartbeat as protocol.Api).request,
        apiVersion,
      )(source)
      const { response } = protocol.decodeResponse(heartbeat, apiVersion, frame)
      if (memberEpoch === 0 && response.errorCode === errors.NONE) this.#heartbeatJoins++
    } else if (apiKey === JoinGroup.key) {
      const { response } = protocol.decodeResponse(JoinGroup, apiVersion, frame)
      if (response.errorCode !== errors.NONE) return
      this.#classicMembers.add(response.memberId)
      this.joinedAlone ||= response.generationId === 1 && response.members.length === 1
    } else if (apiKey === InitProducerId.key) {
      const { response } = protocol.decodeResponse(InitProducerId, apiVersion, frame)
      this.retriedInit ||= response.errorCode === errors.CONCURRENT_TRANSACTIONS
    }
  }
}

function encodeAddress(host: string, port: number): Buffer {
  const bytes = Buffer.alloc(host.length + 4, host)
  bytes.writeInt32BE(port, host.length)
  return bytes
}
