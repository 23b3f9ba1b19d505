// Wraps a network so that its outgoing connections complete TLS and SASL authentication before they
// are handed to their owner, the caller of `connect`. Clients, followers and connections to the
// controller therefore need no SASL code.
import { isError } from '../../base/built-in-types.ts'
import type { Alarm } from '../../base/clock.ts'
import type { Address, CancelConnect, Network, Socket, SocketEvents } from '../net/network.ts'
import { LoginRejected, LoginInterrupted, TlsAlert, TlsClosed, TlsFailure } from '../net/session.ts'
import type { ClientTls } from '../net/tls-network.ts'
import type { ClientLogin, ClientSecurity } from './client-security.ts'
import {
  LoginExchange,
  type LoginStep,
  type SaslClientContext,
  MAX_SASL_RESPONSE_BYTES,
} from './login-exchange.ts'
import { firstResponse } from './rejection-log.ts'
import { type SaslClientOptions, RenewedConnection } from './renewed-connection.ts'

const AUTHENTICATION_TIMEOUT_MS = 30_000
/**
 * Node's error codes for a failed TLS handshake. UNSPECIFIED covers OpenSSL's newer verification
 * errors, such as a weak signature.
 */
const TLS_ERROR_CODES =
  /CERT|^ERR_(SSL|TLS)|^EPROTO|^UNABLE_TO_|^INVALID_(CA|PURPOSE)|^PATH_LENGTH|^UNSPECIFIED/
const UNTRUSTED = /SELF_SIGNED|^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|^CERT_SIGNATURE_FAILURE/
const NO_ADDRESSES = 'the certificate, which lists no IP address. Connect by host name'
const ALERT = /SSL alert number/

/**
 * Wraps a network so that outgoing connections use the given TLS and SASL settings. Returns `inner`
 * itself if the client uses neither.
 */
export function securedNetwork(
  inner: Network,
  { tls, login }: ClientSecurity,
  context: SaslClientContext,
): Network {
  if (tls === undefined && login === undefined) return inner
  const source = login?.tokenSource
  const { clock, stopped } = context
  const nextToken = source && (() => source({ network: inner, clock, stopped }))
  const open = (
    address: Address,
    events: SocketEvents,
    connected: Connected,
  ): CancelConnect | void => {
    if (tls === undefined) return inner.connect(address, events, connected)
    const settings = tls()
    const explained = (cause: Error): Error => tlsClosed(cause, settings)
    const watched = firstResponse(events, explained)
    const opened: Connected = (result) => {
      if (!isError(result)) return connected((watched.socket = result))
      // With TLS 1.2, a Samsa listener rejects a certificate by closing during the handshake.
      const { code } = result as NodeJS.ErrnoException
      if (code === 'ECONNRESET' && settings.identity !== undefined)
        return connected(Object.assign(explained(result), { code }))
      // A rejected certificate must not be mistaken for an unreachable broker.
      const why = ALERT.test(result.message) ? explained(result).message : tlsReason(result)
      connected(why === undefined ? result : new TlsFailure(why, { cause: result }))
    }
    return inner.connect(address, watched.events, opened, settings)
  }
  return {
    ...(inner.hostName !== undefined && { hostName: inner.hostName }),
    listen: (address, accept, listening) => inner.listen(address, accept, listening),
    connect(address: Address, events: SocketEvents, connected: Connected) {
      if (login === undefined) return open(address, events, connected)
      let isCancelled = false
      let cancel: CancelConnect = () => void (isCancelled = true)
      const logIn = (as: ClientLogin): void => {
        if (isCancelled) return
        const attempt = new Login({ login: as, context, nextToken }, events, connected)
        const cancelOpen = open(address, attempt, (result) => attempt.start(result))
        cancel = () => {
          if (cancelOpen) cancelOpen()
          attempt.abandon()
        }
      }
      if (nextToken === undefined) logIn(login)
      else nextToken().then((token) => logIn({ ...login, token }), connected)
      return () => cancel()
    },
  }
}

function tlsClosed(cause: Error, { identity, missingKey }: ClientTls): TlsClosed {
  const fix = missingKey ? `fix the keystore: ${missingKey}` : 'set ssl.keystore.location'
  const advice = identity ? `check that it accepts ${identity}` : fix
  const why = `${tlsReason(cause) ?? cause.message}. If the listener requires a client certificate`
  return new (ALERT.test(cause.message) ? TlsAlert : TlsClosed)(`${why}, ${advice}`, { cause })
}

