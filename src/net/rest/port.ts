// An HTTP port for a REST API. It handles connections, Basic authentication, body size limits and
// the error format, and rejects cross-origin browser requests. The routes are supplied by the
// caller.
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { endResponse, disconnectSignal, readBody, sendContinue } from '../http-messages.ts'
import { httpServer } from '../http-server.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from '../network.ts'
import { isFromBrowser, crossOriginError } from '../cross-origin.ts'
import type { TlsListening } from '../tls-server.ts'
import { BASIC_CHALLENGE } from '../token.ts'
import type { Logger } from '../../../base/logger.ts'
import {
  partsOf,
  RestError,
  type RestHandler,
  type RestUser,
  type ServedResponse,
} from './exchange.ts'
import { SocketStream } from './socket-stream.ts'

export interface Caller {
  readonly username: string | undefined
  readonly password: string | undefined
  /** The client's certificate in DER. */
  readonly peerCertificate: Uint8Array | undefined
  readonly host: string
}

/** Authenticates the callers of a port. */
export interface RestGuard<User = RestUser> {
  readonly tls?: TlsListening | undefined
  /** Returns the caller's user, or undefined if authentication fails. */
  identify(caller: Caller): User | undefined | Promise<User | undefined>
}

export interface RestPortOptions<User = RestUser> {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  readonly address: Address
  /**
   * Without a guard, requests need no authentication. A port with a custom `User` type must have a
   * guard.
   */
  readonly guard?: RestGuard<User> | undefined
  /**
   * An additional host name that browsers may use for this machine, besides localhost and IP
   * addresses.
   */
  readonly ownName?: string | undefined
  readonly mediaType: string
  readonly maxBodyBytes: number
  /**
   * Identifies streaming requests, which are handled while their body arrives and have no time
   * limit.
   */
  readonly isStream?: (request: IncomingMessage) => boolean
}

/**
 * The maximum total size of the request bodies that are being received or processed. Streaming
 * requests are not counted.
 */
const MAX_HELD_BYTES = 64 * 1024 * 1024
/** The maximum number of requests in progress, including those whose connection has closed. */
const MAX_PENDING = 4096
/**
 * The maximum number of pipelined requests that are waiting for earlier responses. At this limit,
 * the connection with the most waiting requests is closed.
 */
const MAX_QUEUED = 4096
/**
 * How long an authentication result is cached per connection, because verifying a SCRAM password
 * takes milliseconds.
 */
const AUTH_CACHE_MS = 5000
const UNRESTRICTED_USER: RestUser = { mayWrite: () => true }
const LOOPBACK = /^(localhost|::1|127\.[\d.]+)$/

interface Login<User> {
  readonly authorization: string | undefined
  readonly until: number
  readonly user: Promise<User | undefined>
}

export class RestPort<User = RestUser> {
  readonly #options: RestPortOptions<User>
  readonly #server: Server
  readonly #sockets = new Map<object, Socket>()
  readonly #logins = new WeakMap<object, Login<User>>()
  readonly #handler = Promise.withResolvers<RestHandler<User>>()
  #listening!: Listening
  #heldBytes = 0
  #pending = 0
  #queued = 0
  #hasSeenKafkaClient = false
  readonly #queuedBySocket = new Map<IncomingMessage['socket'], number>()

