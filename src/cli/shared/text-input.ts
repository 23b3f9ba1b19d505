// Standard input as UTF-8, in whichever Unicode an editor or PowerShell wrote it: without the mark
// at its beginning, and UTF-16 converted. Other bytes pass as they are.
import { isUtf16BigEndian } from '../../config/file-text.ts'

const MARK = Buffer.from([0xef, 0xbb, 0xbf])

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
    yield convert(first.subarray(0, 3).equals(MARK) ? first.subarray(3) : first)
    first = undefined
  }
  // So short an input has no mark and something behind it.
  if (first !== undefined && first.length > 0) yield first
}

/** Whether more is needed to know how the input is written. A line that somebody types waits for
 * nothing. */
function isUndecided(start: Buffer): boolean {
  if (start.length === 1) return start[0] !== 0x0a
  return start.length < MARK.length && start.equals(MARK.subarray(0, start.length))
}

function converterFor(start: Buffer): (chunk: Uint8Array) => Uint8Array {
  const isBigEndian = isUtf16BigEndian(start.subarray(0, 2))
  if (isBigEndian === undefined) return (chunk) => chunk
  // Characters may be cut between two chunks: the decoder keeps their halves, and drops the mark.
  const decoder = new TextDecoder(isBigEndian ? 'utf-16be' : 'utf-16le')
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }))
}
