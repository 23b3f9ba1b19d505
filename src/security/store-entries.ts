// The contents of a keystore or truststore, converted to PEM for Node.
import { createPrivateKey, X509Certificate } from 'node:crypto'

export interface KeyEntry {
  /** The unencrypted PKCS8 private key in PEM format. */
  readonly key: string
  /** The certificate chain in PEM format, starting with the key's own certificate. */
  readonly chain: readonly string[]
}

export interface Store {
  readonly keys: readonly KeyEntry[]
  /** The certificates that do not belong to a key, in PEM format. */
  readonly certificates: readonly string[]
}

/**
 * A store or security setting that cannot be used. Callers may prefix the message with the store's
 * file name.
 */
export class StoreError extends Error {
  override readonly name = 'StoreError'
}

/**
 * Converts a private key to unencrypted PEM. Throws StoreError if the key cannot be read, for
 * example because the password is wrong.
 */
export function exportedKey(key: Parameters<typeof createPrivateKey>[0]): string {
  try {
    return createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' }) as string
  } catch {
    throw new StoreError('the private key cannot be read. Check that its password is correct')
  }
}

/** Converts a certificate to PEM. Throws StoreError if it cannot be parsed. */
export function pemOf(certificate: Uint8Array): string {
  try {
    return new X509Certificate(certificate).toString()
  } catch {
    throw new StoreError('one of the certificates cannot be parsed')
  }
}
