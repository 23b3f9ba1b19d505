// Reads all connections into one shared scratch buffer. This takes 40 % less CPU than the 'data'
// event, and an idle connection holds no buffer. libuv reads and calls back synchronously, so one
// buffer is enough for the process.
//
// Node offers this (`onread`) only for outgoing sockets. For an accepted socket, the handle is
// moved to a new net.Socket. `_handle` and the `handle` option are undocumented, so only this file
// uses them. If they are unavailable, the caller falls back to 'data' events and does not use
// zero-copy sends.
import { type Server, Socket } from 'node:net'

export const SCRATCH_BYTES = 256 * 1024

export interface ScratchReader {
  readonly scratch: Buffer
  /** Called when `length` bytes have been read into the scratch buffer. */
  onBytes(length: number): void
}

/**
 * Moves the connection to a new socket that reads into the scratch buffer once it is resumed.
 * `accepted` must have been paused since it was accepted, and must not be used again. Returns
 * undefined if this version of Node does not support it.
 */
export function moveToScratch(accepted: Socket, reader: ScratchReader): Socket | undefined {
  const donor = accepted as Socket & { _handle?: { readStart?: unknown } | null }
  const handle = donor._handle
  if (!handle || typeof handle.readStart !== 'function') return undefined
  donor._handle = null
  const moved = new Socket({
    handle,
    allowHalfOpen: true,
    // Without this option, the socket would start reading immediately.
    pauseOnCreate: true,
    onread: {
      buffer: reader.scratch,
      callback: (length: number) => {
        reader.onBytes(length)
        return true
      },
    },
  } as unknown as ConstructorParameters<typeof Socket>[0])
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
