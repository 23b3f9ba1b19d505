// A client connection whose SASL session expires. When re-authentication is due, it runs before the
// next request is sent (KIP-368), invisibly to the owner (the code that uses the connection). New
// requests wait during re-authentication, while responses to earlier requests are still delivered.
import { isError } from '../../base/built-in-types.ts'
import type { Part } from '../../protocol/wire/part.ts'
import type { Address, Socket, SocketEvents } from '../net/network.ts'
import { LoginRejected, LoginInterrupted } from '../net/session.ts'
import type { ClientLogin } from './client-security.ts'
import {
  LOGIN_CORRELATION_ID,
  LoginExchange,
  type LoginStep,
  type SaslClientContext,
  MAX_SASL_RESPONSE_BYTES,
} from './login-exchange.ts'

export interface SaslClientOptions {
  readonly login: ClientLogin
  readonly context: SaslClientContext
  /** Gets the token for the next authentication, if tokens come from a token endpoint or a file. */
  readonly nextToken?: (() => Promise<string>) | undefined
}

interface QueuedRequest {
  readonly parts: readonly Part[]
  readonly sent: (() => void) | undefined
}

/** The size of a response's length prefix and correlation ID. */
const HEAD_BYTES = 8
/**
 * As in Java's clients, re-authentication is due at a random point between these fractions of the
 * session lifetime.
 */
const MIN_REAUTH_FRACTION = 0.85
const MAX_REAUTH_FRACTION = 0.95

export class RenewedConnection implements Socket, SocketEvents {
  readonly #socket: Socket
  readonly #events: SocketEvents
  readonly #options: SaslClientOptions
  /** The monotonic time at which re-authentication is due. */
  #renewAt: number
  /** The re-authentication in progress. It is set once the token, if any, is available. */
  #exchange: LoginExchange | undefined
  /**
   * The owner's requests that wait for re-authentication. The first of them starts it, and the
   * owner limits their number.
   */
  #queuedRequests: QueuedRequest[] = []
  /**
   * 'destroyed' means that the owner has called destroy() but has not yet received the closed
   * event.
   */
  #state: 'open' | 'destroyed' | 'closed' = 'open'
  readonly #head = Buffer.alloc(HEAD_BYTES)
  #headLength = 0
  /** The number of bytes of the current response that have not arrived yet. */
  #remainingBytes = 0
  /**
   * The chunks of the current response if it belongs to re-authentication, or undefined if it
   * belongs to the owner.
   */
  #saslChunks: Buffer[] | undefined

  constructor(socket: Socket, events: SocketEvents, by: SaslClientOptions, lifetimeMs: number) {
    this.#socket = socket
    this.#events = events
    this.#options = by
    this.#renewAt = this.#renewalOf(lifetimeMs)
  }

  get id(): number {
    return this.#socket.id
  }

  get local(): Address {
    return this.#socket.local
  }

  get remote(): Address {
    return this.#socket.remote
  }

  get unsent(): number {
    return this.#socket.unsent
  }

