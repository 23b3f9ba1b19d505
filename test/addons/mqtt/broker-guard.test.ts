// Tests the MQTT port with a real broker's security. A device has the same permissions and quotas
// as its user has over the Kafka protocol.
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { DeleteAcls } from '../../../protocol/api/31-delete-acls.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { MAX_UNREAD_RESPONSES } from '../../../src/addons/mqtt/limits.ts'
import { openMqttPort } from '../../../src/addons/mqtt/port/port.ts'
import { parseRoute } from '../../../src/addons/mqtt/routes.ts'
import { guardingListener } from '../../../src/addons/access/port-access.ts'
import { mqttGuard } from '../../../src/cli/start/mqtt-guard.ts'
import { Producer } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing, until } from '../../support/broker-client.ts'
import { createTopic } from '../../support/requests.ts'
import { TestDevice } from './test-device.ts'
import { stepUntil, tick } from '../../support/until.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'

const USERS = 'user_alice="secret" user_bob="secret"'
const SET = [
  'listeners=PLAINTEXT://:9092,SASL_PLAINTEXT://:9094',
  'sasl.enabled.mechanisms=PLAIN',
  'num.partitions=2',
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ${USERS};`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS;User:bob',
]
const [READ, WRITE, CREATE] = [3, 4, 5]

/**
 * alice may write to and read from `a*`, and bob may do everything. The topics `a1` and `b1` exist.
 */
async function start(more: string[] = [], messageMs = 0) {
  const set = [...SET, ...more]
  const bench = await BrokerHarness.start({ set })
  const { clock, network } = bench
  const config = loadConfig({ set })
  const around = { context: fakeContext(), config, rejected: () => 0, parts: () => bench.parts }
  const said: string[] = []
  const admin = bench.link()
  const allow = (operation, resourceType = 2, resourceName = 'a', resourcePatternType = 4) => {
    const acl = { resourceType, resourceName, resourcePatternType, operation, permissionType: 3 }
    admin.sendRequest(CreateAcls, 2, {
      creations: [{ ...acl, principal: 'User:alice', host: '*' }],
    })
  }
  allow(READ)
  allow(WRITE)
  for (const topic of ['a1', 'b1']) createTopic(admin, topic)
  const guard = mqttGuard(guardingListener(config)!, around)
  // On the port's clock each message takes `messageMs` to serve.
  let spentMs = 0
  const partitionsToCreate = (topic) => {
    spentMs += messageMs
    return guard.partitionsToCreate!(topic)
  }
  const opening = openMqttPort({
    network,
    clock: {
      now: () => clock.now(),
      monotonic: () => clock.monotonic() + spentMs,
      at: (deadline, run) => clock.at(deadline - spentMs, run),
      endOfTurn: (run) => clock.endOfTurn(run),
    },
    guard: { ...guard, partitionsToCreate },
    random: seededRandom(3),
    address: { host: 'localhost', port: 1883 },
    bootstrap: [{ host: 'localhost', port: 9092 }],
    routes: ['both => a1 continue', 'both => b1', '+/# => {1}', '# => a1'].map((route) =>
      parseRoute(route, ''),
    ),
    deadLetterTopic: 'dead',
    log: (_level, message) => said.push(message),
  })
  const port = await passing(bench, opening)
  const device = (username, clientId = username, options = {}) =>
    new TestDevice(bench, 1883).connect(clientId, {
      username,
      password: Buffer.from('secret'),
      ...options,
    })
  const limit = (key, value, entityType = 'user', entityName: string | null = 'alice') => {
    const entries = [{ entity: [{ entityType, entityName }], ops: [{ key, value, remove: false }] }]
    admin.sendRequest(AlterClientQuotas, 1, { entries, validateOnly: false })
  }
  const hasTopic = (name) => bench.parts!.metadata.image().topicsByName.has(name)
  /** Returns the virtual time in milliseconds until the condition holds. */
  const timeUntil = async (condition) => {
    const from = clock.monotonic()
    await stepUntil(condition, 2000, (i) => tick().then(() => bench.advance(i < 50 ? 1 : 100)))
    return clock.monotonic() - from
  }
  /**
   * Publishes messages of 50 kB, each after the previous one is acknowledged, and returns the time
   * taken.
   */
  const timeToPublish = async (sender, count, topic = 'a1/x') => {
    let ms = 0
    for (let sent = 0; sent < count; sent++) {
      const id = sender.publish(topic, 'x'.repeat(50_000))
      ms += await timeUntil(() => sender.acknowledged().includes(id))
    }
    return ms
  }
  return { bench, port, said, admin, allow, limit, device, hasTopic, timeUntil, timeToPublish }
}

test('the guard knows the users of its listener', () => {
  const config = loadConfig({ set: SET })
  const around = { context: fakeContext(), config, rejected: () => 0, parts: () => undefined }
  expect(['alice', 'eve'].map(mqttGuard(guardingListener(config)!, around).knows!)).toEqual([
    true,
    false,
  ])
})

describe('a topic that does not exist', () => {
  test('is not created by a message or a will without CREATE', async () => {
    const { bench, port, said, device, hasTopic } = await start()
    const will = { topic: 'a3/gone', payload: Buffer.from('x'), qos: 1, retain: true }
    const alice = await device('alice', 'one', { will })
    alice.publish('a1/x', 'fine')
    await until(bench, () => alice.acknowledged().length === 1)
    alice.publish('a2/x', 'new', 1, true)
    await until(bench, () => alice.isClosed)
    expect([hasTopic('a2'), hasTopic('a3'), port.traffic().received]).toEqual([false, false, 1])
    expect(said.join()).toContain('not authorized to create the Kafka topic for a2/x')
  })

  test.each([
    ['the topic', []],
    ['the cluster', [4, 'kafka-cluster', 3]],
  ])('is created with CREATE on %s', async (_where, resource) => {
    const { allow, device, hasTopic, timeToPublish } = await start()
    allow(CREATE, ...(resource as []))
    await timeToPublish(await device('alice'), 1, 'a2/x')
    expect(hasTopic('a2')).toBe(true)
  })

  test('is not recreated by a message that was in flight when it was deleted', async () => {
    const { bench, port, admin, device, hasTopic, timeUntil } = await start()
    const alice = await device('alice')
    alice.publish('a1/x', 'late')
    bench.settle()
    admin.sendRequest(DeleteTopics, 5, { topicNames: ['a1'], timeoutMs: 1000 })
    await timeUntil(() => alice.acknowledged().length === 1)
    expect([hasTopic('a1'), port.traffic().rejected]).toEqual([false, 1])
  })

  test('counts against controller_mutation_rate when it is created', async () => {
    const { allow, limit, device, timeToPublish } = await start()
    allow(CREATE)
    limit('controller_mutation_rate', 0.1)
    const alice = await device('alice')
    await timeToPublish(alice, 1, 'a2/x')
    // The topic has two partitions, and the accumulated quota covered 1.1 of them.
    expect(await timeToPublish(alice, 1, 'a3/x')).toBeGreaterThan(8000)
  })
})

describe('byte rate quotas', () => {
  test.each([
    ['user', 'alice'],
    ['client-id', 'phone'],
  ])('producer_byte_rate of a %s throttles its devices and no others', async (type, name) => {
    const { limit, device, timeToPublish } = await start()
    const alice = await device('alice', 'phone', { keepalive: 1 })
    limit('producer_byte_rate', 10_000, type, name)
    // Ten seconds of quota had accumulated, and the delay for the last message follows its
    // acknowledgement.
    const ms = await timeToPublish(alice, 8)
    expect(ms).toBeGreaterThan(20_000)
    expect(ms).toBeLessThan(40_000)
    expect(await timeToPublish(await device('bob'), 8)).toBeLessThan(1000)
  })

  test('messages that arrive together are throttled individually, and none is lost', async () => {
    const { bench, port, limit, device, timeUntil } = await start()
    limit('producer_byte_rate', 1000)
    const alice = await device('alice')
    for (let sent = 0; sent < 30; sent++) alice.publish('a1/x', 'x'.repeat(996), 0)
    alice.link.end()
    bench.settle()
    expect(port.traffic().received).toBe(11)
    expect(await timeUntil(() => port.traffic().delivered === 30)).toBeGreaterThan(10_000)
    await timeUntil(() => port.connections() === 0)
  })

  test('throttling carries over to a new connection, and wills count against the quota', async () => {
    const { bench, limit, device, timeToPublish } = await start()
    limit('producer_byte_rate', 1000)
    const will = { topic: 'a1/gone', payload: Buffer.alloc(20_000), qos: 0, retain: false }
    const first = await device('alice', 'one', { will })
    first.link.destroy(null)
    bench.settle()
    expect(await timeToPublish(await device('alice', 'two'), 1)).toBeGreaterThan(9000)
  })

  test.each(
    sampleAt([1, 2], [
      ['QoS 0', 0, false],
      ['QoS 1', 1, false],
      ['retained messages', 1, true],
    ] as const),
  )('consumer_byte_rate throttles %s without losing any', async (_what, qos, isRetained) => {
    const { limit, device, timeUntil } = await start()
    limit('consumer_byte_rate', 1000)
    const [alice, bob] = [await device('alice'), await device('bob')]
    if (!isRetained) await alice.subscribe({ topic: 'a1/#', qos })
    const names = ['0', '1', '2', '3', '4', '5']
    const topicOf = (name) => (isRetained ? `a1/${name}` : 'a1/x')
    for (const name of names) bob.publish(topicOf(name), name.repeat(6000), 1, isRetained)
    await timeUntil(() => bob.acknowledged().length === 6)
    if (isRetained) await alice.subscribe({ topic: 'a1/#', qos })
    expect(await timeUntil(() => alice.messages.length === 6)).toBeGreaterThan(15_000)
    expect(alice.messages.map((message) => message.at(-1))).toEqual(names)
  })
})

test('request_percentage throttles the devices of one user and no others', async () => {
  const { limit, device, timeToPublish } = await start([], 200)
  limit('request_percentage', 1)
  // Ten seconds accumulate 100 ms of quota. Each message after the first waits one second, the
  // maximum delay.
  expect(await timeToPublish(await device('alice'), 4)).toBeGreaterThan(2500)
  expect(await timeToPublish(await device('bob'), 4)).toBeLessThan(1000)
})

test('a message that is routed to several topics needs permission for each', async () => {
  const { bench, port, device } = await start()
  const alice = await device('alice')
  alice.publish('both', 'x')
  await until(bench, () => alice.isClosed)
  expect(port.traffic().received).toBe(0)
})

describe('subscribers', () => {
  test('need DESCRIBE on the cluster to subscribe to $SYS', async () => {
    const { bench, allow, device } = await start()
    const alice = await device('alice')
    expect(await alice.subscribe('$SYS/#', '$share/g/$SYS/#')).toEqual([0x80, 0x80])
    allow(8, 4, 'kafka-cluster', 3)
    expect(await alice.subscribe('$SYS/broker/clients/connected')).toEqual([1])
    await until(bench, () => alice.messages.length > 0)
    expect(alice.messages).toEqual(['$SYS/broker/clients/connected 1'])
  })

  test('get no record whose mqtt.topic header is routed to a different Kafka topic', async () => {
    const { bench, device, timeUntil } = await start()
    const [alice, bob] = [await device('alice'), await device('bob')]
    await bob.subscribe('b1/#', 'a1/#')
    const producer = new Producer({ client: await clientOf(bench) })
    for (const topic of ['b1/order', 'a1/order']) {
      const headers = [{ key: 'mqtt.topic', value: Buffer.from(topic) }]
      const record = { timestamp: 1, key: null, value: Buffer.from('x'), headers, partition: 0 }
      producer.send('a1', record, () => undefined)
    }
    await timeUntil(() => bob.messages.length > 0)
    alice.publish('a1/last', 'y')
    await timeUntil(() => bob.messages.includes('a1/last y'))
    expect(bob.messages).toEqual(['a1/order x', 'a1/last y'])
  })

  test('do not get queued messages after losing READ permission', async () => {
    const { bench, admin, device, timeUntil, timeToPublish } = await start()
    const alice = await device('alice', 'phone', { clean: false })
    const bob = await device('bob')
    alice.acknowledges = false
    for (const one of [alice, bob]) await one.subscribe('a1/#')
    await timeToPublish(bob, 1)
    await timeUntil(() => alice.messages.length === 1)
    alice.link.destroy(null)
    await timeToPublish(bob, 1)
    await timeUntil(() => bob.messages.length === 2)
    const any = { resourceTypeFilter: 1, patternTypeFilter: 1, permissionType: 1 }
    const nobody = { resourceNameFilter: null, principalFilter: null, hostFilter: null }
    admin.sendRequest(DeleteAcls, 2, { filters: [{ ...any, ...nobody, operation: READ }] })
    const again = await device('alice', 'phone', { clean: false })
    bench.advance(100)
    expect(again.received).toMatchObject([{ cmd: 'connack', sessionPresent: true }])
  })
})

describe('connections', () => {
  test("idle connections count against the broker's limits until they are closed", async () => {
    const { bench, port } = await start(['listener.name.mqtt.max.connections=2'])
    const silent = [0, 1, 2].map(() => new TestDevice(bench, 1883))
    bench.settle()
    expect(port.connections()).toBe(2)
    bench.advance(10_100)
    expect(silent.map(({ isClosed }) => isClosed)).toEqual([true, true, false])
  })

  test('max.connections.per.ip counts devices and clients together', async () => {
    const { bench, port } = await start(['max.connections.per.ip=10'])
    const clients = Array.from({ length: 10 }, () => bench.link())
    clients[0]!.close()
    bench.settle()
    Array.from({ length: 3 }, () => new TestDevice(bench, 1883))
    bench.settle()
    expect(port.connections()).toBe(1)
  })

  test('connection_creation_rate applies to devices', async () => {
    const { bench, port, limit } = await start()
    limit('connection_creation_rate', 1, 'ip', 'localhost')
    Array.from({ length: 12 }, () => new TestDevice(bench, 1883))
    bench.advance(1010)
    expect(port.connections()).toBe(10)
  })

  test('a device is disconnected after connections.max.reauth.ms', async () => {
    const { bench, device } = await start(['connections.max.reauth.ms=60000'])
    const alice = await device('alice')
    bench.advance(59_000)
    expect(alice.isClosed).toBe(false)
    bench.advance(2000)
    expect(alice.isClosed).toBe(true)
  })

  test('a health check is not logged', async () => {
    const { bench, port, said } = await start()
    const check = new TestDevice(bench, 1883)
    bench.settle()
    check.link.end()
    bench.settle()
    expect([port.connections(), said]).toEqual([0, []])
  })

  /** alice reads nothing, and more data is queued for her than the network can buffer. */
  async function startWithDeafDevice() {
    const started = await start()
    const [alice, bob] = [await started.device('alice'), await started.device('bob')]
    for (const one of [alice, bob]) await one.subscribe({ topic: 'a1/#', qos: 0 })
    alice.link.pause()
    for (let more = 0; more < 3; more++) bob.publish('a1/x', 'x'.repeat(800_000))
    await started.timeUntil(() => bob.messages.length === 3)
    return { ...started, alice }
  }

  test('a device that sends DISCONNECT and stops reading is closed', async () => {
    const { bench, port, alice } = await startWithDeafDevice()
    alice.link.send({ cmd: 'disconnect' })
    bench.advance(6000)
    expect(port.connections()).toBe(1)
  })

  fullTest('a device that sends requests and never reads the responses is closed', async () => {
    const { bench, port, said, alice } = await startWithDeafDevice()
    alice.link.sendBytes(Buffer.alloc(2 * (MAX_UNREAD_RESPONSES + 1), Buffer.of(0xc0, 0)))
    bench.settle()
    expect(port.connections()).toBe(1)
    expect(said.join()).toContain('without reading the responses')
  })
})
