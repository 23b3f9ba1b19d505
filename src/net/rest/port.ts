// A port that speaks REST: connections, logins by Basic, limits of bodies, and the form of errors.
// It refuses web pages of other sites, and does not know what is served.
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import { endResponse, goneSignal, readBody, sendContinue } from '../http-messages.ts'
import { httpServer } from '../http-server.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from '../network.ts'
import { isOfBrowser, strangerIn } from '../stranger.ts'
import type { TlsListening } from '../tls-server.ts'
import { ASKS_FOR_TOKEN } from '../token.ts'
import type { Logger } from '../../../base/logger.ts'
import { RestError, type RestHandler, type RestUser, type ServedReply } from './exchange.ts'
import { SocketStream } from './socket-stream.ts'

export interface Caller {
  readonly username: string | undefined
  readonly password: string | undefined
  /** In DER. */
  readonly peerCertificate: Uint8Array | undefined
  readonly host: string
}

/** Who comes in. */
export interface RestGuard<User = RestUser> {
  readonly tls?: TlsListening | undefined
  /** undefined: the caller is refused. */
  identify(caller: Caller): User | undefined | Promise<User | undefined>
}

export interface RestPortOptions<User = RestUser> {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  readonly address: Address
  /** Without it everybody may do everything. A port with users of its own kind needs one. */
  readonly guard?: RestGuard<User> | undefined
  /** A name of this machine that browsers may use besides localhost and its addresses. */
  readonly ownName?: string | undefined
  readonly mediaType: string
  readonly mostBodyBytes: number
  /** Such a request is served while its body comes, for as long as its client likes. */
  readonly isStream?: (request: IncomingMessage) => boolean
}

