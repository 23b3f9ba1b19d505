// Lets a command read standard input several times if it was redirected from a file.
import { createReadStream, fstatSync, readSync } from 'node:fs'

/** `samsa produce` needs a round trip for each chunk. */
const CHUNK_BYTES = 256 * 1024

/** The position in the file at which the input starts. */
let start: number | undefined

export function standardInput(): AsyncIterable<Uint8Array> {
  if (!isFile()) return process.stdin
  start ??= currentPosition()
  return createReadStream('', { fd: 0, start, autoClose: false, highWaterMark: CHUNK_BYTES })
}

/** Returns undefined unless standard input is a regular file. */
export function inputFile(): AsyncIterable<Uint8Array> | undefined {
  if (!isFile()) return undefined
  start ??= currentPosition()
  return chunks(start)
}

function isFile(): boolean {
  try {
    return fstatSync(0).isFile()
  } catch {
    // Wine can read a descriptor that it has inherited from Linux, but cannot describe it.
    return false
  }
}

/**
 * The shell may have read the first lines. Node cannot query a file's position, so this reads the
 * rest of the file and counts its bytes.
 */
function currentPosition(): number {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  // Taking the size first ensures that no input is skipped if the file grows meanwhile.
  let position = fstatSync(0).size
  // A virtual file, as in /sys, can report a size that it does not have.
  if (position === 0 || readSync(0, buffer, 0, 1, position - 1) === 0) return 0
  for (let length; (length = readSync(0, buffer)) > 0;) position -= length
  return Math.max(0, position)
}

async function* chunks(from: number): AsyncGenerator<Uint8Array> {
  for (let position = from; ;) {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    const length = readSync(0, chunk, 0, CHUNK_BYTES, position)
    if (length === 0) return
    position += length
    yield chunk.subarray(0, length)
  }
}
