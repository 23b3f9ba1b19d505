// A TCP relay for the Kafka protocol. Tests use it to watch, delay and break connections.
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { readFrames } from '../../protocol/index.ts'

const HOST = '127.0.0.1'
const MAX_FRAME_BYTES = 1 << 30

/** `silent` holds back data, like a broken cable. `refusing` resets connections. */
export type LinkState = 'open' | 'silent' | 'refusing'

/** Controls one connection. Frames are passed without their length. */
export interface Route {
  state(): LinkState
  onRequest(frame: Buffer): void
  /** May change the frame in place. A returned promise delays the response. */
  onResponse(frame: Buffer): void | Promise<void>
}

export class Relay {
  readonly #servers: Server[] = []
  readonly #callers = new Map<Socket, Route | undefined>()
  readonly #held: (() => void)[] = []

  /** Forwards `port`, or a free port if it is 0, to `targetPort`. Returns the relay's port. */
  async listen(port: number, targetPort: number, routeOf: (firstRequest: Buffer) => Route) {
    const server = createServer({ noDelay: true }, (caller) => {
      this.#callers.set(caller, undefined)
      caller.on('error', () => undefined).on('close', () => this.#callers.delete(caller))
      peekRequest(caller, (request) => this.#connect(caller, targetPort, routeOf(request)))
    })
    this.#servers.push(server)
    await once(server.listen(port, HOST), 'listening')
    return (server.address() as AddressInfo).port
  }

  /** Applies changed route states to the open connections. */
  update(): void {
    for (const [caller, route] of this.#callers) if (route?.state() === 'refusing') reset(caller)
    for (const resume of this.#held.splice(0)) resume()
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const caller of this.#callers.keys()) caller.destroy()
  }

  #connect(caller: Socket, port: number, route: Route): void {
    if (route.state() === 'refusing') return reset(caller)
    this.#callers.set(caller, route)
    const target = connect({ host: HOST, port, noDelay: true })
    const requests = this.#forward(route, (frame) => route.onRequest(frame))
    const responses = this.#forward(route, (frame) => route.onResponse(frame))
    void Promise.race([pipeline(caller, requests, target), pipeline(target, responses, caller)])
      // Connections fail whenever a process is killed.
      .catch(() => undefined)
      .finally(() => {
        caller.destroy()
        target.destroy()
      })
  }

  #forward(route: Route, inspect: Route['onResponse']) {
    const updated = () => new Promise<void>((resolve) => this.#held.push(resolve))
    return async function* (chunks: AsyncIterable<Buffer>) {
      for await (const frame of readFrames(chunks, MAX_FRAME_BYTES)) {
        while (route.state() === 'silent') await updated()
        await inspect(frame)
        const length = Buffer.alloc(4)
        length.writeInt32BE(frame.length)
        yield Buffer.concat([length, frame])
      }
    }
  }
}

function reset(socket: Socket): void {
  // A socket that is already shutting down cannot send a reset.
  if (socket.writable) socket.resetAndDestroy()
  else socket.destroy()
}

/** Reads the first request without consuming it. */
function peekRequest(socket: Socket, found: (frame: Buffer) => void, before = Buffer.alloc(0)) {
  socket.once('data', (chunk: Buffer) => {
    const bytes = Buffer.concat([before, chunk])
    if (bytes.length < 4 || bytes.length < 4 + bytes.readInt32BE(0))
      return peekRequest(socket, found, bytes)
    socket.pause().unshift(bytes)
    found(bytes.subarray(4))
  })
}
