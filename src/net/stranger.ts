// Who may use the HTTP ports of a broker: programs of this machine and pages that the port itself
// has served. A page of another site that is open in a browser here can send requests to
// localhost too, but it cannot hide from where it comes.
import type { IncomingMessage } from 'node:http'

/** Why this is no program of this machine; undefined: it may be one. A page of another site has an
 * Origin, and one that had its own name point to this machine has a Host that is not ours.
 * `ownName` is one more name of this machine. */
export function strangerIn(
  { headers }: Pick<IncomingMessage, 'headers'>,
  ownName?: string,
): string | undefined {
  const { host = '', origin } = headers
  if (!isOwnName(host, ownName)) {
    return `This port serves localhost, addresses and names without a dot, not ${host}.`
  }
  const site = headers['sec-fetch-site']
  const isForeign = site !== undefined && site !== 'same-origin' && site !== 'none'
  if (isForeign || (origin !== undefined && origin !== `http://${host}`)) {
    return 'This port does not serve web pages of other sites.'
  }
  return undefined
}

/** Whether a body may be read as JSON. A page may send other types to any site without asking, so
 * browsers have to name this one. Programs need not: `curl -d` calls everything a form. */
export function mayBeJson({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  if (/^application\/json\b/.test(headers['content-type'] ?? '')) return true
  return !isOfBrowser({ headers }) && !Object.keys(headers).some((name) => name.startsWith('sec-'))
}

/** Node's fetch sends Sec-Fetch-Mode too, but none of these. */
export function isOfBrowser({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return (
    headers.origin !== undefined ||
    headers.referer !== undefined ||
    headers['sec-fetch-site'] !== undefined ||
    /^(Mozilla|Opera)\//.test(headers['user-agent'] ?? '')
  )
}

/** A name with a dot may be anybody's. Containers call each other by names without one. */
function isOwnName(host: string, ownName: string | undefined): boolean {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  if (name === ownName?.toLowerCase()) return true
  if (/^(\d+\.){3}\d+$/.test(name) || /^\[[\da-f:.]+\]$/.test(name)) return true
  return /^([\w-]+\.localhost|[\w-]+|host\.docker\.internal)$/.test(name)
}
