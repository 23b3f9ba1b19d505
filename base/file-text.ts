// Decodes a configuration file, detecting its encoding. Java reads properties files as Latin-1 with
// \u escapes, but most editors write UTF-8, and some on Windows write UTF-16.

/**
 * Returns the decoded text without a byte order mark, or undefined if it contains a NUL character,
 * which indicates a binary file.
 */
export function textOf(bytes: Uint8Array): string | undefined {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const isBigEndian = isUtf16BigEndian(buffer)
  const text =
    isBigEndian === undefined ? decodeUtf8OrLatin1(buffer) : decodeUtf16(buffer, isBigEndian)
  return text.includes('\0') ? undefined : text.replace(/^\uFEFF/, '')
}

/**
 * Returns true for big-endian UTF-16, false for little-endian UTF-16 and undefined for anything
 * else. Without a byte-order mark, it looks for the zero byte of the first character, since keys
 * are ASCII.
 */
export function isUtf16BigEndian(buffer: Buffer): boolean | undefined {
  if (buffer.length % 2 !== 0 || buffer.length === 0) return undefined
  const mark = buffer.readUInt16BE(0)
  if (mark === 0xfe_ff || mark === 0xff_fe) return mark === 0xfe_ff
  if (buffer[0] === 0 && buffer[1] !== 0) return true
  return buffer[0] !== 0 && buffer[1] === 0 ? false : undefined
}

function decodeUtf16(buffer: Buffer, isBigEndian: boolean): string {
  return (isBigEndian ? Buffer.from(buffer).swap16() : buffer).toString('utf16le')
}

/**
 * Decodes UTF-8, and falls back to Latin-1 for each line that is not valid UTF-8. A stray byte
 * therefore affects only its own line.
 */
function decodeUtf8OrLatin1(buffer: Buffer): string {
  return utf8(buffer) ?? buffer.toString('latin1').split('\n').map(decodeLine).join('\n')
}

function decodeLine(latin1: string): string {
  return utf8(Buffer.from(latin1, 'latin1')) ?? latin1
}

function utf8(bytes: Buffer): string | undefined {
  const text = bytes.toString('utf8')
  return Buffer.from(text).equals(bytes) ? text : undefined
}
