// The principal of a connection and its SASL session. Connections on listeners without SASL have no
// session.

/** A principal, written as `type:name` in Kafka's ACLs. */
export interface Principal {
  readonly type: string
  readonly name: string
  /** True if the client authenticated with a delegation token. */
  readonly isTokenAuthenticated?: boolean
}

export const ANONYMOUS: Principal = { type: 'User', name: 'ANONYMOUS' }

/**
 * The principal of the application that embeds the broker. No client can obtain this type by
 * authenticating.
 */
export const HOST_APPLICATION: Principal = { type: 'Process', name: 'samsa' }

/**
 * Authentication failed, for example because the broker rejected the client, the client does not
 * trust the broker, or no token could be obtained.
 */
export class LoginRejected extends Error {
  override readonly name = 'LoginRejected'
}

/**
 * Authentication failed for a reason that may be temporary: the broker did not respond, or an OAuth
 * token is unavailable for now. A broker that does not respond may be restarting or may use a
 * different security protocol.
 */
export class LoginInterrupted extends LoginRejected {}

/** TLS failed, for example because one side does not trust the other's certificate. */
export class TlsFailure extends LoginRejected {}

/**
 * The server closed a TLS connection before its first response, which is how a rejected
 * client certificate appears. Long-running clients retry, because the stores may be in rotation.
 */
export class TlsClosed extends Error {}

/** The server sent a TLS alert before it closed the connection, so it is not merely restarting. */
export class TlsAlert extends TlsClosed {}

/** The broker's response to one SASL token from the client. */
export type LoginOutcome =
  | { readonly kind: 'token'; readonly token: Uint8Array; readonly sessionLifetimeMs: number }
  | { readonly kind: 'rejected'; readonly message: string }

/** The SASL authentication state of one connection. */
export interface Session {
  /**
   * True if the client has authenticated. It stays true when the session expires, so use
   * `rejection` to check whether a request is allowed.
   */
  readonly isOpen: boolean
  /**
   * True if the next frame is a raw SASL token instead of a request, because the client used
   * SaslHandshake version 0.
   */
  readonly takesBareTokens: boolean
  /** True until the client chooses a mechanism. */
  readonly isBeforeLogin: boolean
  /** True from the choice of a mechanism until the end of its token exchange. */
  readonly isWithinLogin: boolean
  /** The mechanism that the client has chosen, or '' before that. */
  readonly mechanism: string
  /** sasl.enabled.mechanisms */
  readonly mechanisms: readonly string[]
  /**
   * Returns the reason why a request of this API is not allowed in the current state, or undefined
   * if it is allowed.
   */
  rejection(apiKey: number): string | undefined
  /** Marks authentication as failed and logs `reason`. */
  fail(reason: string): void
  /** Called after a successful ApiVersions response. */
  onApiVersionsSent(): void
  /** Selects a mechanism. Returns 'logged in' if the connection does not expect a handshake. */
  handshake(mechanism: string, version: number): 'chosen' | 'not enabled' | 'logged in'
  /**
   * Processes one token from the client. The callback is called once, possibly before this method
   * returns.
   */
  authenticate(token: Uint8Array, onOutcome: (outcome: LoginOutcome) => void): void
}
