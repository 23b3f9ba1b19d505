// Encodes and decodes messages that have an int16 prefix before the body. The prefix is the body's
// version, or the record type in the key of a coordinator record.
import { decode, reader, writer } from '../schema/codec.ts'
import type { DraftOf, Read, Shape } from '../schema/field.ts'
import type { Message } from '../schema/message.ts'
import { includesVersion } from '../schema/versions.ts'
import { MalformedFrame, Reader } from '../wire/reader.ts'
import { Writer } from '../wire/writer.ts'

const PREFIX_BYTES = 2

/** Encodes an int16 `version`, followed by the body in that version. */
export function encodeVersioned<S extends Shape>(
  message: Message<S>,
  version: number,
  draft: DraftOf<S>,
): Buffer {
  return encodePrefixed(message, { prefix: version, version }, draft)
}

/** Encodes an int16 `prefix`, followed by the body in `version`. */
export function encodePrefixed<S extends Shape>(
  message: Message<S>,
  { prefix, version }: { readonly prefix: number; readonly version: number },
  draft: DraftOf<S>,
): Buffer {
  const target = new Writer(256)
  target.int16(prefix, message.name)
  writer(message, version)(target, draft)
  return target.toBuffer()
}

/**
 * Decodes an int16 version and the body that follows. Throws MalformedFrame for invalid bytes or an
 * unknown version.
 */
export function decodeVersioned<S extends Shape>(message: Message<S>, bytes: Uint8Array): Read<S> {
  const version = readPrefix(message, bytes)
  if (!includesVersion(message.versions, version)) {
    throw new MalformedFrame(`${message.name}: unknown version ${version}`)
  }
  return decode(message, version, bytes, PREFIX_BYTES)
}

/**
 * Like decodeVersioned, but forward-compatible, in the way that clients read
 * ConsumerProtocolSubscription and ConsumerProtocolAssignment. A newer version is read as the
 * highest known one, and trailing bytes are ignored.
 */
export function decodeForward<S extends Shape>(message: Message<S>, bytes: Uint8Array): Read<S> {
  const { min, max } = message.versions
  const version = Math.min(readPrefix(message, bytes), max)
  if (version < min) throw new MalformedFrame(`${message.name}: unknown version ${version}`)
  return reader(message, version)(new Reader(bytes, PREFIX_BYTES))
}

/**
 * Decodes the fields of the first version and ignores the prefix. KafkaJS writes the assignor's own
 * version in the prefix, and later versions only append fields.
 */
export function decodeFirstVersion<S extends Shape>(
  message: Message<S>,
  bytes: Uint8Array,
): Read<S> {
  return reader(message, message.versions.min)(new Reader(bytes, PREFIX_BYTES))
}

/** Decodes the body in `version`, skipping the int16 prefix. */
export function decodeAfterPrefix<S extends Shape>(
  message: Message<S>,
  version: number,
  bytes: Uint8Array,
): Read<S> {
  return decode(message, version, bytes, PREFIX_BYTES)
}

/** Reads the int16 prefix. */
export function readPrefix(message: { readonly name: string }, bytes: Uint8Array): number {
  return new Reader(bytes).int16(message.name)
}
