// The broker's SASL state machine for one connection. It decides which requests are allowed in each
// state, runs the mechanism's exchange and records the principal. The order of requests matches
// Apache Kafka's SaslServerAuthenticator. A client can re-authenticate before its session expires
// (KIP-368).
//
// If a client sends an unexpected request larger than 8 KiB in the middle of SASL authentication,
// Apache Kafka returns ILLEGAL_SASL_STATE and closes the connection. Samsa closes the connection
// without a response.
import type { Clock } from '../../base/clock.ts'
import { printable, startOf } from '../../base/printable.ts'
import { SaslHandshake } from '../../protocol/api/17-sasl-handshake.ts'
import { ApiVersions } from '../../protocol/api/18-api-versions.ts'
import { SaslAuthenticate } from '../../protocol/api/36-sasl-authenticate.ts'
import type { LoginOutcome, Principal, Session } from '../net/session.ts'
import { type Exchange, rejected, type Step } from './exchange.ts'

/** The SASL configuration of a listener. */
export interface SaslListener {
  /** sasl.enabled.mechanisms */
  readonly mechanisms: readonly string[]
  /** sasl.server.max.receive.size */
  readonly maxReceiveBytes: number
  startExchange(mechanism: string): Exchange
  /**
   * Returns connections.max.reauth.ms for the mechanism. 0 means that the broker sets no limit on
   * the session lifetime.
   */
  maxSessionMs(mechanism: string): number
}

export interface SaslSessionOptions {
  readonly listener: SaslListener
  readonly clock: Clock
  /** Called when the client has authenticated for the first time. */
  opened(principal: Principal): void
  /** Called when authentication fails. `reason` is meant for the broker's log. */
  rejected(reason: string): void
}

/** The minimum time between the starts of two re-authentications, as in Apache Kafka. */
const MIN_REAUTH_INTERVAL_MS = 1000

type State = 'new' | 'versions known' | 'logging in' | 'open' | 'rejected'

export class SaslSession implements Session {
  /** Undefined until the client has authenticated. */
  #principal: Principal | undefined
  #acceptsRawTokens = false
  readonly #options: SaslSessionOptions
  #state: State = 'new'
  #mechanism = ''
  #exchange: Exchange | undefined
  /** The monotonic time at which the last re-authentication started. */
  #renewedAt = -Infinity
  /** The monotonic time at which the session expires, or Infinity. */
  #expiresAt = Infinity

  constructor(options: SaslSessionOptions) {
    this.#options = options
  }

  get takesBareTokens(): boolean {
    return this.#acceptsRawTokens && this.#state === 'logging in'
  }

  get mechanism(): string {
    return this.#mechanism
  }

  get mechanisms(): readonly string[] {
    return this.#options.listener.mechanisms
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  get isBeforeLogin(): boolean {
    return this.#state === 'new' || this.#state === 'versions known'
  }

  get isWithinLogin(): boolean {
    return this.#state === 'logging in'
  }

  rejection(apiKey: number): string | undefined {
    switch (this.#state) {
      case 'open':
        if (apiKey === SaslHandshake.key) return undefined
        return this.#options.clock.monotonic() < this.#expiresAt
          ? undefined
          : 'the SASL session expired and the client did not re-authenticate'
      case 'new':
      case 'versions known':
        if (apiKey === SaslHandshake.key) return undefined
        if (apiKey === ApiVersions.key && this.#state === 'new') return undefined
        return (
          `the client sent a request with API key ${apiKey} before SASL authentication. Check ` +
          "the client's security.protocol"
        )
      case 'logging in':
        return apiKey === SaslAuthenticate.key
          ? undefined
          : `the client sent a request with API key ${apiKey} before SASL authentication was ` +
              'complete'
      case 'rejected':
        return 'SASL authentication failed'
    }
  }

  /** Called after a successful ApiVersions response. */
  onApiVersionsSent(): void {
    if (this.#state === 'new') this.#state = 'versions known'
  }

  /**
   * Selects the mechanism. Returns 'logged in' to reject a re-authentication, either because the
   * session never expires or because the previous one started less than a second ago.
   */
  handshake(mechanism: string, version: number): 'chosen' | 'not enabled' | 'logged in' {
    const { listener, clock } = this.#options
    const isAgain = this.#state === 'open'
    if (isAgain) {
      const isSoon = clock.monotonic() - this.#renewedAt < MIN_REAUTH_INTERVAL_MS
      if (isSoon || this.#expiresAt === Infinity) return 'logged in'
      this.#renewedAt = clock.monotonic()
    }
    if (!listener.mechanisms.includes(mechanism)) {
      this.fail(
        `the client requested the SASL mechanism ${quoted(mechanism)}, which is not enabled`,
      )
      return 'not enabled'
    }
    this.#exchange =
      isAgain && mechanism !== this.#mechanism
        ? rejectMechanismChange(mechanism, this.#mechanism)
        : listener.startExchange(mechanism)
    this.#mechanism = mechanism
    this.#acceptsRawTokens = version === 0
    this.#state = 'logging in'
    return 'chosen'
  }

  /** Processes one token from the client. */
  authenticate(token: Uint8Array, onOutcome: (outcome: LoginOutcome) => void): void {
    this.#exchange!.step(token, (step) => onOutcome(this.#handleStep(step)))
  }

  fail(reason: string): void {
    this.#state = 'rejected'
    this.#options.rejected(reason)
  }

  #handleStep(step: Step): LoginOutcome {
    if (step.kind === 'continue') {
      if (step.reason !== undefined) this.#options.rejected(step.reason)
      return { kind: 'token', token: step.token, sessionLifetimeMs: 0 }
    }
    const phase = this.#principal === undefined ? 'authentication' : 're-authentication'
    if (step.kind === 'failed') {
      this.fail(step.reason)
      const usual = `Authentication failed during ${phase} due to invalid credentials with SASL mechanism ${this.#mechanism}`
      return { kind: 'rejected', message: step.message ?? usual }
    }
    const before = this.#principal
    if (before !== undefined && before.name !== step.name) {
      this.fail(
        `the client re-authenticated as ${quoted(step.name)}, but was authenticated as ` +
          quoted(before.name),
      )
      const message = `Cannot change principals during re-authentication from ${before.type}.${before.name}: User.${step.name}`
      return { kind: 'rejected', message }
    }
    const { isTokenAuthenticated = false } = step
    this.#principal = { type: 'User', name: step.name, isTokenAuthenticated }
    const sessionLifetimeMs = this.#open(step.expiresAt)
    if (before === undefined) this.#options.opened(this.#principal)
    return { kind: 'token', token: step.token, sessionLifetimeMs }
  }

  /** Opens the session and returns its lifetime in milliseconds, or 0 if it does not expire. */
  #open(expiresAt: number | undefined): number {
    const { listener, clock } = this.#options
    this.#state = 'open'
    this.#exchange = undefined
    const longest = listener.maxSessionMs(this.#mechanism) || Infinity
    const left = expiresAt === undefined ? Infinity : Math.max(0, expiresAt - clock.now())
    const lifetimeMs = Math.min(longest, left)
    this.#expiresAt = clock.monotonic() + lifetimeMs
    return lifetimeMs === Infinity ? 0 : lifetimeMs
  }
}

function rejectMechanismChange(requested: string, before: string): Exchange {
  const message = `SASL mechanism '${requested}' requested by client is not supported for re-authentication of mechanism '${before}'`
  return { step: (_token, respond) => respond(rejected(message)) }
}

function quoted(text: string): string {
  return printable(JSON.stringify(startOf(text, 100)))
}
