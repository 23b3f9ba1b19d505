// Limits a seed by what it holds in memory. V8 aborts the process when its heap is full, so a seed
// has to be rejected before that.
import { getHeapStatistics } from 'node:v8'
import type { SeedRecord } from './seed.ts'

/** Measured with a heap of 256 MB, and including room for the garbage collector. */
const HEAP_PER_RECORD = 560
const HEAP_PER_HEADER = 330
const HEAP_PER_TOKEN = 420
/** These YAML tokens end an item. A misplaced one creates an error with a stack trace. */
const ITEM_ENDS = [',', ']', '}']
const HEAP_PER_ITEM_END = 1250

export const LARGER_HEAP =
  'A larger heap raises this limit, as with NODE_OPTIONS=--max-old-space-size=8192.'

/** The part of the heap that is still free for a seed's YAML or for its records. */
export class HeapBudget {
  #bytes: number

  constructor(heapBytes = getHeapStatistics().heap_size_limit) {
    this.#bytes = heapBytes
  }

  /** Returns false if the record does not fit. */
  takeRecord({ headers }: Pick<SeedRecord, 'headers'>): boolean {
    this.#bytes -= HEAP_PER_RECORD
    for (const { key } of headers) this.#bytes -= HEAP_PER_HEADER + 2 * key.length
    return this.#bytes >= 0
  }

  /** Returns false if a document with these tokens does not fit. */
  takeYaml(tokens: Iterable<string>): boolean {
    for (const token of tokens) {
      this.#bytes -= ITEM_ENDS.includes(token) ? HEAP_PER_ITEM_END : HEAP_PER_TOKEN
      if (this.#bytes < 0) return false
    }
    return true
  }
}
