// A proxy for the connections that one node opens to another. It can hold their messages, deliver
// them late or lose them, and it reads from which offset the follower fetches.
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { readFrames } from '../../../protocol/frames.ts'
import { decode } from '../../../protocol/schema/codec.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import { LENGTH_BYTES } from '../../../protocol/wire/frame.ts'
import { readRequestHeader } from '../../../protocol/wire/header.ts'
import { openPort } from '../../net/open-port.ts'
import { layoutHint } from './connection.ts'
import { malformation } from './malformed.ts'
import { HOST } from './ports.ts'
import type { Run } from './run.ts'
import { COURSE_REQUESTS, FOLLOWER_FETCH_VERSION } from './versions.ts'

const MAX_FRAME_BYTES = 16 * 1024 * 1024
/** A follower needs at most one connection for each partition and epoch. */
const MAX_CONNECTIONS = 100

export interface PeerMessage {
  readonly kind: 'fetch' | 'other request' | 'response'
  readonly frame: Buffer
  readonly fetchOffset?: number | undefined
  readonly topics?: RequestOf<typeof Fetch>['topics']
}

export class Link {
  readonly from: number
  readonly to: number
  /** The offset of the first partition in the last Fetch request that was delivered. */
  fetchOffset: number | undefined
  /** The highest offset of each partition, by name, that a delivered Fetch of this epoch had. */
  readonly receipts = new Map<string, number>()
  /** The number of connections and messages so far. */
  traffic = 0
  /** Called for each new connection and Fetch request, before the other node can reject it. */
  onAttempt: ((kind: 'connection' | 'fetch') => void) | undefined
  readonly #run: Run
  readonly #recordCounts: ReadonlyMap<string, number>
  readonly #server = createServer({ noDelay: true })
  readonly #sockets = new Set<Socket>()
  readonly #heldMessages: (() => void)[] = []
  #leaderEpoch = 0
  #shouldHold: ((message: PeerMessage) => boolean) | undefined

  constructor(run: Run, from: number, to: number, recordCounts: ReadonlyMap<string, number>) {
    this.#run = run
    this.#recordCounts = recordCounts
    this.from = from
    this.to = to
  }

  async open(targetPort: number): Promise<void> {
    this.#server.maxConnections = MAX_CONNECTIONS
    this.#server.on('drop', () => this.traffic++)
    this.#server.on('connection', (near) => {
      const far = connect({ host: HOST, port: targetPort, noDelay: true })
      this.traffic++
      this.onAttempt?.('connection')
      void this.#forward(near, far, (frame) => this.#readRequest(frame))
      void this.#forward(far, near, (frame) => ({ kind: 'response', frame }))
    })
    await openPort(this.#server, { host: HOST, port: 0 })
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get isCut(): boolean {
    return this.#shouldHold !== undefined
  }

  get isHoldingMessage(): boolean {
    return this.#heldMessages.length > 0
  }

  startEpoch(leaderEpoch: number): void {
    this.#leaderEpoch = leaderEpoch
    this.fetchOffset = undefined
    this.receipts.clear()
  }

  /** Holds the selected messages, and those that follow them on their connection. */
  hold(selects: (message: PeerMessage) => boolean = () => true): void {
    this.#shouldHold = selects
  }

  /** Delivers the held messages, and holds no more. */
  release(): void {
    this.#shouldHold = undefined
    for (const resume of this.#heldMessages.splice(0)) resume()
  }

  /** Closes the connections, which loses the held messages. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy()
    for (const resume of this.#heldMessages.splice(0)) resume()
    this.fetchOffset = undefined
  }

  close(): void {
    this.#server.close()
    this.disconnect()
  }

  async #forward(source: Socket, target: Socket, read: (frame: Buffer) => PeerMessage) {
    this.#sockets.add(source.on('error', () => undefined))
    try {
      for await (const frame of readFrames(source, MAX_FRAME_BYTES)) {
        this.traffic++
        const message = read(frame)
        if (this.#shouldHold?.(message))
          await new Promise<void>((resume) => this.#heldMessages.push(resume))
        if (target.destroyed) break
        this.fetchOffset = message.fetchOffset ?? this.fetchOffset
        this.#recordReceipts(message)
        const bytes = Buffer.concat([Buffer.alloc(LENGTH_BYTES), frame])
        bytes.writeInt32BE(frame.length)
        await new Promise((written) => target.write(bytes, written))
      }
    } catch {
      // A node was killed, or sent no valid frame. The other node sees a closed connection.
    }
    this.#sockets.delete(source)
    target.destroy()
  }

  #recordReceipts({ topics = [] }: PeerMessage): void {
    for (const { topic, partitions } of topics) {
      for (const { partition, fetchOffset, currentLeaderEpoch } of partitions) {
        const name = `${topic}-${partition}`
        if (currentLeaderEpoch < this.#leaderEpoch || fetchOffset <= (this.receipts.get(name) ?? 0))
          continue
        this.receipts.set(name, fetchOffset)
        // A follower whose offset grows without records would otherwise prevent every timeout.
        if (fetchOffset <= (this.#recordCounts.get(name) ?? 0)) this.#run.noteProgress()
      }
    }
  }

  #readRequest(frame: Buffer): PeerMessage {
    const { apiKey, apiVersion, bodyStart } = readRequestHeader(frame, 0, frame.length)
    const [api] = COURSE_REQUESTS.find(([{ key }, v]) => key === apiKey && v === apiVersion) ?? []
    const problem = api && malformation(api.request, apiVersion, frame, bodyStart)
    const sent = `Node ${this.from} sent node ${this.to}`
    if (api && problem) {
      const message = `${sent} a malformed ${api.name} v${apiVersion} request: ${problem}`
      this.#run.fail('malformed', message, { hint: layoutHint(api, apiVersion) })
    }
    if (problem || apiKey !== Fetch.key) return { kind: 'other request', frame }
    const { replicaId, topics, minBytes, maxWaitMs } = decode(
      Fetch.request,
      apiVersion,
      frame,
      bodyStart,
    )
    if (replicaId !== this.from || apiVersion !== FOLLOWER_FETCH_VERSION) {
      this.#run.fail('malformed', `${sent} a Fetch v${apiVersion} with replicaId ${replicaId}.`, {
        hint: `A follower sends Fetch v${FOLLOWER_FETCH_VERSION}, with its own node ID.`,
      })
    }
    if (minBytes !== 1 || maxWaitMs <= 0) {
      this.#run.fail(
        'malformed',
        `${sent} a Fetch with minBytes ${minBytes} and maxWaitMs ${maxWaitMs}.`,
        { hint: 'A follower sets minBytes to 1, and maxWaitMs to about 500.' },
      )
    }
    const first = topics[0]?.partitions[0]
    if (first?.currentLeaderEpoch === -1) {
      this.#run.fail('malformed', `${sent} a Fetch with currentLeaderEpoch -1.`, {
        hint: "A follower sets currentLeaderEpoch to the controller's leaderEpoch.",
      })
    }
    this.onAttempt?.('fetch')
    return { kind: 'fetch', frame, topics, fetchOffset: first?.fetchOffset }
  }
}
