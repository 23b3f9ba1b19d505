// Tests behavior that is specific to real loopback sockets, and a listener end to end.
import { createHash } from 'node:crypto'
import { connect } from 'node:net'
import { describe, expect, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { Deadlines } from '../../base/deadlines.ts'
import type { Part } from '../../protocol/wire/part.ts'
import { BufferPool } from '../../src/net/buffer-pool.ts'
import { FlushQueue } from '../../src/net/flush-queue.ts'
import { Heartbeats } from '../../src/net/heartbeats.ts'
import { ConnectionLimiter } from '../../src/net/connection-limiter.ts'
import { Listener } from '../../src/net/listener.ts'
import type { Socket } from '../../src/net/network.ts'
import { PeerLog } from '../../src/net/peer-log.ts'
import { ReceiveBudget } from '../../src/net/receive-budget.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { FakeRegion } from './fake-region.ts'
import { request } from './kit.ts'
import { counter } from '../support/counter.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleSize } from '../support/sample.ts'

const LOOPBACK = { host: '127.0.0.1', port: 0 }

/** Returns a non-repeating byte pattern, so that a misplaced chunk is detected. */
function pattern(length: number): Buffer {
  const bytes = Buffer.alloc(length)
  const words = new Uint32Array(bytes.buffer, bytes.byteOffset, length >> 2)
  for (let i = 0; i < words.length; i++) words[i] = Math.imul(4 * i, 2_654_435_761)
  return bytes
}

function hash(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex')
}

describe.each(['scratch', 'data'] as const)('a TCP listener in %s read mode', (reading) => {
  async function serve(park: (respond: () => void) => void) {
    const clock = systemClock()
    const deadlines = new Deadlines(clock)
    const budget = new ReceiveBudget(clock, deadlines, { maxBytes: 1e9, patienceMs: 1000 })
    const flushQueue: FlushQueue = new FlushQueue(() => clock.endOfTurn(() => flushQueue.flush()))
    const listener = await Listener.bind({
      name: 'PLAINTEXT',
      address: LOOPBACK,
      network: tcpNetwork({ reading }),
      count: new ConnectionLimiter(() => ({
        total: 10,
        defaultPerHost: 10,
        exceptions: new Map(),
      })),
      context: {
        clock,
        deadlines,
        pool: new BufferPool(),
        flushQueue,
        budget,
        log: new PeerLog(clock, () => undefined),
        heartbeats: new Heartbeats(),
        nextConnectionId: counter(),
        limits: {
          maxFrameBytes: 1e8,
          maxQueuedBytes: 1e6,
          maxUnsentBytes: 1e6,
          maxPendingRequests: 10,
          maxIdleMs: 600_000,
        },
        onRequest: (slot, frame, start, end) => {
          const response = Buffer.from(frame.subarray(start - 4, end))
          const isParked = response.includes('park')
          if (isParked) park(() => slot.fill([response]))
          else slot.fill([response])
          return isParked ? 'pending' : 'responded'
        },
      },
    })
    listener.open()
    return { listener, budget }
  }

  test('leaves megabytes after a parked request in the kernel, then responds in order', async () => {
    let respond: () => void = () => undefined
    const parked = new Promise<void>((resolve) => {
      respond = resolve
    })
    let release: () => void = () => undefined
    const { listener, budget } = await serve((fill) => {
      release = fill
      respond()
    })
    const client = connect(listener.address().port, '127.0.0.1')
    const sent = [request(1, 'park')]
    for (let i = 0; i < sampleSize(300, 60); i++)
      sent.push(request(3, `${i} `.padEnd(i % 3 === 0 ? 300_000 : 50)))
    client.write(Buffer.concat(sent))
    await parked
    for (let i = 0; i < 100; i++) await new Promise((resolve) => setImmediate(resolve))
    expect(budget.bytes()).toBeLessThan(2_000_000)
    release()
    const received: Buffer[] = []
    let left = sent.reduce((sum, frame) => sum + frame.length, 0)
    for await (const chunk of client) {
      received.push(chunk as Buffer)
      left -= (chunk as Buffer).length
      if (left <= 0) break
    }
    expect(hash(Buffer.concat(received))).toBe(hash(Buffer.concat(sent)))
    expect(budget.bytes()).toBe(0)
    await listener.close()
  })

  test('sends all responses to a half-closed peer before closing', async () => {
    const { listener } = await serve((fill) => setImmediate(() => setImmediate(fill)))
    const client = connect({
      port: listener.address().port,
      host: '127.0.0.1',
      allowHalfOpen: true,
    })
    const sent = [request(1, 'park'), request(3, 'behind')]
    client.end(Buffer.concat(sent))
    const received: Buffer[] = []
    for await (const chunk of client) received.push(chunk as Buffer)
    expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true)
    await listener.close()
  })

  test('closing the listener closes its connections and frees the port', async () => {
    const { listener } = await serve(() => undefined)
    const client = connect(listener.address().port, '127.0.0.1')
    client.write(request(3, 'one'))
    await new Promise((resolve) => client.once('data', resolve))
    const ended = new Promise((resolve) => client.once('close', resolve))
    await listener.close()
    await ended
    const again = await tcpNetwork({ reading }).listen(listener.address(), () => undefined)
    await again.close()
  })
})

