// Validates new keystores and truststores before they replace the current ones on a running node
// (KIP-226). Apache Kafka runs trial handshakes. This file compares the certificates instead, so
// that it can respond synchronously and name the certificate that is wrong.
//
// If a new key store contains other entries in addition to the private key, Apache Kafka rejects
// the store because it treats the extra entries as a change of name. Samsa compares only the
// private key's certificate with the previous certificate.
import { X509Certificate } from 'node:crypto'
import { parsedTime } from '../../base/clock.ts'
import { defaultCaCertificates } from '../net/tls-context.ts'
import { describeValidity, isIssuedBy } from './certificate-chain.ts'
import { distinguishedName } from './certificate-principal.ts'
import { nameOf } from './certificate-strength.ts'
import type { ListenerTls } from './listener-tls.ts'

const PURPOSES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' }
const MAX_CHAIN_LENGTH = 10

/**
 * Returns an error message if the new certificate changes names that must stay the same. ACLs
 * depend on the distinguished name, and clients check the subject alternative names against the
 * host.
 */
export function nameChangeError(
  before: ListenerTls,
  after: ListenerTls,
  allowed: { readonly dnChanges: boolean; readonly sanChanges: boolean },
): string | undefined {
  const [old, next] = [before, after].map(ownCertificate)
  if (old === undefined) return undefined
  if (next === undefined) return 'the keystore cannot be removed'
  const oldName = subjectOf(old)
  const nextName = subjectOf(next)
  if (!allowed.dnChanges && normalizeName(oldName) !== normalizeName(nextName)) {
    const rule = 'ssl.allow.dn.changes is false'
    return (
      `the new certificate's distinguished name '${nextName}' differs from the current one, ` +
      `'${oldName}' (${rule})`
    )
  }
  const kept = new Set(subjectAltNamesOf(next))
  const lost = subjectAltNamesOf(old).filter((name) => !kept.has(name))
  if (allowed.sanChanges || lost.length === 0) return undefined
  return (
    `the new certificate lacks the subject alternative names ${lost.join(', ')} ` +
    '(ssl.allow.san.changes is false)'
  )
}

/**
 * Returns the reason why a handshake between a node with the settings `client` and a listener with
 * the settings `server` would fail. Host names are not checked. `now` is the wall-clock time in
 * milliseconds.
 */
export function handshakeError(
  client: ListenerTls,
  server: ListenerTls,
  now: number,
): string | undefined {
  // This node has no certificate for a listener that exists only on other nodes.
  if (server.chain === undefined) return undefined
  const fault = trustError(server.chain, client.trusted, { purpose: 'server', now })
  if (fault !== undefined || server.clientCertificate !== 'required') return fault
  return trustError(client.chain ?? [], server.trusted, { purpose: 'client', now })
}

function trustError(
  chain: readonly string[],
  trusted: ListenerTls['trusted'],
  { purpose, now }: { readonly purpose: keyof typeof PURPOSES; readonly now: number },
): string | undefined {
  const [own, ...others] = parseCertificates(chain)
  if (own === undefined) return 'no certificate is configured'
  // Node's `keyUsage` holds the extended key usages. It is undefined if the certificate is
  // unrestricted.
  const usages = own.keyUsage as readonly string[] | undefined
  if (usages?.includes(PURPOSES[purpose]) === false) {
    return `the extended key usage of ${nameOf(own)} does not allow TLS ${purpose} authentication`
  }
  const anchors = parseCertificates(trusted ?? defaultCaCertificates())
  // A CA may appear twice, from before and after its renewal, so valid certificates are tried
  // first.
  const issuers = [...anchors, ...others].toSorted(
    (one, other) => Number(isValid(other, now)) - Number(isValid(one, now)),
  )
  let next: X509Certificate | undefined = own
  for (let length = 0; next !== undefined && length < MAX_CHAIN_LENGTH; length++) {
    const certificate: X509Certificate = next
    const lapse = validityError(certificate, now)
    if (lapse !== undefined) return lapse
    if (anchors.some(({ raw }) => raw.equals(certificate.raw))) return undefined
    next = issuers.find((issuer) => isIssuedBy(certificate, issuer))
    if (next !== undefined && !next.ca && !anchors.includes(next)) break
  }
  return `the truststore does not contain the CA certificate for ${nameOf(own)}`
}

/** Returns an error message if the certificate has expired or is not valid yet. */
export function validityError(certificate: X509Certificate, now: number): string | undefined {
  return isValid(certificate, now) ? undefined : describeValidity(certificate)
}

/** Returns the certificate that a listener presents. */
export function ownCertificate({ chain }: ListenerTls): X509Certificate | undefined {
  return parseCertificates(chain?.slice(0, 1) ?? [])[0]
}

function isValid({ validFrom, validTo }: X509Certificate, now: number): boolean {
  return parsedTime(validFrom) <= now && now <= parsedTime(validTo)
}

function parseCertificates(pems: readonly string[]): X509Certificate[] {
  return pems.map((pem) => new X509Certificate(pem))
}

function subjectOf(certificate: X509Certificate): string {
  return distinguishedName(certificate.raw)
}

/** Normalizes a name as Java does for comparison, ignoring case and repeated whitespace. */
function normalizeName(name: string): string {
  return name.toLowerCase().replaceAll(/\s+/g, ' ')
}

/**
 * Returns the subject alternative names. Splitting is safe because Node escapes commas inside a
 * name.
 */
function subjectAltNamesOf({ subjectAltName }: X509Certificate): string[] {
  return subjectAltName?.split(', ') ?? []
}
