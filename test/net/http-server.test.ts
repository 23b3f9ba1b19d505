// Tests HTTP connections that never finish a request. The sockets are handed to the server, as they
// are to a broker's console, so none of Node's own limits apply. Uses real sockets and virtual
// time.
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { httpServer } from '../../src/net/http-server.ts'
import { eventually, isLetGo, peerAt } from './real-peers.ts'

const GET = 'GET / HTTP/1.1\r\nHost: localhost\r\n\r\n'
const POST = 'POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n'
const STREAM = GET.replace('/', '/stream')

async function start(options = {}) {
  const clock = new VirtualClock()
  const server = httpServer({ clock, ...options }, (request, response) => {
    if (request.url === '/stream') response.write('first')
    else request.resume().on('end', () => response.end('done'))
  })
  const served: Socket[] = []
  const door = createServer((socket) => {
    served.push(socket)
    server.emit('connection', socket)
  }).listen(0, '127.0.0.1')
  await once(door, 'listening')
  onTestFinished(() => void door.close())
  /** Returns a client socket and the server's end of the connection. */
  const connect = async (first = '') => {
    const index = served.length
    const peer = await peerAt((door.address() as { port: number }).port)
    await eventually(() => served.length > index)
    const socket = served[index]!
    const send = async (text) => {
      peer.write(text)
      await eventually(() => socket.destroyed || socket.bytesRead === peer.bytesWritten)
      // Three ticks are enough for a response to be sent.
      for (let turn = 0; turn < 3; turn++) await new Promise((resolve) => setImmediate(resolve))
    }
    await send(first)
    return { peer, socket, send }
  }
  return { clock, connect }
}

test.each([
  ['nothing', ''],
  ['half a head', 'GET / HT'],
  ['half a body', `${POST}abc`],
  ['a request and half a head', `${GET}GET / HT`],
])('closes a client that sends %s after 30 seconds', async (_what, text) => {
  const { clock, connect } = await start()
  const { peer, socket } = await connect(text)
  clock.advance(29_999)
  expect(socket.destroyed).toBe(false)
  clock.advance(2)
  expect(socket.destroyed).toBe(true)
  await eventually(() => isLetGo(peer))
})

test.each([
  ['head', 'GET /', 2],
  ['body', POST, 15],
])('times out a %s that trickles in', async (_what, text, expected) => {
  const { clock, connect } = await start()
  const { socket, send } = await connect(text)
  let drops = 0
  for (; !socket.destroyed && drops < 100; drops++) {
    await send('x')
    clock.advance(20_000)
  }
  expect(drops).toBe(expected)
})

test('does not time out a long response or an idle keep-alive connection', async () => {
  const { clock, connect } = await start({ keepsIdle: true })
  const clients = [await connect(STREAM), await connect(GET), await connect()]
  clock.advance(3_600_000)
  expect(clients.map(({ socket }) => socket.destroyed)).toEqual([false, false, true])
})

test('at the limit, closes the oldest connection without a request, or else the new one', async () => {
  const { connect } = await start({ maxConnections: 2 })
  const clients = [await connect(STREAM), await connect(), await connect(STREAM), await connect()]
  expect(clients.map(({ socket }) => socket.destroyed)).toEqual([false, true, false, true])
})
