// Protects the broker's HTTP ports against cross-origin requests and DNS rebinding. A page from
// another site in a local browser can send requests to localhost, but it cannot hide its origin.
// Local applications and pages that the port itself served are allowed.
import type { IncomingMessage } from 'node:http'

/**
 * Returns an error message if the request may come from another site, or otherwise undefined. A
 * cross-origin request has a foreign Origin header, and a DNS rebinding attack has a foreign Host
 * header. `ownName` is an additional allowed host name.
 */
export function crossOriginError(
  { headers }: Pick<IncomingMessage, 'headers'>,
  ownName?: string,
): string | undefined {
  const { host = '', origin } = headers
  if (!isOwnName(host, ownName)) {
    return (
      `The host name ${host} is not allowed. Connect with localhost, an IP address or a host ` +
      'name without a dot.'
    )
  }
  const site = headers['sec-fetch-site']
  const isForeign = site !== undefined && site !== 'same-origin' && site !== 'none'
  if (isForeign || (origin !== undefined && origin !== `http://${host}`)) {
    return 'Cross-origin requests from other websites are not allowed.'
  }
  return undefined
}

/**
 * Whether the body may be parsed as JSON. Browsers must declare application/json, because a page
 * can send other content types to any site without a CORS preflight. Other clients need not,
 * because `curl -d` labels every body as a form.
 */
export function mayBeJson({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  if (/^application\/json\b/.test(headers['content-type'] ?? '')) return true
  return (
    !isFromBrowser({ headers }) && !Object.keys(headers).some((name) => name.startsWith('sec-'))
  )
}

/**
 * Whether the request comes from a browser. Sec-Fetch-Mode is not checked, because Node's fetch
 * also sends it.
 */
export function isFromBrowser({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return (
    headers.origin !== undefined ||
    headers.referer !== undefined ||
    headers['sec-fetch-site'] !== undefined ||
    /^(Mozilla|Opera)\//.test(headers['user-agent'] ?? '')
  )
}

/**
 * Whether the Host header is safe from DNS rebinding: `ownName`, an IP address, a local name, or a
 * name without a dot, as containers use. An attacker could own any other name.
 */
function isOwnName(host: string, ownName: string | undefined): boolean {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  if (name === ownName?.toLowerCase()) return true
  if (/^(\d+\.){3}\d+$/.test(name) || /^\[[\da-f:.]+\]$/.test(name)) return true
  return /^([\w-]+\.localhost|[\w-]+|host\.docker\.internal)$/.test(name)
}
