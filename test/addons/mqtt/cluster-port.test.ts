// The MQTT port of `samsa start` on a node of a cluster.
import { expect, onTestFinished, test } from 'vitest'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import * as listenerSecurity from '../../../src/broker/listeners/listener-security.ts'
import { takeMqttPort } from '../../../src/cli/start/mqtt.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { silentLogger } from '../../../base/logger.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { TestDevice } from './test-device.ts'

const LOGIN = [
  'listeners=SASL_PLAINTEXT://:9094',
  'sasl.enabled.mechanisms=PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret" user_bob="secret";',
]
const OPTIONS = { route: ['+/# => {1}'], routes: undefined, 'dead-letter-topic': 'dead' }

/** Opens the port on node 2. The process itself is anonymous there, while devices authenticate. */
async function take(bench, context = fakeContext()) {
  const { clock } = bench
  const network = bench.wires.shared
  const own = { network, parts: () => bench.node(2).parts }
  const around = {
    context: { ...context, clock, network: async () => network },
    config: loadConfig({ set: LOGIN }),
    log: silentLogger,
    own,
  }
  const door = await takeMqttPort(around as never, 1883, OPTIONS)
  const done = async (work) => {
    let isDone = false
    const finished = work.finally(() => (isDone = true))
    finished.catch(() => undefined)
    await bench.until(() => isDone)
    return finished
  }
  onTestFinished(() => done(door.stop()))
  const time = { clock, network, advance: (ms) => clock.advance(ms) }
  return {
    serve: () => done(door.serve({ host: '127.0.0.1', port: clientPort(2) }, { bootstrap: [] })),
    device: () => new TestDevice(time as never, 1883),
  }
}

const as = (username) => ({ username, password: Buffer.from('secret') })

async function publish(bench, device, topic, retain = false) {
  const id = device.publish(topic, topic, 1, retain)
  await bench.until(() => device.acknowledged().includes(id), 5000)
}

test('publishes to and delivers from partitions that other nodes lead', async () => {
  const bench = await ClusterHarness.start({ nodes: 2, voters: 1 })
  await bench.createTopic('there', [1])
  await bench.createTopic('here', [2])
  await bench.createTopic('mqtt-retained', [1])
  const port = await take(bench)
  await port.serve()
  const alice = await port.device().connect('a', as('alice'))
  await alice.subscribe('there/#')
  await publish(bench, alice, 'here/x')
  await publish(bench, alice, 'there/x', true)
  await bench.until(() => alice.messages.length > 0, 5000)
  expect(alice.messages).toEqual(['there/x there/x'])
  expect(bench.valuesOnDisk(2, 'here-0')).toEqual(['here/x'])
  expect(bench.valuesOnDisk(1, 'there-0')).toEqual(['there/x'])
  expect(bench.valuesOnDisk(1, 'mqtt-retained-0')).toEqual(['there/x'])
})

test("subscribers read a new partition on a node that led none of the topic's partitions", async () => {
  const bench = await ClusterHarness.start({ nodes: 2, voters: 1 })
  await bench.createTopic('grown', [2])
  const port = await take(bench)
  await port.serve()
  const alice = await port.device().connect('a', as('alice'))
  await alice.subscribe('grown/#')
  const topics = [{ name: 'grown', count: 2, assignments: [{ brokerIds: [1] }] }]
  bench.link(1).send(CreatePartitions, 3, { topics, timeoutMs: 30_000, validateOnly: false })
  await bench.pass(2000)
  for (let i = 0; i < 10; i++) await publish(bench, alice, `grown/${i}`)
  await bench.pass(2000)
  expect(bench.valuesOnDisk(1, 'grown-1').length).toBeGreaterThan(0)
  expect(alice.messages).toHaveLength(10)
})

test('the port waits until the retained messages topic has a leader', async () => {
  const bench = await ClusterHarness.start({ nodes: 3, voters: 1 })
  await bench.createTopic('mqtt-retained', [3])
  await bench.kill(3)
  const port = await take(bench)
  bench.clock.at(bench.clock.monotonic() + 500, () => bench.boot(3))
  await port.serve()
  await publish(bench, await port.device().connect('a', as('alice')), 'a/x', true)
  expect(bench.valuesOnDisk(3, 'mqtt-retained-0')).toEqual(['a/x'])
})

