// Creates readers and writers for messages. They are compiled on first use for each message and
// version. If the process does not allow code generation from strings, an interpreter is used
// instead.
import { assert } from '../../base/assert.ts'
import { isError } from '../../base/built-in-types.ts'
import { Reader } from '../wire/reader.ts'
import { Writer } from '../wire/writer.ts'
import { compileReader, compileWriter } from './compile.ts'
import type { DraftOf, Read, Shape } from './field.ts'
import { interpretReader, interpretWriter } from './interpret.ts'
import type { Message } from './message.ts'
import { includesVersion } from './versions.ts'

/**
 * Returns a function that reads one message body at the reader's position. That function throws
 * MalformedFrame for invalid bytes.
 */
export function reader<S extends Shape>(
  message: Message<S>,
  version: number,
): (reader: Reader) => Read<S> {
  let read = message.made.readers[version]
  if (read === undefined) {
    checkVersion(message, version)
    read = orInterpreted(
      () => compileReader(message, version),
      () => interpretReader(message, version),
    )
    message.made.readers[version] = read
  }
  return read as (reader: Reader) => Read<S>
}

/**
 * Returns a function that writes one message body at the writer's position. That function throws
 * Unencodable for an invalid value.
 */
export function writer<S extends Shape>(
  message: Message<S>,
  version: number,
): (writer: Writer, draft: DraftOf<S>) => void {
  let write = message.made.writers[version]
  if (write === undefined) {
    checkVersion(message, version)
    write = orInterpreted(
      () => compileWriter(message, version),
      () => interpretWriter(message, version),
    )
    message.made.writers[version] = write
  }
  return write
}

/** Decodes the message body in `bytes` from `start` to `end`. Throws MalformedFrame, also if bytes
 * are left over. */
export function decode<S extends Shape>(
  message: Message<S>,
  version: number,
  ...[bytes, start, end]: [bytes: Uint8Array, start?: number, end?: number]
): Read<S> {
  const source = new Reader(bytes, start, end)
  const value = reader(message, version)(source)
  source.expectEnd(message.name)
  return value
}

/** Encodes a message body into a new buffer. Throws Unencodable. */
export function encode<S extends Shape>(
  message: Message<S>,
  version: number,
  draft: DraftOf<S>,
): Buffer {
  const target = new Writer(1024)
  writer(message, version)(target, draft)
  return target.toBuffer()
}

function checkVersion(message: Message, version: number): void {
  const { min, max } = message.versions
  const known = includesVersion(message.versions, version)
  assert(known, `${message.name} supports versions ${min} to ${max}, not ${version}`)
}

function orInterpreted<F>(compile: () => F, interpret: () => F): F {
  try {
    return compile()
  } catch (error) {
    if (isError(error, EvalError)) return interpret()
    throw error
  }
}
