// Converts the recorded bytes of a key, value or header to the text that users see.
import { isUtf8 } from 'node:buffer'
import { StringDecoder } from 'node:string_decoder'
import { plural } from '../../../base/number-text.ts'
import type { ShownPayload } from './document.ts'
import { truncateText, MAX_PAYLOAD_BYTES, type Payload } from './events.ts'

// oxlint-disable-next-line no-control-regex
const CONTROL_CHARACTER = /[\u0000-\u0008\u000E-\u001F]/
const PLAIN_ASCII = /^[ -~]*$/
/** Binary data is shown up to this length. */
const MAX_HEX_BYTES = 1024

export function shownPayload(payload: Payload | null): ShownPayload | null {
  if (payload === null) return null
  const { bytes, size, decoded } = payload
  if (decoded !== undefined && 'json' in decoded) {
    const text = truncateText(decoded.json, MAX_PAYLOAD_BYTES)
    return { text, note: text === decoded.json ? decoded.format : `${decoded.format}, truncated` }
  }
  const isComplete = bytes.length === size
  if (isComplete && PLAIN_ASCII.test(bytes)) return bytes
  const buffer = Buffer.from(bytes, 'latin1')
  // The decoder holds back a character that the limit has split.
  const text = new StringDecoder().write(buffer)
  const complete = isComplete ? buffer : buffer.subarray(0, Buffer.byteLength(text))
  const part = (shown: number): string =>
    `${shown < size ? `first ${shown.toLocaleString('en-US')} of ` : ''}${plural(size, 'byte')}`
  if (isUtf8(complete) && !CONTROL_CHARACTER.test(text)) {
    return isComplete ? text : { text, note: `Text, ${part(bytes.length)}` }
  }
  const start = buffer.subarray(0, MAX_HEX_BYTES)
  const problem = decoded !== undefined && 'problem' in decoded ? `. ${decoded.problem}` : ''
  return {
    text: start.toString('hex').replaceAll(/(..)(?!$)/g, '$1 '),
    note: `Binary, ${part(start.length)}${problem}`,
  }
}
