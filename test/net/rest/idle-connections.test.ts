import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { callRest } from '../../../src/net/rest/call.ts'
import { IdleConnections } from '../../../src/net/rest/idle-connections.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'

async function served(headers = {}) {
  const sockets = []
  const server = createServer(({ url }, response) => response.writeHead(200, headers).end(url))
  server.on('connection', (socket) => sockets.push(socket)).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  return { sockets, ...(await clientOf(server)) }
}

async function clientOf(server) {
  await once(server, 'listening')
  const clock = new VirtualClock()
  const idle = new IdleConnections(clock)
  const call = { to: { host: '127.0.0.1', port: server.address().port }, method: 'GET', idle }
  const get = async (target) =>
    (await callRest({ network: tcpNetwork(), clock }, { ...call, target, timeoutMs: 1000 })).body
  return { clock, get }
}

test('consecutive requests share a connection, which closes when they pause', async () => {
  const { sockets, clock, get } = await served()
  for (let i = 0; i < 20; i++) expect(await get(`/${i}`)).toBe(`/${i}`)
  expect(sockets).toHaveLength(1)
  clock.advance(10)
  await once(sockets[0], 'close')
  expect(await Promise.all([get('/a'), get('/b')])).toEqual(['/a', '/b'])
  expect(sockets).toHaveLength(3)
})

test('does not reuse a connection that the server is closing', async () => {
  const { sockets, get } = await served({ connection: 'close' })
  expect([await get('/a'), await get('/b')]).toEqual(['/a', '/b'])
  expect(sockets).toHaveLength(2)
})

/** Responds to the first request of each connection, and passes the next one to `onSecond`. */
async function servedOnce(onSecond) {
  const sockets = []
  const server = createTcpServer((socket) => {
    sockets.push(socket)
    socket.once('data', () => {
      socket.once('data', () => onSecond(socket))
      socket.write('HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok')
    })
  })
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return { sockets, ...(await clientOf(server.listen(0, '127.0.0.1'))) }
}

test.each(['end', 'resetAndDestroy'])(
  'repeats a request on a new connection if the server closes the old one with %s',
  async (close) => {
    const { sockets, get } = await servedOnce((socket) => socket[close]())
    expect([await get('/a'), await get('/b'), await get('/c')]).toEqual(['ok', 'ok', 'ok'])
    expect(sockets).toHaveLength(3)
  },
)

test('does not repeat a request whose response has begun', async () => {
  const { get } = await servedOnce((socket) => socket.end('HTTP/1.1 200 OK\r\n'))
  await get('/a')
  await expect(get('/b')).rejects.toThrow('socket hang up')
})

test('does not repeat a request that has timed out', async () => {
  const { clock, get } = await servedOnce(() => clock.advance(1000))
  await get('/a')
  await expect(get('/b')).rejects.toThrow('no response within 1000 ms')
})
