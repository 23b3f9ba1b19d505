// Tests OAUTHBEARER with a token endpoint. Samsa clients fetch tokens from it, and a broker
// validates them.
import { generateKeyPairSync, sign } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { connectClient, isRetriableError } from '../../src/client/index.ts'
import { clientSecurity } from '../../src/security/client-security.ts'
import { Jwks } from '../../src/security/jwks.ts'
import { passed } from '../net/rest/played.ts'
import { securedNetwork } from '../../src/security/secured-network.ts'
import { writeFile } from '../../storage/fs/whole-file.ts'
import { BrokerHarness } from '../support/broker-harness.ts'

const OAUTH = 'org.apache.kafka.common.security.oauthbearer.OAuthBearer'
const MODULE = `${OAUTH}LoginModule required`
const URL_KEY = 'sasl.oauthbearer.token.endpoint.url'
const CLIENT = {
  'security.protocol': 'SASL_PLAINTEXT',
  'sasl.mechanism': 'OAUTHBEARER',
  'sasl.login.callback.handler.class': `${OAUTH}LoginCallbackHandler`,
  'sasl.jaas.config': `${MODULE};`,
  [URL_KEY]: 'http://localhost:8443/realm/token?v=2',
  'sasl.oauthbearer.client.credentials.client.id': 'rules',
  'sasl.oauthbearer.client.credentials.client.secret': 's3cr+t',
}

const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const KEYS = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'k' }] })

