// Gets a client's OAUTHBEARER tokens, either from a token endpoint with the client credentials
// grant (RFC 6749, section 4.4) or from a file that another program updates. The configuration keys
// are those of Java's clients.
//
// Clients also read sasl.oauthbearer.header.urlencode, and the login module's options clientId,
// clientSecret, scope and ssl.*. A file: URL is reread at each authentication. Nodes use the same
// settings between each other, except header.urlencode, with or without the listener's prefix.
import type { Clock } from '../../base/clock.ts'
import { HttpRetries, retryAfterMsOf } from '../net/rest/temporary-errors.ts'
import { LoginRejected, LoginInterrupted } from '../net/session.ts'
import type { ClientTls } from '../net/tls-network.ts'
import type { ReadFile } from './configured-stores.ts'
import { callProvider, providerTls, shownUrl, textInFile } from './identity-provider.ts'
import type { Settings, Transport } from './identity-provider.ts'
import { InvalidToken, parseJwt } from './jwt.ts'
import { StoreError } from './stores.ts'

/**
 * Called before each authentication. Rejects with LoginRejected, or with LoginInterrupted if the
 * failure may be temporary.
 */
export type TokenSource = (transport: Transport) => Promise<string>

interface TokenRequest {
  readonly url: URL
  readonly tls: ClientTls | undefined
  readonly authorization: string
  readonly body: string
}

/** A cached token. Times are wall-clock milliseconds. */
interface CachedToken {
  readonly text: string
  readonly renewAt: number
  readonly expiresAt: number
}

const PREFIX = 'sasl.oauthbearer.'
/** While the cached token is still valid, authentication waits at most this long for a new one. */
const RENEWAL_WAIT_MS = 1000
/** A token with less time could expire on its way, and a rejected token is not retried. */
const MIN_REMAINING_MS = 2000
/**
 * The fraction of a token's lifetime after which it is renewed (Java's default for
 * sasl.login.refresh.window.factor). Connections re-authenticate later than that, so they get a new
 * token.
 */
const RENEWAL_FRACTION = 0.8

/**
 * Creates the token source. `options` are the login module's options. Throws StoreError with a
 * user-facing message.
 */
export function tokenSource(properties: Settings, options: Settings, read: ReadFile): TokenSource {
  const text = properties.get(`${PREFIX}token.endpoint.url`)?.trim() ?? ''
  if (!/^(https?|file):/i.test(text) || !URL.canParse(text)) {
    throw new StoreError(`${PREFIX}token.endpoint.url must be a valid http:, https: or file: URL.`)
  }
  const url = new URL(text)
  if (url.protocol === 'file:') return async () => tokenInFile(url, read)
  const tls = url.protocol === 'https:' ? providerTls(options, read) : undefined
  return sharedTokens({ url, tls, ...credentialsOf(properties, options) })
}

function tokenInFile(url: URL, read: ReadFile): string {
  try {
    return textInFile(url, read)
  } catch (error) {
    // Treat this as temporary, because the program that updates the file may be writing it.
    throw new LoginInterrupted(`cannot read a token from ${url.href}: ${(error as Error).message}`)
  }
}

function credentialsOf(
  properties: Settings,
  options: Settings,
): Pick<TokenRequest, 'authorization' | 'body'> {
  const value = (key: string, option: string): string =>
    properties.get(PREFIX + key)?.trim() || options.get(option)?.trim() || ''
  const assertion = ['assertion.file', 'assertion.claim.iss'].find((key) =>
    properties.has(PREFIX + key),
  )
  if (assertion !== undefined) {
    throw new StoreError(
      `${PREFIX}${assertion} is set, but Samsa does not support JWT assertions. Use a client ` +
        'ID and secret instead.',
    )
  }
  const isEncoded = properties.get(`${PREFIX}header.urlencode`)?.trim().toLowerCase() === 'true'
  const required = (key: string, option: string): string => {
    const found = value(key, option)
    if (found === '')
      throw new StoreError(
        `${PREFIX}${key} is not set. It is required to request a token from the token endpoint.`,
      )
    return isEncoded ? new URLSearchParams({ '': found }).toString().slice(1) : found
  }
  const id = required('client.credentials.client.id', 'clientId')
  const secret = required('client.credentials.client.secret', 'clientSecret')
  const given = value('scope', 'scope')
  // Without header.urlencode, Java's clients send the scope unencoded, so `a+b` means two scopes.
  const scope = isEncoded ? given : new URLSearchParams(`=${given.replaceAll('&', '%26')}`).get('')!
  const form = { grant_type: 'client_credentials', ...(scope !== '' && { scope }) }
  return {
    authorization: `Basic ${Buffer.from(`${id}:${secret}`).toString('base64')}`,
    body: new URLSearchParams(form).toString(),
  }
}

