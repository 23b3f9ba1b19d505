// JSON Web Tokens for OAUTHBEARER: parsing, the claim rules that all tokens share, and unsecured
// tokens for development (RFC 7515, appendix A.5). signed-jwt.ts validates signed tokens.
//
// Unsecured tokens differ from Apache Kafka 4.3.1 in three ways. Samsa rejects a null or boolean
// subject and trims spaces, whereas Kafka uses the text as the principal. Samsa accepts a numeric
// scope and "iat": null. It also splits a scope string at spaces, which Kafka reads as one scope.
import type { Settings } from './identity-provider.ts'

export type Claims = Readonly<Record<string, unknown>>

export interface Jwt {
  readonly header: Claims
  readonly claims: Claims
  readonly signature: Buffer
}

export interface ValidToken {
  readonly name: string
  /** The wall-clock time at which the token expires, in milliseconds. */
  readonly expiresAt: number
}

/** The error for a rejected token. Its message contains no part of the token. */
export class InvalidToken extends Error {
  override readonly name = 'InvalidToken'
  /** The required scope, if the token was rejected for lacking it. */
  readonly missingScope: string | undefined

  constructor(message: string, missingScope?: string) {
    super(message)
    this.missingScope = missingScope
  }
}

export interface UnsecuredRules {
  readonly principalClaim: string
  readonly scopeClaim: string
  readonly requiredScope: readonly string[]
  readonly clockSkewMs: number
}

export function parseJwt(text: string): Jwt {
  const parts = text.split('.')
  if (parts.length !== 3)
    throw new InvalidToken('the token is not a JWT: expected three parts separated by dots')
  const [header, claims, signature] = parts as [string, string, string]
  return {
    header: jsonPart(header, 'header'),
    claims: jsonPart(claims, 'claims'),
    signature: Buffer.from(signature, 'base64url'),
  }
}

/**
 * Validates an unsigned token. Anyone can create one, so it does not prove the client's identity.
 */
export function checkUnsecured(text: string, rules: UnsecuredRules, now: number): ValidToken {
  const { header, claims, signature } = parseJwt(text)
  if (header['alg'] !== 'none' || signature.length > 0) {
    throw new InvalidToken('the token is signed, but this listener accepts only unsecured tokens')
  }
  const name = textClaim(claims, rules.principalClaim)
  const expiresAt = checkExpiry(claims, rules.clockSkewMs, now)
  // As in Apache Kafka, "iat" is checked only for unsecured tokens, and "nbf" only for signed ones.
  const issuedAt = timeClaim(claims, 'iat') ?? -Infinity
  if (now + rules.clockSkewMs < issuedAt) throw new InvalidToken('the token is not valid yet')
  if (issuedAt >= expiresAt) {
    throw new InvalidToken('the "exp" claim of the token is not later than its "iat" claim')
  }
  const scopes = scopesOf(claims, rules.scopeClaim)
  const missing = rules.requiredScope.find((scope) => !scopes.includes(scope))
  if (missing !== undefined) {
    const requested = rules.requiredScope.join(' ')
    throw new InvalidToken(`the token lacks the required scope ${missing}`, requested)
  }
  return { name, expiresAt }
}

const UNSECURED_LIFETIME_SECONDS = 3600

/** Creates an unsigned token with the claims in a login module's options, as Java's clients do. */
export function unsecuredToken(name: string, now: number, options?: Settings): string {
  const part = (value: Claims): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const given: Record<string, unknown> = {}
  for (const [option, text] of options ?? []) {
    const [, type, claim] = /^unsecuredLogin(String|Number|List)Claim_(.+)/.exec(option) ?? []
    // The first character of a list is its separator.
    if (type === 'List') given[claim!] = text.length > 1 ? text.slice(1).split(text[0]!) : []
    else if (claim !== undefined) given[claim] = type === 'Number' ? Number(text) : text
  }
  const seconds = Number(options?.get('unsecuredLoginLifetimeSeconds'))
  const exp = now / 1000 + (seconds > 0 ? seconds : UNSECURED_LIFETIME_SECONDS)
  const claims = { ...given, ...(name !== '' && { sub: name }), iat: now / 1000, exp }
  return `${part({ alg: 'none' })}.${part(claims)}.`
}

function jsonPart(part: string, what: string): Claims {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, 'base64url').toString('utf8'))
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Claims
  } catch {
    // Discard the parser's message, because it quotes the token. The error is thrown below.
  }
  throw new InvalidToken(`the ${what} part of the token is not a JSON object`)
}

export function textClaim(claims: Claims, name: string): string {
  const value = claims[name]
  if (typeof value === 'string' && value.trim() !== '') return value.trim()
  throw new InvalidToken(`the token has no "${name}" claim with a non-empty string`)
}

/** Returns a time claim in milliseconds, or undefined if it is missing or null. */
export function timeClaim(claims: Claims, name: string): number | undefined {
  const value = claims[name] ?? undefined
  if (value === undefined) return undefined
  if (typeof value === 'number' && Number.isFinite(value)) return value * 1000
  throw new InvalidToken(`the "${name}" claim of the token is invalid: expected a number`)
}

/** Returns the wall time at which the token expires. Throws InvalidToken. */
export function checkExpiry(claims: Claims, skewMs: number, now: number): number {
  const expiresAt = timeClaim(claims, 'exp')
  if (expiresAt === undefined) throw new InvalidToken('the token has no "exp" claim')
  if (now - skewMs >= expiresAt) throw new InvalidToken('the token has expired')
  return expiresAt
}

/** Values that are not strings match no required scope. */
function scopesOf(claims: Claims, name: string): readonly unknown[] {
  const scope = claims[name]
  if (typeof scope === 'string') return scope.trim().split(/\s+/)
  if (!Array.isArray(scope)) return []
  return scope.map((one: unknown) => (typeof one === 'string' ? one.trim() : one))
}
