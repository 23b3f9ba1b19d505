// Values that count up and share a few keys, for topics that are compacted.
import { buildBatch } from '../../../protocol/records/builder.ts'
import { START_TIME } from './batches.ts'

const KEYS = 3

/** The key of a value that ends with its number. */
export function keyOf(value: string): string {
  return `key ${Number(value.slice(value.lastIndexOf(':') + 1)) % KEYS}`
}

export function keyedBatchOf(value: string): Buffer {
  const [key, bytes] = [Buffer.from(keyOf(value)), Buffer.from(value)]
  return buildBatch([{ timestamp: START_TIME, key, value: bytes }])
}