/**
 * Returns a source with which all connections of a client share one token and one pending token
 * request.
 */
function sharedTokens(request: TokenRequest): TokenSource {
  let held: CachedToken | undefined
  let pendingToken: Promise<CachedToken> | undefined
  // The client repeats an interrupted authentication, so this only enforces Retry-After.
  const retries = new HttpRetries()
  return async (transport) => {
    if (held !== undefined && transport.clock.now() < held.renewAt) return held.text
    const requested = (pendingToken ??= retries
      .run(transport.clock, () => requestToken(request, transport), { timeoutMs: 0 })
      .then((token) => (held = token))
      .finally(() => {
        pendingToken = undefined
      }))
    const validText = (): string | undefined =>
      held && transport.clock.now() < held.expiresAt - MIN_REMAINING_MS ? held.text : undefined
    if (validText() !== undefined) await waitAtMost(RENEWAL_WAIT_MS, requested, transport.clock)
    return validText() ?? (await requested).text
  }
}

function waitAtMost(ms: number, promise: Promise<unknown>, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const alarm = clock.at(clock.monotonic() + ms, resolve)
    const end = (): void => {
      alarm.cancel()
      resolve()
    }
    promise.then(end, end)
  })
}

async function requestToken(
  { url, tls, authorization, body }: TokenRequest,
  transport: Transport,
): Promise<CachedToken> {
  const server = `the token endpoint at ${shownUrl(url.href)}`
  const requestedAt = transport.clock.now()
  const type = 'application/x-www-form-urlencoded'
  const headers = { accept: 'application/json', authorization, 'content-type': type }
  const call = { method: 'POST', tls, headers, body }
  const response = await callProvider(transport, url, call).catch((error: Error) => {
    throw new LoginInterrupted(`the request to ${server} failed: ${error.message}`, {
      cause: error,
    })
  })
  const { access_token: access, id_token: id, expires_in: seconds, error } = fieldsOf(response.body)
  if (response.status < 200 || response.status >= 300) {
    // Show only the error code, because other parts of the response may echo the secret.
    const code = typeof error === 'string' && /^\w{1,60}$/.test(error) ? `: ${error}` : ''
    const message = `${server} responded with HTTP status ${response.status}${code}`
    const retryAfterMs = retryAfterMsOf(transport.clock, response)
    if (retryAfterMs === undefined) throw new LoginRejected(message)
    throw Object.assign(new LoginInterrupted(message), { retryAfterMs })
  }
  const given = access ?? id
  const text = typeof given === 'string' ? given.trim() : ''
  if (text === '') throw new LoginRejected(`${server} responded without a token`)
  const lifetimeMs = typeof seconds === 'number' ? seconds * 1000 : 0
  const expiresAt = expiryOf(text) ?? requestedAt + lifetimeMs
  return { text, expiresAt, renewAt: requestedAt + (expiresAt - requestedAt) * RENEWAL_FRACTION }
}

function fieldsOf(body: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(body)) as Record<string, unknown>
  } catch {
    // The caller reports the HTTP status or the missing token instead.
    return {}
  }
}

/**
 * Returns the token's expiry time, or undefined if it has none or is not a JWT. That is not an
 * error, because brokers other than Samsa may accept opaque tokens.
 */
function expiryOf(token: string): number | undefined {
  try {
    const { exp } = parseJwt(token).claims
    return typeof exp === 'number' ? exp * 1000 : undefined
  } catch (error) {
    if (error instanceof InvalidToken) return undefined
    throw error
  }
}
