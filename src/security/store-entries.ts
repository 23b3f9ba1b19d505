// The contents of a keystore or truststore, converted to PEM for Node.
import { createPrivateKey, X509Certificate } from 'node:crypto'

export interface KeyEntry {
  /** The unencrypted PKCS8 private key in PEM format. */
  readonly key: string
  /** The key's own certificate, then those that may be its issuers, in PEM format. */
  readonly chain: readonly string[]
}

export interface Store {
  /** Decrypted on access, because a truststore needs no key password. Throws StoreError. */
  readonly keys: readonly KeyEntry[]
  /** All certificates, including those of the keys, in PEM format. */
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
    return createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' })
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const why =
      code === 'ERR_OSSL_EVP_UNSUPPORTED'
        ? 'is encrypted with an unsupported legacy algorithm, such as RC4, RC2 or DES. Convert ' +
          "it with 'openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -provider legacy -provider default'"
        : `cannot be read (${message}). If it is encrypted, check ssl.key.password`
    throw new StoreError(`the private key ${why}`, { cause })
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
