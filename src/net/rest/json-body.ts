// Parses the JSON body of a request to any of Samsa's HTTP ports. Parsed JSON can be 80 times as
// large as its text, so the limit on a body's bytes does not protect the heap.
import { isAscii } from 'node:buffer'
import { getHeapStatistics } from 'node:v8'
import { isTooDeep, TOO_DEEP } from '../../../base/json-nesting.ts'
import { isJsonObject, type JsonObject, RestError, type RestRequest } from './exchange.ts'

/** A body of 8 MiB with 50,000 records of ten fields each is within this limit. */
export const MIN_PARSED_LIMIT = 112 * 1024 * 1024
/** The measured heap of an object or array, and of a further member or element, with its text. */
const CONTAINER_BYTES = 300
const ITEM_BYTES = 120
/** The length of a string that ITEM_BYTES includes. */
const SHORT_STRING_BYTES = 64

const [QUOTE, BACKSLASH, BRACE, BRACKET, COMMA] = Buffer.from('"\\{[,')
const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** The heap that parsed bodies may take. */
export function parsedLimit(heapBytes = getHeapStatistics().heap_size_limit): number {
  return Math.max(MIN_PARSED_LIMIT, heapBytes / 4)
}

/** Throws RestError. */
export function parseJsonBody<Value = unknown>(
  body: Uint8Array,
  parse: (text: string) => Value = JSON.parse,
): { readonly value: Value; readonly text: string } {
  checkedSizeOf(body, parsedLimit())
  try {
    const text = UTF8.decode(body)
    if (isTooDeep(text)) throw new SyntaxError(TOO_DEEP)
    return { value: parse(text), text }
  } catch (error) {
    throw new RestError(400, `The request body is not valid JSON: ${(error as Error).message}.`)
  }
}

/** Parses the request body as a JSON object. Throws RestError if it is empty or invalid. */
export function jsonBodyOf({ body }: RestRequest<unknown>): JsonObject {
  if (body.length === 0)
    throw new RestError(422, 'The request body is empty. Expected a JSON object.')
  const { value } = parseJsonBody(body)
  if (isJsonObject(value)) return value
  throw new RestError(400, 'The request body must be a JSON object.')
}

/** Returns the heap that parsing takes. The body need not be valid JSON. Throws RestError. */
export function checkedSizeOf(body: Uint8Array, limit: number): number {
  // The body's text and each parsed string take one or two bytes for a character.
  const width = isAscii(body) ? 1 : 2
  let bytes = body.length * width
  for (let at = 0; at < body.length && bytes <= limit; at++) {
    const byte = body[at]
    if (byte === COMMA) bytes += ITEM_BYTES
    else if (byte === BRACE || byte === BRACKET) bytes += CONTAINER_BYTES
    else if (byte === QUOTE) {
      const start = at++
      while (at < body.length && body[at] !== QUOTE) at += body[at] === BACKSLASH ? 2 : 1
      bytes += Math.max(0, at - start - SHORT_STRING_BYTES) * width
    }
  }
  if (bytes <= limit) return bytes
  throw new RestError(
    413,
    'The JSON has too many values or too much text for one request. Send fewer or smaller records.',
  )
}
