// Generates a local CA and a broker certificate signed by it, for users and tests that need TLS
// without any setup. The keys use P-256, which takes a millisecond to generate. The certificates
// follow RFC 5280.
import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto'
import {
  bits,
  bytes,
  explicit,
  encodeTagged,
  oid,
  sequence,
  text,
  time,
  booleanValue,
  unsignedInteger,
} from './der.ts'

export interface OwnCertificates {
  /** The CA certificate, which clients must trust. */
  readonly caCertificate: string
  /** The broker's private key and certificate in one PEM text. */
  readonly broker: string
}

const VALIDITY_DAYS = 3650
const DAY_MS = 86_400_000
const SERIAL_BYTES = 16

const COMMON_NAME = '2.5.4.3'
const ECDSA_WITH_SHA_256 = '1.2.840.10045.4.3.2'
const BASIC_CONSTRAINTS = '2.5.29.19'
const KEY_USAGE = '2.5.29.15'
const EXTENDED_KEY_USAGE = '2.5.29.37'
const ALTERNATIVE_NAMES = '2.5.29.17'
/** Python rejects certificates without these two key identifier extensions. */
const SUBJECT_KEY = '2.5.29.14'
const AUTHORITY_KEY = '2.5.29.35'
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1'
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'
/** Key usage bits. Bit 0 is the most significant. */
const DIGITAL_SIGNATURE = 0x80
const KEY_CERT_SIGN = 0x04

/**
 * Generates the certificates. `names` are host names and IP addresses, and `now` is the wall-clock
 * time in milliseconds. The CA's private key is discarded, so it can never sign another
 * certificate.
 */
export function ownCertificates(names: readonly string[], now: number): OwnCertificates {
  const caCertificate = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const broker = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const issuer = nameOf('Samsa on this machine')
  const spki = caCertificate.publicKey.export({ type: 'spki', format: 'der' })
  const keyId = createHash('sha1').update(spki).digest()
  const signed = { issuer, signer: caCertificate.privateKey, now }
  return {
    caCertificate: certificate(caCertificate.publicKey, issuer, signed, [
      extension(BASIC_CONSTRAINTS, sequence(booleanValue(true)), true),
      extension(KEY_USAGE, bits(Buffer.of(KEY_CERT_SIGN), 2), true),
      extension(SUBJECT_KEY, bytes(keyId)),
    ]),
    broker:
      broker.privateKey.export({ type: 'pkcs8', format: 'pem' }) +
      certificate(broker.publicKey, nameOf(names[0]!), signed, [
        extension(BASIC_CONSTRAINTS, sequence(), true),
        extension(KEY_USAGE, bits(Buffer.of(DIGITAL_SIGNATURE), 7), true),
        extension(EXTENDED_KEY_USAGE, sequence(oid(SERVER_AUTH), oid(CLIENT_AUTH))),
        extension(ALTERNATIVE_NAMES, sequence(...names.map(subjectAltName))),
        extension(AUTHORITY_KEY, sequence(encodeTagged(0x80, keyId))),
      ]),
  }
}

interface Signing {
  readonly issuer: Buffer
  readonly signer: KeyObject
  readonly now: number
}

function certificate(
  publicKey: KeyObject,
  subject: Buffer,
  { issuer, signer, now }: Signing,
  extensions: readonly Buffer[],
): string {
  const algorithm = sequence(oid(ECDSA_WITH_SHA_256))
  // The validity starts one day early, because a client's clock may be behind.
  const from = now - DAY_MS
  const until = now + VALIDITY_DAYS * DAY_MS
  const content = sequence(
    // X.509 version 3 is encoded as 2.
    explicit(0, unsignedInteger(Buffer.of(2))),
    unsignedInteger(randomBytes(SERIAL_BYTES)),
    algorithm,
    issuer,
    sequence(time(from), time(until)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    explicit(3, sequence(...extensions)),
  )
  const signature = sign('sha256', content, signer)
  const encoded = sequence(content, algorithm, bits(signature)).toString('base64')
  const lines = encoded.match(/.{1,64}/g)!.join('\n')
  return `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`
}

function nameOf(commonName: string): Buffer {
  return sequence(encodeTagged(0x31, sequence(oid(COMMON_NAME), text(commonName))))
}

function extension(id: string, value: Buffer, isCritical = false): Buffer {
  return sequence(oid(id), ...(isCritical ? [booleanValue(true)] : []), bytes(value))
}

const DNS_NAME = 0x82
const IP_ADDRESS = 0x87

function subjectAltName(name: string): Buffer {
  const address = addressBytes(name)
  return address === undefined
    ? encodeTagged(DNS_NAME, Buffer.from(name))
    : encodeTagged(IP_ADDRESS, address)
}

/** Returns the 4 or 16 bytes of an IP address, or undefined for a host name. */
function addressBytes(name: string): Buffer | undefined {
  if (/^[\d.]+$/.test(name)) return Buffer.from(name.split('.').map(Number))
  if (!name.includes(':')) return undefined
  const groups = (part: string): number[] =>
    part === '' ? [] : part.split(':').map((group) => Number.parseInt(group, 16))
  const [front, back] = name.split('%')[0]!.split('::')
  const before = groups(front!)
  const after = groups(back ?? '')
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => 0)
  const found = Buffer.alloc(16)
  for (const [i, group] of [...before, ...zeros, ...after].entries())
    found.writeUInt16BE(group, 2 * i)
  return found
}
