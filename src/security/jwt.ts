// JSON Web Tokens for OAUTHBEARER: parsing, the claim rules that all tokens share, and unsecured
// tokens for development (RFC 7515, appendix A.5). signed-jwt.ts validates signed tokens.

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
  const expiresAt = checkTimes(claims, rules.clockSkewMs, now)
  const scopes = scopesOf(claims, rules.scopeClaim)
  const missing = rules.requiredScope.find((scope) => !scopes.includes(scope))
  if (missing !== undefined) {
    const asked = rules.requiredScope.join(' ')
    throw new InvalidToken(`the token lacks the required scope ${missing}`, asked)
  }
  return { name, expiresAt }
}

const UNSECURED_LIFETIME_MS = 3_600_000

/** Creates an unsigned token for development, as Apache Kafka's clients do. */
export function unsecuredToken(name: string, now: number): string {
  const part = (value: Claims): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const claims = { sub: name, iat: now / 1000, exp: (now + UNSECURED_LIFETIME_MS) / 1000 }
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

/** Returns the wall time at which the token expires. Throws InvalidToken. */
export function checkTimes(claims: Claims, skewMs: number, now: number): number {
  const { exp, iat, nbf } = claims
  if (typeof exp !== 'number') throw new InvalidToken('the token has no numeric "exp" claim')
  if (now - skewMs >= exp * 1000) throw new InvalidToken('the token has expired')
  for (const from of [iat, nbf]) {
    if (from === undefined) continue
    if (typeof from !== 'number')
      throw new InvalidToken('the "iat" or "nbf" claim of the token is not a number')
    if (now + skewMs < from * 1000) throw new InvalidToken('the token is not valid yet')
    if (from >= exp)
      throw new InvalidToken(
        'the "exp" claim of the token is not later than its "iat" or "nbf" claim',
      )
  }
  return exp * 1000
}

export function scopesOf(claims: Claims, name: string): readonly string[] {
  const scope = claims[name]
  if (scope === undefined) return []
  if (typeof scope === 'string') return scope.trim().split(/\s+/)
  const isList = Array.isArray(scope) && scope.every((one) => typeof one === 'string')
  if (!isList)
    throw new InvalidToken(
      `the "${name}" claim of the token is not a string or an array of strings`,
    )
  return scope
}