fullTest.each([
  ['at once', false],
  ['in the background', true],
])(
  'sends buffers and regions read %s in order, without reading far ahead of a slow reader',
  async (_, mayWait) => {
    const content = pattern(20_000_000)
    const region = new FakeRegion(Buffer.from(content), { mayWait })
    const large = pattern(100_000)
    const parts: Part[] = []
    for (let i = 0; i < 100; i++) parts.push(Buffer.from(`small ${i};`))
    parts.push(large, Buffer.from('|'), region, Buffer.from('end'))
    const expected = Buffer.concat(
      parts.map((part) => (part instanceof Uint8Array ? part : content)),
    )
    const network = tcpNetwork()
    let sentCalls = 0
    let server: Socket | null = null
    const listening = await network.listen(LOOPBACK, (socket) => {
      server = socket
      socket.send(parts, () => sentCalls++)
      socket.send([Buffer.from('second reply')], () => sentCalls++)
      return { bytes: () => undefined, drained: () => undefined, closed: () => undefined }
    })
    const client = connect(listening.address.port, '127.0.0.1')
    await new Promise((resolve) => client.once('readable', resolve))
    for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve))
    expect(region.readsAhead).toBeLessThan(15_000_000)
    expect(server!.unsent).toBeGreaterThan(1_000_000)
    expect(sentCalls).toBe(0)
    const chunks: Buffer[] = []
    let length = 0
    for await (const chunk of client) {
      chunks.push(chunk as Buffer)
      length += (chunk as Buffer).length
      if (length === expected.length + 12) break
    }
    expect(hash(Buffer.concat(chunks))).toBe(
      hash(Buffer.concat([expected, Buffer.from('second reply')])),
    )
    expect(server!.unsent).toBe(0)
    expect(sentCalls).toBe(2)
    await listening.close()
  },
)

test('sends the head of a response together with the first chunk of its file region', async () => {
  const region = new FakeRegion(pattern(300_000), { mayWait: true })
  region.holds = true
  const parts: Part[] = [Buffer.from('head,'), Buffer.from('records:'), region]
  const listening = await tcpNetwork().listen(LOOPBACK, (socket) => {
    socket.send(parts)
    return { bytes: () => undefined, drained: () => undefined, closed: () => undefined }
  })
  const client = connect(listening.address.port, '127.0.0.1')
  const chunks: Buffer[] = []
  client.on('data', (chunk: Buffer) => chunks.push(chunk))
  while (region.held.length === 0) await new Promise((resolve) => setImmediate(resolve))
  for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve))
  expect(chunks).toEqual([])
  region.holds = false
  region.held[0]!()
  while (Buffer.concat(chunks).length < 300_013) {
    await new Promise((resolve) => setImmediate(resolve))
  }
  expect(chunks[0]!.length).toBeGreaterThan(13)
  const expected = Buffer.concat([Buffer.from('head,records:'), pattern(300_000)])
  expect(hash(Buffer.concat(chunks))).toBe(hash(expected))
  client.destroy()
  await listening.close()
})

