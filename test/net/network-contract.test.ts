// The contract of Network, run against each implementation: memory, TCP with both read modes, and
// TLS.
import { beforeEach, describe, expect, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { memoryNetwork } from '../../src/net/memory-network.ts'
import type { Listening, Network, Socket, SocketEvents } from '../../src/net/network.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import { FakeRegion } from './fake-region.ts'
import { stepUntil, tick } from '../support/until.ts'
import { fullTest } from '../support/full-test.ts'

interface World {
  readonly network: Network
  /** Runs the event loop until `condition` holds. Fails if it never does. */
  until(condition: () => boolean): Promise<void>
  /** Runs the event loop for this many ticks. */
  pass(turns: number): Promise<void>
}

function memoryWorld(): World {
  const clock = new VirtualClock()
  return {
    network: memoryNetwork(clock, { windowBytes: 50_000, chunkBytes: 7000 }),
    async pass(turns) {
      for (let turn = 0; turn < turns; turn++) clock.runTick()
      await Promise.resolve()
    },
    until: (condition) =>
      stepUntil(condition, 100_000, () => Promise.resolve().then(() => clock.runTick())),
  }
}

function tcpWorld(reading: 'scratch' | 'data'): World {
  return {
    network: tcpNetwork({ reading }),
    async pass(turns) {
      for (let turn = 0; turn < turns; turn++) await tick()
    },
    until: (condition) => stepUntil(condition, 1_000_000),
  }
}

/** The same CA signs the certificates of both ends. */
function tlsWorld(): World {
  const { broker, caCertificate } = ownCertificates(['localhost', '127.0.0.1'], systemClock().now())
  const [key, ...chain] = broker.match(/-----BEGIN[^]+?-----END[^\n]+/g)!
  const server = {
    tls: {
      key: key!,
      chain,
      trusted: [],
      clientCertificate: 'none' as const,
      minVersion: 'TLSv1.2' as const,
      maxVersion: 'TLSv1.3' as const,
      ciphers: [],
    },
    rejected: () => undefined,
  }
  const client = { trusted: [caCertificate], checksHost: true }
  const world = tcpWorld('scratch')
  const { network } = world
  return {
    ...world,
    network: {
      listen: (address, accept) => network.listen(address, accept, server),
      connect: (address, events, connected) => network.connect(address, events, connected, client),
    },
  }
}

/** One side of a connection, with the events that it received. */
class Side implements SocketEvents {
  socket: Socket | null = null
  readonly told: string[] = []
  readonly #chunks: Buffer[] = []
  receivedBytes = 0
  failure: Error | null = null

  bytes(chunk: Buffer): void {
    this.#chunks.push(Buffer.from(chunk))
    this.receivedBytes += chunk.length
  }
  drained(): void {
    this.told.push('drained')
  }
  ended(): void {
    this.told.push('ended')
  }
  closed(error: Error | null): void {
    this.failure = error
    this.told.push('closed')
  }
  received(): Buffer {
    return Buffer.concat(this.#chunks)
  }
  isClosed(): boolean {
    return this.told.includes('closed')
  }
}

function pattern(length: number): Buffer {
  // The pattern repeats after 64 KB.
  const bytes = Buffer.alloc(65_536)
  for (let at = 0; at < bytes.length; at++) bytes[at] = (at * 31 + (at >>> 8)) & 0xff
  return Buffer.alloc(length, bytes)
}

describe.each([
  ['memory', memoryWorld],
  ['tcp by scratch', () => tcpWorld('scratch')],
  ['tcp by data', () => tcpWorld('data')],
  ['tls', tlsWorld],
] as const)('%s', (_name, make) => {
  let world: World
  let listening: Listening
  let client: Side
  let server: Side
  let onAccept: (socket: Socket) => void

  beforeEach(async () => {
    world = make()
    client = new Side()
    server = new Side()
    onAccept = () => undefined
    listening = await world.network.listen({ host: '127.0.0.1', port: 0 }, (socket) => {
      server.socket = socket
      onAccept(socket)
      return server
    })
    return async () => {
      for (const side of [client, server]) side.socket?.destroy()
      await listening.close()
    }
  })

  async function connect(): Promise<void> {
    let isSynchronous = true
    world.network.connect(listening.address, client, (result) => {
      expect(isSynchronous).toBe(false)
      if (result instanceof Error) throw result
      client.socket = result
    })
    isSynchronous = false
    await world.until(() => client.socket !== null && server.socket !== null)
  }

  test('both ends know both addresses', async () => {
    await connect()
    expect(server.socket!.local).toEqual(client.socket!.remote)
    expect(server.socket!.remote).toEqual(client.socket!.local)
    expect(client.socket!.remote.port).toBe(listening.address.port)
  })

  test('all kinds of parts arrive in order, and each send callback runs once', async () => {
    await connect()
    const big = pattern(400_000)
    const sent: number[] = []
    const parts = [Buffer.from('a'), Buffer.alloc(0), Buffer.from('b'), new FakeRegion(big)]
    const waits = new FakeRegion(big, { mayWait: true })
    server.socket!.send([...parts, waits, Buffer.from('c')], () => sent.push(1))
    server.socket!.send([big.subarray(0, 100_000), new FakeRegion(Buffer.alloc(0))], () =>
      sent.push(2),
    )
    server.socket!.send([Buffer.from('end')], () => sent.push(3))
    const letters = [Buffer.from('ab'), big, big, Buffer.from('c'), big.subarray(0, 100_000)]
    const expected = Buffer.concat([...letters, Buffer.from('end')])
    await world.until(() => client.receivedBytes >= expected.length)
    expect(client.received().equals(expected)).toBe(true)
    await world.until(() => sent.length === 3)
    expect(sent).toEqual([1, 2, 3])
    expect(server.socket!.unsent).toBe(0)
  })

  fullTest('a paused receiver blocks the sender, which drains after resume', async () => {
    await connect()
    server.socket!.pause()
    const bytes = pattern(16_000_000)
    let sent = 0
    client.socket!.send([bytes], () => sent++)
    await world.pass(50)
    expect(client.socket!.unsent).toBeGreaterThan(0)
    expect(sent).toBe(0)
    expect(client.told).toEqual([])
    server.socket!.resume()
    await world.until(() => server.receivedBytes === bytes.length)
    await world.until(() => sent === 1 && client.told.includes('drained'))
    expect(server.received().equals(bytes)).toBe(true)
  })

  test('a socket that is paused on accept delivers nothing until it is resumed', async () => {
    // If a TLS socket were paused before its handshake, the client would never finish connecting.
    onAccept = (socket) =>
      socket.whenSecured === undefined ? socket.pause() : socket.whenSecured(() => socket.pause())
    await connect()
    let sent = 0
    client.socket!.send([Buffer.from('early')], () => sent++)
    await world.until(() => sent === 1)
    await world.pass(50)
    expect(server.receivedBytes).toBe(0)
    server.socket!.resume()
    await world.until(() => server.received().toString() === 'early')
  })

  test('end delivers pending data, lets the peer respond, and closes each side once', async () => {
    await connect()
    client.socket!.send([Buffer.from('question')])
    client.socket!.end()
    let afterEnd = 0
    client.socket!.send([Buffer.from('ignored')], () => afterEnd++)
    expect(afterEnd).toBe(1)
    await world.until(() => server.told.includes('ended'))
    expect(server.received().toString()).toBe('question')
    server.socket!.end()
    await world.until(() => server.isClosed() && client.isClosed())
    expect(server.told.filter((what) => what === 'closed')).toHaveLength(1)
    expect(client.told.filter((what) => what === 'closed')).toHaveLength(1)
    expect(server.failure).toBeNull()
  })

  test('destroy runs pending send callbacks, closes the socket, and the peer notices', async () => {
    await connect()
    client.socket!.pause()
    let sent = 0
    server.socket!.send([pattern(16_000_000)], () => sent++)
    server.socket!.send([Buffer.from('behind')], () => sent++)
    server.socket!.destroy()
    await world.until(() => server.isClosed() && sent === 2)
    client.socket!.resume()
    await world.until(() => client.told.includes('ended') || client.isClosed())
    server.socket!.send([Buffer.from('late')], () => sent++)
    await world.until(() => sent === 3)
    expect(server.told).toEqual(['closed'])
  })

  fullTest('a blocked sender is closed when its peer closes without reading', async () => {
    await connect()
    client.socket!.pause()
    let sent = 0
    server.socket!.send([pattern(16_000_000)], () => sent++)
    await world.pass(20)
    client.socket!.destroy()
    await world.until(() => server.isClosed() && sent === 1)
  })

  test.each([false, true])(
    'an unreadable file region (async: %s) closes the socket with its error',
    async (mayWait) => {
      await connect()
      let sent = 0
      const region = new FakeRegion(pattern(1_000_000), { failsAt: 300_000, mayWait })
      server.socket!.send([region], () => sent++)
      await world.until(() => server.isClosed())
      expect(server.failure!.message).toBe('EIO')
      expect(sent).toBe(1)
      await world.until(() => client.told.includes('ended') || client.isClosed())
    },
  )

  test('fails with EADDRINUSE for a port in use and ECONNREFUSED for a closed port', async () => {
    await expect(world.network.listen(listening.address, () => undefined)).rejects.toMatchObject({
      code: 'EADDRINUSE',
    })
    await listening.close()
    let failure: Socket | Error | null = null
    world.network.connect(listening.address, client, (result) => {
      failure = result
    })
    await world.until(() => failure !== null)
    expect(failure).toMatchObject({ code: 'ECONNREFUSED' })
  })
})
