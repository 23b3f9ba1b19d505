// Codecs that convert keys and values without a schema to and from text. Numbers are big-endian, as
// in Kafka's Java serializers. Invalid input throws InvalidRecord.
import { bufferOf } from '../../../base/buffer-view.ts'
import { InvalidRecord } from '../registry/serde/index.ts'

export const PLAIN_CODECS = {
  text: {
    format: 'text',
    isJson: false,
    decode: textOf,
    encode: (text: string) => Buffer.from(text),
  },
  json: {
    format: 'JSON',
    isJson: true,
    decode: (bytes: Uint8Array) => checkedJson(textOf(bytes)),
    encode: (text: string) => Buffer.from(checkedJson(text)),
  },
  hex: {
    format: 'hex',
    isJson: false,
    decode: (bytes: Uint8Array) => bufferOf(bytes).toString('hex'),
    encode: bytesOfHex,
  },
  long: {
    format: '64-bit integer',
    isJson: true,
    decode: (bytes: Uint8Array) => `${requireLength(bytes, 8).readBigInt64BE()}`,
    encode: (text: string) => bytesOfInteger(text, 64),
  },
  int: {
    format: '32-bit integer',
    isJson: true,
    decode: (bytes: Uint8Array) => `${requireLength(bytes, 4).readInt32BE()}`,
    encode: (text: string) => bytesOfInteger(text, 32),
  },
  double: { format: 'double', isJson: true, decode: textOfDouble, encode: bytesOfDouble },
} as const

/** Invalid UTF-8 sequences become U+FFFD. */
function textOf(bytes: Uint8Array): string {
  return bufferOf(bytes).toString()
}

function checkedJson(text: string): string {
  try {
    JSON.parse(text)
    return text
  } catch (error) {
    throw new InvalidRecord(`Invalid JSON: ${(error as Error).message}.`)
  }
}

function requireLength(bytes: Uint8Array, length: number): Buffer {
  if (bytes.length === length) return bufferOf(bytes)
  throw new InvalidRecord(`Expected ${length} bytes for this number type, but got ${bytes.length}.`)
}

function bytesOfHex(text: string): Buffer {
  const digits = text.replaceAll(/\s/g, '')
  if (digits.length % 2 === 0 && !/[^\da-f]/i.test(digits)) return Buffer.from(digits, 'hex')
  throw new InvalidRecord('Invalid hex: expected two digits (0-9, a-f) for each byte.')
}

function bytesOfInteger(text: string, bits: 32 | 64): Buffer {
  const number = /^\s*-?\d{1,20}\s*$/.test(text) ? BigInt(text) : undefined
  if (number === undefined || BigInt.asIntN(bits, number) !== number) {
    const max = 2n ** BigInt(bits - 1)
    throw new InvalidRecord(`Expected an integer from -${max} to ${max - 1n}.`)
  }
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(number)
  return bytes.subarray(8 - bits / 8)
}

/** NaN and Infinity are quoted, because JSON cannot represent them as numbers. */
function textOfDouble(bytes: Uint8Array): string {
  const number = requireLength(bytes, 8).readDoubleBE()
  return Number.isFinite(number) ? `${number}` : `"${number}"`
}

function bytesOfDouble(text: string): Buffer {
  const word = text.trim().replace(/^"(.*)"$/, '$1')
  if (word === '' || (Number.isNaN(Number(word)) && word !== 'NaN')) {
    throw new InvalidRecord('Expected a number such as -1.5 or 2e10.')
  }
  const bytes = Buffer.alloc(8)
  bytes.writeDoubleBE(Number(word))
  return bytes
}
