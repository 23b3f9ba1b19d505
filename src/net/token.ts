// Checks the access token that protects the HTTP ports when other machines can reach them.
import type { IncomingMessage } from 'node:http'
import { isSameSecret } from '../../base/same-secret.ts'

/** The header that makes a browser prompt for credentials. */
export const BASIC_CHALLENGE = { 'www-authenticate': 'Basic realm="Samsa", charset="UTF-8"' }

/**
 * Whether a request has the token, either as `Authorization: Bearer TOKEN` or as the Basic password
 * of any user. Browsers and URLs such as http://samsa:TOKEN@host use the second form.
 */
export function hasToken({ headers }: Pick<IncomingMessage, 'headers'>, token: string): boolean {
  const [, scheme = '', given = ''] = /^(\w+) +(\S+)$/.exec(headers.authorization ?? '') ?? []
  if (scheme.toLowerCase() === 'bearer') return isSameSecret(given, token)
  if (scheme.toLowerCase() !== 'basic') return false
  const text = Buffer.from(given, 'base64').toString('utf8')
  return isSameSecret(text.slice(text.indexOf(':') + 1), token)
}
