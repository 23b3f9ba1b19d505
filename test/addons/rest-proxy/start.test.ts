// Tests the REST proxy of `samsa start` on a listener with authentication. Kafka sees each caller
// as the user that it authenticated as.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
// Imported here so that the module loads with this file and not during a test.
import '../../../src/cli/start/own-broker.ts'
import '../../../src/cli/start/rest-proxy.ts'
import { restProxy } from '../../../src/cli/rest-proxy/command.ts'
import { OtherPorts } from '../../../src/cli/start/other-ports.ts'
import { planStart } from '../../../src/cli/start/plan.ts'
import { proxySettings } from '../../../src/cli/rest-proxy/settings.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { silentLogger } from '../../../base/logger.ts'
import { fakeContext } from '../../cli/fake-context.ts'

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SET = [
  'listeners=SASL_PLAINTEXT://127.0.0.1:0',
  'inter.broker.listener.name=SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.inter.broker.protocol=PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config=' +
    `${MODULE} ` +
    'username="admin" password="admin" user_admin="admin" user_alice="alice";',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:admin',
]
let ports, broker

beforeAll(async () => {
  const config = loadConfig({ set: SET })
  const context = fakeContext({ network: async () => tcpNetwork(), clock: systemClock() })
  const idle = { route: [], routes: undefined, 'dead-letter-topic': undefined }
  const numbers = { 'mqtt-port': undefined, 'control-port': undefined, 'rest-port': '0' }
  ports = await OtherPorts.take({ context, config, log: silentLogger }, { ...idle, ...numbers })
  const options = { config, memory: true, log: silentLogger, failed: () => undefined }
  broker = await ports.startBroker(options)
  await ports.serve(broker.listeners[0])
})

afterAll(async () => {
  await ports.stop()
  await broker.stop()
})

async function send(login: string | undefined, route: string, body?: object, more = {}) {
  const [method, path] = route.split(' ')
  const url = ports.proxy + path.replace('~', `/v3/clusters/${broker.clusterId}`)
  const headers = { ...(login && { authorization: `Basic ${btoa(login)}` }), ...more }
  const response = await fetch(url, { method, headers, body: body && JSON.stringify(body) })
  const result = JSON.parse((await response.text()) || `${response.status}`)
  return result.error_code ?? result
}

test('rejects callers without valid credentials, and cross-origin requests', async () => {
  expect(await send(undefined, 'GET /topics')).toBe(401)
  expect(await send('alice:admin', 'POST ~/topics/t/records', {})).toBe(401)
  expect(await send('admin:admin', 'GET /topics', undefined, { origin: 'http://a.example' })).toBe(
    403,
  )
})

test('a user has exactly the permissions that the ACLs grant', async () => {
  const alice = (route, body?) => send('alice:alice', route, body)
  for (const name of ['hers', 'other'])
    await send('admin:admin', 'POST ~/topics', { topic_name: name })
  const acl = {
    resource_type: 'TOPIC',
    resource_name: 'hers',
    pattern_type: 'LITERAL',
    principal: 'User:alice',
    host: '127.0.0.1',
    operation: 'WRITE',
    permission: 'ALLOW',
  }
  expect(await alice('POST ~/acls', acl)).toBe(40301)
  expect(await send('admin:admin', 'POST ~/acls', acl)).toBe(201)
  expect(await alice('GET /topics')).toEqual(['hers'])
  expect(await alice('POST ~/topics/hers/records', {})).toBe(200)
  const { base_uri: url } = await alice('POST /consumers/g')
  const instance = new URL(url).pathname
  await alice(`POST ${instance}/subscription`, { topics: ['hers'] })
  expect([
    await alice('POST ~/topics/other/records', {}),
    await alice('DELETE ~/topics/hers'),
    await alice('GET ~/brokers/1/configs'),
    await alice(`GET ${instance}/records?timeout=60000`),
  ]).toEqual([40301, 40301, 40301, 40301])
})

