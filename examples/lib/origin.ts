// Any website can make a browser send requests to localhost. The Origin header reveals them.
import type { IncomingMessage } from 'node:http'

export const FOREIGN_ORIGIN = 'this request comes from another site; open the page on localhost'

export function isLocalHost(host = ''): boolean {
  return /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/.test(host)
}

/**
 * Programs such as curl send no Origin. A site can point its own name at 127.0.0.1, so an Origin
 * that equals the Host is not enough.
 */
export function hasForeignOrigin({ headers: { host, origin } }: IncomingMessage): boolean {
  return origin !== undefined && !(isLocalHost(host) && origin === `http://${host}`)
}

/** Returns whether another site asks for a change. Reading is left to the browser's own rules. */
export function isForeignAction(request: IncomingMessage): boolean {
  return request.method !== 'GET' && request.method !== 'HEAD' && hasForeignOrigin(request)
}