  private constructor(options: RestPortOptions<User>) {
    this.#options = options
    // Keep idle connections open, because clients reuse them and not all clients retry a request
    // that fails.
    const { clock, isStream } = options
    this.#server = httpServer({ clock, keepsIdle: true, isStream }, (request, response) => {
      void this.#respond(request, response)
    })
  }

  /**
   * Opens the port. Requests wait until `serve` is called. Rejects with Node's error `code`, such
   * as EADDRINUSE.
   */
  static async open<User = RestUser>(options: RestPortOptions<User>): Promise<RestPort<User>> {
    const port = new RestPort(options)
    const { network, address, guard } = options
    port.#listening = await network.listen(address, (socket) => port.accept(socket), guard?.tls)
    return port
  }

  get listening(): Listening {
    return this.#listening
  }

  serve(handler: RestHandler<User>): void {
    this.#handler.resolve(handler)
  }

  /** Accepts a connection, which may also have arrived at a port owned by another component. */
  accept(socket: Socket): SocketEvents {
    const stream = new SocketStream(socket)
    this.#sockets.set(stream, socket)
    stream.once('close', () => this.#sockets.delete(stream))
    this.#server.emit('connection', stream)
    // A Kafka request starts with its size, whose first byte is zero.
    stream.once('data', (bytes: Uint8Array) => {
      if (bytes[0] !== 0 || this.#hasSeenKafkaClient) return
      this.#hasSeenKafkaClient = true
      this.#options.log.warn(
        `A client has probably sent a Kafka request to the HTTP port ${socket.local.port}. Set ` +
          "its bootstrap.servers to the broker's Kafka port.",
      )
    })
    return stream.events
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets.values()) socket.destroy()
    await this.#listening.close()
  }

  /** Handles one request. The promise never rejects. */
  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Wait for the earlier requests on the connection, because a response that is built early would
    // have to wait in memory.
    if (response.socket === null && !(await this.#awaitEarlierResponses(request, response))) return
    if (this.#pending >= MAX_PENDING) return void request.socket.destroy()
    this.#pending++
    const held = { bytes: 0 }
    try {
      this.#rejectCrossOrigin(request)
      const handler = await this.#handler.promise
      const user = await this.#userOf(request)
      const isStream = this.#options.isStream?.(request) === true
      if (isStream) sendContinue(request, response)
      const body = isStream ? Buffer.alloc(0) : await this.#bodyOf(request, response, held)
      const chunks = isStream ? request.iterator({ destroyOnReturn: false }) : undefined
      const { method = 'GET', url: target = '/', headers } = request
      const requested = { method, target, ...partsOf(target), headers, body, user }
      const result = await handler({
        ...requested,
        chunks,
        gone: () => disconnectSignal(request, response),
      })
      this.#send(request, response, result)
      if (result.more !== undefined) await sendParts(response, result.more)
    } catch (error) {
      if (request.socket.destroyed) return
      const { status, errorCode, message } = this.#asRestError(error)
      if (response.headersSent) return void response.destroy()
      if (status === 401) response.setHeaders(new Map(Object.entries(BASIC_CHALLENGE)))
      this.#send(request, response, {
        status,
        body: JSON.stringify({ error_code: errorCode, message }),
      })
    } finally {
      this.#pending--
      this.#heldBytes -= held.bytes
      // Discard any unread part of the request body.
      request.resume()
    }
  }

  /**
   * Resolves when the connection's earlier responses have been sent. Resolves to false if the
   * connection has closed.
   */
  async #awaitEarlierResponses(
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<boolean> {
    const { socket } = request
    if (this.#queued >= MAX_QUEUED && !socket.destroyed) this.#closeLongestQueue()
    if (socket.destroyed) return false
    this.#countQueued(socket, 1)
    await new Promise((resolve) => {
      response.once('socket', resolve)
      request.once('close', resolve)
    })
    if (this.#queuedBySocket.has(socket)) this.#countQueued(socket, -1)
    return !socket.destroyed
  }

  #closeLongestQueue(): void {
    const [socket, count] = [...this.#queuedBySocket].reduce((a, b) => (b[1] > a[1] ? b : a))
    this.#countQueued(socket, -count)
    socket.destroy()
  }

  #countQueued(socket: IncomingMessage['socket'], change: number): void {
    this.#queued += change
    const count = (this.#queuedBySocket.get(socket) ?? 0) + change
    if (count > 0) this.#queuedBySocket.set(socket, count)
    else this.#queuedBySocket.delete(socket)
  }

  #asRestError(error: unknown): RestError {
    // Compare by name, because a guard may come from another bundle with its own copy of the class.
    if (isError(error) && error.name === 'RestError') return error as RestError
    const stack = isError(error) ? error.stack : String(error)
    this.#options.log.error('An HTTP request failed', { error: stack })
    return new RestError(500, 'Internal server error. See the server log for details.')
  }

  /**
   * Rejects cross-origin requests and unexpected host names. On a non-loopback address only
   * browsers are checked, because remote applications may use host names that this machine does not
   * know.
   */
  #rejectCrossOrigin(request: IncomingMessage): void {
    const { address, ownName } = this.#options
    if (!LOOPBACK.test(address.host) && !isFromBrowser(request)) return
    const why = crossOriginError(request, ownName)
    if (why !== undefined) throw new RestError(403, why)
  }

  async #userOf({ socket: stream, headers }: IncomingMessage): Promise<User> {
    const { guard, clock } = this.#options
    if (guard === undefined) return UNRESTRICTED_USER as User
    const { authorization } = headers
    let login = this.#logins.get(stream)
    const now = clock.monotonic()
    if (login === undefined || login.authorization !== authorization || now >= login.until) {
      const socket = this.#sockets.get(stream)
      if (socket === undefined) throw new RestError(401, 'The connection is closed.')
      const { peerCertificate, remote } = socket
      const caller = { ...basicCredentials(authorization), peerCertificate, host: remote.host }
      const user = Promise.resolve(guard.identify(caller))
      login = { authorization, until: now + AUTH_CACHE_MS, user }
      this.#logins.set(stream, login)
    }
    const user = await login.user
    if (user !== undefined) return user
    const why =
      authorization === undefined
        ? 'Authentication is required. Use HTTP Basic authentication with the name and ' +
          'password of a Kafka user.'
        : 'Invalid username or password.'
    throw new RestError(401, why)
  }

  async #bodyOf(
    request: IncomingMessage,
    response: ServerResponse,
    held: { bytes: number },
  ): Promise<Buffer> {
    const { maxBodyBytes } = this.#options
    const body = await readBody(request, response, maxBodyBytes, (bytes) => {
      if (this.#heldBytes + bytes > MAX_HELD_BYTES) {
        return new RestError(503, 'Too many large requests are in progress. Try again later.')
      }
      held.bytes += bytes
      this.#heldBytes += bytes
      return undefined
    })
    if (body === undefined)
      throw new RestError(413, `The request body exceeds the limit of ${maxBodyBytes} bytes.`)
    return body
  }

  #send(request: IncomingMessage, response: ServerResponse, result: ServedResponse): void {
    const { mediaType } = this.#options
    const { accept = '' } = request.headers
    const isPlain = accept.includes('application/json') && !accept.includes(mediaType)
    const { status = 200, body, type = isPlain ? 'application/json' : mediaType } = result
    const { location, more } = result
    response.writeHead(status, {
      'content-type': type,
      ...(status !== 204 && more === undefined && { 'content-length': Buffer.byteLength(body) }),
      ...(location !== undefined && { location }),
      // Browsers must never render stored user data as a web page.
      'x-content-type-options': 'nosniff',
      'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
    })
    if (more !== undefined) response.write(body)
    // Do not wait for the body of a streaming request, because it may never end.
    else if (this.#options.isStream?.(request) === true) response.end(body)
    else endResponse(response, body)
  }
}

async function sendParts(response: ServerResponse, parts: AsyncIterable<string>): Promise<void> {
  let wake = (): void => undefined
  response.on('drain', () => wake()).once('close', () => wake())
  for await (const part of parts) {
    if (response.destroyed) return
    if (!response.write(part)) await new Promise<void>((resolve) => (wake = resolve))
  }
  response.end()
}

function basicCredentials(authorization = ''): Pick<Caller, 'username' | 'password'> {
  const bytes = Buffer.from(/^basic +(\S+)$/i.exec(authorization)?.[1] ?? '', 'base64')
  const colon = bytes.indexOf(':')
  if (colon === -1) return { username: undefined, password: undefined }
  return { username: bytes.toString('utf8', 0, colon), password: bytes.toString('utf8', colon + 1) }
}
