// Decides when enough of a stream has arrived to detect its layout. A file's layout is detected
// from its first 64 KiB, but a running program can take hours to write that much.
import { markedEncoding } from '../../../base/file-text.ts'
import { csvHeadIn } from './csv.ts'
import { firstItemIn } from './dump-detection.ts'
import { HEADER_SEARCH_BYTES } from './file-format.ts'
import type { RecordForm } from './form.ts'
import { hasClearHead } from './table-head.ts'

/** The length of the magic number of an Avro file. A byte order mark is shorter. */
const MIN_BYTES = 4

/** If `isSlow` is set, the first lines decide, unless they are ambiguous. */
export function canDetectLayout(bytes: Buffer, form: RecordForm, isSlow: boolean): boolean {
  const { format = 'records' } = form
  if (bytes.length >= HEADER_SEARCH_BYTES) return true
  if (bytes.length < MIN_BYTES && !(isSlow && bytes.indexOf('\n') > 0)) return false
  if (format === 'lines' || format === 'avro') return true
  if (!isSlow && (format === 'table' || bytes[0] !== '{'.charCodeAt(0))) return false
  const text = decoderOf(bytes, form).decode(bytes, { stream: true })
  if (format === 'table') return hasClearHead(text, form)
  return format === 'records' ? startsWithRecords(text) : startsWithItems(text.trimStart())
}

/** Returns the bytes up to the last line ending, or undefined if there is none. */
export function completeLines(bytes: Buffer, form: RecordForm): Buffer | undefined {
  const { encoding } = decoderOf(bytes, form)
  const width = encoding.startsWith('utf-16') ? 2 : 1
  for (let at = bytes.length - (bytes.length % width) - width; at >= 0; at -= width) {
    const code = encoding === 'utf-16be' ? bytes.readUInt16BE(at) : bytes.readUIntLE(at, width)
    if (code === 0x0a || code === 0x0d) return bytes.subarray(0, at + width)
  }
  return undefined
}

function decoderOf(bytes: Buffer, form: RecordForm): InstanceType<typeof TextDecoder> {
  return new TextDecoder(markedEncoding(bytes) ?? form.encoding)
}

function startsWithRecords(text: string): boolean {
  if (firstItemIn(text) !== undefined) return true
  const head = /^\s*[[{]/.test(text) ? undefined : csvHeadIn(text)
  return head !== undefined && head.end < text.length
}

/** Only the second line shows whether an array is the whole input or the first of many values. */
function startsWithItems(text: string): boolean {
  return text.startsWith('[') ? /[\r\n]/.test(text.trimEnd()) : text !== ''
}
