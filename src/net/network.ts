// The `Network` interface, which is injected like `FileSystem`, `Clock` and `Random`.
// `tcp-network.ts` implements it with node:net. `memory-network.ts` carries the same bytes inside
// the process, for in-process clients, tests and simulation.
import type { Clock } from '../../base/clock.ts'
import type { Part, Region } from '../../protocol/wire/part.ts'
import type { ClientTls } from './tls-network.ts'
import type { Principal } from './session.ts'
import type { ServerTls, TlsListening } from './tls-server.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

/**
 * A file region that a socket can send. It is read piece by piece as the peer receives it, so a
 * slow reader never causes the whole region to be held in memory.
 */
export interface ReadableRegion extends Region {
  /**
   * Reads bytes [from, from + length) of the region into `buffer[offset..]`. Throws if it cannot
   * read all of them, and the connection is then closed.
   */
  readInto(buffer: Uint8Array, offset: number, from: number, length: number): void
  /**
   * The descriptor of a file whose bytes [position, position + byteLength) can be sent with
   * zero-copy, or -1 if they must be read first. Use it at once, because the file may be closed
   * between two uses.
   */
  readonly descriptor: number
  readonly position: number
  /**
   * True if reading may block on a device. The socket may then use readLater instead of readInto.
   */
  readonly mayWait: boolean
  /**
   * Like readInto, but reads asynchronously into the start of `buffer`. `done` is called once,
   * never synchronously. The buffer and the region must stay valid until then.
   */
  readLater(
    buffer: Uint8Array,
    from: number,
    length: number,
    done: (error: Error | null) => void,
  ): void
}

/** The callbacks of a socket's owner. They are called synchronously, and never after `closed`. */
export interface SocketEvents {
  /** `chunk` is valid only during the call. Copy any bytes that are needed later. */
  bytes(chunk: Buffer): void
  /**
   * Called when all data from send() has been passed to the operating system, if some of it had to
   * be queued.
   */
  drained(): void
  /**
   * Called when the peer has stopped sending, although it may still read. Without this callback,
   * the socket ends too.
   */
  ended?(): void
  closed(error: Error | null): void
}

export interface Socket {
  /** Unique only within the socket's network. Use `Connection.id` to identify a client. */
  readonly id: number
  /** The peer's certificate in DER. It is available after the TLS handshake. */
  readonly peerCertificate?: Uint8Array
  /**
   * Present on sockets of a TLS listener, which are handed over before their handshake. `run` is
   * called after a successful handshake and before the first bytes. A paused socket does not start
   * a handshake.
   */
  whenSecured?(run: () => void): void
  /**
   * The peer's principal, if the network already knows it. The peer then does not need to
   * authenticate.
   */
  readonly principal?: Principal
  readonly local: Address
  readonly remote: Address
  /** The number of bytes that send() has accepted but not yet passed to the operating system. */
  readonly unsent: number
  /**
   * Sends the parts in order. They must stay valid until `sent` is called, which happens exactly
   * once, even on failure.
   */
  send(parts: readonly Part[], sent?: () => void): void
  /**
   * Stops delivering bytes until resume(). The close of a peer that has sent nothing is still
   * reported.
   */
  pause(): void
  resume(): void
  /** Sends the queued data, then closes the socket. */
  end(): void
  /** Closes the socket immediately. */
  destroy(): void
}

export interface Listening {
  readonly address: Address
  /** Replaces the TLS settings for new connections. */
  renew?(tls: ServerTls): void
  /** Stops accepting connections. Existing sockets stay open. */
  close(): Promise<void>
  /** Allows the process to exit while the port is open. */
  unref(): void
}

/**
 * Abandons a connection attempt, which could otherwise keep the process alive for minutes. It has
 * no effect on a socket that was already handed over.
 */
export type CancelConnect = () => void

export interface Network {
  /** This machine's host name. It is absent if the network has only one machine. */
  readonly hostName?: string
  /**
   * Calls back with all addresses of a name, or with none if the lookup fails. The callback is
   * never synchronous. The method is absent if the network has no host names.
   */
  resolve?(name: string, found: (addresses: readonly string[]) => void): void
  /**
   * Listens on an address. `accept` returns the event receiver for a new socket, or undefined to
   * reject it. The socket starts delivering bytes unless `accept` pauses it. The promise rejects
   * with an error that has Node's `code`, such as EADDRINUSE.
   */
  listen(
    address: Address,
    accept: (socket: Socket) => SocketEvents | undefined,
    tls?: TlsListening,
  ): Promise<Listening>
  /**
   * Calls `connected` with the socket or an error, never synchronously. No callback in `events` is
   * called before that. Returns nothing if a pending attempt cannot keep the process alive. A
   * network that wraps another must pass the result on.
   */
  connect(
    address: Address,
    events: SocketEvents,
    connected: (result: Socket | Error) => void,
    tls?: ClientTls,
  ): CancelConnect | void
}

/** The means for HTTP requests, with the environment variables that configure their TLS. */
export interface WebAccess {
  readonly network: Network
  readonly clock: Clock
  readonly environment: Readonly<Record<string, string | undefined>>
}
