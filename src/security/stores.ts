// Reads keystores and truststores in PEM, PKCS12 and JKS format, detected from their content. All
// are converted to PEM, because Node cannot read JKS, PKCS12 stores without a key, or keytool's
// legacy encryption schemes.
//
// If a key store has several private keys, Apache Kafka chooses a key that suits the peer. Samsa
// presents the first. A broker logs a warning, and a rejected command names the certificate.
import { textOf } from '../../base/file-text.ts'
import { isJks, readJks } from './jks.ts'
import { readPkcs12 } from './pkcs12.ts'
import { exportedKey, pemOf, type Store, StoreError } from './store-entries.ts'

export { type Store, StoreError } from './store-entries.ts'

export interface StorePasswords {
  readonly store: string | null
  /** The private key's password. If null, the store password is used. */
  readonly key: string | null
}

/** As in Apache Kafka, the dashes and the white space of a PEM boundary may vary. */
const BOUNDARY = /-{1,5}(BEGIN|END)\s*(CERTIFICATE|(?:ENCRYPTED\s+)?PRIVATE\s+KEY)\s*-{1,5}/g
/** The headers of a key in OpenSSL's traditional encryption. */
const KEY_HEADERS = /Proc-Type:\s*4,\s*ENCRYPTED\s*DEK-Info:\s*([\w-]+,[\dA-Fa-f]+)/
const CONTINUATION_HINT = '. In a properties file, multi-line PEM needs line continuation (\\)'

/** Reads a store in any of the three formats. Throws StoreError if it cannot be read. */
export function readStore(bytes: Buffer, passwords: StorePasswords): Store {
  if (isJks(bytes)) return readJks(bytes, passwords)
  const text = textOf(bytes)
  if (text?.includes('-BEGIN') === true) return readPem(text, passwords.key ?? passwords.store)
  if (bytes[0] !== 0x30)
    throw new StoreError('unrecognized store format: expected PEM, PKCS12 or JKS')
  return readPkcs12(bytes, passwords.store)
}

/**
 * Reads PEM text that has either a private key with its chain or only certificates. The key may be
 * at any position.
 */
export function readPem(written: string, passphrase: string | null): Store {
  // In environment variables, PEM text often arrives as one line with literal \n sequences.
  const text = written
    .replaceAll('\\n', '\n')
    .replaceAll(BOUNDARY, (_, edge, label) => `-----${edge} ${label}-----`.replaceAll(/\s+/g, ' '))
  const found = text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----([\s\S]+?)-----END \1-----/g)
  const blocks = [...found].map(([, label, body]) => normalizePem(label!, body!))
  const hint = /-----BEGIN [A-Z0-9 ]+-----\s*$/.test(text) ? CONTINUATION_HINT : ''
  if (blocks.length === 0) throw new StoreError(`no complete PEM block was found${hint}`)
  if (/-----BEGIN [A-Z0-9 ]+-----/.test(text.slice(text.lastIndexOf('-----END ')))) {
    throw new StoreError(`the PEM data is truncated${hint}`)
  }
  const certificates = blocks.filter((block) =>
    /^-----BEGIN (TRUSTED |X509 )?CERTIFICATE-/.test(block),
  )
  // Validate each certificate, because OpenSSL would silently stop at a corrupt one.
  for (const certificate of certificates) pemOf(Buffer.from(certificate))
  const keys = blocks.filter((block) => /^-----BEGIN [A-Z ]*PRIVATE KEY/.test(block))
  return {
    certificates,
    get keys() {
      if (keys.length > 1) throw new StoreError('the PEM data contains more than one private key')
      return keys.map((key) => ({ key: decryptPem(key, passphrase), chain: certificates }))
    },
  }
}

/** Rewrites a block for OpenSSL. Apache Kafka ignores header lines and all white space. */
function normalizePem(label: string, body: string): string {
  const cipher = KEY_HEADERS.exec(body)?.[1]
  const headers = cipher === undefined ? '' : `Proc-Type: 4,ENCRYPTED\nDEK-Info: ${cipher}\n\n`
  const base64 = body.replace(KEY_HEADERS, '').replaceAll(/^.*:.*|\s/gm, '')
  const lines = base64.replaceAll(/^-+|(?<!-)-+$/g, '').replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN ${label}-----\n${headers}${lines}-----END ${label}-----`
}

function decryptPem(pem: string, passphrase: string | null): string {
  if (/ENCRYPTED/.test(pem) && passphrase === null) {
    throw new StoreError('the private key is encrypted, but ssl.key.password is not set')
  }
  return exportedKey({ key: pem, ...(passphrase !== null && { passphrase }) })
}
