// TCP proxies in front of each node's replication and controller listeners. They cut or delay the
// links between nodes, while clients still reach every node directly.
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { stablePort } from '../../support/port.ts'
import type { NodeAddress } from '../../support/three-nodes.ts'
import { sleep } from '../../support/until.ts'

const HOST = '127.0.0.1'
/** The position of the client ID's length in a request frame. */
const CLIENT_ID_AT = 12
const CUT_POLL_MS = 50

/** A connection that the node `from` has opened. */
export interface Link {
  readonly from: number
  readonly to: number
  readonly listener: 'BROKERS' | 'CONTROLLER'
}

type Selector = (link: Link) => boolean

export class Proxies {
  readonly #servers: Server[] = []
  #isCut: Selector = () => false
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

  /** Holds back all data on these links without closing them, like a broken cable. */
  cut(selects: Selector): void {
    this.#isCut = (link) => link.from !== link.to && selects(link)
  }

  delayResponses(selects: Selector, ms: number): void {
    this.#delayMs = (link) => (link.from !== link.to && selects(link) ? ms : 0)
  }

  repair(): void {
    this.#isCut = () => false
    this.#delayMs = () => 0
  }

  close(): void {
    this.repair()
    for (const server of this.#servers) server.close()
  }

  /** Returns the port on which the node itself must listen. */
  async #listen(port: number, target: Omit<Link, 'from'>): Promise<number> {
    const nodePort = await stablePort()
    const server = createServer({ noDelay: true }, (caller) => {
      caller.on('error', () => undefined)
      readSender(caller, (from) => {
        const link = { ...target, from }
        const node = connect({ host: HOST, port: nodePort, noDelay: true })
        const responses = this.#forward(link, () => this.#delayMs(link))
        void Promise.race([
          pipeline(
            caller,
            this.#forward(link, () => 0),
            node,
          ),
          pipeline(node, responses, caller),
        ])
          // Connections fail whenever a node is killed.
          .catch(() => undefined)
          .finally(() => {
            caller.destroy()
            node.destroy()
          })
      })
    })
    this.#servers.push(server)
    await once(server.listen(port, HOST), 'listening')
    return nodePort
  }

  #forward(link: Link, delayMs: () => number) {
    const isCut = () => this.#isCut(link)
    return async function* (chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        if (delayMs() > 0) await sleep(delayMs())
        while (isCut()) await sleep(CUT_POLL_MS)
        yield chunk
      }
    }
  }
}

/**
 * Finds the calling node without consuming its first request. In both brokers, the node ID is the
 * first number in the client ID, as in `broker-1-fetcher-0` or `raft-client-1`.
 */
function readSender(socket: Socket, found: (node: number) => void, before = Buffer.alloc(0)): void {
  socket.once('data', (chunk: Buffer) => {
    const bytes = Buffer.concat([before, chunk])
    if (bytes.length < 4 || bytes.length < 4 + bytes.readInt32BE(0))
      return readSender(socket, found, bytes)
    socket.pause().unshift(bytes)
    const clientId = bytes
      .subarray(CLIENT_ID_AT + 2)
      .toString('utf8', 0, bytes.readInt16BE(CLIENT_ID_AT))
    const node = /^\D*([1-3])\b/.exec(clientId)?.[1]
    if (node === undefined) throw new Error(`The client ID '${clientId}' names no node`)
    found(Number(node))
  })
}
