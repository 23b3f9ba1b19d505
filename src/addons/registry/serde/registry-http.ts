// Sends the requests of the registry client. It chooses among the registry's URLs, and repeats a
// request after a temporary error if that is safe.
import type { Clock } from '../../../../base/clock.ts'
import { getOrCreate } from '../../../../base/maps.ts'
import { startOf } from '../../../../base/printable.ts'
import type { Network } from '../../../net/network.ts'
import { type CallResponse, callRest, type RestCall } from '../../../net/rest/call.ts'
import { IdleConnections } from '../../../net/rest/idle-connections.ts'
import {
  describeStatus,
  HttpRetries,
  retryAfterMsOf,
  TEMPORARY_STATUSES,
} from '../../../net/rest/temporary-errors.ts'
import { type OnSilence, reportingSilence } from '../../../net/silence.ts'
import type { ClientTls } from '../../../net/tls-network.ts'
import { truncateText } from '../formats/errors.ts'

export interface RegistryHttpOptions {
  /**
   * The registry URL, such as `https://user:password@host:8081/path`. Comma-separated URLs are
   * tried in order, except that the most recently successful one comes first.
   */
  readonly url: string
  readonly network: Network
  readonly clock: Clock
  /** The credentials for HTTP Basic authentication. They override any credentials in the URL. */
  readonly login?: { readonly username: string; readonly password: string } | undefined
  /** The TLS settings for https URLs (default: the CA certificates that Node trusts). */
  readonly tls?: ClientTls | undefined
  readonly timeoutMs?: number
  /**
   * Called when temporary errors cause a long wait. Without it, retries end after one request
   * timeout, so that the caller can report the error.
   */
  readonly onOutage?: (error: Error) => void
  /** Called for each request that gets no response for several seconds. */
  readonly onSilence?: OnSilence
  /** Replaces HTTP, for a registry in this process. */
  readonly send?: (call: RestCall) => Promise<Pick<CallResponse, 'status' | 'body' | 'retryAfter'>>
}

interface ErrorDetails {
  readonly retryAfterMs?: number | undefined
  readonly isOutcomeUnknown?: boolean
}

export class RegistryError extends Error {
  override readonly name = 'RegistryError'
  /**
   * The HTTP status, or 0 if the registry could not be reached. It is also 400 for an invalid
   * registry URL, and 502 for a response with unexpected content.
   */
  readonly status: number
  /** Confluent's error code, such as 40403. */
  readonly code: number | undefined
  readonly retryAfterMs: number | undefined
  /** Whether the request was a change that the registry may have made. */
  readonly isOutcomeUnknown: boolean

  constructor(message: string, status: number, code?: number, details: ErrorDetails = {}) {
    super(message)
    this.status = status
    this.code = code
    this.retryAfterMs = details.retryAfterMs
    this.isOutcomeUnknown = details.isOutcomeUnknown ?? false
  }

  /** Whether the registry responded with a temporary status, which says nothing about the data. */
  get isTemporary(): boolean {
    return this.retryAfterMs !== undefined
  }
}

const TIMEOUT_MS = 10_000
/** A registry waits up to 20 s for Kafka before it responds to a registration. */
const REGISTER_TIMEOUT_MS = 25_000
const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json'
/** How long a client with `onOutage` retries a request. */
const REPORTED_RETRY_MS = 30_000
/** How many reset connections a request survives. A port with another protocol resets them all. */
const MAX_RESETS = 3

interface Request {
  readonly method: string
  readonly path: string
  readonly body: object | undefined
  /** Whether a failed attempt may have taken effect. */
  mayBeApplied: boolean
  resets: number
}

export class RegistryHttp {
  readonly #options: RegistryHttpOptions
  /** The registry URLs. The most recently successful URL comes first. */
  readonly #urls: URL[]
  readonly #idle = new Map<URL, IdleConnections>()
  readonly #retries = new HttpRetries()

  /** Throws RegistryError if a URL is invalid. */
  constructor(options: RegistryHttpOptions) {
    this.#options = options
    this.#urls = options.url.split(/,\s*(?=https?:)/).map(parseUrl)
  }

