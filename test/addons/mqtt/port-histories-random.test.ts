// Restarts the port with every kind of edit to its routes, beside a session that subscribes to `#`.
// A model says which messages each session is owed. Each must arrive once, and no other.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { passing } from '../../support/broker-client.ts'
import { seedsOf } from '../../support/seeds.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { start } from './own-port.ts'
import { historyOf, specsOf, TOPICS } from './route-history.ts'

const RUNS = 4
const DEVICE_LEVELS = ['door', 'gate', 'doorx', 'chat']
/** The warnings about a message without a route are no excuse either: it must arrive. */
const EXPECTED_LINES = /^MQTT messages$|was disconnected|to the dead-letter topic|never applies/

test.each(seedsOf(1, 48, 3))('the port loses and invents nothing, with seed %i', async (seed) => {
  const history = historyOf(seed)
  const { pick, check, steps } = history
  const world = await start(history.texts(), (bench, client) =>
    passing(bench, createTopics(client, specsOf(TOPICS))),
  )
  const { bench, client, device, said, pass } = world
  let { port } = world

  /** Maps each owed message to its Kafka topic, or to null once the message is optional. */
  const sessions: { id: string; filter: string; owed: Map<string, string | null> }[] = []
  /** A device's record has its MQTT topic as the key, which `+` does not match. */
  const subscribersOf = (level, record = '') =>
    sessions.filter(
      ({ filter }) => filter === '#' || (filter === `${level}/+` && !record.includes('/')),
    )
  async function join(filter) {
    const session = { id: `s${sessions.length}`, filter, owed: new Map() }
    // The feed must have passed the earlier records, or they would still be news.
    await pass(250)
    const one = await device().connect(session.id, { clean: false })
    await one.subscribe({ topic: filter, qos: 1 })
    await pass(20)
    one.link.destroy(null)
    sessions.push(session)
    steps.push(`${session.id} subscribes to ${filter}`)
  }
  async function visit({ id, owed }) {
    const one = await device().connect(id, { clean: false })
    await pass(450)
    one.link.destroy(null)
    for (const message of one.messages) check(owed.delete(message), `${id} gets ${message}`)
    for (const [message, topic] of owed) check(topic === null, `${id} misses ${message}`)
  }

  /** The outbound routes that have ever run, with the records that wait for their return. */
  const known = new Map<string, { level: string; topic: string; waiting: (() => void)[] }>()
  let running = new Set<string>()
  const hasRun = new Set<string>()
  /** Each Kafka topic's records, as `KEY VALUE`. */
  const records = new Map<string, string[]>()
  function applyRoutes() {
    const before = running
    running = new Set(history.active('out').map(({ level, topic }) => `${level} ${topic}`))
    // A route that another one replaces does not repeat that route's records when it returns.
    const added = [...running].filter((name) => !before.has(name)).map((name) => name.split(' ')[1])
    for (const name of before) {
      if (!running.has(name) && added.includes(name.split(' ')[1])) known.delete(name)
    }
    const gone = [...before].filter((name) => !running.has(name)).map((name) => name.split(' ')[1])
    for (const { level, topic, retain } of history.active('out')) {
      const name = `${level} ${topic}`
      const isFromBeginning = retain && !hasRun.has(name) && !gone.includes(topic)
      for (const record of isFromBeginning ? (records.get(topic) ?? []) : []) {
        for (const { owed } of subscribersOf(level, record)) owed.set(`${level}/${record}`, topic)
      }
      hasRun.add(name)
      for (const owe of known.get(name)?.waiting ?? []) owe()
      known.set(name, { level, topic, waiting: [] })
    }
  }
  async function produce(topic) {
    const value = `v${steps.push(`produce to ${topic}`)}`
    await world.write(topic, [`d ${value}`])
    noteRecord(topic, `d ${value}`)
  }
  function noteRecord(topic, record) {
    records.set(topic, [...(records.get(topic) ?? []), record])
    for (const [name, route] of known) {
      if (route.topic !== topic) continue
      const subscribers = subscribersOf(route.level, record)
      const owe = () =>
        subscribers.forEach(({ owed }) => owed.set(`${route.level}/${record}`, topic))
      if (running.has(name)) owe()
      else route.waiting.push(owe)
    }
  }
  async function publish(level) {
    const value = `v${steps.push(`publish to ${level}`)}`
    const sender = await device().connect('sender')
    if (pick([true, false])) await sender.subscribe('#')
    sender.publish(`${level}/d`, value)
    await sender.packet('puback')
    sender.link.destroy(null)
    for (const { owed } of subscribersOf(level)) owed.set(`${level}/d ${value}`, '')
    const route = history.active('in').find((one) => [level, '+'].includes(one.level))
    if (route) noteRecord(route.topic, `${level}/d ${value}`)
  }
  async function lose(topic) {
    await passing(bench, deleteTopics(client, [topic]))
    await passing(bench, createTopics(client, specsOf([topic])))
    records.delete(topic)
    for (const name of hasRun)
      if (name.endsWith(` ${topic}`) && !running.has(name)) hasRun.delete(name)
    for (const [name, route] of known)
      if (route.topic === topic && !running.has(name)) known.delete(name)
    // The guarantee lasts only while Kafka has the record.
    for (const { owed } of sessions) {
      for (const [message, from] of owed) if (from === topic || from === '') owed.set(message, null)
    }
  }

  applyRoutes()
  await produce('commands')
  await join('#')
  await join('cmd/+')
  for (let run = 0; run < RUNS; run++) {
    for (let step = 0; step < 5; step++) {
      await pick([() => publish(pick(DEVICE_LEVELS)), () => produce(pick(TOPICS))])()
    }
    await produce('commands')
    await pick([
      () => visit(pick(sessions)),
      () => join(`${pick([...DEVICE_LEVELS, 'cmd', 'cmdx', 'alarm', 'config'])}/+`),
      () => undefined,
    ])()
    const { change, topic } = history.change()
    const meanwhile = async () => {
      if (change === 'partitions')
        await passing(bench, increasePartitions(client, [topic], run + 2))
      if (change === 'loss') await lose(topic)
      client.invalidateTopic(topic)
      if (pick([true, false])) await produce(topic)
    }
    port = await world.restart(port, 'stop', meanwhile, history.texts())
    applyRoutes()
    await pass(250)
    for (const { level, topic, retain } of history.active('out')) {
      const last = records.get(topic)?.findLast((record) => record.startsWith('d '))
      if (!retain || last === undefined || history.isRenamed) continue
      const reader = await device().connect('reader')
      await reader.subscribe(`${level}/d`)
      await pass(20)
      reader.link.destroy(null)
      const expected = `${level}/${last}`
      check(reader.messages.join() === expected, `${reader.messages} is retained, not ${expected}`)
    }
  }
  for (const session of sessions) await visit(session)
  await passing(bench, port.stop())
  assert.deepEqual(
    said.filter((line) => !EXPECTED_LINES.test(line)),
    [],
  )
})
