// Lowers the limits of a seed on a small heap. V8 aborts the process when its heap is full, so a
// seed has to be rejected before that.
import { getHeapStatistics } from 'node:v8'
import { MAX_SEED_RECORDS } from './seed.ts'

const MAX_MANIFEST_BYTES = 4 * 1024 * 1024
/** Measured with a heap of 256 MB, and including room for the garbage collector. */
const HEAP_PER_MANIFEST_BYTE = 190
const HEAP_PER_RECORD = 560

export interface Limit {
  readonly max: number
  /** A sentence, after a space, if a larger heap would raise the limit. */
  readonly advice: string
}

export function manifestBytesLimit(heapBytes = getHeapStatistics().heap_size_limit): Limit {
  return lowerOf(MAX_MANIFEST_BYTES, heapBytes / HEAP_PER_MANIFEST_BYTE)
}

export function recordCountLimit(heapBytes = getHeapStatistics().heap_size_limit): Limit {
  return lowerOf(MAX_SEED_RECORDS, heapBytes / HEAP_PER_RECORD)
}

function lowerOf(fixed: number, fitting: number): Limit {
  if (fitting >= fixed) return { max: fixed, advice: '' }
  const advice = ' A larger heap raises this limit: set NODE_OPTIONS=--max-old-space-size=2048.'
  return { max: Math.floor(fitting), advice }
}