function signed(now, seconds = 100) {
  const iat = Math.floor(now / 1000)
  const text = [
    { alg: 'ES256', kid: 'k' },
    { sub: 'rules', iss: 'login', aud: 'kafka', iat, exp: iat + seconds },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  const signature = sign('sha256', Buffer.from(text), {
    key: privateKey,
    dsaEncoding: 'ieee-p1363',
  })
  return `${text}.${signature.toString('base64url')}`
}

let bench

/** Calls of Jwks.check. jose verifies in the thread pool, which takes real time. */
let checks

beforeEach(() => {
  checks = vi.spyOn(Jwks.prototype, 'check')
})

afterEach(async () => {
  checks.mockRestore()
  await bench?.stop()
  bench = undefined
})

/**
 * Starts a broker, and a token endpoint that records its requests and responds with
 * `server.answer()`.
 */
async function start() {
  bench = await BrokerHarness.start({
    prepare: (files) => writeFile(files, '/keys.json', Buffer.from(KEYS)),
    set: [
      'listeners=PLAINTEXT://localhost:9092,CLIENTS://localhost:9094',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms=OAUTHBEARER',
      'connections.max.reauth.ms=3600000',
      'sasl.oauthbearer.jwks.endpoint.url=file:/keys.json',
      'sasl.oauthbearer.expected.issuer=login',
      'sasl.oauthbearer.expected.audience=kafka',
      `listener.name.clients.oauthbearer.sasl.jaas.config=${MODULE};`,
      `listener.name.clients.oauthbearer.sasl.server.callback.handler.class=${OAUTH}ValidatorCallbackHandler`,
    ],
  })
  const server = {
    requests: [],
    respond: () => [200, JSON.stringify({ access_token: signed(bench.clock.now()) })],
  }
  await bench.network.listen({ host: 'localhost', port: 8443 }, (socket) => {
    let request = ''
    const bytes = (chunk) => {
      request += String(chunk)
      if (!request.includes('grant_type')) return
      server.requests.push(request)
      const [status, body] = server.respond()
      if (status === undefined) return
      const head = `HTTP/1.1 ${status} X\r\ncontent-length: ${String(body).length}\r\n\r\n`
      socket.send([Buffer.from(head + body)])
    }
    return { bytes, drained: () => undefined, closed: () => undefined }
  })
  return server
}

/** Like bench.settled, but also runs the real event loop, which node:http needs. */
async function settled(promise) {
  const state = { isDone: false }
  const finish = () => (state.isDone = true)
  promise.then(finish, finish)
  for (let turn = 0; !state.isDone && turn < 20_000; turn++) {
    bench.advance(1)
    await setImmediate()
    await Promise.allSettled(checks.mock.results.map(({ value }) => value))
  }
  return promise
}

async function wayWith(properties, read = (_path) => undefined) {
  const security = await clientSecurity(propertiesOf(properties), read)
  const { clock } = bench
  const way = { connections: 0, connect: undefined }
  const counted = {
    ...bench.network,
    connect: (address, ...rest) => {
      if (address.port === 9094) way.connections++
      bench.network.connect(address, ...rest)
    },
  }
  const network = securedNetwork(counted, security, { clock, random: seededRandom(5) })
  const bootstrap = [{ host: 'localhost', port: 9094 }]
  way.connect = () => connectClient({ network, clock, bootstrap })
  return way
}

function propertiesOf(changes) {
  const all = Object.entries({ ...CLIENT, ...changes })
  return new Map(all.flatMap(([key, value]) => (typeof value === 'string' ? [[key, value]] : [])))
}

const basic = (text) => `authorization: Basic ${Buffer.from(text).toString('base64')}\r\n`

test('connections share one token, which is requested with the client ID and secret', async () => {
  const server = await start()
  const way = await wayWith({ 'sasl.oauthbearer.scope': 'read write' })
  const clients = await settled(Promise.all([way.connect(), way.connect()]))
  clients.push(await settled(way.connect()))
  expect(server.requests).toHaveLength(1)
  const [request] = server.requests
  expect(request).toMatch(/^POST \/realm\/token\?v=2 HTTP/)
  expect(request).toContain(basic('rules:s3cr+t'))
  expect(request).toMatch(/\r\n\r\ngrant_type=client_credentials&scope=read\+write$/)
  for (const client of clients) await client.close()
})

test('reads the client ID, secret and scope from JAAS options and URL-encodes them', async () => {
  const server = await start()
  const way = await wayWith({
    'sasl.jaas.config': `${MODULE} clientId="a:b" clientSecret="c+d" scope="e";`,
    'sasl.oauthbearer.client.credentials.client.id': undefined,
    'sasl.oauthbearer.client.credentials.client.secret': undefined,
    'sasl.oauthbearer.header.urlencode': 'true',
  })
  await (await settled(way.connect())).close()
  expect(server.requests[0]).toContain(basic('a%3Ab:c%2Bd'))
  expect(server.requests[0]).toMatch(/&scope=e$/)
})

test('a connection stays open across token expiry', async () => {
  const server = await start()
  const way = await wayWith({})
  const client = await settled(way.connect())
  for (let round = 0; round < 3; round++) {
    bench.advance(97_000)
    await settled(Promise.all([client.metadata([]), client.metadata([])]))
  }
  expect([way.connections, server.requests.length]).toEqual([1, 4])
  await client.close()
})

test('uses a token until it expires while the token endpoint is failing', async () => {
  const server = await start()
  const way = await wayWith({})
  await (await settled(way.connect())).close()
  const { respond } = server
  server.respond = () => [503, 'later']
  bench.advance(90_000)
  await (await settled(way.connect())).close()
  bench.advance(20_000)
  const error = await settled(way.connect()).catch((failure) => failure)
  expect(error.message).toContain(
    'the token endpoint at http://localhost:8443/realm/token responded with HTTP status 503',
  )
  expect(isRetriableError(error)).toBe(true)
  server.respond = respond
  await (await settled(way.connect())).close()
})

test("sends no token request before the endpoint's Retry-After", async () => {
  const server = await start()
  const way = await wayWith({})
  const { respond } = server
  server.respond = () => ['429 Later\r\nRetry-After: 20\r\nX-End:', '']
  for (let i = 0; i < 2; i++) await expect(settled(way.connect())).rejects.toThrow('status 429')
  expect(server.requests).toHaveLength(1)
  server.respond = respond
  bench.advance(20_000)
  await (await settled(way.connect())).close()
})

test('does not fall back on a token that could expire on its way to the broker', async () => {
  const server = await start()
  const way = await wayWith({})
  await (await settled(way.connect())).close()
  server.respond = () => [503, 'later']
  bench.advance(98_500)
  await expect(settled(way.connect())).rejects.toThrow('HTTP status 503')
})

test('a hanging token endpoint does not use up the remaining lifetime of a token', async () => {
  const server = await start()
  const way = await wayWith({})
  await (await settled(way.connect())).close()
  server.respond = () => []
  bench.advance(95_000)
  for (let login = 0; login < 2; login++) await (await settled(way.connect())).close()
  expect(server.requests).toHaveLength(2)
})

test.each([
  ['read+write%3Aall', 'false', 'read+write%3Aall'],
  ['read+write', 'true', 'read%2Bwrite'],
  ['a&b 100%', 'false', 'a%26b+100%25'],
])('the scope %s, with urlencode=%s, is sent as %s', async (scope, urlencode, sent) => {
  const server = await start()
  const way = await wayWith({
    'sasl.oauthbearer.scope': scope,
    'sasl.oauthbearer.header.urlencode': urlencode,
  })
  await (await settled(way.connect())).close()
  expect(server.requests[0].split('&scope=')[1]).toBe(sent)
})

test('closes the connection if no new token is available, and the next one authenticates', async () => {
  const server = await start()
  const way = await wayWith({})
  const client = await settled(way.connect())
  const { respond } = server
  server.respond = () => [503, 'later']
  bench.advance(101_000)
  expect(isRetriableError(await settled(client.metadata([])).catch((error) => error))).toBe(true)
  server.respond = respond
  expect((await settled(client.metadata([]))).brokers).toHaveLength(1)
  await client.close()
})

test.each([
  [401, '{"error":"invalid_client"}', 'responded with HTTP status 401: invalid_client'],
  [400, 'no JSON, and s3cr+t in it', 'responded with HTTP status 400'],
  [200, '{"access_token":7}', 'responded without a token'],
  [200, 'null', 'responded without a token'],
])(
  'treats the response %i %s as a permanent authentication failure',
  async (status, body, words) => {
    const server = await start()
    server.respond = () => [status, body]
    const error = await settled((await wayWith({})).connect()).catch((failure) => failure)
    expect(error.code).toBe('LOGIN_REFUSED')
    expect(error.message.endsWith(words)).toBe(true)
    expect(isRetriableError(error)).toBe(false)
  },
)

test('reads a token file again for each authentication', async () => {
  await start()
  const files = new Map([['/a token', Buffer.from(`${signed(bench.clock.now())}\n`)]])
  const way = await wayWith({ [URL_KEY]: 'file:///a%20token' }, (path) => files.get(path))
  await (await settled(way.connect())).close()
  bench.advance(200_000)
  await expect(settled(way.connect())).rejects.toThrow(/invalid_token.*broker's log/)
  files.set('/a token', Buffer.from(signed(bench.clock.now())))
  await (await settled(way.connect())).close()
  files.clear()
  await expect(settled(way.connect())).rejects.toThrow('/a token does not exist')
})

test.each([
  [{ [URL_KEY]: undefined }, `OAUTHBEARER requires ${URL_KEY}`],
  [
    { [URL_KEY]: undefined, 'sasl.login.callback.handler.class': 'io.strimzi.A' },
    'cannot run io.strimzi.A',
  ],
  [{ [URL_KEY]: 'localhost:8443' }, 'must be a valid http:, https: or file:'],
  [{ 'sasl.oauthbearer.client.credentials.client.secret': ' ' }, 'client.secret is not set'],
  [{ 'sasl.oauthbearer.assertion.file': '/a' }, 'does not support JWT assertions'],
])('rejects the properties %j', async (changes, words) => {
  await expect(clientSecurity(propertiesOf(changes), () => undefined)).rejects.toThrow(words)
})

test('uses an unsecured token even if a token endpoint URL is set', async () => {
  const properties = propertiesOf({
    'sasl.login.callback.handler.class': undefined,
    'sasl.jaas.config': `${MODULE} unsecuredLoginStringClaim_sub="ann";`,
  })
  const { login } = await clientSecurity(properties, () => undefined)
  expect(login).toEqual({
    mechanism: 'OAUTHBEARER',
    user: 'ann',
    password: '',
    isToken: false,
    options: expect.any(Map),
  })
})

test('a broker keeps using its cached keys while the JWKS cannot be reloaded', async () => {
  const clock = new VirtualClock()
  let isAway = true
  const load = () => (isAway ? Promise.reject(new Error('it is away')) : Promise.resolve(KEYS))
  const lines = []
  const warn = (line) => lines.push(line)
  const jwks = new Jwks({ clock, url: 'file:/keys', load, warn, refreshMs: 1000, retryMs: 100 })
  const rules = {
    principalClaim: 'sub',
    scopeClaim: 'scope',
    issuer: null,
    audiences: ['kafka'],
    allowsUnverifiedAudience: false,
    clockSkewMs: 0,
  }
  const check = () => jwks.check(signed(clock.now()), rules)
  await expect(check()).rejects.toThrow('it is away')
  expect(lines.splice(0)).toEqual([expect.stringMatching(/file:.keys.*it is away.*rejected/)])
  await expect(check(), 'during the backoff').rejects.toThrow('it is away')
  isAway = false
  clock.advance(100)
  expect((await check()).name).toBe('rules')
  for (isAway of [true, true, false, true]) {
    clock.advance(2000)
    expect((await check()).name).toBe('rules')
    await setImmediate()
  }
  // One warning per outage.
  expect(lines).toEqual(Array(2).fill(expect.stringMatching(/it is away.*previously loaded keys/)))
})

test('an authentication waits for keys after a temporary error of the JWKS endpoint', async () => {
  const clock = new VirtualClock()
  const busy = Object.assign(new Error('HTTP status 429'), { retryAfterMs: 1000 })
  const load = vi.fn<() => Promise<string>>().mockRejectedValueOnce(busy).mockResolvedValue(KEYS)
  const jwks = new Jwks({
    clock,
    url: 'http://idp',
    load,
    warn() {},
    refreshMs: 9000,
    retryMs: 100,
  })
  const rules = {
    principalClaim: 'sub',
    scopeClaim: 'scope',
    issuer: null,
    audiences: ['kafka'],
    allowsUnverifiedAudience: false,
    clockSkewMs: 0,
  }
  const checking = jwks.check(signed(clock.now()), rules)
  await passed(clock, 1100)
  expect((await checking).name).toBe('rules')
})

test('authentication with a known key does not wait again for a failed JWKS endpoint', async () => {
  const clock = new VirtualClock()
  let load = () => Promise.resolve(KEYS)
  const jwks = new Jwks({
    clock,
    url: 'file:/keys',
    load: () => load(),
    warn() {},
    refreshMs: 1000,
    retryMs: 100,
  })
  const rules = {
    principalClaim: 'sub',
    scopeClaim: 'scope',
    issuer: null,
    audiences: ['kafka'],
    allowsUnverifiedAudience: false,
    clockSkewMs: 0,
  }
  const check = () => jwks.check(signed(clock.now()), rules)
  await check()
  load = () => Promise.reject(new Error('no answer in time'))
  clock.advance(1000)
  await check()
  let respond
  load = () => new Promise((resolve) => (respond = resolve))
  clock.advance(100)
  expect(await check()).toMatchObject({ name: 'rules' })
  respond('{"keys":[]}')
  await setImmediate()
  await expect(check()).rejects.toThrow('no JWKS keys are available')
})
