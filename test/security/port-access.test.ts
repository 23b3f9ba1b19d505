// Runs one table of access checks against each way of starting a broker, on its Kafka listener,
// its schema registry and its MQTT port.
import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import kafkajs from 'kafkajs'
import mqtt from 'mqtt'
import { describe, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { systemRandom } from '../../base/random.ts'
import { bootstrapOf } from '../../src/cli/shared/connection.ts'
import { connectClient } from '../../src/client/index.ts'
import { startBroker } from '../../src/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import { securedNetwork } from '../../src/security/secured-network.ts'
import { upsertUsers } from '../../src/testing/brokers/access.ts'
import { startKafka } from '../../src/testing/index.ts'
import { begin } from '../support/command-line.ts'
import { startCommand, clusterPort } from './running-command.ts'
import { scratchDirectory } from '../support/samsa-process.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { IS_FULL } from '../support/sample.ts'
import { captureWarnings } from '../testing/capture-warnings.ts'

type Users = Record<string, string>
type Login = { username: string; password: string } | undefined
interface Addresses {
  bootstrapServers: string
  schemaRegistryUrl?: string
  mqttUrl?: string
}

/** ann and sam may write to `orders`. sam is a SCRAM user who is created after the start. */
const USERS = { admin: 'one', ann: 'two', bob: 'three' }
const CHECKS = [
  ['admin', 'one', 'allowed'],
  ['ann', 'two', 'allowed'],
  ['sam', 'four', 'allowed'],
  ['bob', 'three', 'unauthorized'],
  ['ann', 'three', 'unauthenticated'],
  ['sam', 'two', 'unauthenticated'],
  ['eve', 'two', 'unauthenticated'],
  [undefined, '', 'unauthenticated'],
] as const

const ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
}
const ROUTE = '# => orders'
const ADD_ONS = { schemaRegistry: true, mqttRoutes: [ROUTE] }
const ADD_ON_FLAGS = ['--schema-registry-port', '0', '--mqtt-port', '0', '--route', ROUTE]
const PATIENT = { timeout: 30_000 }

const WAYS: Record<string, (users: Users) => Promise<Addresses>> = {
  async 'samsa start'(users) {
    const words = ['start', '--memory', '--no-console', ...flagsOf(saslConfig(users))]
    const out = await outputOf([...words, ...ADD_ON_FLAGS], /is ready[^]*listening/)
    const at = (label: string) =>
      `127.0.0.1:${new RegExp(`^ +${label}.*?:(\\d+)`, 'm').exec(out)![1]}`
    return {
      bootstrapServers: at('listening'),
      schemaRegistryUrl: `http://${at('schemas')}`,
      mqttUrl: `mqtt://${at('MQTT')}`,
    }
  },
  async 'samsa cluster start'(users) {
    const port = await clusterPort()
    await startCommand(['cluster', 'start', '--no-console', ...clusterFlags(port, users)])
    return { bootstrapServers: `127.0.0.1:${port}` }
  },
  async 'samsa mirror'(users) {
    const { bootstrapServers } = await fixture({})
    const words = ['mirror', '--from', bootstrapServers, '--memory', '--no-console']
    const { ports } = await startCommand([...words, ...flagsOf(saslConfig(users))])
    return { bootstrapServers: `127.0.0.1:${ports()[0].port}` }
  },
  async startBroker(users) {
    const broker = await startBroker({ memory: true, config: saslConfig(users) })
    onTestFinished(() => broker.stop())
    return { bootstrapServers: `127.0.0.1:${broker.listeners[0].port}` }
  },
  'a fixture with users': (users) => fixture({ users, config: ACLS }),
  'a fixture of three brokers': (users) => fixture({ users, config: ACLS, brokers: 3 }),
  'a fixture with users in config': (users) => fixture({ config: saslConfig(users) }),
  async 'a fixture after a restart'(users) {
    const kafka = await fixture({ users, config: ACLS })
    await kafka.restartBroker(1)
    return kafka
  },
  'samsa embed': async (users) =>
    JSON.parse(await outputOf(['embed', ...flagsOf(saslConfig(users)), ...ADD_ON_FLAGS])),
  async 'samsa run'(users) {
    const logins = Object.entries(users).flatMap((user) => ['--user', user.join(':')])
    const words = ['run', ...logins, ...flagsOf(ACLS), ...ADD_ON_FLAGS, '--', 'tests']
    const { KAFKA_BOOTSTRAP_SERVERS, SCHEMA_REGISTRY_URL, MQTT_URL } = JSON.parse(
      await outputOf(words),
    )
    return {
      bootstrapServers: KAFKA_BOOTSTRAP_SERVERS,
      schemaRegistryUrl: SCHEMA_REGISTRY_URL,
      mqttUrl: MQTT_URL,
    }
  },
  async 'the control port'(users) {
    const { controlUrl } = JSON.parse(await outputOf(['embed']))
    const response = await post(`${controlUrl}/clusters`, {
      name: 'other',
      users,
      config: ACLS,
      ...ADD_ONS,
    })
    if (!response.ok) throw new Error(await response.text())
    return (await response.json()) as Addresses
  },
}

