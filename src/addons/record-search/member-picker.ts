// Parses only some top-level members of a JSON object. The rest is validated but not built, which
// is faster than JSON.parse. Each `skip` function returns the position after its token, or INVALID.
import { parseExact } from '../../../base/exact-json.ts'

const INVALID = -1
/** Limits the recursion. A deeper object is left to JSON.parse. */
const MAX_DEPTH = 64
const QUOTE = 0x22
const PLUS = 0x2b
const COMMA = 0x2c
const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const COLON = 0x3a
const OPEN_ARRAY = 0x5b
const BACKSLASH = 0x5c
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d

/** Whether a name can be compared byte by byte, and assigned to a plain object. */
export function isPickable(name: string): boolean {
  return /^[\w$-]+$/.test(name) && name !== '__proto__'
}

/**
 * Returns an object with the named members, as `parseExact` would give them. Returns undefined if
 * the bytes are not a valid JSON object, or if they need the full parser.
 */
export function pickMembers(bytes: Buffer, names: readonly string[]): object | undefined {
  const picked: Record<string, unknown> = {}
  let at = skipSpace(bytes, 0)
  if (bytes[at] !== OPEN_OBJECT) return undefined
  do {
    const nameAt = skipSpace(bytes, at + 1)
    const valueAt = skipName(bytes, nameAt)
    const end = valueAt === INVALID ? INVALID : skipValue(bytes, valueAt, 1)
    if (end === INVALID) return undefined
    // An escape could spell one of the names.
    for (let i = nameAt; i < valueAt; i++) if (bytes[i] === BACKSLASH) return undefined
    for (const name of names) {
      const nameEnd = skipWord(bytes, nameAt + 1, name)
      if (nameEnd === INVALID || bytes[nameEnd] !== QUOTE) continue
      picked[name] = parseExact(bytes.toString('utf8', valueAt, end))
    }
    at = skipSpace(bytes, end)
  } while (bytes[at] === COMMA)
  const isWhole = bytes[at] === CLOSE_OBJECT && skipSpace(bytes, at + 1) === bytes.length
  return isWhole ? picked : undefined
}

function skipValue(bytes: Buffer, at: number, depth: number): number {
  const first = bytes[at]
  if (first === QUOTE) return skipString(bytes, at)
  if (first === OPEN_OBJECT) return skipItems(bytes, at, CLOSE_OBJECT, depth)
  if (first === OPEN_ARRAY) return skipItems(bytes, at, CLOSE_ARRAY, depth)
  if (first === 0x74) return skipWord(bytes, at, 'true')
  if (first === 0x66) return skipWord(bytes, at, 'false')
  return first === 0x6e ? skipWord(bytes, at, 'null') : skipNumber(bytes, at)
}

function skipItems(bytes: Buffer, open: number, close: number, depth: number): number {
  if (depth > MAX_DEPTH) return INVALID
  let at = skipSpace(bytes, open + 1)
  if (bytes[at] === close) return at + 1
  for (;;) {
    if (close === CLOSE_OBJECT) at = skipName(bytes, at)
    if (at !== INVALID) at = skipValue(bytes, at, depth + 1)
    if (at === INVALID) return INVALID
    at = skipSpace(bytes, at)
    if (bytes[at] !== COMMA) return bytes[at] === close ? at + 1 : INVALID
    at = skipSpace(bytes, at + 1)
  }
}

/** Skips a member's name, its colon and the whitespace before its value. */
function skipName(bytes: Buffer, start: number): number {
  const end = bytes[start] === QUOTE ? skipString(bytes, start) : INVALID
  if (end === INVALID) return INVALID
  const at = skipSpace(bytes, end)
  return bytes[at] === COLON ? skipSpace(bytes, at + 1) : INVALID
}

function skipString(bytes: Buffer, open: number): number {
  for (let at = open + 1; at < bytes.length; at++) {
    const byte = bytes[at]!
    if (byte === QUOTE) return at + 1
    if (byte < 0x20 || (byte === BACKSLASH && !isEscape(bytes, ++at))) break
  }
  return INVALID
}

function isEscape(bytes: Buffer, at: number): boolean {
  const isIn = (characters: string, i: number): boolean =>
    characters.includes(String.fromCharCode(bytes[at + i] ?? 0))
  if (isIn('"\\/bfnrt', 0)) return true
  return isIn('u', 0) && [1, 2, 3, 4].every((i) => isIn('0123456789abcdefABCDEF', i))
}

function skipNumber(bytes: Buffer, start: number): number {
  let at = bytes[start] === MINUS ? start + 1 : start
  at = bytes[at] === ZERO ? at + 1 : skipDigits(bytes, at)
  if (bytes[at] === POINT) at = skipDigits(bytes, at + 1)
  const hasExponent = bytes[at] === 0x65 || bytes[at] === 0x45
  if (!hasExponent) return at
  const hasSign = bytes[at + 1] === PLUS || bytes[at + 1] === MINUS
  return skipDigits(bytes, at + (hasSign ? 2 : 1))
}

function skipDigits(bytes: Buffer, start: number): number {
  let at = start
  while (bytes[at]! >= ZERO && bytes[at]! <= ZERO + 9) at++
  return at === start ? INVALID : at
}

function skipWord(bytes: Buffer, at: number, word: string): number {
  for (let i = 0; i < word.length; i++) if (bytes[at + i] !== word.charCodeAt(i)) return INVALID
  return at + word.length
}

function skipSpace(bytes: Buffer, start: number): number {
  let at = start
  for (; at < bytes.length; at++) {
    const byte = bytes[at]!
    if (byte > 0x20 || (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09)) break
  }
  return at
}
