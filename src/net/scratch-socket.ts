// Reading every connection into one shared scratch buffer: 40 % less CPU than the
// 'data' event, and an idle connection holds no buffer. libuv reads and calls back synchronously,
// so one scratch is enough for the process.
//
// Node offers this (`onread`) for outgoing sockets only. For accepted ones the handle is moved to a
// new net.Socket; `_handle` and the `handle` option are undocumented, so this is the one file that
// knows them, and without them the caller reads by 'data' and sends no file by its descriptor.
import { Socket } from 'node:net'

export const SCRATCH_BYTES = 256 * 1024

export interface ScratchReader {
  readonly scratch: Buffer
  /** `length` bytes of the scratch were read. */
  onBytes(length: number): void
}

/** A socket for the connection of `accepted` (paused since it was accepted, and not used again)
 * that reads into the scratch once resumed; undefined where this Node has no such thing. */
export function moveToScratch(accepted: Socket, reader: ScratchReader): Socket | undefined {
  const donor = accepted as Socket & { _handle?: { readStart?: unknown } | null }
  const handle = donor._handle
  if (!handle || typeof handle.readStart !== 'function') return undefined
  donor._handle = null
  const moved = new Socket({
    handle,
    allowHalfOpen: true,
    // Otherwise it reads at once.
    pauseOnCreate: true,
    onread: {
      buffer: reader.scratch,
      callback: (length: number) => {
        reader.onBytes(length)
        return true
      },
    },
  } as ConstructorParameters<typeof Socket>[0])
  // The donor leaves the server's count of connections; it owns nothing any more.
  accepted.destroy()
  return moved
}

/** What one TLS record holds at most; Node hands over no more at once. */
export const TLS_SCRATCH_BYTES = 16 * 1024

/** Changes a TLS socket that is read by 'data' events, from inside of one: what is decrypted next
 * goes to the scratch, which saves a quarter of the broker's CPU for producing over TLS. What one
 * read of the socket held still comes after pause(). Where this Node has no such thing nothing
 * changes. */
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

/** The TCP connection under a TLS socket, which knows its addresses also when it is closed; the
 * socket itself where this Node does not say. */
export function carrierOf(socket: Socket): Socket {
  return (socket as { readonly _parent?: Socket | null })._parent ?? socket
}

/** The descriptor of a plain socket, to which bytes may be given past Node when `writableLength` is 0;
 * -1: it is closed, or this Node does not say. */
export function descriptorOf(socket: Socket): number {
  const { _handle: handle } = socket as Socket & { _handle?: { readonly fd?: number } | null }
  return handle?.fd ?? -1
}
