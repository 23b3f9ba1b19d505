// TCP proxies in front of each node's replication and controller listeners. They cut or delay the
// links between nodes, while clients still reach every node directly.
import { readRequestHeader } from '../../protocol/index.ts'
import { stablePort } from './port.ts'
import { type LinkState, Relay } from './relay.ts'
import type { NodeAddress } from './three-nodes.ts'
import { sleep } from './until.ts'

const HOST = '127.0.0.1'

/** A connection that the node `from` has opened. */
export interface Link {
  readonly from: number
  readonly to: number
  readonly listener: 'BROKERS' | 'CONTROLLER'
}

type Selector = (link: Link) => boolean

export class Proxies {
  /** The number of requests that the nodes have sent each other, by API key. */
  readonly requests = new Map<number, number>()
  readonly #relay = new Relay()
  #stateOf: (link: Link) => LinkState = () => 'open'
  #delayMs: (link: Link) => number = () => 0

  /** Opens a node's proxies, and returns the settings that make the other nodes use them. */
  async open({ id, port, controllerPort }: NodeAddress): Promise<Record<string, string>> {
    const brokersPort = await stablePort()
    const listeners = (brokers: number, controller: number) =>
      `PLAINTEXT://${HOST}:${port},BROKERS://${HOST}:${brokers},CONTROLLER://${HOST}:${controller}`
    return {
      listeners: listeners(
        await this.#listen(brokersPort, { to: id, listener: 'BROKERS' }),
        await this.#listen(controllerPort, { to: id, listener: 'CONTROLLER' }),
      ),
      'advertised.listeners': listeners(brokersPort, controllerPort),
      'listener.security.protocol.map':
        'PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'BROKERS',
    }
  }

  /** Cuts these links, and restores all others. */
  cut(selects: Selector, how: LinkState = 'silent'): void {
    this.#stateOf = (link) => (link.from !== link.to && selects(link) ? how : 'open')
    this.#relay.update()
  }

  delayResponses(selects: Selector, ms: number): void {
    this.#delayMs = (link) => (link.from !== link.to && selects(link) ? ms : 0)
  }

  repair(): void {
    this.cut(() => false)
    this.#delayMs = () => 0
  }

  close(): void {
    this.repair()
    this.#relay.close()
  }

  /** Returns the port on which the node itself must listen. */
  async #listen(port: number, target: Omit<Link, 'from'>): Promise<number> {
    const nodePort = await stablePort()
    await this.#relay.listen(port, nodePort, (request) => {
      const link = { ...target, from: senderOf(request) }
      return {
        state: () => this.#stateOf(link),
        onRequest: (frame) => {
          const key = frame.readInt16BE(0)
          this.requests.set(key, (this.requests.get(key) ?? 0) + 1)
        },
        onResponse: () => (this.#delayMs(link) > 0 ? sleep(this.#delayMs(link)) : undefined),
      }
    })
    return nodePort
  }
}

/**
 * Returns the calling node. In both brokers, the node ID is the first number in the client ID, as
 * in `broker-1-fetcher-0` or `raft-client-1`.
 */
function senderOf(request: Buffer): number {
  const { clientId } = readRequestHeader(request, 0, request.length)
  const node = /^\D*([1-3])\b/.exec(clientId ?? '')?.[1]
  if (node === undefined) throw new Error(`The client ID '${clientId}' names no node`)
  return Number(node)
}
