// Tests connections to a listener, with and without TLS, that send nothing, stall in the handshake,
// or disconnect while they are queued. Uses real sockets and virtual time.
import { X509Certificate } from 'node:crypto'
import { connect as connectTls } from 'node:tls'
import { describe, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { ConnectionLimiter } from '../../src/net/connection-limiter.ts'
import { Listener } from '../../src/net/listener.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import { bodies, buildResponse, request, World } from './kit.ts'
import { eventually, HALF_A_HELLO, isLetGo, peerAt } from './real-peers.ts'

const { broker, caCertificate } = ownCertificates(['localhost', '127.0.0.1'], systemClock().now())
const [key, ...chain] = broker.match(/-----BEGIN[^]+?-----END[^\n]+/g)!

async function start(options: Record<string, object | boolean> = {}) {
  const { hasTls = true, isOpen = true, limits = {}, shows = {}, ...more } = options
  const world = new World({}, (slot, frame, begin, end) => {
    slot.fill([buildResponse(frame.toString('latin1', begin + 2, end))])
    return 'responded'
  })
  const count = new ConnectionLimiter(() => ({
    total: 100,
    defaultPerHost: 100,
    exceptions: new Map(),
    ...(limits as object),
  }))
  const tls = {
    key: key!,
    chain,
    trusted: [],
    clientCertificate: 'none' as const,
    minVersion: 'TLSv1.2' as const,
    maxVersion: 'TLSv1.3' as const,
    ciphers: [],
    ...(shows as object),
  }
  const rejected = (host, why) => void world.lines.push(`${host}: ${why}`)
  const listener = await Listener.bind({
    name: 'DOOR',
    address: { host: '127.0.0.1', port: 0 },
    network: tcpNetwork({ clock: world.clock }),
    count,
    context: world.context,
    tls: hasTls ? { tls, rejected } : undefined,
    ...more,
  })
  if (isOpen) listener.open()
  onTestFinished(() => void listener.close())
  const { port } = listener.address()
  const until = (condition) => eventually(condition, () => world.clock.settle())
  /** A well-behaved client that sends one request and then immediately half-closes. */
  const sendRequest = (options = {}) => {
    const requested = { isSecured: false, isClosed: false, responses: [] as string[] }
    const socket = connectTls({ port, host: '127.0.0.1', ca: caCertificate, ...options }, () => {
      requested.isSecured = true
      socket.end(request(3, 'hello'))
    })
    socket.on('data', (bytes: Buffer) => requested.responses.push(...bodies(bytes)))
    socket.on('error', () => undefined).on('close', () => (requested.isClosed = true))
    onTestFinished(() => void socket.destroy())
    return requested
  }
  return { world, count, listener, until, sendRequest, peer: () => peerAt(port) }
}

describe.each([
  ['plain', false],
  ['TLS', true],
])('a health check on a %s listener', (_name, hasTls) => {
  test.each([
    ['is open', true],
    ['is not open yet', false],
  ])('is closed immediately without a log line if the listener %s', async (_when, isOpen) => {
    const { world, count, peer, until } = await start({ hasTls, isOpen })
    const [polite, rude] = [await peer(), await peer()]
    await until(() => count.total() === 2)
    polite.end()
    rude.resetAndDestroy()
    await until(() => isLetGo(polite) && count.total() === 0)
    expect(world.lines.filter((line) => !line.includes('ECONNRESET'))).toEqual([])
  })

  test('does not keep a slot in the connection queue', async () => {
    const { count, peer, until } = await start({ hasTls, limits: { total: 1, maxWaiting: 1 } })
    await peer()
    await until(() => count.total() === 1)
    const check = (await peer()).end()
    await until(() => isLetGo(check))
  })
})

test('immediately closes a client that half-closes during the TLS handshake', async () => {
  const { world, count, peer, until } = await start()
  const client = (await peer()).end(HALF_A_HELLO)
  await until(() => isLetGo(client) && count.total() === 0)
  expect(world.lines).toEqual(['127.0.0.1: the client disconnected during the TLS handshake'])
})

test.each([
  ['GET / HTTP/1.1\r\n\r\n', 'http request'],
  ['PING\r\n', 'unknown protocol'],
  ['\0\0\0\n\0\x12\0\0\0\0\0\x01\0\0', 'wrong version number'],
])('closes and logs a client that sends %j instead of TLS', async (bytes, reason) => {
  const { world, count, peer, until } = await start()
  const client = await peer()
  client.write(bytes)
  await until(() => isLetGo(client) && count.total() === 0)
  expect(world.lines).toEqual([`127.0.0.1: the client is not using TLS (${reason})`])
})

test('the TLS handshake times out after 30 seconds, even if bytes keep trickling in', async () => {
  const { world, count, peer, until } = await start()
  const [silent, dripping] = [await peer(), await peer()]
  await until(() => count.total() === 2)
  for (const byte of HALF_A_HELLO.subarray(0, 10)) {
    await new Promise((resolve) => dripping.write(Buffer.of(byte), resolve))
    world.clock.advance(2999)
  }
  expect(count.total()).toBe(2)
  world.clock.advance(20)
  await until(() => isLetGo(silent) && isLetGo(dripping) && count.total() === 0)
  expect(world.lines.join()).toContain('did not complete the TLS handshake within 30000 ms')
})

test('silent connections count against max.connections.per.ip before any handshake', async () => {
  const { count, peer, until } = await start({ limits: { defaultPerHost: 2 } })
  const peers = await Promise.all(Array.from({ length: 6 }, peer))
  await until(() => peers.filter(isLetGo).length === 4)
  expect(count.total()).toBe(2)
})

test('a queued client starts its handshake when it gets a slot, however late', async () => {
  const { world, count, listener, peer, sendRequest, until } = await start({
    limits: { total: 1, maxWaiting: 1 },
    isOpen: false,
  })
  const first = await peer()
  await until(() => count.total() === 1)
  const second = sendRequest()
  await until(() => count.waiting() === 1)
  world.clock.advance(60_000)
  listener.open()
  expect(second.isSecured).toBe(false)
  first.end()
  await until(() => second.isClosed)
  expect(second.responses).toEqual(['hello'])
})

test('the connection rate limit delays the handshake, and a rejection skips it', async () => {
  const admissions = [{ waitMs: 500 }, { waitMs: 500, rejection: 'too many' }]
  const { world, count, sendRequest, until } = await start({ pace: () => admissions.shift() })
  const slowed = sendRequest()
  await until(() => count.total() === 1)
  const rejected = sendRequest()
  await until(() => count.total() === 2)
  expect(slowed.isSecured).toBe(false)
  world.clock.advance(510)
  await until(() => slowed.isClosed && rejected.isClosed && count.total() === 0)
  expect([slowed.responses, rejected.isSecured]).toEqual([['hello'], false])
})

test('closing a listener closes connections with unfinished handshakes', async () => {
  const { count, listener, peer, until } = await start()
  const client = await peer()
  client.write(HALF_A_HELLO)
  await until(() => count.total() === 1)
  void listener.close()
  await until(() => isLetGo(client) && count.total() === 0)
})

describe.each(['requested', 'required'])('when a client certificate is %s', (clientCertificate) => {
  const shown = { key, cert: chain.join('\n') }

  test('the certificate subject is available when the connection is admitted', async () => {
    const subjects: string[] = []
    const { sendRequest, until } = await start({
      shows: { clientCertificate, trusted: [caCertificate] },
      admit: ({ socket }) => subjects.push(new X509Certificate(socket.peerCertificate).subject),
    })
    const client = sendRequest(shown)
    await until(() => client.isClosed)
    expect([client.responses, subjects]).toEqual([['hello'], [expect.stringContaining('CN=')]])
  })

  test('rejects a certificate from another CA and logs the reason', async () => {
    const trusted = [ownCertificates(['other'], systemClock().now()).caCertificate]
    const { world, count, sendRequest, until } = await start({
      shows: { clientCertificate, trusted },
    })
    const client = sendRequest(shown)
    await until(() => client.isClosed && count.total() === 0)
    expect(client.responses).toEqual([])
    expect(world.lines).toEqual([
      expect.stringMatching(/^127.0.0.1: the client certificate was rej/),
    ])
  })
})
