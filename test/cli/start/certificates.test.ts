// Uses real TLS handshakes on the loopback interface. Tests which certificates the broker's ports
// present and accept, and which ones long-running commands present and trust after their store
// files change.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
// Imported up front so that loading does not count against a test's timeout.
import '../../../src/broker/listeners/listener-security.ts'
import '../../../src/cli/start/own-broker.ts'
import '../../../src/cli/start/mqtt.ts'
import { withCommandConfig } from '../../../src/cli/shared/command-config.ts'
import { withClient } from '../../../src/cli/shared/connection.ts'
import { OtherPorts } from '../../../src/cli/start/other-ports.ts'
import { readyNetwork } from '../../../src/cli/ready/network.ts'
import { connectClient } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { clientOptions } from '../../../src/net/tls-network.ts'
import { secureNetwork } from '../../../src/addons/streams/runtime/login.ts'
import { silentLogger } from '../../../base/logger.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { issue } from '../../support/test-ca.ts'
import { fakeContext } from '../fake-context.ts'

const [OLD, NEW] = ['old authority', 'new authority'].map((name) => issue(name))
const [old, next] = [OLD, NEW].map((by) => issue('node', { by }))
const clock = systemClock()
const context = fakeContext({ network: async () => tcpNetwork(), clock, fs: nodeFileSystem() })

