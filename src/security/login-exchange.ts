// The client side of SASL authentication, as a sequence of requests and responses: SaslHandshake
// version 1, then one SaslAuthenticate version 1 per token. It does no I/O, so that initial
// authentication and re-authentication (KIP-368) can share it.
import type { Clock } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import { SaslHandshake } from '../../protocol/api/17-sasl-handshake.ts'
import { SaslAuthenticate } from '../../protocol/api/36-sasl-authenticate.ts'
import { errorName, errors } from '../../protocol/errors.ts'
import { decode, writer } from '../../protocol/schema/codec.ts'
import type { Api, RequestDraft, ResponseOf } from '../../protocol/schema/message.ts'
import { beginFrame, endFrame } from '../../protocol/wire/frame.ts'
import {
  readResponseHeader,
  responseHeaderVersion,
  writeRequestHeader,
} from '../../protocol/wire/header.ts'
import type { Part } from '../../protocol/wire/part.ts'
import { Reader } from '../../protocol/wire/reader.ts'
import { Writer } from '../../protocol/wire/writer.ts'
import type { ClientLogin } from './client-security.ts'
import { unsecuredToken } from './jwt.ts'
import { oauthBearerToken } from './oauthbearer.ts'
import { plainToken } from './plain.ts'
import { scramClient, type ScramMechanism } from './scram.ts'

export interface SaslClientContext {
  readonly clock: Clock
  readonly random: Random
  /** Aborted when the node that owns the connections has stopped. */
  readonly stopped?: AbortSignal
}

/** The correlation ID of all SASL requests. Java's clients reserve it for that purpose too. */
export const LOGIN_CORRELATION_ID = 0x7ffffff8
/** The size limit for a SASL response. A longer response is treated as invalid. */
export const MAX_SASL_RESPONSE_BYTES = 64 * 1024

export type LoginStep =
  | { readonly send: readonly Part[] }
  /** Authentication succeeded. A lifetime of 0 means that the session does not expire. */
  | { readonly sessionLifetimeMs: number }

export class LoginExchange {
  readonly #login: ClientLogin
  readonly #tokens: Iterator<Uint8Array, void, Uint8Array>
  #state: 'choosing' | 'proving' = 'choosing'

  constructor(login: ClientLogin, context: SaslClientContext) {
    this.#login = login
    this.#tokens = tokensOf(login, context)
  }

  /** Returns the first request. */
  start(): readonly Part[] {
    return request(SaslHandshake, 1, { mechanism: this.#login.mechanism })
  }

  /**
   * Processes a response frame without its length prefix. Throws an error with a user-facing
   * message if authentication fails.
   */
  next(frame: Buffer): LoginStep {
    if (this.#state === 'choosing') return this.#onHandshakeResponse(read(SaslHandshake, 1, frame))
    return this.#onResponse(read(SaslAuthenticate, 1, frame))
  }

  #onHandshakeResponse({ errorCode, mechanisms }: ResponseOf<typeof SaslHandshake>): LoginStep {
    if (errorCode !== errors.NONE) {
      const offered = mechanisms.length > 0 ? ` (enabled mechanisms: ${mechanisms.join(', ')})` : ''
      throw new Error(`the broker rejected the SASL mechanism ${this.#login.mechanism}${offered}`)
    }
    this.#state = 'proving'
    const first = this.#tokens.next()
    const authBytes = first.done === true ? new Uint8Array(0) : first.value
    return { send: request(SaslAuthenticate, 1, { authBytes }) }
  }

  #onResponse(response: ResponseOf<typeof SaslAuthenticate>): LoginStep {
    const { errorCode, errorMessage, authBytes, sessionLifetimeMs } = response
    // An OAUTHBEARER error has only a status, such as {"status":"invalid_token"}.
    const hint = errorMessage?.startsWith('{') ? ". See the broker's log for the reason" : ''
    if (errorCode !== errors.NONE) throw new Error((errorMessage ?? errorName(errorCode)) + hint)
    const next = this.#tokens.next(authBytes)
    if (next.done === true) return { sessionLifetimeMs }
    return { send: request(SaslAuthenticate, 1, { authBytes: next.value }) }
  }
}

function request<A extends Api>(api: A, version: number, draft: RequestDraft<A>): readonly Part[] {
  const out = new Writer()
  const mark = beginFrame(out)
  const correlationId = LOGIN_CORRELATION_ID
  writeRequestHeader(out, {
    apiKey: api.key,
    apiVersion: version,
    correlationId,
    clientId: 'samsa',
  })
  writer(api.request, version)(out, draft)
  endFrame(out, mark)
  return out.take()
}

function read<A extends Api>(api: A, version: number, frame: Buffer): ResponseOf<A> {
  const input = new Reader(frame)
  readResponseHeader(input, responseHeaderVersion(api.key, version))
  return decode(api.response, version, frame.subarray(input.position))
}

/** Yields the client's tokens and receives the broker's. */
function* tokensOf(
  login: ClientLogin,
  { clock, random }: SaslClientContext,
): Generator<Uint8Array, void, Uint8Array> {
  const { mechanism, user, password, isToken } = login
  if (mechanism === 'PLAIN') {
    yield plainToken(user, password)
    return
  }
  if (mechanism === 'OAUTHBEARER') {
    const token = login.token ?? unsecuredToken(user, clock.now(), login.options)
    const response = yield oauthBearerToken(token)
    // A broker that rejects the token sends an error challenge, which the client must acknowledge.
    if (response.length > 0) yield Buffer.from('\u0001')
    return
  }
  const client = scramClient(mechanism as ScramMechanism, { user, password, isToken }, random)
  let challenge = yield client.first
  for (;;) {
    const next = client.respond(challenge)
    if (next === undefined) return
    challenge = yield next
  }
}
