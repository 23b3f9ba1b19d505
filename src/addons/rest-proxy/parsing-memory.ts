// Limits the heap that parsed request bodies take. Parsed JSON can be 80 times as large as its
// text, so the limit on a body's bytes does not protect the heap.
import { getHeapStatistics } from 'node:v8'
import { reject } from './call.ts'

/** A body of 8 MiB with 50,000 records of ten fields each is within this limit. */
const MAX_PARSED_BYTES = 112 * 1024 * 1024
/** The measured heap of an object or array, and of a further member or element, with its text. */
const CONTAINER_BYTES = 300
const ITEM_BYTES = 120

const [QUOTE, BACKSLASH, BRACE, BRACKET, COMMA] = Buffer.from('"\\{[,')

/** The whole proxy shares one instance. */
export class ParsingMemory {
  readonly #limit: number
  #reserved = 0

  constructor(heapBytes = getHeapStatistics().heap_size_limit) {
    this.#limit = Math.max(MAX_PARSED_BYTES, heapBytes / 4)
  }

  /**
   * Reserves the heap for parsing a body, until the returned function is called. Throws RestError.
   */
  reserve(body: Uint8Array): () => void {
    const bytes = parsedSizeOf(body)
    if (bytes > MAX_PARSED_BYTES) {
      reject(413, 'The JSON has too many values for one request. Send fewer or smaller records.')
    }
    if (this.#reserved + bytes > this.#limit)
      reject(429, 'The proxy is busy with other large requests. Try again later.')
    this.#reserved += bytes
    return () => void (this.#reserved -= bytes)
  }
}

/** The body need not be valid JSON. */
function parsedSizeOf(body: Uint8Array): number {
  let bytes = body.length
  let isText = false
  for (let at = 0; at < body.length; at++) {
    const byte = body[at]
    if (byte === QUOTE) isText = !isText
    else if (isText) at += Number(byte === BACKSLASH)
    else if (byte === COMMA) bytes += ITEM_BYTES
    else if (byte === BRACE || byte === BRACKET) bytes += CONTAINER_BYTES
  }
  return bytes
}
