// The files in stores/ were created with keytool of Java 17, the old ones with
// keystore.pkcs12.legacy.
import { readFileSync } from 'node:fs'
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { octets, parseValue, elementAt } from '../../src/security/asn1.ts'
import { clientTls } from '../../src/security/configured-stores.ts'
import { encodeTagged, oid } from '../../src/security/der.ts'
import { readPem, readStore } from '../../src/security/stores.ts'
import { sampledTest } from '../support/full-test.ts'
import { issue } from '../support/test-ca.ts'

const read = (name) => readFileSync(new URL(`stores/${name}`, import.meta.url))
const PASSWORDS = { store: 'changeit', key: null }

describe('reading key stores and trust stores', () => {
  sampledTest(4).each([
    ['new.p12', PASSWORDS],
    ['old.p12', PASSWORDS],
    ['ec.p12', PASSWORDS],
    ['broker.jks', { store: 'changeit', key: 'keypass' }],
  ])('reads the key and its certificate from %s', (name, passwords) => {
    const { keys } = readStore(read(name), passwords)
    expect(keys).toHaveLength(1)
    const [{ key, chain }] = keys
    expect(new X509Certificate(chain[0]).checkPrivateKey(createPrivateKey(key))).toBe(true)
  })

  sampledTest(2).each(['trust.PKCS12', 'trust-old.p12', 'trust.JKS', 'cert.pem'])(
    'reads only a certificate from %s',
    (name) => {
      const { keys, certificates } = readStore(read(name), PASSWORDS)
      expect(keys).toEqual([])
      const [certificate] = certificates
      expect(new X509Certificate(certificate).subject).toBe('O=Samsa\nCN=localhost')
    },
  )

  test.each([
    ['new.p12', { store: 'wrong', key: null }],
    ['broker.jks', { store: 'wrong', key: null }],
    ['broker.jks', { store: 'changeit', key: 'wrong' }],
  ])('rejects %s with the passwords %j', (name, passwords) => {
    expect(() => readStore(read(name), passwords).keys).toThrow(/password/)
  })

  test('rejects a file that is not a key store', () => {
    expect(() => readStore(Buffer.from('hello'), PASSWORDS)).toThrow('unrecognized store format')
  })
})

test('accepts PEM text with escaped newlines, as in an environment variable', () => {
  const text = read('cert.pem').toString().replaceAll('\n', '\\n')
  expect(new X509Certificate(readPem(text, null).certificates[0]).subject).toContain('CN=localhost')
})

// Covers `openssl pkcs12 -export` and the way Windows encodes lengths and strings.
describe('other PKCS12 encodings', () => {
  const original = read('new.p12')

  test('reads indefinite lengths and chunked content', () => {
    const [before] = readStore(original, PASSWORDS).keys
    const { keys } = readStore(inPieces(original), PASSWORDS)
    expect(keys).toEqual([before])
  })

  test.each([10, 100, 1000])('rejects a store that is truncated after %i bytes', (length) => {
    const store = () => readStore(original.subarray(0, length), PASSWORDS)
    expect(store).toThrow('the data is truncated')
  })
})

/**
 * Re-encodes a store with indefinite lengths for the outer sequences, and splits the string that
 * holds the authenticated safe into 1000-byte chunks.
 */
function inPieces(store) {
  const open = (tag, ...parts) => Buffer.concat([Buffer.of(tag, 0x80), ...parts, Buffer.of(0, 0)])
  const { parts } = parseValue(store)
  const [version, safe, checksum] = parts
  const content = octets(elementAt(elementAt(safe, 1), 0))
  const pieces = []
  for (let at = 0; at < content.length; at += 1000) {
    pieces.push(encodeTagged(0x04, content.subarray(at, at + 1000)))
  }
  return open(
    0x30,
    encodeTagged(version.tag, version.content),
    open(0x30, oid('1.2.840.113549.1.7.1'), open(0xa0, open(0x24, ...pieces))),
    encodeTagged(checksum.tag, checksum.content),
  )
}

test.each([
  ['Windows', (text) => Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['an old Mac', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['a properties file', (text) => Buffer.from(text.replaceAll('\n', ' '))],
  ['a text field', (text) => Buffer.from(text.replaceAll('\n', ''))],
  ['an editor that wraps words', (text) => Buffer.from(text.replaceAll(' ', '\n'))],
  ['a YAML file', (text) => Buffer.from(text.replaceAll(/^/gm, '    '))],
])('reads PEM text as %s saves it', (_, saved) => {
  const text = read('cert.pem').toString().replaceAll('\r', '')
  const [certificate] = readStore(saved(text), PASSWORDS).certificates
  expect(certificate).toBe(text.trim())
})

test('keeps the blank line after the headers of an encrypted key', () => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 })
  const by = { cipher: 'aes-128-cbc', passphrase: 'x' }
  const pem = privateKey.export({ type: 'pkcs1', format: 'pem', ...by }).toString()
  expect(pem).toContain('DEK-Info')
  const [{ key }] = readPem(pem.replaceAll('\n', '\r\n'), 'x').keys
  expect(key).toBe(privateKey.export({ type: 'pkcs8', format: 'pem' }))
})

const tlsOf = (settings) => clientTls((name) => settings[name] ?? null, read)

test('a truststore needs no key password', () => {
  expect(tlsOf({ 'ssl.truststore.location': 'broker.jks' }).trusted).toHaveLength(1)
})

test("presents only the issuers of the key's certificate, in order", () => {
  const root = issue('root')
  const middle = issue('middle', { by: root, isAuthority: true })
  const own = issue('own', { by: middle })
  const stored = [own, issue('root'), root, issue('other'), middle].map((one) => one.certificate)
  const { chain } = tlsOf({
    'ssl.keystore.key': own.privateKey.export({ type: 'pkcs8', format: 'pem' }),
    'ssl.keystore.certificate.chain': stored.join(''),
  })
  expect(chain).toEqual([own, middle, root].map(({ certificate }) => certificate.trim()))
})

test('presents an issuer that was renewed with the same key and another serial number', () => {
  const middle = issue('middle', { by: issue('root'), isAuthority: true })
  const { store } = issue('own', { by: middle, issuerSerial: 1 })
  expect(tlsOf({ 'ssl.keystore.key': store }).chain).toContain(middle.certificate.trim())
})
