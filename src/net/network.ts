// Seam 2 of 4: connections. Only `tcp-network.ts` touches node:net. `memory-network.ts` carries the
// same frames inside the process (combined broker and controller, unit tests, simulation).
import type { Part, Region } from '../../protocol/wire/part.ts'
import type { ClientTls } from './tls-network.ts'
import type { Principal } from './session.ts'
import type { ServerTls, TlsListening } from './tls-server.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

/** A region that this layer can send: its bytes are read piece by piece, as the receiver takes
 * them, so that a slow reader never makes the whole of it stand in memory. */
export interface ReadableRegion extends Region {
  /** Reads bytes [from, from + length) of the region to `buffer[offset..]`: all of them, or throws;
   * the connection is closed then. */
  readInto(buffer: Uint8Array, offset: number, from: number, length: number): void
  /** A file whose bytes [position, position + byteLength) may go to a socket without being read
   * here; -1 when they have to be. */
  readonly descriptor: number
  readonly position: number
  /** Reading may have to wait for a device: larger regions are then read by readLater. */
  readonly mayWait: boolean
  /** As readInto, to the start of `buffer`; `done` is called once, never synchronously. The buffer
   * is lent and the region must stay valid until then. */
  readLater(
    buffer: Uint8Array,
    from: number,
    length: number,
    done: (error: Error | null) => void,
  ): void
}

/** What the owner of a socket is told. Called synchronously; never after `closed`. */
export interface SocketEvents {
  /** `chunk` is borrowed: valid only during the call, copy what is kept. */
  bytes(chunk: Buffer): void
  /** Everything given to send() has been handed to the system, after some of it had to wait. */
  drained(): void
  /** The peer will send no more (it may still read). Without this callback the socket ends too. */
  ended?(): void
  closed(error: Error | null): void
}

export interface Socket {
  readonly id: number
  /** The certificate that the peer has shown, in DER. Known when the socket is secured. */
  readonly peerCertificate?: Uint8Array
  /** Of a TLS listener, which hands a socket over before its handshake: `run` is called behind the
   * handshake and before the first bytes, or never. A paused socket begins no handshake. */
  whenSecured?(run: () => void): void
  /** Who the peer is where the network knows it: nothing else is asked of it then. */
  readonly principal?: Principal
  readonly local: Address
  readonly remote: Address
  /** Bytes accepted by send() and not yet handed to the system. */
  readonly unsent: number
  /** Sends parts in order; they are borrowed until `sent` is called (once, also on failure). */
  send(parts: readonly Part[], sent?: () => void): void
  /** No bytes are told until resume(). The end of a peer that has sent nothing is told still. */
  pause(): void
  resume(): void
  /** Sends what is queued, then closes. */
  end(): void
  /** Closes at once. */
  destroy(): void
}

export interface Listening {
  readonly address: Address
  /** With TLS: the certificate for connections from now on. */
  renew?(tls: ServerTls): void
  /** Stops accepting; sockets that were accepted live on. */
  close(): Promise<void>
  /** The process may end although this listens. */
  unref(): void
}

export interface Network {
  /** Name of this machine, by which others find it; absent where there is only this one. */
  readonly hostName?: string
  /** Tells all addresses of a name, or none where there is no answer. Never synchronous. Absent
   * where machines have no names. */
  resolve?(name: string, found: (addresses: readonly string[]) => void): void
  /** `accept` returns the events' receiver for the new socket, or undefined to refuse it. It may
   * pause() the socket; otherwise bytes follow. Rejects with Node's own `code`
   * (EADDRINUSE, ...). */
  listen(
    address: Address,
    accept: (socket: Socket) => SocketEvents | undefined,
    tls?: TlsListening,
  ): Promise<Listening>
  /** `connected` is told the socket, or the failure; then events follow. Never synchronous. */
  connect(
    address: Address,
    events: SocketEvents,
    connected: (result: Socket | Error) => void,
    tls?: ClientTls,
  ): void
}
