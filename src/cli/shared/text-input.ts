// Reads standard input, to which editors and PowerShell may add a byte order mark. The mark is
// removed, and UTF-16 with a mark becomes UTF-8. All other bytes pass through unchanged.
import { markedEncoding } from '../../../base/file-text.ts'

const UTF8_MARK_BYTES = 3

export async function* utf8Input(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let start = Buffer.alloc(0)
  let convert: ((chunk: Uint8Array) => Uint8Array) | undefined
  for await (const chunk of input) {
    if (convert !== undefined) {
      yield convert(chunk)
      continue
    }
    start = Buffer.concat([start, chunk])
    const encoding = markedEncoding(start)
    // A mark may be incomplete. It has no ASCII byte, so a typed line is never delayed.
    if (encoding === null && start.length < UTF8_MARK_BYTES && start.every((byte) => byte > 0x7f))
      continue
    convert = encoding === null || encoding === 'utf-8' ? (bytes) => bytes : transcoder(encoding)
    yield convert(encoding === 'utf-8' ? start.subarray(UTF8_MARK_BYTES) : start)
  }
  if (convert === undefined && start.length > 0) yield start
}

/** The streaming decoder joins characters that are split across chunks, and drops the mark. */
function transcoder(encoding: string): (chunk: Uint8Array) => Uint8Array {
  const decoder = new TextDecoder(encoding)
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }))
}
