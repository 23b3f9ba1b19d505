// Tests the settings and access control of the schema registry, in `samsa start` and standalone. No
// schema is parsed here, because that needs the built format modules in a worker thread.
// test/e2e/schema-registry/main.ts covers them.
import { describe, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { runCommand } from '../../../src/cli/commands.ts'
// Imported up front so that loading does not count against a test's timeout.
import '../../../src/cli/start/control-port.ts'
import { OtherPorts } from '../../../src/cli/start/other-ports.ts'
import { registrySettings } from '../../../src/cli/schema-registry/settings.ts'
import '../../../src/cli/schema-registry/command.ts'
import '../../../src/cli/start/schema-registry.ts'
import { connectClient } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { securedNetwork } from '../../../src/security/secured-network.ts'
import { silentLogger } from '../../../base/logger.ts'
import { fakeContext } from '../fake-context.ts'

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SECURED = [
  'listeners=SASL_PLAINTEXT://127.0.0.1:0',
  'inter.broker.listener.name=SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.inter.broker.protocol=PLAIN',
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=${MODULE} user_admin="a" user_bob="b";`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:admin',
]
const AS_ADMIN = {
  SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
  SCHEMA_REGISTRY_KAFKASTORE_SASL_MECHANISM: 'PLAIN',
  SCHEMA_REGISTRY_KAFKASTORE_SASL_JAAS_CONFIG: `${MODULE} username="admin" password="a";`,
}

const onMachine = (more = {}) =>
  fakeContext({ network: async () => tcpNetwork(), clock: systemClock(), ...more })

async function broker(set: string[], flags = {}) {
  const config = loadConfig({ set: ['offsets.topic.num.partitions=1', ...set] })
  const options = {
    route: [],
    routes: undefined,
    'dead-letter-topic': undefined,
    'mqtt-port': undefined,
    'control-port': undefined,
  }
  const around = { context: onMachine(), config, log: silentLogger }
  const ports = await OtherPorts.take(around, { ...options, 'schema-registry-port': '0', ...flags })
  const started = await ports.startBroker({ config, memory: true, log: silentLogger, failed() {} })
  await ports.serve(started.listeners[0], { bootstrap: [started.listeners[0]] })
  onTestFinished(async () => {
    await ports.stop()
    await started.stop()
  })
  return { ports, address: started.listeners[0] }
}

/** Bob may write to `orders`. */
async function securedBroker() {
  const started = await broker(SECURED)
  const context = onMachine()
  const login = { mechanism: 'PLAIN', user: 'admin', password: 'a', isToken: false }
  const network = securedNetwork(tcpNetwork(), { tls: undefined, login }, context)
  const client = await connectClient({
    network,
    clock: context.clock,
    bootstrap: [started.address],
  })
  const orders = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3 }
  const write = { principal: 'User:bob', host: '*', operation: 4, permissionType: 3 }
  await client.send(CreateAcls, { creations: [{ ...orders, ...write }] })
  await client.close()
  return started
}

/** Starts a standalone registry and resolves with its URL. */
function alone(port: number, environment: object, words: string[] = []): Promise<string> {
  return new Promise((resolve, reject) => {
    const log = (line) => /^schema registry +(\S+)/.test(line) && resolve(line.split(/\s+/)[2])
    const context = onMachine({ environment, log })
    const ended = runCommand(context, [
      'schema-registry',
      '-b',
      `127.0.0.1:${port}`,
      '-p',
      '0',
      ...words,
    ])
    void ended.then(() => reject(new Error(context.printed.error)))
    onTestFinished(async () => {
      context.signal('SIGTERM')
      await ended
    })
  })
}

async function status(url: string, line: string, login?: string, body?: object) {
  const [method, path] = line.split(' ')
  const headers = login === undefined ? {} : { authorization: `Basic ${btoa(login)}` }
  const response = await fetch(url + path, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  })
  await response.text()
  return response.status
}

async function expectGuarded(url: string) {
  const logins = [undefined, 'bob:wrong', 'nobody:b', 'bob:b']
  const reads = await Promise.all(logins.map((login) => status(url, 'GET /subjects', login)))
  expect(reads).toEqual([401, 401, 401, 200])
  const unknown = { schemaType: 'XML', schema: '<a/>' }
  expect(await status(url, 'POST /subjects/orders-value/versions', 'bob:b', unknown)).toBe(422)
  expect(await status(url, 'POST /subjects/other-value/versions', 'bob:b', unknown)).toBe(403)
  expect(await status(url, 'PUT /config/orders-value', 'bob:b', {})).toBe(403)
  expect(await status(url, 'PUT /config', 'admin:a', { compatibility: 'FULL' })).toBe(200)
}

describe('registry embedded in a broker', () => {
  test("authenticates the listener's users and authorizes changes with the broker's ACLs", async () => {
    await expectGuarded((await securedBroker()).ports.registry.url)
  })

  test('explains how to choose another listener if the first one has no passwords', async () => {
    const set = [...SECURED, 'sasl.enabled.mechanisms=OAUTHBEARER']
    await expect(broker(set)).rejects.toThrow('put it first in listeners')
  })

  test('is reset through the control port and keeps working', async () => {
    const { ports } = await broker(['listeners=PLAINTEXT://127.0.0.1:0'], { 'control-port': '0' })
    const control = `http://127.0.0.1:${ports.control.port}`
    const told = await (await fetch(`${control}/status`)).json()
    expect(told).toMatchObject({ schemaRegistryUrl: ports.registry.url })
    for (const _ of [1, 2]) {
      expect(await status(ports.registry.url, 'PUT /config/a', undefined, {})).toBe(200)
      await status(control, 'POST /reset')
      expect(await status(ports.registry.url, 'GET /config/a')).toBe(404)
    }
  })
})

