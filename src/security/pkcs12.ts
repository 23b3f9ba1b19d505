// Reads PKCS12 stores (RFC 7292) as written by old and new versions of keytool, OpenSSL and
// Windows. Node's own support accepts neither stores without a key nor the legacy encryption
// schemes.
import { createHmac, timingSafeEqual } from 'node:crypto'
import { identifier, octets, parseValue, part, type Value } from './asn1.ts'
import { tagged } from './der.ts'
import { decrypted, derivedKey, iterationsOf, wrongPassword } from './pkcs12-encryption.ts'
import { exportedKey, type KeyEntry, pemOf, type Store, StoreError } from './store-entries.ts'

const PLAIN_DATA = '1.2.840.113549.1.7.1'
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6'
const BAGS = '1.2.840.113549.1.12.10.1.'
const KEY = `${BAGS}1`
const ENCRYPTED_KEY = `${BAGS}2`
const CERTIFICATE = `${BAGS}3`
const NESTED = `${BAGS}6`
/** An attribute that a key and its certificate share. */
const LOCAL_KEY_ID = '1.2.840.113549.1.9.21'
const HASHES: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
}

interface Bag {
  readonly kind: string
  readonly value: Value
  readonly keyId: string | undefined
}

/**
 * Reads a store. Java encrypts its private keys with the store password, so there is no separate
 * key password.
 */
export function readPkcs12(bytes: Buffer, password: string | null): Store {
  const secret = password ?? ''
  const store = parseValue(bytes)
  const content = octets(part(part(part(store, 1), 1), 0))
  const checksum = store.parts[2]
  if (checksum !== undefined) check(checksum, content, secret)
  const bags = parseValue(content).parts.flatMap((each) => bagsIn(safeContents(each, secret)))
  const certificates = bags
    .filter(({ kind }) => kind === CERTIFICATE)
    .map(({ value, keyId }) => ({ keyId, pem: pemOf(octets(part(part(value, 1), 0))) }))
  const keys = bags
    .filter(({ kind }) => kind === KEY || kind === ENCRYPTED_KEY)
    .map((bag): KeyEntry => {
      const own = certificates.filter(({ keyId }) => keyId === bag.keyId)
      const others = certificates.filter((certificate) => !own.includes(certificate))
      const key = exportedKey({ key: privateKey(bag, secret), format: 'der', type: 'pkcs8' })
      return { key, chain: [...own, ...others].map(({ pem }) => pem) }
    })
  return { keys, certificates: keys.length > 0 ? [] : certificates.map(({ pem }) => pem) }
}

/** Verifies the MAC, which detects a wrong password before anything is decrypted. */
function check(checksum: Value, content: Buffer, password: string): void {
  const digest = part(checksum, 0)
  const name = identifier(part(part(digest, 0), 0))
  const hash = HASHES[name]
  if (hash === undefined)
    throw new StoreError(`the PKCS12 store uses the unsupported MAC algorithm ${name}`)
  const expected = octets(part(digest, 1))
  const iterations = checksum.parts[2] === undefined ? 1 : iterationsOf(checksum.parts[2])
  const salt = octets(part(checksum, 1))
  const length = expected.length
  const key = derivedKey({ hash, password, salt, iterations, purpose: 3, length })
  const found = createHmac(hash, key).update(content).digest()
  if (found.length !== length || !timingSafeEqual(found, expected)) throw wrongPassword()
}

function safeContents(info: Value, password: string): Value {
  const kind = identifier(part(info, 0))
  const content = part(part(info, 1), 0)
  if (kind === PLAIN_DATA) return parseValue(octets(content))
  if (kind !== ENCRYPTED_DATA)
    throw new StoreError(
      'part of the PKCS12 store is protected by something other than a password, which is not ' +
        'supported',
    )
  const encrypted = part(content, 1)
  return parseValue(decrypted(part(encrypted, 1), octets(part(encrypted, 2)), password))
}

function bagsIn(contents: Value): Bag[] {
  return contents.parts.flatMap((bag) => {
    const kind = identifier(part(bag, 0))
    const value = part(part(bag, 1), 0)
    if (kind === NESTED) return bagsIn(value)
    const attribute = bag.parts[2]?.parts.find((one) => identifier(part(one, 0)) === LOCAL_KEY_ID)
    const keyId = attribute && octets(part(part(attribute, 1), 0)).toString('hex')
    return [{ kind, value, keyId }]
  })
}

function privateKey({ kind, value }: Bag, password: string): Buffer {
  if (kind === ENCRYPTED_KEY) return decrypted(part(value, 0), octets(part(value, 1)), password)
  return tagged(value.tag, value.content)
}