test('a persistent session can subscribe while the sessions topic has no leader', async () => {
  const bench = await ClusterHarness.start({ nodes: 3, voters: 1 })
  await bench.createTopic('mqtt-retained', [2])
  await bench.createTopic('__mqtt_sessions', [3])
  const port = await take(bench)
  await port.serve()
  await bench.kill(3)
  const alice = await port.device().connect('a', { ...as('alice'), clean: false })
  alice.link.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'a/#', qos: 1 }] })
  await bench.until(() => alice.received.some(({ cmd }) => cmd === 'suback'), 6000)
})

test('the sessions topic has three replicas in a three-node cluster', async () => {
  const bench = await ClusterHarness.start({
    nodes: 3,
    voters: 1,
    setOf: () => ['default.replication.factor=1'],
  })
  const port = await take(bench)
  await port.serve()
  await port.device().connect('a', { ...as('alice'), clean: false })
  const copies = () => [1, 2, 3].map((node) => bench.valuesOnDisk(node, '__mqtt_sessions-0').length)
  await bench.pass(1500)
  expect(copies()).toEqual([2, 2, 2])
})

test('a node without permission for the sessions topic still serves persistent sessions', async () => {
  const bench = await ClusterHarness.start({
    security: () => Promise.resolve(listenerSecurity),
    nodes: 2,
    voters: 1,
    setOf: () => [
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found=true',
    ],
  })
  await bench.createTopic('__mqtt_sessions', [1])
  const resource = { resourceType: 2, resourceName: '__mqtt_sessions', resourcePatternType: 3 }
  const describe = { principal: 'User:ANONYMOUS', host: '*', operation: 8, permissionType: 3 }
  const sent = bench.link(2).send(CreateAcls, 3, { creations: [{ ...resource, ...describe }] })
  await bench.until(() => sent.response !== undefined)
  await bench.pass(500)
  const port = await take(bench)
  await port.serve()
  const alice = await port.device().connect('a', { ...as('alice'), clean: false })
  expect(await alice.subscribe('a/#')).toEqual([1])
})

test('an authorizer on the controller alone decides which device may create a topic', async () => {
  const controller = [
    'process.roles=controller',
    'listeners=CONTROLLER://127.0.0.1:9501',
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ]
  const bench = await ClusterHarness.start({
    security: () => Promise.resolve(listenerSecurity),
    nodes: 2,
    voters: 1,
    setOf: (id) => (id === 1 ? controller : []),
  })
  const resource = { resourceType: 2, resourceName: 'b', resourcePatternType: 4 }
  const create = { principal: 'User:bob', host: '*', operation: 5, permissionType: 3 }
  const sent = bench.link(2).send(CreateAcls, 3, { creations: [{ ...resource, ...create }] })
  await bench.until(() => sent.response !== undefined)
  const port = await take(bench)
  await port.serve()
  const alice = await port.device().connect('a', as('alice'))
  const bob = await port.device().connect('b', as('bob'))
  await publish(bench, alice, 'b1/refused')
  expect(bench.metadata.topicsByName.has('b1')).toBe(false)
  expect(bench.valuesOnDisk(2, 'dead-0')).toEqual(['b1/refused'])
  // Denying one device does not affect another device whose message is waiting for the same topic.
  alice.publish('b1/first', 'b1/first')
  await publish(bench, bob, 'b1/second')
  await publish(bench, alice, 'b1/third')
  expect(bench.valuesOnDisk(2, 'b1-0')).toEqual(['b1/first', 'b1/second', 'b1/third'])
})

test('limits the devices that wait for the broker to its connection descriptor budget', async () => {
  const bench = await ClusterHarness.start({ nodes: 2, voters: 1 })
  const context = fakeContext()
  // This gives the minimum budget of 16 connections.
  context.fs.descriptorLimit = () => 64
  const port = await take(bench, context)
  const devices = Array.from({ length: 18 }, () => port.device())
  await bench.pass(10)
  expect(devices.flatMap(({ isClosed }, i) => (isClosed ? [i] : []))).toEqual([16, 17])
})