  send(parts: readonly Part[], sent?: () => void): void {
    const isRenewing = this.#queuedRequests.length > 0
    const isDue = this.#state === 'open' && this.#options.context.clock.monotonic() >= this.#renewAt
    if (!isRenewing && !isDue) return this.#socket.send(parts, sent)
    this.#queuedRequests.push({ parts, sent })
    if (!isRenewing) this.#reauthenticate()
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  end(): void {
    this.#socket.end()
  }

  destroy(): void {
    if (this.#state === 'open') this.#state = 'destroyed'
    this.#sendQueued()
    this.#socket.destroy()
  }

  // Socket event callbacks.

  /**
   * Tracks response boundaries, and forwards all responses to the owner except those for
   * re-authentication.
   */
  bytes(chunk: Buffer): void {
    let from = 0
    let at = 0
    while (at < chunk.length && this.#state === 'open') {
      if (this.#remainingBytes === 0) {
        const start = at
        const isSplit = this.#headLength > 0
        at += chunk.copy(this.#head, this.#headLength, at, at + HEAD_BYTES - this.#headLength)
        this.#headLength += at - start
        const isComplete = this.#headLength === HEAD_BYTES
        if (isComplete) this.#onResponseHeader()
        if (isComplete && !isSplit && this.#saslChunks === undefined) continue
        this.#forward(chunk.subarray(from, start))
        if (isComplete && this.#saslChunks === undefined) this.#forward(Buffer.from(this.#head))
        from = at
        continue
      }
      const end = Math.min(chunk.length, at + this.#remainingBytes)
      this.#remainingBytes -= end - at
      if (this.#saslChunks !== undefined) {
        this.#saslChunks.push(Buffer.from(chunk.subarray(at, end)))
        from = end
      }
      at = end
      if (this.#saslChunks !== undefined && this.#remainingBytes === 0)
        this.#onResponse(this.#saslChunks)
    }
    this.#forward(chunk.subarray(from))
  }

  drained(): void {
    this.#events.drained()
  }

  ended(): void {
    if (this.#events.ended === undefined) this.#socket.end()
    else this.#events.ended()
  }

  closed(error: Error | null): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#sendQueued()
    this.#events.closed(error)
  }

  #reauthenticate(): void {
    const { login, context, nextToken } = this.#options
    const logIn = (as: ClientLogin): void => {
      if (this.#state !== 'open') return
      this.#exchange = new LoginExchange(as, context)
      this.#socket.send(this.#exchange.start())
    }
    if (nextToken === undefined) return logIn(login)
    nextToken().then(
      (token) => logIn({ ...login, token }),
      (error: Error) =>
        this.#reject(
          error.message,
          error instanceof LoginInterrupted ? LoginInterrupted : undefined,
        ),
    )
  }

  /** Called when the length and correlation ID of a response have arrived. */
  #onResponseHeader(): void {
    this.#headLength = 0
    // An invalid length is left for the owner to reject.
    this.#remainingBytes = Math.max(0, this.#head.readInt32BE(0) - 4)
    const isOwn = this.#exchange !== undefined && this.#head.readInt32BE(4) === LOGIN_CORRELATION_ID
    this.#saslChunks = isOwn ? [Buffer.from(this.#head.subarray(4))] : undefined
    if (isOwn && this.#remainingBytes > MAX_SASL_RESPONSE_BYTES)
      this.#reject("the broker's response is too long")
  }

  #forward(bytes: Buffer): void {
    if (bytes.length > 0 && this.#state === 'open') this.#events.bytes(bytes)
  }

  #onResponse(pieces: readonly Buffer[]): void {
    this.#saslChunks = undefined
    let step: LoginStep
    try {
      step = this.#exchange!.next(Buffer.concat(pieces))
    } catch (error) {
      return this.#reject(isError(error) ? error.message : String(error))
    }
    if ('send' in step) this.#socket.send(step.send)
    else this.#onReauthenticated(step.sessionLifetimeMs)
  }

  #onReauthenticated(lifetimeMs: number): void {
    this.#exchange = undefined
    this.#renewAt = this.#renewalOf(lifetimeMs)
    const held = this.#queuedRequests
    this.#queuedRequests = []
    for (const { parts, sent } of held) this.#socket.send(parts, sent)
  }

  #renewalOf(lifetimeMs: number): number {
    if (lifetimeMs === 0) return Infinity
    const { clock, random } = this.#options.context
    const share = MIN_REAUTH_FRACTION + random.float() * (MAX_REAUTH_FRACTION - MIN_REAUTH_FRACTION)
    return clock.monotonic() + lifetimeMs * share
  }

  #reject(why: string, Failure = LoginRejected): void {
    if (this.#state !== 'open') return
    this.#socket.destroy()
    this.closed(new Failure(`SASL re-authentication failed: ${why}`))
  }

  /** Releases the waiting requests, which will never be sent. */
  #sendQueued(): void {
    const held = this.#queuedRequests
    this.#queuedRequests = []
    for (const { sent } of held) sent?.()
  }
}