const SAMPLED_WAYS = new Set(['samsa start', 'the control port'])
const ways = Object.entries(WAYS).filter(([way]) => IS_FULL || SAMPLED_WAYS.has(way))

describe.each(ways)('%s', (way, start) => {
  fullTest("applies the broker's users and ACLs on every port", async () => {
    const addresses = await start(USERS)
    await grant(addresses)
    const writers = /startBroker|cluster|mirror/.test(way)
      ? { produce }
      : { produce, register, publish }
    for (const [name, write] of Object.entries(writers)) {
      for (const [username, password, expected] of CHECKS) {
        const attempt = () => write(addresses, username && { username, password })
        const message = `${name} as ${username}:${password}`
        // New users and ACLs take a moment to reach all brokers.
        if (expected === 'allowed')
          await expect.poll(attempt, { ...PATIENT, message }).toBe(expected)
        else expect(await attempt(), message).toBe(expected)
      }
    }
  })

  test.each(['${file:/secrets:ann}', '${ANN_PASSWORD}'])('rejects the password %s', async (ann) => {
    await expect(start({ ...USERS, ann })).rejects.toThrow('unresolved placeholder')
  })
})

fullTest.each<[string, (port: number) => Promise<string[]> | string[]]>([
  ['samsa start', async () => ['start', '--memory', '--port=0']],
  [
    'samsa mirror',
    async () => ['mirror', '--from', (await fixture({})).bootstrapServers, '--port=0'],
  ],
  ['samsa cluster start', async (port) => ['cluster', 'start', '--nodes=1', `--port=${port}`]],
  ['a cluster that requires SASL', securedCluster],
])('the console of %s lists topics only with samsa.token', async (_, command) => {
  const words = await command(await clusterPort())
  const { out } = await startCommand([...words, '--console-port=0', '--set=samsa.token=secret'])
  const url = `http://127.0.0.1:${/console +http:..localhost:(\d+)/.exec(out)![1]}/api/topics`
  const statuses = []
  for (const password of [undefined, 'wrong', 'secret'])
    statuses.push((await post(url, {}, password && { username: '', password })).status)
  expect(statuses).toEqual([401, 401, 200])
})

test('an empty PLAIN password is invalid on every port', async () => {
  const kafka = await fixture({ config: saslConfig({ admin: '' }) })
  for (const write of [produce, register, publish]) {
    expect(await write(kafka, { username: 'admin', password: '' })).toBe('unauthenticated')
  }
})

