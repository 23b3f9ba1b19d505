// From the TLS settings of a listener or a client to the options of Node's OpenSSL. It opens no
// connection and knows no configuration key.
import {
  createSecureContext,
  type DetailedPeerCertificate,
  DEFAULT_CIPHERS,
  rootCertificates,
  type SecureContextOptions,
} from 'node:tls'

/** The part that listeners and clients have in common. Keys and certificates are PEM texts. */
export interface TlsSettings {
  readonly key?: string
  /** The certificate of the key first. */
  readonly chain?: readonly string[]
  /** Authorities of the peer's certificate; undefined: those that Node trusts. */
  readonly trusted: readonly string[] | undefined
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3'
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3'
  /** By their names in Java or OpenSSL; empty: those of Node. */
  readonly ciphers?: readonly string[]
  /** Replaces OpenSSL's demands on signatures and key sizes. Returns why a certificate (DER) of the
   * peer is too weak. */
  readonly tooWeak?: (certificate: Buffer) => string | undefined
}

export function contextOf(tls: TlsSettings): SecureContextOptions {
  const { key, chain = [], trusted, maxVersion } = tls
  const named = (tls.ciphers ?? []).map(openSslName)
  const isOnlyNewer = named.length > 0 && named.every(isOfTls13)
  const minVersion = isOnlyNewer && maxVersion !== 'TLSv1.2' ? 'TLSv1.3' : tls.minVersion
  const ciphers = tls.tooWeak === undefined ? named : withoutDemands(named)
  return {
    ...(key !== undefined && { key, cert: chain.join('\n') }),
    // As in Java, a chain may end at any certificate of the trust store, not only at a root.
    ...(trusted !== undefined && { ca: [...trusted], allowPartialTrustChain: true }),
    ...(minVersion !== undefined && { minVersion }),
    ...(maxVersion !== undefined && { maxVersion }),
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
  }
}

/** Why OpenSSL does not take these settings, in its own words. */
export function contextFault(tls: TlsSettings): string | undefined {
  try {
    createSecureContext(contextOf(tls))
    return undefined
  } catch (error) {
    const { reason, message } = error as Error & { readonly reason?: string }
    return reason ?? message
  }
}

/** Asks `tooWeak` about the chain of a peer. The signature of a root vouches for nothing. */
export function peerWeakness(
  { tooWeak }: TlsSettings,
  peer: () => Partial<DetailedPeerCertificate>,
): string | undefined {
  if (tooWeak === undefined) return undefined
  const seen = new Set<Partial<DetailedPeerCertificate>>()
  let next: Partial<DetailedPeerCertificate> | undefined = peer()
  while (next?.raw !== undefined && !seen.has(next) && next.issuerCertificate !== next) {
    seen.add(next)
    const weakness = tooWeak(next.raw)
    if (weakness !== undefined) return weakness
    next = next.issuerCertificate
  }
  return undefined
}

/** The authorities that count where there is no trust store. */
export function usualAuthorities(): readonly string[] {
  return rootCertificates
}

/** OpenSSL's security level is a part of the list for TLS 1.2, which it refuses without a suite. */
function withoutDemands(named: readonly string[]): string[] {
  const usual = DEFAULT_CIPHERS.split(':')
  const added = named.every(isOfTls13) ? usual.filter((name) => !isOfTls13(name)) : []
  return [...(named.length === 0 ? usual : [...named, ...added]), '@SECLEVEL=0']
}

function isOfTls13(openSslSuite: string): boolean {
  return openSslSuite.startsWith('TLS_')
}

/** Java writes TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 for ECDHE-RSA-AES128-GCM-SHA256. */
function openSslName(name: string): string {
  const match = /^TLS_(?:(.+)_)?WITH_(.+)$/.exec(name)
  if (match === null) return name
  const [, exchange, cipher] = match
  const isRsa = exchange === 'RSA' || exchange === undefined
  const words = cipher!
    .replace(/AES_(\d+)/, 'AES$1')
    .replace(/_CBC/, '')
    .replaceAll('_', '-')
  const text = words.replace(/^CHACHA20-POLY1305-SHA256$/, 'CHACHA20-POLY1305')
  return isRsa ? text : `${exchange.replaceAll('_', '-')}-${text}`
}
