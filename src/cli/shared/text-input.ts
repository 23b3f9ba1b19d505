// Normalizes standard input to UTF-8, because editors and PowerShell may write other encodings. It
// removes a byte order mark and converts UTF-16. Other bytes pass through unchanged.
import { isUtf16BigEndian } from '../../../base/file-text.ts'

const UTF8_BOM = Buffer.from([0xef, 0xbb, 0xbf])

export async function* utf8Input(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let first: Buffer | undefined = Buffer.alloc(0)
  let convert = (chunk: Uint8Array): Uint8Array => chunk
  for await (const chunk of input) {
    if (first === undefined) {
      yield convert(chunk)
      continue
    }
    first = Buffer.concat([first, chunk])
    if (isUndecided(first)) continue
    convert = converterFor(first)
    yield convert(first.subarray(0, 3).equals(UTF8_BOM) ? first.subarray(3) : first)
    first = undefined
  }
  // The input is too short to hold a byte order mark and any data.
  if (first !== undefined && first.length > 0) yield first
}

/** Whether more bytes are needed to detect the encoding. A typed line is never delayed. */
function isUndecided(start: Buffer): boolean {
  if (start.length === 1) return start[0] !== 0x0a
  return start.length < UTF8_BOM.length && start.equals(UTF8_BOM.subarray(0, start.length))
}

function converterFor(start: Buffer): (chunk: Uint8Array) => Uint8Array {
  const isBigEndian = isUtf16BigEndian(start.subarray(0, 2))
  if (isBigEndian === undefined) return (chunk) => chunk
  // The streaming decoder handles characters that are split across chunks, and drops the byte order
  // mark.
  const decoder = new TextDecoder(isBigEndian ? 'utf-16be' : 'utf-16le')
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }))
}
