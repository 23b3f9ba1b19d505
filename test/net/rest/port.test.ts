import { describe, expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import type { Socket } from '../../../src/net/network.ts'
import { callRest } from '../../../src/net/rest/call.ts'
import { json, RestError } from '../../../src/net/rest/exchange.ts'
import { jsonBodyOf } from '../../../src/net/rest/json-body.ts'
import { RestPort } from '../../../src/net/rest/port.ts'
import { router } from '../../../src/net/rest/routes.ts'
import { silentLogger } from '../../../base/logger.ts'
import { halfCloser, passed, played } from './played.ts'
import { fullTest } from '../../support/full-test.ts'

const route = router({
  'GET /things/{name}': (_, values) => json(values[0]),
  'PUT /things/{name}': (request) => json(jsonBodyOf(request)),
  // Larger than the network's window, but below the high-water mark of streams in every Node
  // release. Above that mark, Node stops reading requests before they can fill the port's queue.
  'GET /large': () => json('x'.repeat(10_000)),
  'GET /refused': () => {
    throw new RestError(40403, 'no')
  },
  'GET /broken': () => {
    throw new Error('a secret')
  },
  'GET /host': ({ headers, target }) => json([headers.host, target]),
  'GET /rights': async ({ user }) => json(await user.mayWrite('orders')),
})

async function opened(options = {}) {
  const clock = new VirtualClock()
  const network = memoryNetwork(clock, { windowBytes: 4096, chunkBytes: 1000 })
  const errors = []
  const port = await RestPort.open({
    network,
    clock,
    log: { ...silentLogger, error: (message) => errors.push(message) },
    address: { host: '127.0.0.1', port: 0 },
    mediaType: 'application/vnd.things+json',
    maxBodyBytes: 200_000,
    ...options,
  })
  const served = []
  port.serve((request) => {
    served.push(request.target)
    const { target, values } = route(request)
    return target(request, values)
  })
  const to = { host: 'localhost', port: port.listening.address.port }
  const call = async (method, target, more = {}) => {
    const request = { to, method, target, timeoutMs: 1000, ...more }
    const response = await played(clock, callRest({ network, clock }, request))
    return { ...response, body: JSON.parse(response.body) }
  }
  /** Sends raw text on a new connection. `received()` waits and returns all text so far. */
  const raw = async (text: string) => {
    let all = ''
    const state = { isEnded: false }
    const events = {
      bytes: (chunk: Buffer) => void (all += chunk.toString()),
      drained: () => undefined,
      closed: () => void (state.isEnded = true),
    }
    const connected = new Promise<Socket | Error>((done) => network.connect(to, events, done))
    const socket = (await played(clock, connected)) as Socket
    socket.send([Buffer.from(text)])
    return { socket, state, received: () => passed(clock, 100).then(() => all) }
  }
  return { call, raw, errors, port, served, network, clock, to }
}

describe('a REST port', () => {
  test('logs once that a Kafka client has connected', async () => {
    const warnings = []
    const { raw, call } = await opened({
      log: { ...silentLogger, warn: (text) => warnings.push(text) },
    })
    await call('GET', '/things/a')
    expect(warnings).toEqual([])
    for (let i = 0; i < 2; i++) await (await raw('\0\0\0\n\0\x12\0\0\0\0\0\x01\0\0')).received()
    expect(warnings).toEqual([expect.stringMatching(/Kafka request to the HTTP port \d+\./)])
  })

  test('decodes path segments and treats dots and escaped slashes literally', async () => {
    const { call } = await opened()
    expect((await call('GET', '/things/a%2Fb%20%C3%A4/')).body).toBe('a/b ä')
    expect((await call('GET', '//things/..')).body).toBe('..')
    expect((await call('GET', '/things/%ff')).status).toBe(400)
  })

  fullTest(
    'does not build responses ahead for a client that pipelines requests without reading',
    async () => {
      const { call, served, network, clock, to } = await opened()
      const flood = async (count: number, bytes = (_chunk: Buffer) => undefined) => {
        const events = { bytes, drained: () => undefined, closed: () => undefined }
        const connected = new Promise<Socket | Error>((done) => network.connect(to, events, done))
        const socket = (await played(clock, connected)) as Socket
        socket.pause()
        socket.send([Buffer.from('GET /large HTTP/1.1\r\nhost: localhost\r\n\r\n'.repeat(count))])
        await passed(clock, 100)
        return socket
      }
      let text = ''
      const slow = await flood(20, (chunk) => void (text += chunk.toString()))
      expect(served).toHaveLength(1)
      slow.resume()
      await passed(clock, 100)
      expect(text.match(/200 OK/g)).toHaveLength(20)
      // These requests fill the queue. That must not block other clients, and the queue is freed when
      // the client disconnects.
      const full = await flood(4097)
      expect((await call('GET', '/things/a')).status).toBe(200)
      full.destroy()
      await passed(clock, 100)
      ;(await flood(5, (chunk) => void (text += chunk.toString()))).resume()
      await passed(clock, 100)
      expect(text.match(/200 OK/g)).toHaveLength(25)
      // If another client needs the full queue, the client that fills it is disconnected.
      await flood(4097)
      ;(await flood(5, (chunk) => void (text += chunk.toString()))).resume()
      await passed(clock, 100)
      expect(text.match(/200 OK/g)).toHaveLength(30)
    },
  )

  test('responds with its own media type unless only JSON is accepted', async () => {
    const { call } = await opened()
    expect((await call('GET', '/things/a')).type).toBe('application/vnd.things+json')
    const headers = { accept: 'application/json' }
    expect((await call('GET', '/things/a', { headers })).type).toBe('application/json')
  })

  test('errors have a code and a message, and details of internal errors are only logged', async () => {
    const { call, errors } = await opened()
    expect(await call('GET', '/refused')).toMatchObject({
      status: 404,
      body: { error_code: 40403, message: 'no' },
    })
    expect((await call('GET', '/nothing')).body.error_code).toBe(404)
    expect((await call('POST', '/things/a')).body.message).toBe(
      'The method POST is not allowed for /things/a. Allowed methods: GET, PUT.',
    )
    expect((await call('PUT', '/things/a', { body: '{' })).status).toBe(400)
    expect((await call('PUT', '/things/a')).status).toBe(422)
    const broken = await call('GET', '/broken')
    expect([broken.status, errors.length]).toEqual([500, 1])
    expect(broken.body.message).not.toContain('secret')
  })

  test('transfers a large body in both directions and rejects one over the limit', async () => {
    const { call } = await opened()
    const text = 'ä'.repeat(90_000)
    const body = JSON.stringify({ text })
    expect((await call('PUT', '/things/a', { body })).body).toEqual({ text })
    expect((await call('PUT', '/things/a', { body: body + body })).status).toBe(413)
  })

  test.each([
    ['127.0.0.1', { origin: 'http://other.example' }, 403],
    ['127.0.0.1', { 'sec-fetch-site': 'cross-site' }, 403],
    ['127.0.0.1', { host: 'other.example' }, 403],
    ['', { host: 'registry.kafka.svc', 'sec-fetch-mode': 'cors' }, 200],
    ['', { host: 'other.example', 'user-agent': 'Mozilla/5.0' }, 403],
    ['', { host: 'own.example:8081', 'user-agent': 'Mozilla/5.0' }, 200],
    ['', { origin: 'null' }, 403],
  ])('on the interface %j, a request with %j gets %i', async (host, headers, status) => {
    const { call } = await opened({ address: { host, port: 0 }, ownName: 'own.example' })
    expect((await call('GET', '/things/a', { headers })).status).toBe(status)
  })

  test('authenticates users through its guard and applies their permissions', async () => {
    const identify = ({ username, password }) =>
      password === 'a:b' ? { mayWrite: () => username === 'alice' } : undefined
    const { call } = await opened({ guard: { identify } })
    const as = (login) => ({ headers: { authorization: `Basic ${btoa(login)}` } })
    expect((await call('GET', '/rights')).status).toBe(401)
    expect((await call('GET', '/rights', as('alice:a'))).status).toBe(401)
    expect((await call('GET', '/rights', as('alice:a:b'))).body).toBe(true)
    expect((await call('GET', '/rights', as('bob:a:b'))).body).toBe(false)
  })

  test('a call fails when the port has closed', async () => {
    const { call, port } = await opened()
    await port.close()
    await expect(call('GET', '/things/a')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  })
})

describe('HTTP/1.1', () => {
  const put = (...headers: string[]) =>
    ['PUT /things/a HTTP/1.1', 'host: localhost', ...headers, '', ''].join('\r\n')

  test.each(
    [
      put('expect: 100-continue', 'content-length: 10000000000'),
      put('content-length: 10000000000'),
      `${put('transfer-encoding: chunked')}40000\r\n${'x'.repeat(0x40000)}`,
    ].map((text, i) => [i, text] as const),
  )('a body over the limit gets 413 before it has been sent (%i)', async (_, text) => {
    const { raw } = await opened()
    expect(await (await raw(text)).received()).toMatch(/^HTTP\/1.1 413 /)
  })

  test('a connection that is to be closed stays open until a rejected body has been sent', async () => {
    const { raw } = await opened()
    const { socket, state, received } = await raw(
      put('connection: close', 'content-length: 300000'),
    )
    expect([await received(), state.isEnded]).toEqual([expect.stringContaining(' 413 '), false])
    socket.send([Buffer.alloc(300_000)])
    await received()
    expect(state.isEnded).toBe(true)
  })

  test('a connection serves the next request after a rejected body', async () => {
    const { raw } = await opened()
    const { received } = await raw(
      `${put('content-length: 300000')}${'x'.repeat(300_000)}${put('content-length: 2')}{}`,
    )
    expect((await received()).match(/HTTP\/1.1 \d+/g)).toEqual(['HTTP/1.1 413', 'HTTP/1.1 200'])
  })

  test.each([false, true])(
    'sends 100 Continue if the body will be accepted (stream: %s)',
    async (isStream) => {
      const { raw } = await opened({ isStream: () => isStream })
      const { received } = await raw(put('expect: 100-continue', 'content-length: 2'))
      expect(await received()).toMatch(/^HTTP\/1.1 100 Continue\r\n\r\n/)
    },
  )

  test('100 Continue is not sent to a client that fails to authenticate', async () => {
    const { raw } = await opened({ guard: { identify: () => undefined } })
    const { received } = await raw(put('expect: 100-continue', 'content-length: 2'))
    expect(await received()).toMatch(/^HTTP\/1.1 401 /)
  })

  test('an absolute-form target is served, and its host replaces the Host header', async () => {
    const { call, raw } = await opened()
    expect((await call('GET', 'HTTP://registry:8081/host?a=b')).body).toEqual([
      'registry:8081',
      '/host?a=b',
    ])
    expect((await call('GET', 'http://other.example/host')).status).toBe(403)
    const { received } = await raw('GET http://user@localhost/host HTTP/1.1\r\nhost: a\r\n\r\n')
    expect(await received()).toMatch(/^HTTP\/1.1 400 /)
  })

  test('responds to requests after the client has half-closed', async () => {
    const later = (clock) =>
      new Promise((resolve) =>
        clock.at(clock.monotonic() + 10, () => resolve({ mayWrite: () => true })),
      )
    const { raw, clock, port } = await opened({ guard: { identify: () => later(clock) } })
    const halfClose = halfCloser(port)
    const { state, received } = await raw(`${put('content-length: 2')}{}`.repeat(2))
    await passed(clock, 1)
    halfClose()
    expect((await received()).match(/200 OK/g)).toHaveLength(2)
    expect(state.isEnded).toBe(true)
  })
})
