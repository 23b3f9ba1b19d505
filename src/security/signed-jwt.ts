// Validates signed OAUTHBEARER tokens against the keys of a JWKS. jose verifies the signature and
// the header; this file selects the keys and checks the claims by Apache Kafka's rules.
//
// Unlike Apache Kafka 4.3.1 with jose4j 0.9.6, Samsa accepts an empty or repeated scope, a negative
// iat, and an aud entry, iss or jti that is not a string, if the expected audience and issuer
// match.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { checkExpiry, type Claims, InvalidToken, parseJwt, textClaim, timeClaim } from './jwt.ts'
import type { ValidToken } from './jwt.ts'

export interface SignedRules {
  readonly principalClaim: string
  readonly scopeClaim: string
  readonly issuer: string | null
  /**
   * A token must name one of these. If there are none, it must have no "aud" claim, unless
   * `allowsUnverifiedAudience` is set.
   */
  readonly audiences: readonly string[]
  /** Skips the audience check if `audiences` is empty. */
  readonly allowsUnverifiedAudience: boolean
  readonly clockSkewMs: number
}

export interface JsonWebKeyOfSet {
  readonly kid: string | undefined
  readonly key: KeyObject
}

/** Resolves if one of `keys` has signed the token and its claims are valid at the wall time `now`.
 * A token without "kid" is checked against every key. Rejects with InvalidToken. */
export async function checkSigned(
  text: string,
  keys: readonly JsonWebKeyOfSet[],
  rules: SignedRules,
  now: number,
): Promise<ValidToken> {
  const claims = await verifiedClaims(text, keys)
  checkIssuer(claims, rules)
  checkAudience(claims, rules)
  checkScope(claims, rules)
  const expiresAt = checkTimes(claims, rules.clockSkewMs, now)
  return { name: textClaim(claims, rules.principalClaim), expiresAt }
}

function checkIssuer({ iss = null }: Claims, { issuer }: SignedRules): void {
  if (issuer === null || iss === issuer) return
  throw new InvalidToken(
    iss === null
      ? 'the token has no "iss" claim'
      : 'the "iss" claim of the token differs from sasl.oauthbearer.expected.issuer',
  )
}

/** As in Apache Kafka, a scope that is neither a string nor an array counts as empty. */
function checkScope(claims: Claims, { scopeClaim }: SignedRules): void {
  const scope = claims[scopeClaim]
  if (!Array.isArray(scope) || scope.every((one) => typeof one === 'string')) return
  throw new InvalidToken(`the "${scopeClaim}" claim of the token has an entry that is not a string`)
}

function checkAudience({ aud = null }: Claims, rules: SignedRules): void {
  const { audiences, allowsUnverifiedAudience } = rules
  if (audiences.length === 0) {
    if (aud === null || allowsUnverifiedAudience) return
    // RFC 7519, section 4.1.3: a recipient that cannot find itself in the claim rejects the token.
    throw new InvalidToken(
      'the token has an "aud" claim, but sasl.oauthbearer.expected.audience is not set. Set it, or ' +
        'set sasl.oauthbearer.allow.unverified.audience=true to accept tokens for any application',
    )
  }
  if (aud === null) throw new InvalidToken('the token has no "aud" claim')
  const named: readonly unknown[] = Array.isArray(aud) ? aud : [aud]
  if (audiences.some((audience) => named.includes(audience))) return
  throw new InvalidToken(
    'the "aud" claim of the token does not match sasl.oauthbearer.expected.audience',
  )
}

/**
 * Returns the wall time at which the token expires. An "iat" in the future is accepted, because the
 * issuer limits the token's validity with "nbf" and "exp".
 */
function checkTimes(claims: Claims, skewMs: number, now: number): number {
  const expiresAt = checkExpiry(claims, skewMs, now)
  const issuedAt = timeClaim(claims, 'iat')
  if (issuedAt === undefined) throw new InvalidToken('the token has no "iat" claim')
  const notBefore = timeClaim(claims, 'nbf') ?? -Infinity
  // Apache Kafka drops fractions of a second.
  const seconds = (ms: number): number => Math.floor(ms / 1000)
  if (seconds(now + skewMs) < seconds(notBefore))
    throw new InvalidToken('the token is not valid yet')
  if (seconds(expiresAt) < seconds(Math.max(issuedAt, notBefore))) {
    throw new InvalidToken('the "exp" claim of the token is earlier than its "iat" or "nbf" claim')
  }
  return expiresAt
}