fullTest('reads file chunks synchronously while reads are fast, until one is slow', async () => {
  const PIECE = 256 * 1024
  const clock = new VirtualClock()
  const region = (pieces: number): FakeRegion =>
    new FakeRegion(pattern(pieces * PIECE), { mayWait: true })
  // A background read of a region without a descriptor covers four pieces.
  const regions = [region(32), region(4), region(10), region(1)]
  const [unknown, quick, slow, behind] = regions
  const slowRead = slow!.readInto.bind(slow)
  slow!.readInto = (buffer, offset, from, length) => {
    slowRead(buffer, offset, from, length)
    if (from === PIECE) clock.advance(3)
  }
  // Reads take virtual time, and the regions need several turns of the real event loop.
  const turning = systemClock({ now: Date.now, monotonic: () => clock.monotonic(), setImmediate })
  const listening = await tcpNetwork({ clock: turning }).listen(LOOPBACK, (socket) => {
    for (const each of regions) socket.send([Buffer.from('head'), each])
    return { bytes: () => undefined, drained: () => undefined, closed: () => undefined }
  })
  const client = connect(listening.address.port, '127.0.0.1')
  const expected = Buffer.concat(
    regions.flatMap(({ byteLength }) => [Buffer.from('head'), pattern(byteLength)]),
  )
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of client) {
    chunks.push(chunk as Buffer)
    length += (chunk as Buffer).length
    if (length === expected.length) break
  }
  expect(hash(Buffer.concat(chunks))).toBe(hash(expected))
  expect([unknown!.later, unknown!.now]).toEqual([8, 0])
  expect([quick!.later, quick!.now]).toEqual([0, 4])
  expect([slow!.later, slow!.now]).toEqual([2, 2])
  expect([behind!.later, behind!.now]).toEqual([1, 0])
  await listening.close()
})

test('does not release a file region while a read of it is in flight', async () => {
  const region = new FakeRegion(pattern(1_000_000), { mayWait: true })
  region.holds = true
  let sentCalls = 0
  let server: Socket | null = null
  const told: string[] = []
  const listening = await tcpNetwork().listen(LOOPBACK, (socket) => {
    server = socket
    socket.send([region], () => sentCalls++)
    socket.send([Buffer.from('behind')], () => sentCalls++)
    return { bytes: () => undefined, drained: () => undefined, closed: () => told.push('closed') }
  })
  const client = connect(listening.address.port, '127.0.0.1')
  while (region.held.length === 0) await new Promise((resolve) => setImmediate(resolve))
  server!.destroy()
  while (told.length === 0) await new Promise((resolve) => setImmediate(resolve))
  expect(sentCalls).toBe(0)
  region.held[0]!()
  expect(sentCalls).toBe(2)
  expect(region.held).toHaveLength(1)
  client.destroy()
  await listening.close()
})

test('localhost listens on both IPv4 and IPv6 if they are available', async () => {
  const network = tcpNetwork()
  const hosts: string[] = []
  const listening = await network.listen({ host: 'localhost', port: 0 }, (socket) => {
    hosts.push(socket.remote.host)
    return undefined
  })
  for (const host of ['127.0.0.1', '::1']) {
    await new Promise((resolve) => {
      const client = connect(listening.address.port, host)
      client.on('error', resolve)
      client.on('close', resolve)
      client.resume()
    })
  }
  expect(hosts[0]).toBe('127.0.0.1')
  await listening.close()
})

test('does not read from an outgoing connection while it is paused', async () => {
  const network = tcpNetwork()
  const text = Buffer.alloc(4_000_000, 'x')
  const quiet = { bytes: () => undefined, drained: () => undefined, closed: () => undefined }
  let accepted: (socket: Socket) => void = () => undefined
  const served = new Promise<Socket>((resolve) => {
    accepted = resolve
  })
  const listening = await network.listen({ host: '127.0.0.1', port: 0 }, (socket) => {
    accepted(socket)
    return quiet
  })
  let received = 0
  let whole: () => void = () => undefined
  const all = new Promise<void>((resolve) => {
    whole = resolve
  })
  const bytes = (chunk: Buffer): void => {
    received += chunk.length
    if (received === text.length) whole()
  }
  const socket = await new Promise<Socket>((resolve, reject) => {
    network.connect(listening.address, { ...quiet, bytes }, (result) => {
      if (result instanceof Error) reject(result)
      else {
        result.pause()
        resolve(result)
      }
    })
  })
  const other = await served
  other.send([text])
  for (let turns = 0; turns < 200; turns++) await new Promise((resolve) => setImmediate(resolve))
  expect(received).toBe(0)
  socket.resume()
  await all
  socket.destroy()
  await listening.close()
})
