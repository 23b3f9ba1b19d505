// Decodes the chunks of a record file. A legacy code page is used only if it is declared, because a
// wrong guess would corrupt the text.
import { isAscii, isUtf8 } from 'node:buffer'
import { markedEncoding } from '../../../base/file-text.ts'
import { notUtf8Error } from './encoding-advice.ts'
import { ImportFormatError } from './fields.ts'

/** Returns the encoding of a file. A byte order mark takes precedence over the declaration. */
export function fileEncoding(beginning: Buffer, declared: string | undefined): string {
  const marked = markedEncoding(beginning)
  if (marked !== null) return marked
  if (declared?.startsWith('utf-16') === true) return checkedByteOrder(beginning, declared)
  rejectUnmarkedUtf16(beginning)
  if (declared === undefined) return 'utf-8'
  if (declared === 'utf-8' || isAscii(beginning) || !startsAsUtf8(beginning)) return declared
  throw new ImportFormatError(`The file is declared as ${declared}, but is UTF-8.`, undefined, {
    encoding: 'utf-8',
  })
}

/** Such a file can be valid UTF-8, and every record would then have NUL characters. */
function rejectUnmarkedUtf16([first, second]: Buffer): void {
  if (second === undefined || (first === 0) === (second === 0)) return
  throw new ImportFormatError(
    'The file looks like UTF-16 without a byte order mark. Save the file as UTF-8, or declare its ' +
      'encoding.',
    undefined,
    { encoding: first === 0 ? 'utf-16be' : 'utf-16le' },
  )
}

/** The zero byte of a line end or an ASCII character comes first only in big-endian text. */
function checkedByteOrder(beginning: Buffer, declared: string): string {
  const zerosAt = (parity: number): number =>
    beginning.filter((byte, index) => byte === 0 && index % 2 === parity).length
  const other = declared === 'utf-16be' ? 'utf-16le' : 'utf-16be'
  const surplus = zerosAt(0) - zerosAt(1)
  if (other === 'utf-16be' ? surplus <= 0 : surplus >= 0) return declared
  throw new ImportFormatError(`The file is declared as ${declared}, but is ${other}.`, undefined, {
    encoding: other,
  })
}

function startsAsUtf8(bytes: Buffer): boolean {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true })
    return !isAscii(Buffer.from(text))
  } catch {
    return false
  }
}

/** Yields whole UTF-8 characters. If a chunk is invalid, yields its valid lines and throws. */
export type ChunkDecoder = (bytes: Buffer, isLast: boolean) => Iterable<Buffer>

export function chunkDecoder(encoding: string): ChunkDecoder {
  const decode = encoding === 'utf-8' ? utf8Decoder() : otherDecoder(encoding)
  let line = 1
  let endedWithReturn = false
  return function* (bytes, isLast) {
    const { utf8, isValid } = decode(bytes, isLast)
    const valid = isValid ? utf8 : Buffer.from(utf8.toString().split('\uFFFD', 1)[0]!)
    // Searching a string is faster, and latin1 keeps the positions of the bytes.
    const text = valid.toString('latin1')
    line += lineEndsIn(text) - Number(endedWithReturn && text[0] === '\n')
    if (text !== '') endedWithReturn = text.endsWith('\r')
    if (isValid) return yield valid
    yield valid.subarray(0, Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1)
    if (encoding === 'utf-8') throw notUtf8Error(utf8, line)
    throw new ImportFormatError(
      `The text is not valid ${encoding.toUpperCase()}. Save the file as UTF-8, or declare its ` +
        'encoding.',
      line,
    )
  }
}

/** Invalid text has U+FFFD, or bytes that are not UTF-8, in the place of the error. */
type Decode = (bytes: Buffer, isLast: boolean) => { utf8: Buffer; isValid: boolean }

/** A streaming TextDecoder is several times slower than this. */
function utf8Decoder(): Decode {
  let rest = Buffer.alloc(0)
  let isFirst = true
  return (chunk, isLast) => {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    // Keep the last character for the next chunk if it has several bytes, as it may be incomplete.
    let end = bytes.length
    if (!isLast && (bytes[end - 1] ?? 0) >= 0x80) {
      do end--
      while (end > 0 && end > bytes.length - 4 && bytes[end]! >> 6 === 2)
    }
    const complete = bytes.subarray(
      isFirst && end >= 3 && markedEncoding(bytes) === 'utf-8' ? 3 : 0,
      end,
    )
    isFirst &&= end === 0
    rest = Buffer.from(bytes.subarray(end))
    return { utf8: complete, isValid: isUtf8(complete) }
  }
}

function otherDecoder(encoding: string): Decode {
  // Both decoders see every chunk, because an invalid chunk can start inside a character.
  const lenient = new TextDecoder(encoding)
  const strict = new TextDecoder(encoding, { fatal: true })
  return (bytes, isLast) => {
    const utf8 = Buffer.from(lenient.decode(bytes, { stream: !isLast }))
    try {
      strict.decode(bytes, { stream: !isLast })
      return { utf8, isValid: true }
    } catch {
      return { utf8, isValid: false }
    }
  }
}

function lineEndsIn(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++
  for (let at = text.indexOf('\r'); at !== -1; at = text.indexOf('\r', at + 1)) {
    if (text[at + 1] !== '\n') count++
  }
  return count
}
