// Who is on a connection, and the login of those listeners that ask for one. On others a connection
// has no session.

/** `type:name` in Kafka's ACLs. */
export interface Principal {
  readonly type: string
  readonly name: string
  /** Logged in with a delegation token. */
  readonly isTokenAuthenticated?: boolean
}

export const ANONYMOUS: Principal = { type: 'User', name: 'ANONYMOUS' }

/** The program in whose process a broker runs. No login gives a client this type. */
export const HOST_PROGRAM: Principal = { type: 'Process', name: 'samsa' }

/** The broker refused a client, or the client does not trust the broker. */
export class LoginRefused extends Error {
  override readonly name = 'LoginRefused'
}

/** The broker gave no verdict: it may be restarting, or speak another protocol. */
export class LoginUnanswered extends LoginRefused {}

/** What the client is told after one of its tokens. */
export type LoginOutcome =
  | { readonly kind: 'token'; readonly token: Uint8Array; readonly sessionLifetimeMs: number }
  | { readonly kind: 'refused'; readonly message: string }

/** The login of one connection. */
export interface Session {
  /** Everything may be asked. */
  readonly isOpen: boolean
  /** The next frame is a bare token and no request: the client chose so with SaslHandshake 0. */
  readonly takesBareTokens: boolean
  /** Between the choice of a mechanism and the end of its exchange. */
  readonly isWithinLogin: boolean
  /** sasl.enabled.mechanisms */
  readonly mechanisms: readonly string[]
  /** Why a request of that API is not served now; undefined: it is. */
  refusal(apiKey: number): string | undefined
  /** The login has failed; `reason` is for the log. */
  fail(reason: string): void
  /** ApiVersions was answered with what is served. */
  versionsTold(): void
  /** The client chooses a mechanism; 'logged in': there is nothing to log in for. */
  handshake(mechanism: string, version: number): 'chosen' | 'not enabled' | 'logged in'
  /** One token of the client. `told` is called once, possibly before this returns. */
  authenticate(token: Uint8Array, told: (outcome: LoginOutcome) => void): void
}