test("samsa rest-proxy uses its callers' credentials, not its own", async () => {
  await send('admin:admin', 'POST ~/topics', { topic_name: 'secret' })
  const environment = {
    KAFKA_REST_CLIENT_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
    KAFKA_REST_CLIENT_SASL_MECHANISM: 'PLAIN',
    KAFKA_REST_CLIENT_SASL_JAAS_CONFIG: `${MODULE} username="admin" password="admin";`,
  }
  let log
  const started = new Promise((resolve) => {
    log = (line) => line.startsWith('REST proxy') && resolve(line.trim().split(' ').at(-1))
  })
  const network = async () => tcpNetwork()
  const context = fakeContext({ network, clock: systemClock(), environment, log })
  const ended = restProxy(context, ['-b', `127.0.0.1:${broker.listeners[0].port}`, '-p', '0'])
  const url = await Promise.race([started, ended])
  const statuses = []
  for (const login of ['admin:admin', 'alice:alice', 'alice:wrong']) {
    const headers = { authorization: `Basic ${btoa(login)}` }
    const response = await fetch(`${String(url)}/topics/secret`, { headers })
    await response.text()
    statuses.push(response.status)
  }
  context.signal('SIGTERM')
  expect([statuses, await ended]).toEqual([[200, 403, 401], 0])
})

test("samsa rest-proxy accepts the environment variables of Confluent's image", () => {
  const environment = {
    KAFKA_REST_BOOTSTRAP_SERVERS: 'PLAINTEXT://kafka:29092',
    KAFKA_REST_LISTENERS: 'http://0.0.0.0:8083',
    KAFKA_REST_SCHEMA_REGISTRY_URL: 'http://registry:8081',
    KAFKA_REST_CLIENT_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKA_REST_CONSUMER_THREADS: '5',
  }
  const words = { file: undefined, servers: undefined, port: undefined, registry: undefined }
  const set = ['consumer.instance.timeout.ms=9']
  expect(proxySettings(fakeContext({ environment }), { ...words, set })).toMatchObject({
    servers: 'kafka:29092',
    listeners: [{ scheme: 'http', host: '', port: 8083 }],
    registryUrl: 'http://registry:8081',
    client: new Map([['security.protocol', 'SASL_SSL']]),
    instanceTimeoutMs: 9,
    idle: ['consumer.threads'],
  })
})

test('the registry URL may omit http://, as in the other commands', () => {
  const urlOf = (registry: string) =>
    proxySettings(fakeContext(), {
      file: undefined,
      servers: undefined,
      port: undefined,
      set: [],
      registry,
    }).registryUrl
  expect(urlOf('localhost:8081')).toBe('localhost:8081')
  expect(() => urlOf('ftp://localhost:8081')).toThrow('expected a URL such as')
})

test('both commands accept only the standard JSON form of Protobuf', async () => {
  const context = fakeContext()
  const words = { file: undefined, servers: undefined, port: undefined, registry: undefined }
  const settings = (value) => proxySettings(context, { ...words, set: [`protobuf.json=${value}`] })
  expect(settings('standard')).toMatchObject({ idle: [] })
  expect(() => settings('declared')).toThrow('expected one of standard')
  const take = (port, form) =>
    planStart(context, [...(port ? ['--rest-port', port] : []), '--rest-protobuf-json', form])
  await expect(take('0', 'declared')).rejects.toThrow('expected standard')
  await expect(take(undefined, 'standard')).rejects.toThrow('requires --rest-port')
})

test('reads the settings of consumers', () => {
  const words = { file: undefined, servers: undefined, port: undefined, registry: undefined }
  const set = [
    'consumer.isolation.level=read_uncommitted',
    'consumer.auto.offset.reset=earliest',
    'consumer.enable.auto.commit=false',
  ]
  expect(proxySettings(fakeContext(), { ...words, set })).toMatchObject({
    isolationLevel: 'read_uncommitted',
    consumerDefaults: { reset: 'earliest', autoCommit: false },
    idle: [],
  })
})
