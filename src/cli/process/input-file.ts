// Reads the file that standard input was redirected from, without consuming that input.
import { fstatSync, readSync } from 'node:fs'

const CHUNK_BYTES = 64 * 1024

/** Returns undefined unless standard input is a regular file. */
export function inputFile(): AsyncIterable<Uint8Array> | undefined {
  return fstatSync(0).isFile() ? chunks() : undefined
}

async function* chunks(): AsyncGenerator<Uint8Array> {
  for (let position = 0; ;) {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    const length = readSync(0, chunk, 0, CHUNK_BYTES, position)
    if (length === 0) return
    position += length
    yield chunk.subarray(0, length)
  }
}
