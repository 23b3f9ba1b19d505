// Runs a bridge on virtual time, with the mistakes and faults that an operator can cause.
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { errors } from '../../../protocol/errors.ts'
import { startBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import { parseAnyRoute } from '../../../src/addons/mqtt/routes.ts'
import { produce } from '../../../src/client/index.ts'
import { Faults } from '../../../src/testing/faults/faults.ts'
import { clientOf, passing, recordsOf } from '../../support/broker-client.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopics, deleteTopics } from '../../../src/client/admin/topics.ts'
import { FakeMqttBroker } from './fake-mqtt-broker.ts'

export const TOPICS = ['doors', 'lamps', 'commands', 'dead']
const ROUTES = ['in/doors/+ => doors', 'in/lamps/+ => lamps value=$.on', 'out/{key} <= commands']
const SETTINGS = [
  'auto.create.topics.enable=false',
  'offsets.topic.num.partitions=1',
  'max.incremental.fetch.session.cache.slots=0',
]

export type FaultyBridge = Awaited<ReturnType<typeof prepareBridge>>

export async function prepareBridge(isFive = true) {
  const faults = new Faults({ completeFetches() {}, groupsOfFetch: () => [] })
  /** The topics whose partition 0 has no leader. */
  const offline = new Set<string>()
  /** The topics that the bridge may not describe. */
  const hidden = new Set<string>()
  const arrived = (request) => {
    if (request.clientId !== 'samsa-mqtt') return null
    // The list of all topics is already encoded, so it has no faults.
    const isMetadata = request.api.name === 'Metadata' && request.request.topics !== null
    return (
      faults.meet(request) ??
      (isMetadata ? { response: (one) => withFaults(one, offline, hidden) } : null)
    )
  }
  const harness = await BrokerHarness.start({ set: SETTINGS, interceptor: { arrived } })
  const { clock, network } = harness
  const client = await clientOf(harness)
  const mqtt = await FakeMqttBroker.start(clock, network, 1883)
  Object.assign(mqtt, { five: isFive ? 'speaks' : 'refuses', needsSubscription: true })
  const lines: { level: string; text: string; at: number }[] = []
  const existing = new Set<string>()
  const stored = new Set<string>()
  const done = <Value>(work: Promise<Value>) => passing(harness, work)
  const launch = (routes, log, more = {}) =>
    startBridge({
      network,
      clock,
      bootstrap: [{ host: 'localhost', port: 9092 }],
      routes: routes.map((route) => parseAnyRoute(route, '--route')),
      deadLetterTopic: 'dead',
      log,
      mqtt: { network, address: { host: 'localhost', port: 1883 }, clientId: 'bridge', ...more },
      failed: (message) => log('error', message),
    })
  async function collect(topic) {
    for (const { value } of await done(recordsOf(client, topic))) stored.add(String(value))
  }
  async function create(name) {
    await done(createTopics(client, [{ name, numPartitions: 2 }]))
    existing.add(name)
  }
  for (const topic of TOPICS) await create(topic)
  return {
    harness,
    client,
    mqtt,
    faults,
    offline,
    hidden,
    existing,
    lines,
    done,
    create,
    warnings: () => lines.filter(({ level }) => level !== 'info').map(({ text }) => text),
    start: (routes = ROUTES, more = {}) =>
      launch(routes, (level, text) => lines.push({ level, text, at: clock.monotonic() }), more),
    startSecond: () => launch(['other/+ => doors'], () => {}),
    async remove(topic) {
      if (topic !== 'commands') await collect(topic)
      await done(deleteTopics(client, [topic]))
      client.invalidateTopic(topic)
      existing.delete(topic)
    },
    command(key, value, partition = 0, timestamp = clock.now()) {
      const record = { key: Buffer.from(key), value: Buffer.from(value), partition, timestamp }
      return done(produce(client, 'commands', [record]))
    },
    /** Deletes all commands, as retention does. */
    expireCommands() {
      const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, offset: -1 }))
      const topics = [{ name: 'commands', partitions }]
      return done(client.send(DeleteRecords, { topics, timeoutMs: 1000 }))
    },
    /** Returns every value that has reached a Kafka topic or the MQTT broker. */
    async delivered() {
      for (const topic of existing) if (topic !== 'commands') await collect(topic)
      return [...stored, ...mqtt.published]
    },
    /** Jumps from alarm to alarm, which is much cheaper than fixed steps. */
    async pass(ms) {
      const state = { isOver: false }
      clock.at(clock.monotonic() + ms, () => (state.isOver = true))
      while (!state.isOver) {
        // This runs after all pending promise callbacks.
        await new Promise((resolve) => process.nextTick(resolve))
        if (!clock.runTick()) clock.fireNext()
      }
    },
  }
}

function withFaults(response, offline, hidden) {
  const leaderless = { leaderId: -1, errorCode: errors.LEADER_NOT_AVAILABLE }
  const topics = response.topics.map((topic) => {
    if (hidden.has(topic.name)) {
      return { ...topic, errorCode: errors.TOPIC_AUTHORIZATION_FAILED, partitions: [] }
    }
    if (!offline.has(topic.name)) return topic
    const partitions = topic.partitions.map((one, i) => (i === 0 ? { ...one, ...leaderless } : one))
    return { ...topic, partitions }
  })
  return { ...response, topics }
}
