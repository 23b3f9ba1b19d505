// Key stores and trust stores as people have them: PEM, PKCS12 and Java's JKS, recognised by their
// content. Node reads PEM only: of PKCS12 it takes neither a store without a key nor the older
// encryptions of keytool.
import { textOf } from '../config/file-text.ts'
import { isJks, readJks } from './jks.ts'
import { readPkcs12 } from './pkcs12.ts'
import { exportedKey, pemOf, type Store, StoreError } from './store-entries.ts'

export { type Store, StoreError } from './store-entries.ts'

export interface StorePasswords {
  readonly store: string | null
  /** Of the private key; null: that of the store. */
  readonly key: string | null
}

/** Throws StoreError. */
export function readStore(bytes: Buffer, passwords: StorePasswords): Store {
  if (isJks(bytes)) return readJks(bytes, passwords)
  const text = textOf(bytes)
  if (text?.includes('-----BEGIN ') === true) return readPem(text, passwords.key ?? passwords.store)
  if (bytes[0] !== 0x30) throw new StoreError('it is neither PEM nor PKCS12 nor JKS')
  return readPkcs12(bytes, passwords.store)
}

/** A key with its chain, or certificates alone, in any order. */
export function readPem(text: string, passphrase: string | null): Store {
  // One line with \n in it is what an environment variable makes of a PEM text.
  const blocks = text
    .replaceAll('\\n', '\n')
    .match(/-----BEGIN ([A-Z0-9 ]+)-----[\s\S]+?-----END \1-----/g)
    ?.map(tidied)
  if (blocks === undefined) throw new StoreError('it holds no PEM text')
  if (/-----BEGIN [A-Z0-9 ]+-----/.test(text.slice(text.lastIndexOf('-----END ')))) {
    throw new StoreError('it is cut off')
  }
  const certificates = blocks.filter((block) =>
    /^-----BEGIN (TRUSTED |X509 )?CERTIFICATE-/.test(block),
  )
  // OpenSSL would take the certificates before a damaged one, and say nothing.
  for (const certificate of certificates) pemOf(Buffer.from(certificate))
  const keys = blocks.filter((block) => /^-----BEGIN [A-Z ]*PRIVATE KEY/.test(block))
  if (keys.length > 1) throw new StoreError('it holds several private keys')
  const [key] = keys
  if (key === undefined) return { keys: [], certificates }
  return { keys: [{ key: decrypted(key, passphrase), chain: certificates }], certificates: [] }
}

/** Editors indent lines and end them in their own ways, which OpenSSL does not take. */
function tidied(block: string): string {
  const lines = block.split(/[\r\n]+/).map((line) => line.trim())
  // An empty line ends the headers of an encrypted key.
  const whole = lines.map((line) => (line.startsWith('DEK-Info') ? `${line}\n` : line))
  return whole.filter((line) => line !== '').join('\n')
}

function decrypted(pem: string, passphrase: string | null): string {
  if (/ENCRYPTED/.test(pem) && passphrase === null) {
    throw new StoreError('its private key is encrypted, and ssl.key.password is not set')
  }
  return exportedKey({ key: pem, ...(passphrase !== null && { passphrase }) })
}
