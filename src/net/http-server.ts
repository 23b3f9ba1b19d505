// An HTTP server that limits the number of connections and the time allowed for a request. Node's
// own limits apply only after listen(), and some of these servers never call it. For example, a
// console inside a broker receives connections that the broker has accepted.
//
// The ports of the console, metrics, control API and lab each allow 1024 connections. A further one
// replaces the connection that has been idle the longest, or is closed if none is idle. The server
// waits 30 s for each part of a request, and 5 min for the whole body.
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Alarm, Clock } from '../../base/clock.ts'

/**
 * Above this limit, the connection that has been idle the longest is closed. If none is idle, the
 * new one is closed.
 */
const MAX_HTTP_CONNECTIONS = 1024
/** The timeout for all headers of a request, and for each gap in its body. */
const READ_TIMEOUT_MS = 30_000
/** The timeout for a whole request body, even if bytes keep arriving. */
const BODY_TIMEOUT_MS = 300_000

export interface HttpOptions {
  readonly clock: Clock
  /** If true, a connection may stay idle between requests indefinitely. */
  readonly keepsIdle?: boolean
  /**
   * Identifies streaming requests, whose body may pause and may last until the response is
   * complete.
   */
  readonly isStream?: ((request: IncomingMessage) => boolean) | undefined
  /** Takes over the connection of an upgrade request, which then has no timeout. */
  readonly upgrade?: (request: IncomingMessage, socket: Duplex) => void
  /** Default: MAX_HTTP_CONNECTIONS. */
  readonly maxConnections?: number
}

type Socket = IncomingMessage['socket']

/**
 * Creates the server. It does not send 100 Continue automatically, so `serve` must read bodies with
 * `readBody` or call `sendContinue` first.
 */
export function httpServer(options: HttpOptions, serve: RequestListener): Server {
  const connections = new HttpConnections(options)
  // With `keepsIdle`, Node's own timeout covers headers that stall on an idle connection.
  const ofIdle = { keepAliveTimeout: 0, headersTimeout: READ_TIMEOUT_MS }
  const server = createServer(options.keepsIdle === true ? ofIdle : {}, (request, response) => {
    response.once('close', connections.begin(request))
    if (toOriginForm(request)) return serve(request, response)
    response.writeHead(400, { 'content-type': 'text/plain' })
    response.end(
      'The URL in the request line must include a host and must not include a user name.\n',
    )
  })
  const { upgrade } = options
  if (upgrade !== undefined) {
    server.on('upgrade', (request, socket, head) => {
      socket.once('close', connections.begin(request)).unshift(head)
      upgrade(request, socket)
    })
  }
  // Without this listener Node sends 100 Continue before the request has been checked.
  server.on('checkContinue', (request, response) => server.emit('request', request, response))
  // Without this property Node drops the responses to a client that has closed its sending side.
  Object.assign(server, { httpAllowHalfOpen: true })
  server.on('connection', (socket) => connections.add(socket))
  // An error after listen() affects a single accept (too many open files), so the server keeps
  // running.
  server.once('listening', () => server.on('error', () => undefined))
  return server
}

/**
 * Rewrites an absolute request target such as `http://host/path` to `/path`, and replaces the Host
 * header with its host (RFC 9112, 3.2.2). Returns false if the host is empty or includes a user
 * name.
 */
function toOriginForm(request: IncomingMessage): boolean {
  const [, host, rest] = /^https?:\/\/([^/?#]*)\/?(.*)$/is.exec(request.url ?? '') ?? []
  if (host === undefined) return true
  if (host === '' || host.includes('@')) return false
  request.headers.host = host
  request.url = `/${rest}`
  return true
}

class HttpConnections {
  readonly #options: HttpOptions
  /** The number of pending requests on each connection. */
  readonly #open = new Map<Socket, number>()
  /** The idle connections, oldest first, each with its timeout if it has one. */
  readonly #idleSockets = new Map<Socket, Alarm | undefined>()

  constructor(options: HttpOptions) {
    this.#options = options
  }

  add(socket: Socket): void {
    // TCP keep-alive lets the operating system close a connection whose peer has vanished.
    socket.setKeepAlive(true)
    // A connection that another server accepted would otherwise close when its client half-closes.
    socket.allowHalfOpen = true
    socket.once('close', () => this.#forget(socket))
    this.#open.set(socket, 0)
    this.#awaitRequest(socket, true)
    if (this.#open.size <= (this.#options.maxConnections ?? MAX_HTTP_CONNECTIONS)) return
    const oldest = this.#idleSockets.keys().next().value!
    this.#forget(oldest)
    oldest.destroy()
  }

  /**
   * Called when a request's headers have arrived. Returns the function to call when its response is
   * complete.
   */
  begin(request: IncomingMessage): () => void {
    const { socket } = request
    const { clock, keepsIdle = false } = this.#options
    this.#endWaiting(socket)
    this.#count(socket, 1)
    const startedAt = clock.monotonic()
    let body: Alarm
    const watch = (bytesBefore: number): void => {
      body = clock.at(clock.monotonic() + READ_TIMEOUT_MS, () => {
        if (request.complete || this.#options.isStream?.(request) === true) return
        const isLate =
          socket.bytesRead === bytesBefore || clock.monotonic() - startedAt >= BODY_TIMEOUT_MS
        if (isLate) socket.destroy()
        else watch(socket.bytesRead)
      })
    }
    watch(socket.bytesRead)
    return () => {
      body.cancel()
      const isLimited = !keepsIdle || !request.complete
      if (this.#count(socket, -1) === 0) this.#awaitRequest(socket, isLimited)
    }
  }

  /**
   * Adjusts and returns the number of pending requests, or returns undefined if the connection has
   * closed.
   */
  #count(socket: Socket, change: number): number | undefined {
    const before = this.#open.get(socket)
    if (before !== undefined) this.#open.set(socket, before + change)
    return this.#open.get(socket)
  }

  #awaitRequest(socket: Socket, isLimited: boolean): void {
    const { clock } = this.#options
    const close = (): void => void socket.destroy()
    const end = isLimited ? clock.at(clock.monotonic() + READ_TIMEOUT_MS, close) : undefined
    this.#idleSockets.set(socket, end)
  }

  #endWaiting(socket: Socket): void {
    this.#idleSockets.get(socket)?.cancel()
    this.#idleSockets.delete(socket)
  }

  #forget(socket: Socket): void {
    this.#endWaiting(socket)
    this.#open.delete(socket)
  }
}
