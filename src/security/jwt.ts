// JSON Web Tokens as OAUTHBEARER needs them: reading them, checking their signature against a set
// of keys (JWKS), and the rules for their claims. Two kinds of check, as in Apache Kafka: unsecured
// tokens for development (RFC 7515, appendix A.5), and signed ones.
import { createPublicKey, type KeyObject, verify } from 'node:crypto'

export type Claims = Readonly<Record<string, unknown>>

export interface Jwt {
  readonly header: Claims
  readonly claims: Claims
  /** What is signed. */
  readonly signed: string
  readonly signature: Buffer
}

export interface ValidToken {
  readonly name: string
  /** Wall time, milliseconds. */
  readonly expiresAt: number
}

/** A token that is not accepted. The message holds nothing of the token. */
export class InvalidToken extends Error {
  override readonly name = 'InvalidToken'
  /** The scope that it lacks. */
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

export interface SignedRules {
  readonly principalClaim: string
  readonly scopeClaim: string
  readonly issuer: string | null
  /** A token must name one of these. If there are none, it must have no "aud" claim. */
  readonly audiences: readonly string[]
  /** Skips the audience check if `audiences` is empty. */
  readonly allowsUnverifiedAudience: boolean
  readonly clockSkewMs: number
}

/** Kafka's names of the digests; none of the algorithms with a shared secret. */
const ALGORITHMS = /^(?:(RS|PS|ES)(256|384|512)|EdDSA)$/

const MIN_RSA_BITS = 2048

export function parseJwt(text: string): Jwt {
  const parts = text.split('.')
  if (parts.length !== 3) throw new InvalidToken('it is no JWT with three parts')
  const [header, claims, signature] = parts as [string, string, string]
  return {
    header: jsonPart(header, 'header'),
    claims: jsonPart(claims, 'claims'),
    signed: `${header}.${claims}`,
    signature: Buffer.from(signature, 'base64url'),
  }
}

/** A token without a signature: anybody can write one, so it proves nothing. */
export function checkUnsecured(text: string, rules: UnsecuredRules, now: number): ValidToken {
  const { header, claims, signature } = parseJwt(text)
  if (header['alg'] !== 'none' || signature.length > 0) {
    throw new InvalidToken('it is signed, and this listener takes unsecured tokens only')
  }
  const name = textClaim(claims, rules.principalClaim)
  const expiresAt = checkTimes(claims, rules.clockSkewMs, now)
  const scopes = scopesOf(claims, rules.scopeClaim)
  const missing = rules.requiredScope.find((scope) => !scopes.includes(scope))
  if (missing !== undefined) {
    const asked = rules.requiredScope.join(' ')
    throw new InvalidToken(`it lacks the scope ${missing}`, asked)
  }
  return { name, expiresAt }
}

const UNSECURED_LIFETIME_MS = 3_600_000

/** For development, as Apache Kafka's clients make it. */
export function unsecuredToken(name: string, now: number): string {
  const part = (value: Claims): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const claims = { sub: name, iat: now / 1000, exp: (now + UNSECURED_LIFETIME_MS) / 1000 }
  return `${part({ alg: 'none' })}.${part(claims)}.`
}

/** A token that one of `keys` signed. */
export function checkSigned(
  text: string,
  keys: readonly JsonWebKeyOfSet[],
  rules: SignedRules,
  now: number,
): ValidToken {
  const jwt = parseJwt(text)
  const { header, claims } = jwt
  const candidates = keys.filter(({ kid }) => header['kid'] === undefined || kid === header['kid'])
  if (header['crit'] !== undefined) {
    throw new InvalidToken('the token has an unsupported critical header ("crit")')
  }
  const signer = candidates.find(({ key }) => isSignedBy(jwt, key))
  if (signer === undefined) throw new InvalidToken('no key of the JWKS has signed it')
  if ((signer.key.asymmetricKeyDetails?.modulusLength ?? Infinity) < MIN_RSA_BITS) {
    throw new InvalidToken(`the token's RSA key has fewer than ${MIN_RSA_BITS} bits`)
  }
  const name = textClaim(claims, rules.principalClaim)
  if (typeof claims['iat'] !== 'number') throw new InvalidToken('it does not say since when (iat)')
  const expiresAt = checkTimes(claims, rules.clockSkewMs, now)
  if (rules.issuer !== null && claims['iss'] !== rules.issuer) {
    throw new InvalidToken('another issuer (iss) made it')
  }
  checkAudience(claims['aud'], rules)
  scopesOf(claims, rules.scopeClaim)
  return { name, expiresAt }
}

function checkAudience(claim: unknown, { audiences, allowsUnverifiedAudience }: SignedRules): void {
  if (audiences.length > 0) {
    const named = [claim].flat()
    if (audiences.some((audience) => named.includes(audience))) return
    throw new InvalidToken(
      'the "aud" claim of the token names no audience of sasl.oauthbearer.expected.audience',
    )
  }
  // RFC 7519, section 4.1.3: a recipient that cannot find itself in the claim rejects the token.
  if (claim === undefined || claim === null || allowsUnverifiedAudience) return
  throw new InvalidToken(
    'the token has an "aud" claim, but sasl.oauthbearer.expected.audience is not set. Set it, or ' +
      'set sasl.oauthbearer.allow.unverified.audience=true to accept tokens for any application',
  )
}

export interface JsonWebKeyOfSet {
  readonly kid: string | undefined
  readonly key: KeyObject
}

/** The public keys of a JWKS. Throws when it is none. */
export function parseJwks(text: string): JsonWebKeyOfSet[] {
  const { keys } = JSON.parse(text) as { readonly keys?: unknown }
  if (!Array.isArray(keys)) throw new Error('a JWKS has a list `keys`')
  return keys.flatMap((jwk: Claims | null) => {
    if (jwk === null) return []
    // Shared secrets are no keys that a broker may check with.
    if (jwk['kty'] === 'oct' || jwk['use'] === 'enc') return []
    const kid = typeof jwk['kid'] === 'string' ? jwk['kid'] : undefined
    try {
      return [{ kid, key: createPublicKey({ key: jwk, format: 'jwk' }) }]
    } catch {
      // RFC 7517, section 5: keys of an unknown type or with missing members are ignored.
      return []
    }
  })
}

function isSignedBy({ header, signed, signature }: Jwt, key: KeyObject): boolean {
  const match = ALGORITHMS.exec(String(header['alg']))
  if (match === null) return false
  const [, family, bits] = match
  const types = { RS: 'rsa', PS: 'rsa', ES: 'ec' }
  const type = family === undefined ? 'ed25519' : types[family as keyof typeof types]
  if (key.asymmetricKeyType !== type) return false
  const options = {
    key,
    ...(family === 'ES' && { dsaEncoding: 'ieee-p1363' as const }),
    // RSA_PKCS1_PSS_PADDING, with a salt as long as the digest.
    ...(family === 'PS' && { padding: 6, saltLength: -1 }),
  }
  return verify(bits && `sha${bits}`, Buffer.from(signed), options, signature)
}

function jsonPart(part: string, what: string): Claims {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, 'base64url').toString('utf8'))
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Claims
  } catch {
    // Said below, without the text of the parser: it quotes the token.
  }
  throw new InvalidToken(`its ${what} are no JSON object`)
}

function textClaim(claims: Claims, name: string): string {
  const value = claims[name]
  if (typeof value === 'string' && value.trim() !== '') return value.trim()
  throw new InvalidToken(`it lacks the claim ${name}`)
}

function checkTimes(claims: Claims, skewMs: number, now: number): number {
  const { exp, iat, nbf } = claims
  if (typeof exp !== 'number') throw new InvalidToken('it does not say how long it is valid (exp)')
  if (now - skewMs >= exp * 1000) throw new InvalidToken('it has expired')
  for (const from of [iat, nbf]) {
    if (from === undefined) continue
    if (typeof from !== 'number') throw new InvalidToken('one of its times is no number')
    if (now + skewMs < from * 1000) throw new InvalidToken('it is not valid yet')
    if (from >= exp) throw new InvalidToken('it ends before it begins')
  }
  return exp * 1000
}

function scopesOf(claims: Claims, name: string): readonly string[] {
  const scope = claims[name]
  if (scope === undefined) return []
  if (typeof scope === 'string') return scope.trim().split(/\s+/)
  const isList = Array.isArray(scope) && scope.every((one) => typeof one === 'string')
  if (!isList) throw new InvalidToken(`its claim ${name} is neither a text nor a list of texts`)
  return scope
}