/** Of all bodies that are being received or served. */
const MOST_HELD_BYTES = 64 * 1024 * 1024
/** Also those whose connection has closed since. */
const MOST_UNANSWERED = 4096
/** Requests that were sent without waiting for the answers before them. */
const MOST_QUEUED = 4096
/** A connection keeps its login for so long: checking a password of SCRAM takes milliseconds. */
const LOGIN_MS = 5000
const EVERYBODY: RestUser = { mayWrite: () => true }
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
  readonly #handler: Promise<RestHandler<User>>
  #serve!: (handler: RestHandler<User>) => void
  #listening!: Listening
  #heldBytes = 0
  #unanswered = 0
  #queued = 0

  private constructor(options: RestPortOptions<User>) {
    this.#options = options
    this.#handler = new Promise((resolve) => {
      this.#serve = resolve
    })
    // Clients send a request on a connection that they have kept, and not all try again.
    const { clock, isStream } = options
    this.#server = httpServer({ clock, keepsIdle: true, isStream }, (request, response) => {
      void this.#answer(request, response)
    })
  }

  /** Requests wait until `serve`. Rejects with Node's own `code` (EADDRINUSE, ...). */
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
    this.#serve(handler)
  }

  /** Also takes a connection that came to the port of somebody else. */
  accept(socket: Socket): SocketEvents {
    const stream = new SocketStream(socket)
    this.#sockets.set(stream, socket)
    stream.once('close', () => this.#sockets.delete(stream))
    this.#server.emit('connection', stream)
    return stream.events
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets.values()) socket.destroy()
    await this.#listening.close()
  }

  /** Never rejects. */
  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Answers wait in memory for those before them, so none is made before its turn.
    if (response.socket === null && !(await this.#hasTurn(request, response))) return
    if (this.#unanswered >= MOST_UNANSWERED) return void request.socket.destroy()
    this.#unanswered++
    const held = { bytes: 0 }
    try {
      this.#refuseStranger(request)
      const handler = await this.#handler
      const user = await this.#userOf(request)
      const isStream = this.#options.isStream?.(request) === true
      if (isStream) sendContinue(request, response)
      const body = isStream ? Buffer.alloc(0) : await this.#bodyOf(request, response, held)
      const chunks = isStream ? request.iterator({ destroyOnReturn: false }) : undefined
      const { method = 'GET', url: target = '/', headers } = request
      const asked = { method, target, ...partsOf(target), headers, body, user }
      const reply = await handler({ ...asked, chunks, gone: () => goneSignal(request, response) })
      this.#send(request, response, reply)
      if (reply.more !== undefined) await sendParts(response, reply.more)
    } catch (error) {
      if (request.socket.destroyed) return
      const { status, errorCode, message } = this.#asRestError(error)
      if (response.headersSent) return void response.destroy()
      if (status === 401) response.setHeaders(new Map(Object.entries(ASKS_FOR_TOKEN)))
      this.#send(request, response, {
        status,
        body: JSON.stringify({ error_code: errorCode, message }),
      })
    } finally {
      this.#unanswered--
      this.#heldBytes -= held.bytes
      // Discard the rest of a body that has been answered.
      request.resume()
    }
  }

  /** Resolves when the earlier answers of the connection are sent. False: it has closed. */
  async #hasTurn(request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    if (this.#queued >= MOST_QUEUED) request.socket.destroy()
    if (request.socket.destroyed) return false
    this.#queued++
    await new Promise((resolve) => {
      response.once('socket', resolve)
      request.once('close', resolve)
    })
    this.#queued--
    return !request.socket.destroyed
  }

  #asRestError(error: unknown): RestError {
    // By name: a guard may come from another built file, with a class of its own.
    if (isError(error) && error.name === 'RestError') return error as RestError
    const stack = isError(error) ? error.stack : String(error)
    this.#options.log.error('A request over HTTP failed', { error: stack })
    return new RestError(500, "The request failed: the server's log says why.")
  }

  /** Programs of other machines know this one by names of which it has never heard. */
  #refuseStranger(request: IncomingMessage): void {
    const { address, ownName } = this.#options
    if (!LOOPBACK.test(address.host) && !isOfBrowser(request)) return
    const why = strangerIn(request, ownName)
    if (why !== undefined) throw new RestError(403, why)
  }

  async #userOf({ socket: stream, headers }: IncomingMessage): Promise<User> {
    const { guard, clock } = this.#options
    if (guard === undefined) return EVERYBODY as User
    const { authorization } = headers
    let login = this.#logins.get(stream)
    const now = clock.monotonic()
    if (login === undefined || login.authorization !== authorization || now >= login.until) {
      const socket = this.#sockets.get(stream)
      if (socket === undefined) throw new RestError(401, 'The connection is closed.')
      const { peerCertificate, remote } = socket
      const caller = { ...basicLogin(authorization), peerCertificate, host: remote.host }
      const user = Promise.resolve(guard.identify(caller))
      login = { authorization, until: now + LOGIN_MS, user }
      this.#logins.set(stream, login)
    }
    const user = await login.user
    if (user !== undefined) return user
    const why =
      authorization === undefined
        ? 'Log in by Basic, with the name and password of a Kafka user.'
        : 'The user or the password is wrong.'
    throw new RestError(401, why)
  }

  async #bodyOf(
    request: IncomingMessage,
    response: ServerResponse,
    held: { bytes: number },
  ): Promise<Buffer> {
    const { mostBodyBytes } = this.#options
    const body = await readBody(request, response, mostBodyBytes, (bytes) => {
      if (this.#heldBytes + bytes > MOST_HELD_BYTES) {
        return new RestError(503, 'Too many large requests are under way: try again.')
      }
      held.bytes += bytes
      this.#heldBytes += bytes
      return undefined
    })
    if (body === undefined) throw new RestError(413, `The body is over ${mostBodyBytes} bytes.`)
    return body
  }

  #send(request: IncomingMessage, response: ServerResponse, reply: ServedReply): void {
    const { mediaType } = this.#options
    const { accept = '' } = request.headers
    const isPlain = accept.includes('application/json') && !accept.includes(mediaType)
    const { status = 200, body, type = isPlain ? 'application/json' : mediaType } = reply
    const { location, more } = reply
    response.writeHead(status, {
      'content-type': type,
      ...(status !== 204 && more === undefined && { 'content-length': Buffer.byteLength(body) }),
      ...(location !== undefined && { location }),
      // What users have stored is never taken for a page.
      'x-content-type-options': 'nosniff',
      'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
    })
    if (more !== undefined) response.write(body)
    // The body of a stream may never end.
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

/** Not by URL, which would take the segments `.` and `..` for steps. Throws RestError. */
function partsOf(target: string): { path: string[]; query: URLSearchParams } {
  const at = target.indexOf('?')
  const segments = (at === -1 ? target : target.slice(0, at)).split('/')
  try {
    return {
      path: segments.filter((segment) => segment !== '').map(decodeURIComponent),
      query: new URLSearchParams(at === -1 ? '' : target.slice(at + 1)),
    }
  } catch {
    throw new RestError(400, 'The path has a % that is no escape of UTF-8.')
  }
}

function basicLogin(authorization = ''): Pick<Caller, 'username' | 'password'> {
  const bytes = Buffer.from(/^basic +(\S+)$/i.exec(authorization)?.[1] ?? '', 'base64')
  const colon = bytes.indexOf(':')
  if (colon === -1) return { username: undefined, password: undefined }
  return { username: bytes.toString('utf8', 0, colon), password: bytes.toString('utf8', colon + 1) }
}