describe('a fixture with a listener that has no passwords', () => {
  const classes = 'org.apache.kafka.common.security.oauthbearer'
  const { broker, caCertificate } = ownCertificates(['localhost'], Date.now())
  const ssl = { listeners: 'SSL://127.0.0.1:0', 'ssl.keystore.key': broker }
  const oauth = {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.jaas.config': `${classes}.OAuthBearerLoginModule required;`,
  }
  const writeAnonymously = async (config: object) => {
    const kafka = await fixture({ config })
    return [await register(kafka, undefined), await publish(kafka, undefined)]
  }

  sampledTest(2).each(Object.entries({ ssl, oauth }))(
    'is as open as its %s listener',
    async (_, config) => {
      expect(await writeAnonymously(config)).toEqual(['allowed', 'allowed'])
      expect(await writeAnonymously({ ...config, ...ACLS })).toEqual([
        'unauthorized',
        'unauthorized',
      ])
    },
  )

  test('uses the passwords of another listener', async () => {
    const results = await writeAnonymously({
      ...saslConfig(USERS),
      ...ssl,
      listeners: 'SSL://127.0.0.1:0,CLIENT://127.0.0.1:0',
      'listener.security.protocol.map': 'SSL:SSL,CLIENT:SASL_PLAINTEXT',
    })
    expect(results).toEqual(['unauthenticated', 'unauthenticated'])
  })

  test('uses TLS if clients need a certificate', async () => {
    const trust = { 'ssl.client.auth': 'required', 'ssl.truststore.certificates': caCertificate }
    const kafka = await fixture({ config: { ...ssl, ...trust } })
    expect(`${kafka.schemaRegistryUrl} ${kafka.mqttUrl}`).toMatch(/^https:.* mqtts:/)
  })

  test('starts, but rejects all callers, if clients need a signed token', async () => {
    const file = path.join(scratchDirectory(), 'jwks.json')
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(file, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }))
    const warnings = captureWarnings()
    const results = await writeAnonymously({
      ...oauth,
      'sasl.server.callback.handler.class': `${classes}.OAuthBearerValidatorCallbackHandler`,
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(file).href,
      'sasl.oauthbearer.expected.audience': 'kafka',
      'sasl.oauthbearer.expected.issuer': 'test',
    })
    expect(results).toEqual(['unauthenticated', 'unauthenticated'])
    expect(warnings).toEqual([
      expect.stringContaining('The schema registry rejects all clients'),
      expect.stringContaining('MQTT rejects all devices'),
    ])
  })
})

function saslConfig(users: Users) {
  const options = Object.entries(users).map(([name, password]) => `user_${name}="${password}"`)
  const modules = 'org.apache.kafka.common.security'
  return {
    ...ACLS,
    listeners: 'CLIENT://127.0.0.1:0',
    'listener.security.protocol.map': 'CLIENT:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
    'listener.name.client.plain.sasl.jaas.config': `${modules}.plain.PlainLoginModule required ${options.join(' ')};`,
    'listener.name.client.scram-sha-256.sasl.jaas.config': `${modules}.scram.ScramLoginModule required;`,
  }
}

