// What a key store holds, in the one form that Node takes: PEM.
import { createPrivateKey, X509Certificate } from 'node:crypto'

export interface KeyEntry {
  /** PKCS8, as PEM and not encrypted. */
  readonly key: string
  /** The certificate of the key first, as PEM. */
  readonly chain: readonly string[]
}

export interface Store {
  readonly keys: readonly KeyEntry[]
  /** Certificates that stand for themselves, as PEM. */
  readonly certificates: readonly string[]
}

/** A store that cannot be read. The message fits behind the name of its file. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
}

/** Throws StoreError when the password is wrong. */
export function exportedKey(key: Parameters<typeof createPrivateKey>[0]): string {
  try {
    return createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' }) as string
  } catch {
    throw new StoreError('its private key cannot be read: is its password right?')
  }
}

/** Throws StoreError. */
export function pemOf(certificate: Uint8Array): string {
  try {
    return new X509Certificate(certificate).toString()
  } catch {
    throw new StoreError('one of its certificates cannot be read')
  }
}
