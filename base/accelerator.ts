// Loads the optional native module (native/samsa.c), which speeds up validating batches and sending
// file regions. Without the module, a stub tells every caller to fall back on its own JavaScript
// code, which gives the same results. The environment variable SAMSA_NATIVE can disable the module
// for the whole process.
import { createRequire } from 'node:module'

export interface Accelerator {
  /** False if the module is missing, fails to load, or is disabled. */
  readonly isNative: boolean
  /** Statistics of the last batch that checkBatch accepted, at the indexes in `SEEN`. */
  readonly seen: Float64Array
  /**
   * Returns true if the record batch (magic 2) at bytes[start, start + length) is uncompressed
   * and has a correct CRC and well-formed records. False means that it is invalid or that the
   * module cannot tell. The header is not validated.
   */
  checkBatch(this: void, bytes: Uint8Array, start: number, length: number): boolean
  /**
   * Sends bytes [position, position + length) of a file to a socket, both given as descriptors, as
   * far as possible without blocking. Returns the number of bytes sent, n. Returns -1 - n if the
   * caller must read and write the next byte itself, because it is not in the page cache or the
   * system cannot send it.
   */
  sendFile(this: void, socket: number, file: number, position: number, length: number): number
  /** Selects Reno congestion control for the connections that a listening socket will accept. */
  useReno(this: void, listener: number): void
}

export const SEEN = {
  leastTimestampDelta: 0,
  greatestTimestampDelta: 1,
  /** The number of records without a key. */
  nullKeys: 2,
} as const

const NO_ACCELERATOR: Accelerator = {
  isNative: false,
  seen: new Float64Array(3),
  checkBatch: () => false,
  sendFile: () => -1,
  useReno: () => undefined,
}

let found: Accelerator | undefined

/** Returns the accelerator of this process. The first call loads it. */
export function accelerator(): Accelerator {
  return (found ??= load())
}

function load(): Accelerator {
  if (/^(0|false|no|off)$/i.test(process.env['SAMSA_NATIVE'] ?? '')) return NO_ACCELERATOR
  try {
    // Resolved through package.json, because the source and the two bundles are at different
    // depths.
    const name = `#native/${process.platform}-${process.arch}`
    const module = createRequire(import.meta.url)(name) as Omit<Accelerator, 'isNative'>
    // The module is empty on a processor without CRC-32C, and incomplete if its build is outdated.
    if (typeof module.useReno !== 'function') return NO_ACCELERATOR
    const { seen, checkBatch, sendFile, useReno } = module
    return { isNative: true, seen, checkBatch, sendFile, useReno }
  } catch {
    return NO_ACCELERATOR
  }
}