describe('standalone registry', () => {
  test("authenticates the cluster's users and authorizes changes with the cluster's ACLs", async () => {
    const { address, ports } = await securedBroker()
    await ports.stop()
    await expectGuarded(await alone(address.port, AS_ADMIN))
    const open = await alone(address.port, AS_ADMIN, ['--set', 'authentication.method=NONE'])
    expect(await (await fetch(`${open}/config`)).json()).toEqual({ compatibilityLevel: 'FULL' })
  })

  test.each([
    [['--set', 'authentication.method=BASIC'], 'connects to Kafka with SASL PLAIN or SCRAM'],
    [
      ['--set', 'confluent.schema.registry.authorizer.class=a.B'],
      'does not load the security plugin',
    ],
    [['--set', 'schema.compatibility.level=most'], 'expected one of NONE, BACKWARD'],
    [['--set', 'listeners=8081'], 'expected http://HOST:PORT'],
    [['--set', 'kafkastore.connection.url=zk:2181'], 'is a ZooKeeper address'],
  ])('rejects %j with an error message', async (words, sentence) => {
    const context = fakeContext()
    expect(await runCommand(context, ['schema-registry', ...words])).toBe(2)
    expect(context.printed.error).toContain(sentence)
  })

  test('the command line overrides environment variables, which override the file', () => {
    const environment = {
      SCHEMA_REGISTRY_HOST_NAME: 'variable',
      SCHEMA_REGISTRY_KAFKASTORE_TOPIC: 'variable',
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'PLAINTEXT://a:1,PLAINTEXT://b:2',
      SCHEMA_REGISTRY_PORT: 'tcp://10.0.0.1:8081',
      SCHEMA_REGISTRY_URL: 'http://for.clients',
    }
    const context = fakeContext({ environment })
    context.addFile('/sr.properties', 'host.name=file\nlisteners=http://0.0.0.0:1\ndebug=true\n')
    const words = {
      file: '/sr.properties',
      servers: undefined,
      port: '2',
      set: ['kafkastore.topic=line'],
    }
    expect(registrySettings(context, words)).toMatchObject({
      servers: 'a:1,b:2',
      hostName: 'variable',
      topic: 'line',
      listeners: [{ scheme: 'http', host: '', port: 2 }],
      idle: ['debug'],
    })
  })
})
