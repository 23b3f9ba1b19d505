// Node's own sockets, for a library that reads and writes them itself.
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'
import type { Address } from './network.ts'

export type LibrarySocket = Socket

const KEEP_ALIVE_MS = 60_000

/** `connected` is called after the handshake where there is one. */
export function librarySocket(
  { host, port }: Address,
  tls: ConnectionOptions | undefined,
  connected: () => void,
): LibrarySocket {
  const socket = tls
    ? connectTls({ host, port, ...(isIP(host) === 0 && { servername: host }), ...tls }, connected)
    : connect({ host, port }, connected)
  return socket.setKeepAlive(true, KEEP_ALIVE_MS)
}
