// Builds certificate chains, and describes them in messages. Only OpenSSL decides what is trusted.
//
// If a certificate has the same subject as its CA, and no key identifiers, Apache Kafka accepts the
// certificate. Samsa rejects it, and names the cause.
import { X509Certificate } from 'node:crypto'
import { parsedTime } from '../../base/clock.ts'
import { nameOf } from './certificate-strength.ts'
import type { KeyEntry } from './store-entries.ts'

/** Returns the first certificate, followed by its direct and indirect issuers among the others. */
export function chainOf(pems: readonly string[]): string[] {
  const all = pems.map((pem) => new X509Certificate(pem))
  const chain = new Set(all.slice(0, 1))
  for (const certificate of chain)
    for (const other of all) if (isSignedBy(certificate, other)) chain.add(other)
  return [...new Set([...chain].map((certificate) => pems[all.indexOf(certificate)]!))]
}

/** OpenSSL rejects some issuers that Java accepts, such as a CA renewed with the same key. */
function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  const isNamed = certificate.issuer === issuer.subject || certificate.checkIssued(issuer)
  return isNamed && certificate.verify(issuer.publicKey)
}

export function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)
}

export function describeIdentity(keys: readonly KeyEntry[]): string {
  const own = new X509Certificate(keys[0]!.chain[0]!)
  const choice = keys.length > 1 ? `, for the first of ${keys.length} keys in the keystore` : ''
  return `${nameOf(own)} (issued by ${issuerOf(own)}, valid until ${own.validTo})${choice}`
}

export function describeValidity(certificate: X509Certificate): string {
  return `${nameOf(certificate)} is valid only from ${certificate.validFrom} to ${certificate.validTo}`
}

/** Names the certificate that caused an OpenSSL error. `pems` has the peer's chain, then the CAs. */
export function explainRejection(code: string, pems: readonly string[]): string {
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') {
    const rank = ({ validFrom, validTo }: X509Certificate): number =>
      code === 'CERT_HAS_EXPIRED' ? parsedTime(validTo) : -parsedTime(validFrom)
    const chain = chainOf(pems).map((pem) => new X509Certificate(pem))
    return describeValidity(chain.toSorted((one, other) => rank(one) - rank(other))[0]!)
  }
  const own = new X509Certificate(pems[0]!)
  return code === 'DEPTH_ZERO_SELF_SIGNED_CERT' && !own.verify(own.publicKey)
    ? `${nameOf(own)} has the same subject as its CA. Reissue it with a different subject`
    : `${nameOf(own)} was issued by ${issuerOf(own)}`
}

/** Despite its declared type, `issuer` is undefined if the name is empty. */
function issuerOf({ issuer = '' }: Partial<X509Certificate>): string {
  return issuer.split('\n').toReversed().join(',')
}
