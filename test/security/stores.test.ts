// The stores in stores/ were made by keytool of Java 17, the old ones with keystore.pkcs12.legacy.
import { readFileSync } from 'node:fs'
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { octets, parseValue, part } from '../../src/security/asn1.ts'
import { tagged, oid } from '../../src/security/der.ts'
import { readPem, readStore } from '../../src/security/stores.ts'

const read = (name) => readFileSync(new URL(`stores/${name}`, import.meta.url))
const PASSWORDS = { store: 'changeit', key: null }

describe('a store is read, whatever its format', () => {
  test.each([
    ['new.p12', PASSWORDS],
    ['old.p12', PASSWORDS],
    ['ec.p12', PASSWORDS],
    ['broker.jks', { store: 'changeit', key: 'keypass' }],
  ])('%s has a key with its certificate', (name, passwords) => {
    const { keys } = readStore(read(name), passwords)
    expect(keys).toHaveLength(1)
    const [{ key, chain }] = keys
    expect(new X509Certificate(chain[0]).checkPrivateKey(createPrivateKey(key))).toBe(true)
  })

  test.each(['trust.PKCS12', 'trust-old.p12', 'trust.JKS', 'cert.pem'])(
    '%s has a certificate alone',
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
  ])('%s with the passwords %j is refused', (name, passwords) => {
    expect(() => readStore(read(name), passwords)).toThrow(/password/)
  })

  test('what is no store is refused', () => {
    expect(() => readStore(Buffer.from('hello'), PASSWORDS)).toThrow('unrecognized store format')
  })
})

test('a PEM text may have its line ends written out, as in an environment variable', () => {
  const text = read('cert.pem').toString().replaceAll('\n', '\\n')
  expect(new X509Certificate(readPem(text, null).certificates[0]).subject).toContain('CN=localhost')
})

// openssl pkcs12 -export, and Windows' way to write lengths and strings.
describe('a PKCS12 store in other ways', () => {
  const original = read('new.p12')

  test('with lengths that have no end, and its content in pieces', () => {
    const [before] = readStore(original, PASSWORDS).keys
    const { keys } = readStore(inPieces(original), PASSWORDS)
    expect(keys).toEqual([before])
  })

  test.each([10, 100, 1000])('cut off after %i bytes it is refused', (length) => {
    const store = () => readStore(original.subarray(0, length), PASSWORDS)
    expect(store).toThrow('the data is truncated')
  })
})

/** The outer sequences with open ends, and the string that holds the safe in pieces of 1000 bytes. */
function inPieces(store) {
  const open = (tag, ...parts) => Buffer.concat([Buffer.of(tag, 0x80), ...parts, Buffer.of(0, 0)])
  const { parts } = parseValue(store)
  const [version, safe, checksum] = parts
  const content = octets(part(part(safe, 1), 0))
  const pieces = []
  for (let at = 0; at < content.length; at += 1000) {
    pieces.push(tagged(0x04, content.subarray(at, at + 1000)))
  }
  return open(
    0x30,
    tagged(version.tag, version.content),
    open(0x30, oid('1.2.840.113549.1.7.1'), open(0xa0, open(0x24, ...pieces))),
    tagged(checksum.tag, checksum.content),
  )
}

test.each([
  ['Windows', (text) => Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['an old Mac', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['a YAML file', (text) => Buffer.from(text.replaceAll(/^/gm, '    '))],
])('a PEM text is read as %s saves it', (_, saved) => {
  const text = read('cert.pem').toString().replaceAll('\r', '')
  const [certificate] = readStore(saved(text), PASSWORDS).certificates
  expect(certificate).toBe(text.trim())
})

test('an encrypted key with headers keeps the empty line behind them', () => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 })
  const by = { cipher: 'aes-128-cbc', passphrase: 'x' }
  const pem = privateKey.export({ type: 'pkcs1', format: 'pem', ...by }).toString()
  expect(pem).toContain('DEK-Info')
  const [{ key }] = readPem(pem.replaceAll('\n', '\r\n'), 'x').keys
  expect(key).toBe(privateKey.export({ type: 'pkcs8', format: 'pem' }))
})
