// Limits the heap that the parsed bodies of concurrent requests take together.
import { checkedSizeOf, MIN_PARSED_LIMIT, parsedLimit } from '../../net/rest/json-body.ts'
import { reject } from './call.ts'

/** The whole proxy shares one instance. */
export class ParsingMemory {
  readonly #limit: number
  #reserved = 0

  constructor(heapBytes?: number) {
    this.#limit = parsedLimit(heapBytes)
  }

  /**
   * Reserves the heap for parsing a body, until the returned function is called. Throws RestError.
   */
  reserve(body: Uint8Array): () => void {
    const bytes = checkedSizeOf(body, MIN_PARSED_LIMIT)
    if (this.#reserved + bytes > this.#limit)
      reject(429, 'The proxy is busy with other large requests. Try again later.')
    this.#reserved += bytes
    return () => void (this.#reserved -= bytes)
  }
}
