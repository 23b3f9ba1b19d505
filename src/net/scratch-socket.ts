// Reads all connections into one shared scratch buffer. This takes 40 % less CPU than the 'data'
// event, and an idle connection holds no buffer. libuv reads and calls back synchronously, so one
// buffer is enough for the process. The rest of a large frame can be read into its own buffer.
//
// Node offers this (`onread`) only for outgoing sockets. For an accepted socket, the handle is
// moved to a new net.Socket. `_handle` and the `handle` option are undocumented, so only this file
// uses them. If they are unavailable, the caller falls back to 'data' events and does not use
// zero-copy sends.
import { type Server, Socket } from 'node:net'

export const SCRATCH_BYTES = 256 * 1024
/**
 * The size of the read that follows a large frame. The next frame is probably large too, and the
 * part of it that arrives in the scratch buffer must be copied.
 */
const AFTER_LARGE_FRAME_BYTES = 16 * 1024

export interface ScratchReader {
  readonly scratch: Buffer
  /** Called when `length` bytes have been read into the scratch buffer. */
  onBytes(length: number): void
}

export interface ChunkReceiver {
  receive(chunk: Buffer): void
  /**
   * Returns the buffer for the next read, or undefined to use the scratch buffer. If any
   * `process.nextTick` callback throws right after a read, libuv misses the change and keeps writing
   * to the previous buffer. A process that may survive that must always get undefined.
   */
  lendRoom(): Buffer | undefined
}

/**
 * Moves the connection to a new socket that reads into the scratch buffer once it is resumed.
 * `accepted` must have been paused since it was accepted, and must not be used again. Returns
 * undefined if this version of Node does not support it.
 */
export function moveToScratch(
  accepted: Socket,
  scratch: Buffer,
  receiver: ChunkReceiver,
): Socket | undefined {
  const donor = accepted as Socket & { _handle?: { readStart?: unknown } | null }
  const handle = donor._handle
  if (!handle || typeof handle.readStart !== 'function') return undefined
  donor._handle = null
  let next = scratch
  const moved = new Socket({
    handle,
    allowHalfOpen: true,
    // Without this option, the socket would start reading immediately.
    pauseOnCreate: true,
    onread: {
      // Node asks for the next buffer after each read.
      buffer: () => next,
      callback: (length: number, buffer: Buffer) => {
        receiver.receive(buffer.subarray(0, length))
        const wasLent = buffer.buffer !== scratch.buffer
        next =
          receiver.lendRoom() ?? (wasLent ? scratch.subarray(0, AFTER_LARGE_FRAME_BYTES) : scratch)
        return true
      },
    },
  } as ConstructorParameters<typeof Socket>[0])
  // Destroying the old socket removes it from the server's connection count. It no longer owns the
  // handle.
  accepted.destroy()
  return moved
}

/** The maximum payload of one TLS record. Node never delivers more at once. */
export const TLS_SCRATCH_BYTES = 16 * 1024

/**
 * Switches a TLS socket from 'data' events to the scratch buffer, which saves a quarter of the
 * broker's CPU time for producing over TLS. Call it from within a 'data' event. Data from a read
 * that is in progress is still delivered after pause(). Does nothing if this version of Node does
 * not support it.
 */
export function readTlsIntoScratch(socket: Socket, reader: ScratchReader): void {
  const handle = (socket as { readonly _handle?: TlsHandle | null })._handle
  const symbols = Object.getOwnPropertySymbols(socket)
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  )
  if (buffer === undefined || callback === undefined || !handle?.useUserBuffer) return
  handle.useUserBuffer(reader.scratch)
  const onBytes = (length: number): boolean => {
    reader.onBytes(length)
    return true
  }
  Object.assign(socket, { [buffer]: reader.scratch, [callback]: onBytes })
}

interface TlsHandle {
  useUserBuffer?(buffer: Buffer): void
}

/**
 * Returns the TCP socket under a TLS socket, which still knows its addresses after it has closed.
 * Returns the TLS socket itself if Node does not expose the TCP socket.
 */
export function tcpSocketOf(socket: Socket): Socket {
  return (socket as { readonly _parent?: Socket | null })._parent ?? socket
}

/**
 * Returns the file descriptor of a plaintext socket, or -1 if it is closed or Node does not expose
 * it. The caller may write to the descriptor directly only while `writableLength` is 0.
 */
export function descriptorOf(socket: Socket | Server): number {
  const { _handle: handle } = socket as { _handle?: { readonly fd?: number } | null }
  return handle?.fd ?? -1
}
