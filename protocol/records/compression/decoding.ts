// The types and limits that the decoders of all codecs share.

/**
 * Why bytes could not be decompressed, as the name of a Kafka error. 'UNKNOWN_SERVER_ERROR' means
 * that the decoder could not get memory, and says nothing about the bytes.
 */
export type CodecFault =
  | 'MESSAGE_TOO_LARGE'
  | 'CORRUPT_MESSAGE'
  | 'UNSUPPORTED_COMPRESSION_TYPE'
  | 'UNKNOWN_SERVER_ERROR'

/**
 * A running decoder. Each step does a bounded amount of work and yields the next chunk of output,
 * which may be empty and is valid only until the next step. It returns a fault, if any.
 */
export type Decoding = Generator<Uint8Array, CodecFault | undefined, void>

export const NO_BYTES: Uint8Array = Buffer.alloc(0)
/** The amount of output after which a decoder pauses, if its format allows that. */
export const STEP_BYTES = 128 * 1024
/** How many idle buffers or instances of one kind are kept. Each paused decoder needs its own. */
export const MAX_IDLE = 2