fullTest("a cluster's console that has credentials gets a password", async () => {
  const { printed } = await startCommand([
    ...securedCluster(await clusterPort()),
    '--console-port=0',
  ])
  await expect.poll(printed, PATIENT).toMatch(/password +\S+ \(set SAMSA_TOKEN/)
})

function securedCluster(port: number): string[] {
  const file = path.join(scratchDirectory(), 'client.properties')
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
  const login = `sasl.jaas.config=${module} username="admin" password="${USERS.admin}";`
  writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n${login}`)
  return ['cluster', 'start', '--command-config', file, ...clusterFlags(port, USERS)]
}

function clusterFlags(port: number, users: Users): string[] {
  const settings = flagsOf({
    ...saslConfig(users),
    listeners: `CONTROLLER://localhost:${port + 100},CLIENT://localhost:${port}`,
    'listener.security.protocol.map': 'CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'CLIENT',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  })
  return ['--nodes=1', `--port=${port}`, ...settings]
}

function flagsOf(config: Record<string, string>): string[] {
  return Object.entries(config).flatMap((setting) => ['--set', setting.join('=')])
}

async function fixture(options) {
  const kafka = await startKafka({ ...options, ...ADD_ONS })
  onTestFinished(() => kafka.stop())
  return kafka
}

/** Runs a command until the test ends. The child of `samsa run` prints its environment. */
async function outputOf(words: string[], ready = /\n/): Promise<string> {
  const { context, ended } = begin(words, {
    async *input() {
      yield Buffer.from(await context.stopSignal())
    },
    run(_, variables) {
      context.out(`${JSON.stringify(variables)}\n`)
      return context.stopSignal().then(() => 0)
    },
  })
  let hasEnded = false
  const exited = ended.then(() => void (hasEnded = true))
  onTestFinished(() => (context.signal('SIGTERM'), exited))
  await expect.poll(() => hasEnded || ready.test(context.printed.out), PATIENT).toBe(true)
  if (hasEnded) throw new Error(context.printed.error)
  return context.printed.out
}

async function grant(addresses: Addresses): Promise<void> {
  const admin = clientOf(addresses, { username: 'admin', password: USERS.admin }).admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic: 'orders' }], waitForLeaders: false })
  const acl = ['User:ann', 'User:sam'].map((principal) => ({
    principal,
    host: '*',
    resourceType: kafkajs.AclResourceTypes.TOPIC,
    resourceName: 'orders',
    resourcePatternType: kafkajs.ResourcePatternTypes.LITERAL,
    operation: kafkajs.AclOperationTypes.WRITE,
    permissionType: kafkajs.AclPermissionTypes.ALLOW,
  }))
  await admin.createAcls({ acl })
  await admin.disconnect()
  const [clock, random] = [systemClock(), systemRandom()]
  const login = { mechanism: 'PLAIN', user: 'admin', password: USERS.admin, isToken: false }
  const network = securedNetwork(tcpNetwork(), { login, tls: undefined }, { clock, random })
  const client = await connectClient({
    network,
    clock,
    bootstrap: bootstrapOf(addresses.bootstrapServers),
  })
  await upsertUsers(client, 'SCRAM-SHA-256', [['sam', 'four']]).finally(() => client.close())
}

function clientOf({ bootstrapServers }: Addresses, login: Login) {
  const mechanism = login?.username === 'sam' ? 'scram-sha-256' : 'plain'
  return new kafkajs.Kafka({
    brokers: bootstrapServers.split(','),
    sasl: login && ({ mechanism, ...login } as kafkajs.SASLOptions),
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: PATIENT.timeout,
    retry: { retries: 1, initialRetryTime: 1 },
  })
}

async function produce(addresses: Addresses, login: Login): Promise<string> {
  const producer = clientOf(addresses, login).producer({ retry: { retries: 0 } })
  try {
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value: '1' }] })
    return 'allowed'
  } catch (error) {
    const text = String(error)
    if (text.includes('Topic authorization failed')) return 'unauthorized'
    return /authentication failed|Closed connection/i.test(text) ? 'unauthenticated' : text
  } finally {
    await producer.disconnect()
  }
}

async function register({ schemaRegistryUrl }: Addresses, login: Login) {
  const url = `${schemaRegistryUrl}/subjects/orders-value/versions`
  // Registering an existing schema changes nothing, so it needs no permission.
  const fields = [{ name: login?.username ?? 'nobody', type: 'int', default: 0 }]
  const schema = JSON.stringify({ type: 'record', name: 'Order', fields })
  const { status } = await post(url, { schema }, login)
  return { 200: 'allowed', 401: 'unauthenticated', 403: 'unauthorized' }[status] ?? status
}

async function publish({ mqttUrl }: Addresses, login: Login) {
  let device: mqtt.MqttClient | undefined
  try {
    device = await mqtt.connectAsync(mqttUrl!, { ...login, protocolVersion: 5, reconnectPeriod: 0 })
    await device.publishAsync('order', '1', { qos: 1 })
    return 'allowed'
  } catch (error) {
    if (!/Not authorized|Bad User Name/i.test(String(error))) throw error
    return device === undefined ? 'unauthenticated' : 'unauthorized'
  } finally {
    await device?.endAsync(true)
  }
}

function post(url: string, body: object, login?: Login): Promise<Response> {
  const basic = login && { authorization: `Basic ${btoa(`${login.username}:${login.password}`)}` }
  const headers = { 'content-type': 'application/json', ...basic }
  return fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })
}
