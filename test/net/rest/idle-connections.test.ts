import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { callRest } from '../../../src/net/rest/call.ts'
import { IdleConnections } from '../../../src/net/rest/idle-connections.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'

async function served(headers = {}) {
  const sockets = []
  const server = createServer(({ url }, response) => response.writeHead(200, headers).end(url))
  server.on('connection', (socket) => sockets.push(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const clock = new VirtualClock()
  const idle = new IdleConnections(clock)
  const call = { to: { host: '127.0.0.1', port: server.address().port }, method: 'GET', idle }
  const get = async (target) =>
    (await callRest({ network: tcpNetwork(), clock }, { ...call, target, timeoutMs: 1000 })).body
  return { sockets, clock, get }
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
