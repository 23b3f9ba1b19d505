// Tests max.connections: which connections are queued, which get a slot, and which are closed.
import { expect, test } from 'vitest'
import { ConnectionLimiter } from '../../src/net/connection-limiter.ts'
import { buildResponse, request, World } from './kit.ts'

async function start(places) {
  const respond = (slot, frame, begin, end) => {
    slot.fill([buildResponse(frame.toString('latin1', begin + 2, end))])
    return 'responded' as const
  }
  const world = await World.start({ places }, respond)
  const sendRequest = (peer, text) => peer.send(request(3, text))
  const leave = (peer) => {
    peer.socket.destroy()
    world.clock.settle()
  }
  return { world, sendRequest, leave }
}

test('serves queued clients in arrival order as other connections close', async () => {
  const { world, sendRequest, leave } = await start({ total: 1, maxWaiting: 2 })
  const [first, second, third] = [world.connect(), world.connect(), world.connect()]
  for (const peer of [first, second, third]) sendRequest(peer, 'hello')
  expect([first, second, third].map((peer) => peer.responses())).toEqual([['hello'], [], []])
  leave(first)
  expect([second, third].map((peer) => peer.responses())).toEqual([['hello'], []])
  sendRequest(second, 'again')
  leave(second)
  expect(third.responses()).toEqual(['hello'])
  expect(world.lines).toEqual([])
})

test('rejects connections when the queue is full', async () => {
  const { world, leave } = await start({ total: 1, maxWaiting: 1 })
  const [first, second] = [world.connect(), world.connect()]
  expect(world.connect().failure).not.toBeNull()
  expect(world.lines.join()).toContain('limit of 1 connections (max.connections)')
  // A client that disconnected while queued still gets its turn, and frees the slot immediately.
  second.socket!.destroy()
  leave(first)
  const later = world.connect()
  later.send(request(3, 'hello'))
  expect(later.responses()).toEqual(['hello'])
})

test('closes the longest-idle client to make room for an inter-node connection', async () => {
  const { world, sendRequest } = await start({ total: 2, maxWaiting: 1 })
  const nodes = await world.listen('NODES')
  nodes.open()
  const [silent, busy] = [world.connect(), world.connect()]
  world.clock.advance(1000)
  sendRequest(busy, 'hello')
  const node = world.connect(nodes)
  sendRequest(node, 'vote')
  expect(node.responses()).toEqual(['vote'])
  expect([silent.sawEnd, busy.sawEnd, node.sawEnd]).toEqual([true, false, false])
  expect(world.lines.join()).toContain('limit of 2 connections (max.connections)')
})

test('closing a listener closes its queued connections', async () => {
  const { world } = await start({ total: 1, maxWaiting: 1 })
  const [served, waiting] = [world.connect(), world.connect()]
  const closed = world.listener!.close()
  world.clock.settle()
  served.socket!.end()
  world.clock.advance(10_000)
  await closed
  expect(waiting.sawEnd).toBe(true)
})

test('reserves 16 file descriptors for inter-node connections', () => {
  const limits = { total: Infinity, defaultPerHost: Infinity, exceptions: new Map() }
  const count = new ConnectionLimiter(
    () => ({ ...limits, internalListeners: new Set(['NODES']) }),
    3,
  )
  const entered = (listener) =>
    Array.from({ length: 30 }, () => count.acquireSlot('host', listener)).filter(
      (denial) => !denial,
    )
  expect([entered('CLIENTS').length, entered('NODES').length]).toEqual([3, 16])
  // A freed reserve slot is not available to clients.
  count.releaseSlot('host', 'NODES')
  expect([entered('CLIENTS').length, entered('NODES').length]).toEqual([0, 1])
})
