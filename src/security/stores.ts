// Reads keystores and truststores in PEM, PKCS12 and JKS format, detected from their content. All
// are converted to PEM, because Node cannot read JKS, PKCS12 stores without a key, or keytool's
// legacy encryption schemes.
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

/** Reads a store in any of the three formats. Throws StoreError if it cannot be read. */
export function readStore(bytes: Buffer, passwords: StorePasswords): Store {
  if (isJks(bytes)) return readJks(bytes, passwords)
  const text = textOf(bytes)
  if (text?.includes('-----BEGIN ') === true) return readPem(text, passwords.key ?? passwords.store)
  if (bytes[0] !== 0x30)
    throw new StoreError('unrecognized store format: expected PEM, PKCS12 or JKS')
  return readPkcs12(bytes, passwords.store)
}

/**
 * Reads PEM text that has either a private key with its chain or only certificates. The key may be
 * at any position.
 */
export function readPem(text: string, passphrase: string | null): Store {
  // In environment variables, PEM text often arrives as one line with literal \n sequences.
  const blocks = text
    .replaceAll('\\n', '\n')
    .match(/-----BEGIN ([A-Z0-9 ]+)-----[\s\S]+?-----END \1-----/g)
    ?.map(normalizePem)
  if (blocks === undefined) throw new StoreError('no complete PEM block was found')
  if (/-----BEGIN [A-Z0-9 ]+-----/.test(text.slice(text.lastIndexOf('-----END ')))) {
    throw new StoreError('the PEM data is truncated')
  }
  const certificates = blocks.filter((block) =>
    /^-----BEGIN (TRUSTED |X509 )?CERTIFICATE-/.test(block),
  )
  // Validate each certificate, because OpenSSL would silently stop at a corrupt one.
  for (const certificate of certificates) pemOf(Buffer.from(certificate))
  const keys = blocks.filter((block) => /^-----BEGIN [A-Z ]*PRIVATE KEY/.test(block))
  if (keys.length > 1) throw new StoreError('the PEM data contains more than one private key')
  const [key] = keys
  if (key === undefined) return { keys: [], certificates }
  return { keys: [{ key: decryptPem(key, passphrase), chain: certificates }], certificates: [] }
}

/**
 * Removes indentation and normalizes line endings, because OpenSSL rejects what some editors write.
 */
function normalizePem(block: string): string {
  const lines = block.split(/[\r\n]+/).map((line) => line.trim())
  // An empty line ends the headers of an encrypted key.
  const whole = lines.map((line) => (line.startsWith('DEK-Info') ? `${line}\n` : line))
  return whole.filter((line) => line !== '').join('\n')
}

function decryptPem(pem: string, passphrase: string | null): string {
  if (/ENCRYPTED/.test(pem) && passphrase === null) {
    throw new StoreError('the private key is encrypted, but ssl.key.password is not set')
  }
  return exportedKey({ key: pem, ...(passphrase !== null && { passphrase }) })
}