/** Returns the keys of a JWKS that can verify signatures. Throws if `text` is not a JWKS. */
export function parseJwks(text: string): JsonWebKeyOfSet[] {
  const { keys } = JSON.parse(text) as { readonly keys?: unknown }
  if (!Array.isArray(keys)) throw new Error('the JWKS has no "keys" array')
  return keys.flatMap((jwk: Claims | null) => {
    if (jwk === null || !isForSignatures(jwk)) return []
    const kid = typeof jwk['kid'] === 'string' ? jwk['kid'] : undefined
    try {
      return [{ kid, key: createPublicKey({ key: jwk, format: 'jwk' }) }]
    } catch {
      // RFC 7517, section 5: keys of an unknown type or with missing members are ignored.
      return []
    }
  })
}

function isForSignatures({ kty, use = 'sig', key_ops: operations = ['verify'] }: Claims): boolean {
  return (
    kty !== 'oct' && use === 'sig' && Array.isArray(operations) && operations.includes('verify')
  )
}

/** The accepted algorithms with their key types. None of them uses a shared secret. */
const KEY_TYPES: ReadonlyMap<unknown, string> = new Map([
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((alg) => [alg, 'rsa'] as const),
  ['ES256', 'prime256v1'],
  ['ES384', 'secp384r1'],
  ['ES512', 'secp521r1'],
  ['EdDSA', 'ed25519'],
])

const MIN_RSA_BITS = 2048

const UNSUPPORTED_HEADER = 'the token has an unsupported critical header ("crit")'

async function verifiedClaims(text: string, keys: readonly JsonWebKeyOfSet[]): Promise<Claims> {
  const { header, claims } = parseJwt(text)
  // jose supports unencoded payloads, which a JWT must not have (RFC 7797, section 7).
  if (header['b64'] === false && header['crit'] !== undefined) {
    throw new InvalidToken(UNSUPPORTED_HEADER)
  }
  const { compactVerify } = await import('./bundled-jose.ts')
  let skipped = ''
  for (const key of candidateKeys(header, keys)) {
    if ((key.asymmetricKeyDetails?.modulusLength ?? Infinity) < MIN_RSA_BITS) {
      skipped = `; an RSA key with fewer than ${MIN_RSA_BITS} bits was skipped`
      continue
    }
    try {
      await compactVerify(text, key)
      return claims
    } catch (error) {
      const failure = error as JoseError
      if (failure.code !== 'ERR_JWS_SIGNATURE_VERIFICATION_FAILED') throw rejectionOf(failure)
    }
  }
  throw new InvalidToken(`the token is not signed by any key in the JWKS${skipped}`)
}

function candidateKeys(header: Claims, keys: readonly JsonWebKeyOfSet[]): KeyObject[] {
  const type = KEY_TYPES.get(header['alg'])
  if (type === undefined) {
    throw new InvalidToken(
      `the "alg" header of the token is not supported: expected ${[...KEY_TYPES.keys()].join(', ')}`,
    )
  }
  return keys
    .filter(({ kid }) => header['kid'] === undefined || kid === header['kid'])
    .map(({ key }) => key)
    .filter((key) => (key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType) === type)
}

interface JoseError extends Error {
  readonly code?: string
}

/**
 * Converts jose's validation errors to InvalidToken with new messages, because some of jose's
 * messages quote the token's header and must not reach the log. Any other error is returned
 * unchanged.
 */
function rejectionOf(error: JoseError): Error {
  if (error.code === 'ERR_JOSE_NOT_SUPPORTED') return new InvalidToken(UNSUPPORTED_HEADER)
  return error.code === 'ERR_JWS_INVALID' ? new InvalidToken('the token is malformed') : error
}
