// Tests the framing and the limits of the tunnel between Samsa and a relay, on streams in memory.
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { RelayLink } from '../../../src/docker-api/forwarding/relay-link.ts'
import {
  type Frame,
  createFrameCodec,
  multiplexer,
} from '../../../src/docker-api/forwarding/tunnel.ts'

const PIECE = Buffer.alloc(64 * 1024)

/** Returns a socket whose peer never reads. */
function stalled(): Socket {
  const stream = new Duplex({ read: () => undefined, write: () => undefined })
  return Object.assign(stream, { destroySoon: () => stream.destroy() }) as Duplex as Socket
}

test.for([1, 7, 100_000])('decodes frames that arrive in chunks of %i bytes', (size) => {
  const frames: Frame[] = []
  const written: Buffer[] = []
  const { send, receive } = createFrameCodec(
    (bytes) => written.push(bytes),
    (frame) => frames.push(frame),
  )
  const data = Buffer.alloc(70_000, 'records')
  send('data', 5, data)
  send('end', 5)
  const all = Buffer.concat(written)
  for (let at = 0; at < all.length; at += size) receive(all.subarray(at, at + size))
  expect(frames.map(({ type, id }) => type + id)).toEqual(['data5', 'data5', 'end5'])
  expect(Buffer.concat(frames.map(({ payload }) => payload)).equals(data)).toBe(true)
})

test('sends one window for each connection until it is acknowledged', async () => {
  const sent = [0, 0]
  const connections = multiplexer((_, id) => sent[id]++)
  for (const [id, socket] of [stalled(), stalled()].entries()) {
    connections.add(id, socket)
    for (let i = 0; i < 10; i++) socket.push(PIECE)
  }
  await setImmediate()
  connections.handle({ type: 'ack', id: 1, payload: Buffer.from('65536') })
  await setImmediate()
  expect(sent).toEqual([4, 5])
  expect(() => {
    for (let i = 0; i < 10; i++) connections.handle({ type: 'data', id: 0, payload: PIECE })
  }).toThrow('window exceeded')
})

test('limits the connections, and counts each until both ends have closed it', async () => {
  const connections = multiplexer(() => undefined)
  const sockets = Array.from({ length: 512 }, stalled)
  sockets.forEach((socket, id) => connections.add(id, socket))
  sockets[0].destroy()
  await setImmediate()
  expect(connections.canAdd(512)).toBe(false)
  connections.handle({ type: 'close', id: 0, payload: Buffer.alloc(0) })
  expect(connections.canAdd(512)).toBe(true)
})

test.for([
  ['a port that was not exposed', '04000000010000000130', 'invalid connection'],
  ['an oversized frame', '0500000001ffffffff00', 'invalid frame'],
])('closes the tunnel after %s', async ([, frame, reason]) => {
  const stream = stalled()
  const link = new RelayLink(stream, new VirtualClock(), () => undefined)
  for (const byte of Buffer.from(`010000000000000a${frame}`, 'hex')) stream.push(Buffer.of(byte))
  await expect(link.ready()).rejects.toThrow(reason)
  expect(stream.destroyed).toBe(true)
})
