// Derives the SCRAM credentials for authenticating with a delegation token. The user name is the
// token ID and the password is the token's HMAC in base64. Derivation takes milliseconds, so it
// happens on first use and the result is cached for the lifetime of the token's record.
import type { Random } from '../../../base/random.ts'
import { type DelegationToken, principalOf, tokenHmac } from '../controller/delegation-tokens.ts'
import { credentialOf, type ScramCredential, type ScramMechanism } from '../../security/scram.ts'

export type TokenCredentials = (
  token: DelegationToken,
  mechanism: ScramMechanism,
) => ScramCredential

export function tokenCredentials(secretKey: string, random: Random): TokenCredentials {
  const known = new WeakMap<DelegationToken, Map<ScramMechanism, ScramCredential>>()
  return (token, mechanism) => {
    const ofToken = known.get(token) ?? new Map<ScramMechanism, ScramCredential>()
    known.set(token, ofToken)
    const before = ofToken.get(mechanism)
    if (before !== undefined) return before
    const password = tokenHmac(token.tokenId, secretKey).toString('base64')
    const credential = {
      ...credentialOf(mechanism, password, random),
      owner: principalOf(token.owner).name,
      expiresAt: token.expirationTimestamp,
    }
    ofToken.set(mechanism, credential)
    return credential
  }
}
