// Whether new stores may follow the ones in use while a node runs (KIP-226). Apache Kafka tries
// handshakes; this file compares the certificates, so that it answers at once and says which one is
// at fault.
import { X509Certificate } from 'node:crypto'
import { parsedTime } from '../../base/clock.ts'
import { usualAuthorities } from '../net/tls-context.ts'
import { distinguishedName } from './certificate-principal.ts'
import { nameOf } from './certificate-strength.ts'
import type { ListenerTls } from './listener-tls.ts'

const PURPOSES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' }
const MOST_CHAIN_LENGTH = 10

/** Rights hang on the distinguished name; clients compare the alternative names with the host. */
export function nameFault(
  before: ListenerTls,
  after: ListenerTls,
  allowed: { readonly dnChanges: boolean; readonly sanChanges: boolean },
): string | undefined {
  const [old, next] = [before, after].map(ownCertificate)
  if (old === undefined) return undefined
  if (next === undefined) return 'its key store cannot be removed'
  const [oldName, nextName] = [subjectOf(old), subjectOf(next)]
  if (!allowed.dnChanges && canonical(oldName) !== canonical(nextName)) {
    const rule = 'ssl.allow.dn.changes is false'
    return `the new certificate is of '${nextName}' and the one in use of '${oldName}' (${rule})`
  }
  const kept = new Set(alternativesOf(next))
  const lost = alternativesOf(old).filter((name) => !kept.has(name))
  if (allowed.sanChanges || lost.length === 0) return undefined
  return `the new certificate lacks ${lost.join(', ')} (ssl.allow.san.changes is false)`
}

/** Why a node with the settings `client` would not get into a listener with `server`. Host names
 * are not compared. `now` is wall time in milliseconds. */
export function meetingFault(
  client: ListenerTls,
  server: ListenerTls,
  now: number,
): string | undefined {
  // Of a listener that only other nodes have, this node knows no certificate.
  if (server.chain === undefined) return undefined
  const fault = trustFault(server.chain, client.trusted, { purpose: 'server', now })
  if (fault !== undefined || server.clientCertificate !== 'required') return fault
  return trustFault(client.chain ?? [], server.trusted, { purpose: 'client', now })
}

function trustFault(
  chain: readonly string[],
  trusted: ListenerTls['trusted'],
  { purpose, now }: { readonly purpose: keyof typeof PURPOSES; readonly now: number },
): string | undefined {
  const [own, ...others] = parsed(chain)
  if (own === undefined) return 'there is no certificate to show'
  // Node calls the extended key usages so, and has none where the certificate is for everything.
  const usages = own.keyUsage as readonly string[] | undefined
  if (usages?.includes(PURPOSES[purpose]) === false) {
    return `${nameOf(own)} is not for a TLS ${purpose} (extended key usage)`
  }
  const anchors = parsed(trusted ?? usualAuthorities())
  // An authority may be there twice, from before and after its renewal.
  const issuers = [...anchors, ...others].toSorted(
    (one, other) => Number(isValid(other, now)) - Number(isValid(one, now)),
  )
  let next: X509Certificate | undefined = own
  for (let length = 0; next !== undefined && length < MOST_CHAIN_LENGTH; length++) {
    const certificate: X509Certificate = next
    const lapse = lapseOf(certificate, now)
    if (lapse !== undefined) return lapse
    if (anchors.some(({ raw }) => raw.equals(certificate.raw))) return undefined
    next = issuers.find(
      (issuer) => certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey),
    )
    if (next !== undefined && !next.ca && !anchors.includes(next)) break
  }
  return `the trust store lacks the authority of ${nameOf(own)}`
}

/** A sentence about a certificate that has expired or is not valid yet. */
export function lapseOf(certificate: X509Certificate, now: number): string | undefined {
  if (isValid(certificate, now)) return undefined
  return `${nameOf(certificate)} is valid from ${certificate.validFrom} to ${certificate.validTo}`
}

/** The certificate that a listener shows. */
export function ownCertificate({ chain }: ListenerTls): X509Certificate | undefined {
  return parsed(chain?.slice(0, 1) ?? [])[0]
}

function isValid({ validFrom, validTo }: X509Certificate, now: number): boolean {
  return parsedTime(validFrom) <= now && now <= parsedTime(validTo)
}

function parsed(pems: readonly string[]): X509Certificate[] {
  return pems.map((pem) => new X509Certificate(pem))
}

function subjectOf(certificate: X509Certificate): string {
  return distinguishedName(certificate.raw)
}

/** Java compares names without case and without runs of spaces. */
function canonical(name: string): string {
  return name.toLowerCase().replaceAll(/\s+/g, ' ')
}

/** Node writes a comma inside a name as an escape. */
function alternativesOf({ subjectAltName }: X509Certificate): string[] {
  return subjectAltName?.split(', ') ?? []
}
