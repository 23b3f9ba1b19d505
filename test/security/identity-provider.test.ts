// Tests brokers and clients with an identity provider on loopback that has a private CA.
import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import path from 'node:path'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { systemRandom } from '../../base/random.ts'
import { connectClient } from '../../src/client/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { loginOf } from '../../src/security/client-security.ts'
import { parseJwt, unsecuredToken } from '../../src/security/jwt.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import { securedNetwork } from '../../src/security/secured-network.ts'
import { stablePort } from '../support/port.ts'
import { sampleAt } from '../support/sample-at.ts'
import { scratchDirectory } from '../support/samsa-process.ts'
import { clusterPort, startCommand } from './running-command.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'

const OAUTH = 'org.apache.kafka.common.security.oauthbearer.OAuthBearer'
const PATIENT = { timeout: 60_000 }
const { publicKey, privateKey } = generateKeyPairSync('ed25519')
const KEYS = JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] })
const { broker: pem, caCertificate } = ownCertificates(['127.0.0.1'], Date.now())
const TRUST = 'ssl.truststore.location="ca.pem"'
let provider: string

function signedToken(): string {
  const iat = Math.floor(Date.now() / 1000)
  const text = [{ alg: 'EdDSA' }, { sub: 'ann', iat, exp: iat + 900 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${text}.${sign(null, Buffer.from(text), privateKey).toString('base64url')}`
}

beforeEach(async () => {
  const server = createServer({ key: pem, cert: pem }, ({ url }, response) => {
    const location = { '/moved': 'keys', '/loop': '/loop', '/to-token': '/token' }[url]
    const body = { '/keys': KEYS, '/token': JSON.stringify({ access_token: signedToken() }) }[url]
    if (location) response.writeHead(307, { location }).end()
    else response.writeHead(body ? 200 : 404).end(body)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  provider = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  return () => void server.close()
})

function start(
  words: string[],
  options: string,
  settings: Record<string, string>,
  env = {},
  ready?: RegExp,
) {
  const cwd = scratchDirectory()
  writeFileSync(path.join(cwd, 'ca.pem'), caCertificate)
  writeFileSync(path.join(cwd, 'other.pem'), ownCertificates(['other'], Date.now()).caCertificate)
  const flags = Object.entries({
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.jaas.config': `${OAUTH}LoginModule required ${options};`,
    ...settings,
  }).map((setting) => `--set=${setting.join('=')}`)
  return startCommand([...words, '--no-console', ...flags], { cwd, env, ready })
}

const BROKER = ['start', '--memory', '--set=listeners=SASL_PLAINTEXT://127.0.0.1:0']
const keysAt = (url: string) => ({
  'sasl.server.callback.handler.class': `${OAUTH}ValidatorCallbackHandler`,
  'sasl.oauthbearer.jwks.endpoint.url': new URL(url, provider).href,
})
const loginWith = (options: object, properties = {}) =>
  loginOf(
    'OAUTHBEARER',
    new Map(Object.entries(options)),
    new Map(Object.entries(properties)),
    () => Buffer.from(caCertificate),
  )

async function logIn(broker, login = loginWith({ username: 'ann' }), token = signedToken()) {
  const [clock, random] = [systemClock(), systemRandom()]
  const security = { login: { ...login, token }, tls: undefined }
  const network = securedNetwork(tcpNetwork(), security, { clock, random })
  const bootstrap = [{ host: '127.0.0.1', port: broker.ports()[0].port }]
  await (await connectClient({ network, clock, bootstrap })).close()
  return 'accepted'
}

sampledTest(4).each([
  ['/keys', TRUST, {}],
  ['/moved', TRUST, {}],
  ['/keys', '', { KAFKA_OPTS: '-Xmx1g -Djavax.net.ssl.trustStore=ca.pem' }],
  ['/keys', '', { NODE_EXTRA_CA_CERTS: 'ca.pem' }],
])('loads the JWKS from %s with the options %j (case %#)', async (url, options, env) => {
  expect(await logIn(await start(BROKER, options, keysAt(url), env))).toBe('accepted')
})

fullTest.each([
  ['/keys', '', /\/keys .*certificate.*ssl.truststore.location/],
  ['/keys', 'ssl.truststore.location="other.pem"', /\/keys .*certificate/],
  ['/keys', 'ssl.truststore.location="missing.pem"', /\/keys .*missing.pem.* does not exist/],
  ['/none?secret', TRUST, /\/none .*HTTP status 404/],
  ['/loop', TRUST, /\/loop .*redirects/],
])('names the URL %s and the cause with the options %j', async (url, options, message) => {
  const broker = await start(BROKER, options, keysAt(url))
  await expect(logIn(broker)).rejects.toThrow(/authentication failed/i)
  await expect.poll(broker.printed, PATIENT).toMatch(message)
})

fullTest('does not trust other CAs than those of its truststore', async () => {
  const options = 'ssl.truststore.location="other.pem"'
  const broker = await start(BROKER, options, keysAt('/keys'), { NODE_EXTRA_CA_CERTS: 'ca.pem' })
  await expect(logIn(broker)).rejects.toThrow(/authentication failed/i)
})

fullTest('warns of a missing JWKS file at startup', async () => {
  const { out } = await start(BROKER, '', keysAt('file:///missing/keys.json'))
  expect(out).toContain('/missing/keys.json does not exist')
})

test('does not send the client secret to the target of a redirect', async () => {
  const options = { clientId: 'a', clientSecret: 'b', 'ssl.truststore.location': 'ca.pem' }
  const url = `${provider}/to-token`
  const { tokenSource } = loginWith(options, { 'sasl.oauthbearer.token.endpoint.url': url })
  await expect(tokenSource({ network: tcpNetwork(), clock: systemClock() })).rejects.toThrow(
    `${url} responded with HTTP status 307`,
  )
})

const BETWEEN_NODES = {
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.mechanism.controller.protocol': 'OAUTHBEARER',
  'listener.name.controller.oauthbearer.sasl.login.callback.handler.class': `${OAUTH}LoginCallbackHandler`,
}
const NODE_OPTIONS = `${TRUST} clientId="a" clientSecret="b" unsecuredLoginStringClaim_sub="a"`

fullTest.each(['signed', 'unsigned'])('two nodes form a quorum with %s tokens', async (kind) => {
  const words = ['cluster', 'start', '--nodes=2', `--port=${await clusterPort()}`]
  const { out } = await start(words, NODE_OPTIONS, {
    ...BETWEEN_NODES,
    ...(kind === 'signed' && keysAt('/keys')),
    'sasl.oauthbearer.token.endpoint.url': `${provider}/token`,
  })
  expect(out).toContain('2 nodes are ready')
})

/** Returns the settings of a broker that needs a token for its controller, which is not running. */
async function loneBroker(tokenUrl: string): Promise<Record<string, string>> {
  return {
    ...BETWEEN_NODES,
    ...keysAt('/keys'),
    'sasl.oauthbearer.token.endpoint.url': tokenUrl,
    'process.roles': 'broker',
    'node.id': '2',
    'samsa.cluster.id': 'AAAAAAAAQACAAAAAAAABAA',
    listeners: 'PLAINTEXT://127.0.0.1:0',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': `1@127.0.0.1:${await stablePort()}`,
  }
}

fullTest.each([
  [NODE_OPTIONS, /token endpoint at http:..127.0.0.1:\d+.token failed.*ECONNREFUSED/],
  ['clientId="a"', /cannot authenticate to other nodes.*client.secret is not set/],
])('a node with the options %s reports why it has no token', async (options, message) => {
  const settings = await loneBroker(`http://127.0.0.1:${await stablePort()}/token`)
  expect((await start(['start'], options, settings, {}, message)).out).toMatch(message)
})

/** Starts a provider that accepts requests and never responds. */
async function silentProvider() {
  const server = createTcpServer((socket) => socket.on('error', () => undefined).resume())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  return { url, called: once(server, 'connection') }
}

const stopTest = test.skipIf(process.platform === 'win32')

stopTest.each(sampleAt([1], ['', TRUST]))(
  'a stop ends a JWKS download with the options %j',
  async (options) => {
    const { url, called } = await silentProvider()
    const broker = await start(BROKER, options, keysAt(url))
    const login = logIn(broker).catch(() => 'disconnected')
    await called
    await broker.stop()
    expect(broker.printed()).toMatch(/shut down completed\n$/)
    expect(await login).toBe('disconnected')
  },
)

stopTest("a stop ends the request for a node's own token", async () => {
  const { url, called } = await silentProvider()
  const node = await start(['start'], NODE_OPTIONS, await loneBroker(url), {}, /Waiting for/)
  await called
  await node.stop()
  expect(node.printed()).toMatch(/Startup was interrupted .*\n$/)
})

fullTest('an unsigned token has the claims and the lifetime of the login module', async () => {
  const login = loginWith({
    unsecuredLoginStringClaim_sub: 'ann',
    unsecuredLoginNumberClaim_level: '3',
    unsecuredLoginListClaim_scope: '|a,b|kafka',
    unsecuredLoginLifetimeSeconds: '600',
  })
  const { claims } = parseJwt(unsecuredToken(login.user, 1000, login.options))
  expect(claims).toEqual({ sub: 'ann', level: 3, scope: ['a,b', 'kafka'], iat: 1, exp: 601 })
  const broker = await start(BROKER, 'unsecuredValidatorRequiredScope="kafka"', {})
  expect(await logIn(broker, login, null)).toBe('accepted')
})
