// Loads the keystore and truststore from the `ssl.*` configuration keys, which brokers and clients
// share. Error messages are meant for users and contain no secrets.
//
// PEM text in a key can be on one line, or continued with backslashes. A trust store needs no key
// password.
import { createHash } from 'node:crypto'
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { readFile } from '../../storage/fs/whole-file.ts'
import { secureContextError, type TlsSettings } from '../net/tls-context.ts'
import type { ClientTls } from '../net/tls-network.ts'
import { chainOf, describeIdentity, explainRejection } from './certificate-chain.ts'
import { describeWeakness, tooWeakForJava } from './certificate-strength.ts'
import { readPem, readStore, type Store, StoreError } from './stores.ts'

/** Returns the content of a file, or undefined if it does not exist. */
export type ReadFile = (path: string) => Buffer | undefined

export const STORE_KEYS = [
  'ssl.endpoint.identification.algorithm',
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.truststore.certificates',
  'ssl.truststore.location',
  'ssl.truststore.password',
] as const

export type StoreValue = (name: (typeof STORE_KEYS)[number]) => string | null

/** The size limit for a store file. An operating system's whole CA bundle is about 0.2 MB. */
const MAX_STORE_BYTES = 16 * 1024 * 1024

/**
 * Returns a reader that accepts only regular files of limited size. A path may come from a request,
 * and a pipe or a log segment must not block the process.
 */
export function storeReader(fs: FileSystem): ReadFile {
  return (path) => {
    const found = fs.stat(path)
    if (found === undefined) return undefined
    if (found.kind !== 'file') throw new StoreError('the path is not a regular file')
    if (found.size > MAX_STORE_BYTES)
      throw new StoreError('the file is too large for a keystore or truststore (limit: 16 MB)')
    return readFile(fs, path)
  }
}

/**
 * Returns a hash of the store settings and of the files that they name, for detecting changes.
 * Never throws.
 */
export function fingerprintOf(value: StoreValue, read: ReadFile): string {
  const hash = createHash('sha256').update(JSON.stringify(STORE_KEYS.map((name) => value(name))))
  for (const path of [value('ssl.keystore.location'), value('ssl.truststore.location')]) {
    try {
      hash.update(path === null ? '' : (read(path) ?? 'missing'))
    } catch (error) {
      hash.update(String(error))
    }
  }
  return hash.digest('base64')
}

/** Returns a client's TLS settings. Both stores are optional. Throws StoreError. */
export function clientTls(value: StoreValue, read: ReadFile): ClientTls {
  const keys = loadStore(value, read, 'keystore', (store) => store.keys) ?? []
  const [entry] = keys
  if (entry?.chain.length === 0)
    throw new StoreError('the keystore has a private key but no certificate for it')
  // As in Java, an empty truststore trusts nothing. If the truststore contains a key, its whole
  // chain is trusted. Java trusts only the first certificate, but setups that use one file for both
  // stores rely on the CA certificates that follow it.
  const trusted = loadStore(value, read, 'truststore', (store) => store.certificates)
  const outdated = [...(entry?.chain ?? []), ...(trusted ?? [])].map(describeWeakness).find(Boolean)
  return validateTls({
    ...(entry && { key: entry.key, chain: chainOf(entry.chain), identity: describeIdentity(keys) }),
    missingKey: entry ? undefined : describeMissingKey(value),
    hasOtherKeys: keys.length > 1,
    trusted,
    ...(outdated !== undefined && { outdated, tooWeak: tooWeakForJava }),
    explainRejection,
    checksHost: value('ssl.endpoint.identification.algorithm')?.trim() !== '',
  })
}

function describeMissingKey(value: StoreValue): string | undefined {
  if (value('ssl.keystore.key') !== null)
    return 'ssl.keystore.key has no private key (expected PEM text, not a path)'
  if (value('ssl.keystore.location') === null) return undefined
  return 'ssl.keystore.location has no private key (it may be a truststore)'
}

/**
 * Returns the settings, or throws StoreError if OpenSSL would reject them at the first connection.
 */
export function validateTls<Settings extends TlsSettings>(tls: Settings): Settings {
  const fault = secureContextError(tls)
  if (fault === undefined) return tls
  if (/key (values|type) mismatch/.test(fault)) {
    throw new StoreError('the first certificate in the keystore does not match its private key')
  }
  if (/cipher/.test(fault))
    throw new StoreError('ssl.cipher.suites contains no supported cipher suite')
  throw new StoreError(`OpenSSL rejected the keystore or truststore: ${fault}`)
}

/** Reads one part of a store from its PEM text or, without that, from its file. */
function loadStore<Part>(
  value: StoreValue,
  read: ReadFile,
  kind: 'keystore' | 'truststore',
  partOf: (store: Store) => Part,
): Part | undefined {
  const name = kind === 'keystore' ? 'ssl.keystore.key' : 'ssl.truststore.certificates'
  const passwords = { store: value(`ssl.${kind}.password`), key: value('ssl.key.password') }
  const text = value(name)
  if (text !== null) {
    const chain = kind === 'keystore' ? value('ssl.keystore.certificate.chain') : null
    return withStoreName(name, () => partOf(readPem(`${text}\n${chain ?? ''}`, passwords.key)))
  }
  const path = value(`ssl.${kind}.location`)
  if (path === null) return undefined
  const bytes = withStoreName(path, () => read(path))
  if (bytes === undefined) {
    throw new StoreError(`the file ${path} (ssl.${kind}.location) does not exist`)
  }
  return withStoreName(path, () => partOf(readStore(bytes, passwords)))
}

/**
 * Runs `read` and prefixes any error with the store's name. A corrupt store may also cause a cipher
 * error or an out-of-range read.
 */
function withStoreName<Result>(what: string, read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    if (error instanceof StoreError) throw new StoreError(`${what}: ${error.message}`)
    const code = codeOf(error)
    const why = code === 'EACCES' ? 'permission denied' : code || String(error)
    throw new StoreError(`${what}: the store cannot be read (${why})`, { cause: error })
  }
}