/** Returns a function that writes a file and returns its path. */
function folder() {
  const directory = mkdtempSync(path.join(tmpdir(), 'samsa-certificates-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return (name, text?) => {
    if (text !== undefined) writeFileSync(path.join(directory, name), text)
    // In a properties file, a backslash starts an escape sequence.
    return path.join(directory, name).replaceAll(path.sep, '/')
  }
}

/** Starts a broker with a plaintext listener, a TLS listener named OUT, and the MQTT port. */
async function start(file, { set = [], memory = true, log = silentLogger } = {}) {
  const config = loadConfig({
    set: [
      `log.dirs=${file('data')}`,
      'listeners=PLAINTEXT://127.0.0.1:0,OUT://127.0.0.1:0',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUT:SSL',
      `ssl.keystore.location=${file('own.pem')}`,
      `ssl.truststore.location=${file('trust.pem')}`,
      'ssl.client.auth=required',
      ...set,
    ],
  })
  const options = { route: [], routes: undefined, 'dead-letter-topic': undefined }
  const wished = { ...options, 'mqtt-port': '0', 'control-port': undefined }
  const ports = await OtherPorts.take({ context, config, log: silentLogger }, wished)
  const broker = await ports.startBroker({ config, memory, log, failed() {} })
  const [plain, out] = broker.listeners
  await ports.serve(plain, { bootstrap: [plain] })
  let stopped
  const stop = () => (stopped ??= ports.stop().then(() => broker.stop()))
  onTestFinished(stop)
  const alter = async (values) => {
    const client = await connectClient({
      network: tcpNetwork(),
      clock,
      bootstrap: [plain],
      clientId: 'test',
    })
    const configs = Object.entries<string>(values).map(([name, value]) => {
      return { name: `listener.name.out.${name}`, value, configOperation: 0 }
    })
    const resources = [{ resourceType: 4, resourceName: `${broker.nodeId}`, configs }]
    const { responses } = await client.send(IncrementalAlterConfigs, {
      resources,
      validateOnly: false,
    })
    await client.close()
    expect(responses[0].errorMessage).toBeNull()
  }
  return { config, plain, out, mqtt: ports.mqtt, alter, stop }
}

/** Connects and resolves with 'served' or with the reason for the failure. */
function visit(network, address) {
  return connectClient({ network, clock, bootstrap: [address], clientId: 'test' }).then(
    (client) => client.close().then(() => 'served'),
    ({ code, message }) => `${code}: ${message}`,
  )
}

function networkOf(file, own, trusted) {
  const lines = [
    'security.protocol=SSL',
    `ssl.truststore.location=${file('client-trust.pem', trusted)}`,
    ...(own === undefined ? [] : [`ssl.keystore.location=${file('client.pem', own.store)}`]),
  ]
  return withCommandConfig(context, file('client.properties', lines.join('\n'))).network()
}

/** Returns the issuer of the certificate that a port presents. */
function issuerAt({ port }, options = {}) {
  return new Promise((resolve, reject) => {
    const given = Object.assign({ port, host: '127.0.0.1', rejectUnauthorized: false }, options)
    const socket = connect(given, () => {
      resolve(socket.getPeerCertificate().issuer.CN)
      socket.destroy()
    })
    socket.on('error', reject)
  })
}

fullTest(
  'the listener, MQTT port and samsa ready use altered stores, also after a restart',
  async () => {
    const file = folder()
    file('own.pem', old.store)
    file('trust.pem', OLD.certificate)
    const first = await start(file, { memory: false })
    expect(await issuerAt(first.mqtt)).toBe(OLD.name)
    await first.alter({
      'ssl.keystore.location': file('next.pem', next.store),
      'ssl.truststore.location': file('next-trust.pem', NEW.certificate),
    })
    expect([await issuerAt(first.out), await issuerAt(first.mqtt)]).toEqual([NEW.name, NEW.name])
    const ready = await readyNetwork(context, first.config, first.config.listeners[1])
    expect(await visit(ready, first.out)).toBe('served')
    await first.stop()
    rmSync(file('own.pem'))
    const second = await start(file, { memory: false })
    expect([await issuerAt(second.out), await issuerAt(second.mqtt)]).toEqual([NEW.name, NEW.name])
  },
)

test('an altered ssl.client.auth applies to the next connection', async () => {
  const file = folder()
  file('own.pem', old.store)
  file('trust.pem', OLD.certificate)
  const { out, alter } = await start(file, { set: ['ssl.client.auth=none'] })
  const network = await networkOf(file, undefined, OLD.certificate)
  expect(await visit(network, out)).toBe('served')
  await alter({ 'ssl.client.auth': 'required' })
  expect(await visit(network, out)).not.toBe('served')
})

test('a security protocol mismatch is not reported as a missing broker', async () => {
  const file = folder()
  file('own.pem', old.store)
  file('trust.pem', OLD.certificate)
  const { out, plain } = await start(file)
  const tls = await networkOf(file, undefined, OLD.certificate)
  for (const [network, { port }] of [
    [tcpNetwork(), out],
    [tls, out],
    [tls, plain],
  ] as const) {
    const using = withClient(
      { ...context, network: async () => network },
      `127.0.0.1:${port}`,
      async () => 0,
    )
    await expect(using).rejects.toThrow(
      /--command-config|(Authentication|TLS handshake) with .* failed/,
    )
  }
})

sampledTest(2).each(['TLSv1.2', 'TLSv1.3'])(
  'a command without a certificate reports the %s alert at once',
  async (version) => {
    const file = folder()
    file('own.pem', old.store)
    file('trust.pem', OLD.certificate)
    const { out } = await start(file, { set: [`ssl.enabled.protocols=${version}`] })
    const network = () => networkOf(file, undefined, OLD.certificate)
    const wait = { timeoutMs: Infinity, onWaiting() {} }
    const using = withClient({ ...context, network }, `127.0.0.1:${out.port}`, async () => 0, {
      wait,
    })
    await expect(using).rejects.toThrow(/alert.*client certificate, set ssl.keystore.location/)
  },
)

const untilMs = Date.UTC(2021, 0)
const EXPIRED = issue('expired root', { untilMs })

sampledTest(5).each([
  ['CN=expired root is valid only', issue('node', { by: EXPIRED })],
  [
    'CN=middle is valid only',
    issue('node', { by: issue('middle', { by: OLD, isAuthority: true, untilMs }) }),
  ],
  ['CN=node is valid only', issue('node', { by: OLD, untilMs })],
  ['CN=node was issued by CN=new authority', next],
  ['has the same subject as its CA', issue(OLD.name, { by: OLD })],
])('the broker and the client explain a rejection with "%s"', async (cause, rejected) => {
  const file = folder()
  const trusted = OLD.certificate + EXPIRED.certificate
  file('own.pem', old.store)
  file('trust.pem', trusted)
  const log = { ...silentLogger }
  const logged = new Promise((resolve) => {
    log.warn = (line) => line.includes('rejected') && resolve(line)
  })
  const { out, stop } = await start(file, { log })
  expect(await visit(await networkOf(file, rejected, trusted), out)).toContain(
    `accepts the certificate of CN=${rejected.name}`,
  )
  expect(await logged).toContain(cause)
  await stop()
  file('own.pem', rejected.store)
  const second = await start(file)
  expect(await visit(await networkOf(file, old, trusted), second.out)).toContain(cause)
})

fullTest('a command reloads its key store and trust store when it connects', async () => {
  const file = folder()
  file('own.pem', next.store)
  file('trust.pem', NEW.certificate)
  const { out } = await start(file)
  const network = await networkOf(file, old, OLD.certificate)
  expect(await visit(network, out)).toMatch(
    /^LOGIN_REFUSED.*TLS handshake with .* failed: .*SELF_SIGNED_CERT_IN_CHAIN/,
  )
  file('client-trust.pem', NEW.certificate)
  expect(await visit(network, out)).not.toMatch(/served|SELF_SIGNED/)
  file('client.pem', next.store)
  expect(await visit(network, out)).toBe('served')
  file('client.pem', old.store.slice(0, -100))
  file('client.properties', '# half written')
  expect(await visit(network, out)).toBe('served')
  const other = `ssl.truststore.location=${file('other.pem', OLD.certificate)}`
  file('client.properties', `security.protocol=SSL\n${other}`)
  expect(await visit(network, out)).toMatch('SELF_SIGNED_CERT_IN_CHAIN')
})

test('samsa/streams connections pick up changed store files', async () => {
  const file = folder()
  file('own.pem', next.store)
  file('trust.pem', NEW.certificate)
  const { out } = await start(file)
  const security = {
    'security.protocol': 'SSL',
    'ssl.truststore.location': file('client-trust.pem', OLD.certificate),
    'ssl.keystore.location': file('client.pem', next.store),
  }
  const network = await secureNetwork(tcpNetwork(), security, clock)
  expect(await visit(network, out)).toMatch('SELF_SIGNED_CERT_IN_CHAIN')
  file('client-trust.pem', NEW.certificate)
  expect(await visit(network, out)).toBe('served')
})

test("an empty trust store does not fall back to Node's built-in CAs", async () => {
  const emptyJks = Buffer.concat([Buffer.from('feedfeed0000000200000000', 'hex'), Buffer.alloc(20)])
  const authorities = async (more) => {
    const security = { 'security.protocol': 'SSL', ...more }
    let given
    const noting = { connect: (...words) => (given = words[3]) } as never
    const network = await secureNetwork(noting, security, clock)
    network.connect({ host: 'localhost', port: 1 }, {} as never, () => undefined)
    return clientOptions(given).ca
  }
  const file = folder()
  expect(await authorities({})).toBeUndefined()
  expect(await authorities({ 'ssl.truststore.location': file('empty.jks', emptyJks) })).toEqual([])
  file('own.pem', old.store)
  file('trust.pem', emptyJks)
  const { out } = await start(file)
  expect(await visit(await networkOf(file, old, OLD.certificate), out)).not.toBe('served')
})

test('accepts an intermediate CA as the trust anchor, as Java does', async () => {
  const file = folder()
  const between = issue('between', { by: OLD, isAuthority: true })
  const own = issue('node', { by: between })
  file('own.pem', own.store)
  file('trust.pem', between.certificate)
  const { out } = await start(file)
  expect(await visit(await networkOf(file, own, between.certificate), out)).toBe('served')
  expect(await visit(await networkOf(file, old, between.certificate), out)).not.toBe('served')
})

fullTest.each([[[]], [['ssl.cipher.suites=TLS_AES_128_GCM_SHA256']]])(
  'with SHA-1 stores and %j, accepts the same certificates as Java',
  async (set) => {
    const file = folder()
    const by = issue('authority', { bits: 1024, digest: 'sha1' })
    const [sha1, md5] = (['sha1', 'md5'] as const).map((digest) => issue('node', { by, digest }))
    file('own.pem', sha1.store)
    file('trust.pem', by.certificate)
    const { out, alter } = await start(file, { set })
    expect(await visit(await networkOf(file, sha1, by.certificate), out)).toBe('served')
    expect(await visit(await networkOf(file, md5, by.certificate), out)).not.toBe('served')
    await alter({ 'ssl.keystore.location': file('md5.pem', md5.store) })
    expect(await visit(await networkOf(file, sha1, by.certificate), out)).toMatch('signed with MD5')
  },
)

test('rejects SHA-1 certificates if the stores do not use SHA-1', async () => {
  const file = folder()
  file('own.pem', old.store)
  file('trust.pem', OLD.certificate)
  const { out } = await start(file)
  const sha1 = issue('client', { by: OLD, digest: 'sha1' })
  expect(await visit(await networkOf(file, sha1, OLD.certificate), out)).not.toBe('served')
})
