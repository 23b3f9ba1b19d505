// Validates signed OAUTHBEARER tokens against the keys of a JWKS. jose verifies the signature, the
// header and the registered claims; this file selects the keys and adds Apache Kafka's rules.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { dateOf } from '../../base/clock.ts'
import { checkTimes, type Claims, InvalidToken, parseJwt, scopesOf, textClaim } from './jwt.ts'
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
  const claims = await verifiedClaims(text, keys, rules, now)
  // RFC 7519, section 4.1.3: a recipient that cannot find itself in the claim rejects the token.
  const hasAudience = claims['aud'] !== undefined && claims['aud'] !== null
  if (hasAudience && rules.audiences.length === 0 && !rules.allowsUnverifiedAudience) {
    throw new InvalidToken(
      'the token has an "aud" claim, but sasl.oauthbearer.expected.audience is not set. Set it, or ' +
        'set sasl.oauthbearer.allow.unverified.audience=true to accept tokens for any application',
    )
  }
  const name = textClaim(claims, rules.principalClaim)
  // Check the times again, because jose compares whole seconds and accepts an "iat" in the future.
  const expiresAt = checkTimes(claims, rules.clockSkewMs, now)
  scopesOf(claims, rules.scopeClaim)
  return { name, expiresAt }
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

async function verifiedClaims(
  text: string,
  keys: readonly JsonWebKeyOfSet[],
  { issuer, audiences, clockSkewMs }: SignedRules,
  now: number,
): Promise<Claims> {
  const { header } = parseJwt(text)
  const { jwtVerify } = await import('./bundled-jose.ts')
  const options = {
    currentDate: dateOf(now),
    clockTolerance: Math.max(0, clockSkewMs) / 1000,
    requiredClaims: ['exp', 'iat'],
    ...(issuer !== null && { issuer }),
    ...(audiences.length > 0 && { audience: [...audiences] }),
  }
  let skipped = ''
  for (const key of candidateKeys(header, keys)) {
    if ((key.asymmetricKeyDetails?.modulusLength ?? Infinity) < MIN_RSA_BITS) {
      skipped = `; an RSA key with fewer than ${MIN_RSA_BITS} bits was skipped`
      continue
    }
    try {
      return (await jwtVerify(text, key, options)).payload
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
  readonly claim?: string
  readonly reason?: string
}

const FAILED_CLAIMS: Readonly<Record<string, string>> = {
  aud: 'the "aud" claim of the token does not match sasl.oauthbearer.expected.audience',
  iss: 'the "iss" claim of the token differs from sasl.oauthbearer.expected.issuer',
  exp: 'the token has expired',
  nbf: 'the token is not valid yet',
}

/**
 * Converts jose's validation errors to InvalidToken with new messages, because some of jose's
 * messages quote the token's header and must not reach the log. Any other error is returned
 * unchanged.
 */
function rejectionOf(error: JoseError): Error {
  const { code, claim, reason } = error
  if (claim !== undefined) {
    if (reason === 'missing') return new InvalidToken(`the token has no "${claim}" claim`)
    const failed = reason === 'check_failed' ? FAILED_CLAIMS[claim] : undefined
    return new InvalidToken(failed ?? `the "${claim}" claim of the token is invalid`)
  }
  if (code === 'ERR_JOSE_NOT_SUPPORTED') {
    return new InvalidToken('the token has an unsupported critical header ("crit")')
  }
  const isMalformed = code === 'ERR_JWS_INVALID' || code === 'ERR_JWT_INVALID'
  return isMalformed ? new InvalidToken('the token is malformed') : error
}