/** Describes a TLS error, without the thread address that OpenSSL's full message contains. */
function tlsReason({ code = '', message }: NodeJS.ErrnoException): string | undefined {
  const reason = /:SSL routines:\w*:([^:]+)/.exec(message)?.[1] ?? message
  if (!TLS_ERROR_CODES.test(code)) return undefined
  const advice = UNTRUSTED.test(code) ? '. Check that ssl.truststore.location has its CA' : ''
  return `${reason.replace(/the cert's list: $/, NO_ADDRESSES)} (${code})${advice}`
}

type Connected = (result: Socket | Error) => void

/**
 * Handles the broker's responses until authentication is complete, and then forwards all events to
 * the owner.
 */
class Login implements SocketEvents {
  readonly #options: SaslClientOptions
  readonly #exchange: LoginExchange
  /**
   * The owner's event handlers. If the session has a limited lifetime, this becomes the
   * RenewedConnection that wraps them.
   */
  #events: SocketEvents
  readonly #connected: Connected
  #timeout: Alarm | undefined
  #socket: Socket | undefined
  #state: 'logging in' | 'open' | 'failed' = 'logging in'
  #received = Buffer.alloc(0)

  constructor(by: SaslClientOptions, events: SocketEvents, connected: Connected) {
    this.#options = by
    this.#exchange = new LoginExchange(by.login, by.context)
    this.#events = events
    this.#connected = connected
  }

  start(result: Socket | Error): void {
    if (isError(result)) {
      this.#state = 'failed'
      return this.#connected(result)
    }
    if (this.#state === 'failed') return result.destroy()
    this.#socket = result
    const { clock } = this.#options.context
    this.#timeout = clock.at(clock.monotonic() + AUTHENTICATION_TIMEOUT_MS, () => {
      this.#fail("timed out waiting for the broker's SASL response", LoginInterrupted)
    })
    result.send(this.#exchange.start())
  }

  bytes(chunk: Buffer): void {
    if (this.#state === 'open') return this.#events.bytes(chunk)
    if (this.#state === 'failed') return
    this.#received = Buffer.concat([this.#received, chunk])
    if (this.#received.length < 4) return
    const length = this.#received.readInt32BE(0)
    if (length < 0 || length > MAX_SASL_RESPONSE_BYTES)
      return this.#fail(
        "the server's SASL response is not in the Kafka protocol. Check the address and " +
          'security.protocol',
      )
    if (this.#received.length < 4 + length) return
    const frame = this.#received.subarray(4, 4 + length)
    this.#received = this.#received.subarray(4 + length)
    let step: LoginStep
    try {
      step = this.#exchange.next(frame)
    } catch (error) {
      return this.#fail(isError(error) ? error.message : String(error))
    }
    if ('send' in step) this.#socket!.send(step.send)
    else this.#open(step.sessionLifetimeMs)
  }

  drained(): void {
    if (this.#state === 'open') this.#events.drained()
  }

  ended(): void {
    if (this.#state !== 'open') this.#socket?.end()
    else if (this.#events.ended === undefined) this.#socket?.end()
    else this.#events.ended()
  }

  closed(error: Error | null): void {
    if (this.#state === 'open') return this.#events.closed(error)
    if (error instanceof TlsAlert) return this.#fail(error.message, TlsFailure)
    const why = error?.message ?? 'the broker closed the connection during SASL authentication'
    this.#fail(why, LoginInterrupted)
  }

  #open(lifetimeMs: number): void {
    this.#state = 'open'
    this.#timeout?.cancel()
    let socket = this.#socket!
    if (lifetimeMs > 0) {
      const renewed = new RenewedConnection(socket, this.#events, this.#options, lifetimeMs)
      this.#events = renewed
      socket = renewed
    }
    this.#connected(socket)
    if (this.#received.length > 0) this.#events.bytes(this.#received)
  }

  /** Closes the connection without notifying the owner, unless authentication has ended. */
  abandon(): void {
    if (this.#state !== 'logging in') return
    this.#state = 'failed'
    this.#timeout?.cancel()
    this.#socket?.destroy()
  }

  #fail(why: string, Failure = LoginRejected): void {
    if (this.#state !== 'logging in') return
    this.abandon()
    this.#connected(new Failure(why))
  }
}
