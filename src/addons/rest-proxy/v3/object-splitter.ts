// Splits a stream of concatenated JSON objects into the bytes of each object. It counts braces and
// does not parse the JSON.

const [QUOTE, BACKSLASH, OPEN, CLOSE] = Buffer.from('"\\{}')
const SPACES = Buffer.from(' \t\r\n')

export class ObjectSplitter {
  /** The bytes received so far of the incomplete object. */
  #parts: Buffer[] = []
  #heldBytes = 0
  #depth = 0
  #state: 'structure' | 'text' | 'escape' | 'lost' = 'structure'

  get heldBytes(): number {
    return this.#heldBytes
  }

  /**
   * True if the stream contained something other than an object. No further objects are returned
   * after that.
   */
  get isLost(): boolean {
    return this.#state === 'lost'
  }

  /** Consumes a chunk and returns the objects that it completes. */
  take(chunk: Buffer): Buffer[] {
    const objects: Buffer[] = []
    let from = 0
    for (let at = 0; at < chunk.length && this.#state !== 'lost'; at++) {
      const byte = chunk[at]!
      if (this.#state === 'escape') this.#state = 'text'
      else if (this.#state === 'text') {
        if (byte === BACKSLASH) this.#state = 'escape'
        else if (byte === QUOTE) this.#state = 'structure'
      } else if (byte === OPEN) {
        if (this.#depth++ === 0) from = at
      } else if (this.#depth === 0) {
        if (!SPACES.includes(byte)) this.#state = 'lost'
      } else if (byte === QUOTE) this.#state = 'text'
      else if (byte === CLOSE && --this.#depth === 0) {
        objects.push(Buffer.concat([...this.#parts, chunk.subarray(from, at + 1)]))
        this.#parts = []
        this.#heldBytes = 0
      }
    }
    if (this.#depth > 0) {
      this.#parts.push(chunk.subarray(from))
      this.#heldBytes += chunk.length - from
    }
    return objects
  }
}
