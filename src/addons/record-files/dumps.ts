// Reads the JSON that `kcat -J` and `rpk topic consume` print.
import { isObject } from '../../../base/built-in-types.ts'
import { isTooDeep, TOO_DEEP } from '../../../base/json-nesting.ts'
import type { Content } from './content.ts'
import { type Entry, orError, type Part } from './entry.ts'
import { headersIn, ImportFormatError, partitionIn } from './fields.ts'
import { fieldOf, parseItem } from './values.ts'

const KCAT_FIELDS = new Set(
  'topic partition offset tstype ts broker headers key payload key_schema_id value_schema_id key_error payload_error'.split(
    ' ',
  ),
)
const RPK_FIELDS = new Set(
  'topic key value value_size headers timestamp partition offset'.split(' '),
)

/** Returns the tool that prints objects with exactly such fields. */
export function dumpToolOf(text: string): 'kcat' | 'rpk' | undefined {
  return toolOf(objectIn(text))
}

/** Parses a JSON object. Returns an empty object for any other text. */
export function objectIn(text: string): Readonly<Record<string, unknown>> {
  const item = orError(0, () => parseDumped(text))
  return isObject(item) && !(item instanceof ImportFormatError) ? item : {}
}

function toolOf(item: unknown): 'kcat' | 'rpk' | undefined {
  if (!isObject(item) || typeof item['topic'] !== 'string') return undefined
  if (typeof item['partition'] !== 'number' || typeof item['offset'] !== 'number') return undefined
  const names = Object.keys(item)
  if ('payload' in item && names.every((name) => KCAT_FIELDS.has(name))) return 'kcat'
  // rpk omits empty headers, and `samsa consume --json` prints them as pairs.
  const { headers = [{}] } = item
  if (!Array.isArray(headers) || !isObject(headers[0])) return undefined
  return 'timestamp' in item && names.every((name) => RPK_FIELDS.has(name)) ? 'rpk' : undefined
}

/**
 * kcat writes the bytes of a record into JSON strings whether or not they are UTF-8. If `isBinary`
 * is set, each character of `written` stands for one byte of the file.
 */
export function kcatEntry(
  written: string,
  line: number,
  isBinary: boolean,
): Entry | ImportFormatError {
  return orError(line, () => {
    const text = isBinary ? withoutWideEscapes(written) : written
    const item = parseDumped(text)
    if (!isObject(item) || !('payload' in item)) {
      throw new ImportFormatError('expected an object with a "payload" field, as kcat -J prints')
    }
    if ('payload_error' in item || 'key_error' in item) {
      throw new ImportFormatError('kcat could not decode this record. Dump it again without -s')
    }
    const textOf = (raw: string): string => (isBinary ? (utf8Of(raw) ?? raw) : raw)
    const contentOf = (raw: string): Content => {
      // Data that starts with a zero byte is binary, such as a record with a schema ID.
      const decoded = isBinary && raw[0] === '\0' ? undefined : isBinary ? utf8Of(raw) : raw
      return decoded === undefined ? { base64: btoa(raw) } : { text: decoded }
    }
    const partOf = (name: string): Part => {
      const part = name in item ? fieldOf(text, item, name) : null
      return part && ('text' in part ? contentOf(part.text) : { json: textOf(part.json) })
    }
    return {
      line,
      key: partOf('key'),
      value: partOf('payload'),
      headers: kcatHeaders(item['headers']).map(([name, value]) => {
        return [textOf(name), value === null ? null : contentOf(value)]
      }),
      partition: partitionIn(item['partition']),
      timestamp: item['tstype'] === 'unknown' ? undefined : timestampOf(item['ts']),
    }
  })
}

/** The headers are a flat list of names and values, or an object with one or more values each. */
function kcatHeaders(headers: unknown): (readonly [string, string | null])[] {
  const flat: unknown = isObject(headers)
    ? Object.entries(headers).flatMap(([name, all]) => [all].flat().flatMap((one) => [name, one]))
    : (headers ?? [])
  const isValid = (each: unknown, i: number) =>
    typeof each === 'string' || (each === null && i % 2 === 1)
  if (!Array.isArray(flat) || flat.length % 2 !== 0 || !flat.every(isValid)) {
    throw new ImportFormatError('headers must have the form ["name", "value", ...]')
  }
  return Array.from({ length: flat.length / 2 }, (_, i) => [flat[2 * i], flat[2 * i + 1]])
}

/** rpk omits an empty key and a null value. Older releases also omit an empty value. */
export function rpkEntry(text: string, line: number): Entry | ImportFormatError {
  return orError(line, () => {
    const item = parseDumped(text)
    if (!isObject(item) || toolOf(item) !== 'rpk') {
      throw new ImportFormatError(
        'expected the fields that rpk topic consume prints: topic, key, value, headers, ' +
          'timestamp, partition and offset',
      )
    }
    if ('value_size' in item) {
      throw new ImportFormatError(
        'the dump has no values. Run rpk topic consume again without --meta-only',
      )
    }
    return {
      line,
      key: 'key' in item ? fieldOf(text, item, 'key') : null,
      value: 'value' in item ? fieldOf(text, item, 'value') : null,
      headers: headersIn(item['headers']),
      partition: partitionIn(item['partition']),
      timestamp: timestampOf(item['timestamp']),
    }
  })
}

export function parseDumped(text: string): unknown {
  if (isTooDeep(text)) throw new ImportFormatError(TOO_DEEP)
  return parseItem(text)
}

export function timestampOf(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Replaces the escapes of non-ASCII characters, as `jq -a` writes them, with their UTF-8 bytes. */
function withoutWideEscapes(text: string): string {
  return text.replace(/\\\\|(?:\\u(?!00[0-7])[\da-f]{4}){1,1000}/gi, (escapes) => {
    if (escapes === '\\\\') return escapes
    const bytes = new TextEncoder().encode(JSON.parse(`"${escapes}"`) as string)
    return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
  })
}

/** Decodes a string of bytes. Returns undefined if they are not UTF-8. */
function utf8Of(binary: string): string | undefined {
  if (!/[\u0080-\u00ff]/.test(binary)) return binary
  const bytes = new Uint8Array(binary.length)
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at)
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return undefined
  }
}