  /** Resolves with the parsed response. Rejects with RegistryError. */
  async call(method: string, path: string, body?: object): Promise<unknown> {
    const { clock, onOutage, timeoutMs = TIMEOUT_MS } = this.#options
    const request: Request = { method, path, body, mayBeApplied: false, resets: 0 }
    try {
      return await this.#retries.run(clock, () => this.#callAny(request), {
        timeoutMs: onOutage === undefined ? timeoutMs : REPORTED_RETRY_MS,
        isRepeatable: () => isRepeatable(request),
        onOutage,
      })
    } catch (error) {
      if (!request.mayBeApplied || !isChange(request)) throw error
      const { message, status, code, retryAfterMs } = error as RegistryError
      const text =
        `${message.replace(/\.?$/, '.')} The outcome is unknown. ` +
        'Check whether the change was made before you try again.'
      throw new RegistryError(text, status, code, { retryAfterMs, isOutcomeUnknown: true })
    }
  }

  async #callAny(request: Request): Promise<unknown> {
    let failure: RegistryError | undefined
    for (const url of this.#urls.slice()) {
      try {
        const response = await this.#callOne(url, request)
        this.#urls.unshift(...this.#urls.splice(this.#urls.indexOf(url), 1))
        return response
      } catch (caught) {
        const error = caught as RegistryError
        if ((error.status !== 0 && error.status < 500) || !isRepeatable(request)) throw error
        // A busy server is worth waiting for, even if the others are down.
        if (!failure?.isTemporary) failure = error
      }
    }
    throw failure!
  }

  async #callOne(url: URL, request: Request): Promise<unknown> {
    const { method, path, body } = request
    const {
      clock,
      tls = { checksHost: true, trusted: undefined },
      timeoutMs = method === 'POST' ? REGISTER_TIMEOUT_MS : TIMEOUT_MS,
      login,
      send = (call: RestCall) => callRest(this.#options, call),
    } = this.#options
    const isSecure = url.protocol === 'https:'
    const user = login ? `${login.username}:${login.password}` : credentialsOf(url)
    const idle = getOrCreate(this.#idle, url, () => new IdleConnections(clock))
    let isSent = false
    const sent = send({
      to: {
        host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
        port: Number(url.port || (isSecure ? 443 : 80)),
      },
      tls: isSecure ? tls : undefined,
      method,
      target: url.pathname.replace(/\/$/, '') + path,
      headers: {
        host: url.host,
        accept: `${MEDIA_TYPE}, application/json`,
        ...(body && { 'content-type': MEDIA_TYPE }),
        ...(user !== undefined && {
          authorization: `Basic ${Buffer.from(user).toString('base64')}`,
        }),
      },
      body: body && JSON.stringify(body),
      timeoutMs,
      idle: isIdempotent(request) ? idle : undefined,
      onSend: () => (isSent = true),
    })
    const server = `the schema registry at ${url.origin}`
    const watched = reportingSilence(this.#options, () => server, sent)
    const response = await watched.catch((error: Error & { readonly code?: string }) => {
      request.mayBeApplied ||= isSent
      const why = describeConnectionError(error)
      const text = `Cannot reach ${server}: ${withEncodingAdvice(why, url)}`
      const isRetried =
        error.code === 'ECONNRESET' && isRepeatable(request) && request.resets++ < MAX_RESETS
      throw new RegistryError(text, 0, undefined, isRetried ? { retryAfterMs: 0 } : {})
    })
    const json = parsedOrNull(response.body) as { message?: unknown; error_code?: unknown } | null
    if (response.status >= 200 && response.status < 300) return json
    request.mayBeApplied ||= TEMPORARY_STATUSES.get(response.status) === 'maybe-applied'
    const message =
      typeof json?.message === 'string' ? startOf(json.message, 2000) : truncateText(response.body)
    const reason = message.replaceAll(/\p{Cc}+/gu, ' ').trim()
    const text =
      `The schema registry at ${url.origin} returned ${describeStatus(clock, response)}` +
      (reason === '' ? '.' : `: ${reason}`)
    const hint =
      response.status === 401 && user === undefined
        ? ' Add credentials to the URL as USER:PASSWORD@HOST.'
        : ''
    throw new RegistryError(
      text + hint,
      response.status,
      typeof json?.error_code === 'number' ? json.error_code : undefined,
      { retryAfterMs: retryAfterMsOf(clock, response) },
    )
  }

  unexpectedResponse(): RegistryError {
    return new RegistryError(
      `Unexpected response from ${this.#urls[0]!.origin}. Check that the URL points to a ` +
        'schema registry.',
      502,
    )
  }
}

/** Lookups and compatibility checks use POST too. */
function isChange({ method, path }: Request): boolean {
  if (method !== 'POST') return method !== 'GET'
  return !/^\/(compatibility\/|subjects\/[^/]+$)/.test(path)
}

/** A schema keeps its ID, but a second deletion could delete another "latest" version. */
function isIdempotent({ method }: Request): boolean {
  return method !== 'DELETE'
}

function isRepeatable(request: Request): boolean {
  return isIdempotent(request) || !request.mayBeApplied
}

/** Describes why a request got no response, with a next step for the common TLS errors. */
function describeConnectionError({ message }: Error): string {
  if (message.includes('wrong version number')) {
    return 'it does not use TLS. Try http:// instead of https:// in its URL.'
  }
  if (/self.signed certificate|unable to (verify|get).* certificate/.test(message)) {
    const how = 'for example by setting NODE_EXTRA_CA_CERTS to its path'
    return `${message}. Trust the CA certificate that signed the registry's certificate, ${how}.`
  }
  if (message.includes("does not match certificate's altnames")) {
    return `${message}. In the URL, use a host name that the certificate lists.`
  }
  return message
}

const ENCODING_ADVICE =
  'In the user name and password, write / as %2F, ? as %3F, # as %23 and \\ as %5C.'

/** The errors omit the text because it may contain a password. */
function parseUrl(text: string): URL {
  const withScheme = text.includes('://') ? text.trim() : `http://${text.trim()}`
  if (/^https?:/i.test(withScheme) && URL.canParse(withScheme)) return new URL(withScheme)
  const advice = /^https?:.*@/i.test(withScheme) ? ` ${ENCODING_ADVICE}` : ''
  throw new RegistryError(
    `Invalid schema registry URL: expected a URL such as http://localhost:8081.${advice}`,
    400,
  )
}

/** Adds the advice if a character of the password may have ended the host, as in `a:1/b@host`. */
function withEncodingAdvice(why: string, { pathname, search, hash }: URL): string {
  const isSuspect = `${pathname}${search}${hash}`.includes('@')
  return isSuspect ? `${why.replace(/\.?$/, '.')} ${ENCODING_ADVICE}` : why
}

function credentialsOf({ username, password }: URL): string | undefined {
  if (username === '') return undefined
  const plain = (part: string) =>
    part.replaceAll(/(%[\da-f]{2})+/gi, (escapes) =>
      Buffer.from(escapes.replaceAll('%', ''), 'hex').toString(),
    )
  return `${plain(username)}:${plain(password)}`
}

function parsedOrNull(body: string): unknown {
  try {
    return JSON.parse(body) as unknown
  } catch {
    return null
  }
}
