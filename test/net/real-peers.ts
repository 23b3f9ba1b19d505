// Peers on real sockets of this machine that behave as health checks and broken clients do.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { expect, onTestFinished } from 'vitest'

/** The header of a TLS record that announces a hello, and the first bytes of it. */
export const HALF_A_HELLO = Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3])

/** It keeps its side open when the other one ends, and is closed after the test. */
export async function peerAt(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  onTestFinished(() => void socket.destroy())
  await once(socket, 'connect')
  return socket.on('error', () => undefined).resume()
}

/** The server has closed the connection. */
export function isLetGo(peer: Socket): boolean {
  return peer.readableEnded || peer.destroyed
}

/** Lets the event loop run until the condition holds; `step` is called in each turn. */
export async function eventually(condition: () => boolean, step = (): void => undefined) {
  for (let turn = 0; turn < 200_000 && !condition(); turn++) {
    await new Promise((resolve) => setImmediate(resolve))
    step()
  }
  expect(condition()).toBe(true)
}
