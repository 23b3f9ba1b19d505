// What a SCRAM login with a delegation token is checked with: credentials as those of a user, whose
// name is the token's id and whose password its secret in base64. They are derived at the first
// login with a token, which takes milliseconds, and kept as long as the token's record.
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
