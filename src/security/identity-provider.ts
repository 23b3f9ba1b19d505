// Reads keys (JWKS) and tokens from the URLs of an OAuth identity provider.
//
// A private CA can be named in the login module's trust store options (its key store options work
// too), in KAFKA_OPTS as -Djavax.net.ssl.trustStore and -Djavax.net.ssl.trustStorePassword, or in
// NODE_EXTRA_CA_CERTS.
import type { WebAccess } from '../net/network.ts'
import { type CallResponse, callRest, type RestCall } from '../net/rest/call.ts'
import { retryAfterMsOf } from '../net/rest/temporary-errors.ts'
import type { ClientTls } from '../net/tls-network.ts'
import { clientTls, type ReadFile } from './configured-stores.ts'

export interface Transport extends Pick<WebAccess, 'network' | 'clock'> {
  /** Ends the open requests when their node has stopped. Their promises then never settle. */
  readonly stopped?: AbortSignal | undefined
}

interface KeyLoader extends Pick<Transport, 'stopped'> {
  readonly webAccess?: () => WebAccess
}

export type Settings = ReadonlyMap<string, string>

const REQUEST_TIMEOUT_MS = 10_000
const MAX_REDIRECTS = 20

/** Returns the text of a JWKS. */
export async function loadKeys(
  { webAccess, stopped }: KeyLoader,
  address: string,
  options: Settings,
  read: ReadFile,
): Promise<string> {
  const url = new URL(address)
  if (url.protocol === 'file:') return textInFile(url, read)
  const web = webAccess?.()
  if (web === undefined) throw new Error('this broker cannot fetch HTTP URLs')
  const tls = { ...providerTls(withJvmTruststore(options, web), read), checksHost: true }
  const response = await callProvider({ ...web, stopped }, url, { method: 'GET', tls })
  const { status, body } = response
  if (status >= 300) {
    const error = new Error(`the server responded with HTTP status ${status}`)
    throw Object.assign(error, { retryAfterMs: retryAfterMsOf(web.clock, response) })
  }
  if (!body.trim().startsWith('{')) throw new Error('the response is not a JSON object')
  return body.trim()
}

/** Sends a request. Only GET follows redirects, because a token request carries a secret. */
export async function callProvider(
  transport: Transport,
  url: URL,
  call: Pick<RestCall, 'method' | 'tls' | 'headers' | 'body'>,
  redirects = 0,
): Promise<CallResponse> {
  const isSecure = url.protocol === 'https:'
  if (!isSecure && url.protocol !== 'http:') throw new Error(`unsupported scheme ${url.protocol}`)
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  const { stopped } = transport
  const request = callRest(transport, {
    ...call,
    to: { host, port: Number(url.port || (isSecure ? 443 : 80)) },
    tls: isSecure ? call.tls : undefined,
    target: url.pathname + url.search,
    headers: { host: url.host, accept: '*/*', 'user-agent': 'samsa', ...call.headers },
    timeoutMs: REQUEST_TIMEOUT_MS,
    signal: stopped,
  })
  const response = await unlessStopped(request, stopped).catch((error: NodeJS.ErrnoException) => {
    const isUntrusted = /SELF_SIGNED|^UNABLE_TO_/.test(error.code ?? '')
    const hint = isUntrusted ? '. Check ssl.truststore.location in the login module' : ''
    // The message is empty if several addresses of the host have failed.
    throw new Error(`${error.message || error.code}${hint}`, { cause: error })
  })
  const { status, location } = response
  if (call.method !== 'GET' || status < 300 || status >= 400 || !location) return response
  if (redirects === MAX_REDIRECTS) throw new Error(`more than ${MAX_REDIRECTS} redirects`)
  return callProvider(transport, new URL(location, url), call, redirects + 1)
}

/** Drops the outcome of a request whose node has stopped, so that nothing is logged or retried. */
function unlessStopped<Result>(request: Promise<Result>, stopped?: AbortSignal): Promise<Result> {
  return new Promise((resolve) => {
    const settle = (): void => {
      if (stopped?.aborted !== true) resolve(request)
    }
    request.then(settle, settle)
  })
}

/** Returns the TLS settings in a login module's options. Throws StoreError. */
export function providerTls(options: Settings, read: ReadFile): ClientTls {
  return clientTls((name) => options.get(name)?.trim() ?? null, read)
}

/** Adds the JVM's truststore from KAFKA_OPTS to a login module that has none. */
export function withJvmTruststore(options: Settings, web: WebAccess | undefined): Settings {
  if (options.has('ssl.truststore.location')) return options
  const all = new Map(options)
  const pattern = /-Djavax\.net\.ssl\.trustStore(Password)?="?([^\s"]+)/g
  for (const [, isPassword, text] of web?.environment['KAFKA_OPTS']?.matchAll(pattern) ?? [])
    all.set(`ssl.truststore.${isPassword ? 'password' : 'location'}`, text!)
  return all
}

export function textInFile(url: URL, read: ReadFile): string {
  const path = decodeURIComponent(url.pathname)
  const text = read(path)?.toString('utf8').trim()
  if (!text) throw new Error(`${path} does not exist or is empty`)
  return text
}

/** Returns a URL without its credentials and query, which may be secret. */
export function shownUrl(url: string): string {
  return url.replace(/(?<=\/\/)[^/]*@|\?.*/g, '')
}
