// Restarts the bridge with every kind of edit to its routes, in both MQTT versions. Each message and
// each record must arrive once, no old value may follow a newer one, and nothing causes a warning.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { produce } from '../../../src/client/index.ts'
import { findRoutes, inboundRoutes, parseStoredRoutes } from '../../../src/addons/mqtt/routes.ts'
import { recordsOf } from '../../support/broker-client.ts'
import { seedsOf } from '../../support/seeds.ts'
import { createTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { prepareBridge } from './faulty-bridge.ts'
import { recordsFrom } from './own-port.ts'
import { historyOf, specsOf } from './route-history.ts'

const RUNS = 4
const LEVELS = ['door', 'gate', 'doorx']
const SOURCES = ['commands', 'orders', 'configs', 'settings']
const TARGETS = ['doors', 'lamps', 'dead', ...LEVELS]
const EXPECTED_LINES = /to the dead-letter topic|never applies|may deliver messages twice/

test.each(seedsOf(1, 48, 2))('the bridge loses and invents nothing, with seed %i', async (seed) => {
  const history = historyOf(seed, { readsOwnMessages: false })
  const { pick, check, steps } = history
  const isFive = seed % 2 === 0
  const world = await prepareBridge(isFive)
  const { mqtt, client, done } = world
  // Like Mosquitto, send a copy for each subscription only in MQTT 5.
  Object.assign(mqtt, { isNoLocal: isFive, sendsCopies: isFive })
  await done(createTopics(client, specsOf([...SOURCES.slice(1), ...LEVELS])))

  const values = new Map(SOURCES.map((topic) => [topic, [] as string[]]))
  /** For each outbound route that has ever run, the number of records that it has passed. */
  const positions = new Map<string, number>()
  let lastRoutes: { level: string; topic: string; retain: boolean }[] | undefined
  const expected: string[] = []
  function publishExpected() {
    const routes = history.active('out')
    const lacks = (some, { level, topic }) =>
      some.every((one) => one.level !== level || one.topic !== topic)
    // A new route takes over from those that it replaces, which then repeat nothing if they return.
    const replaced = (lastRoutes ?? []).filter(
      (old) =>
        lacks(routes, old) &&
        routes.some((one) => one.topic === old.topic && lacks(lastRoutes, one)),
    )
    const before = new Map(positions)
    for (const { level, topic, retain } of replaced)
      if (!retain) positions.delete(`${level} ${topic} false`)
    for (const { level, topic, retain } of routes) {
      const [name, all] = [`${level} ${topic} ${retain}`, values.get(topic)!]
      const own = [name, `${level} ${topic} true`].flatMap((one) => before.get(one) ?? [])
      const start = replaced.some((one) => one.topic === topic) ? before.get(topic)! : all.length
      const from = own.length > 0 ? Math.max(...own) : retain || !lastRoutes ? 0 : start
      expected.push(...all.slice(from).map((value) => `${level}/d ${value}`))
      positions.set(name, all.length).set(topic, all.length)
    }
    lastRoutes = routes
  }

  const routesOf = (level) =>
    findRoutes(inboundRoutes(parseStoredRoutes(history.texts())), `${level}/d`)
  const owed = new Set<string>()
  const lastPartitions = new Map<string, number>()
  async function send() {
    for (let count = 0; count < 4; count++) {
      const [level, topic] = [pick(LEVELS), pick(SOURCES)]
      const value = String(steps.push(`publish to ${level} and produce to ${topic}`))
      mqtt.publish(`${level}/d`, value, {}, pick([true, false]))
      if (routesOf(level).length > 0) owed.add(value)
      await done(
        produce(client, topic, [
          { ...recordsFrom([`d ${value}`])[0], partition: lastPartitions.get(topic) ?? 0 },
        ]),
      )
      values.get(topic)!.push(value)
    }
  }

  const seen = new Set<string>()
  /** The newest value of each MQTT topic in each Kafka topic. */
  const newest = new Map<string, number>()
  await send()
  owed.clear()
  for (let run = 0; run < RUNS; run++) {
    const bridge = world.start(history.texts())
    await world.pass(pick([100, 1200]))
    publishExpected()
    await send()
    await world.pass(450)
    publishExpected()
    await done(bridge.stop())
    mqtt.cut()
    assert.deepEqual(mqtt.published.toSorted(), expected.toSorted(), steps.join('\n'))
    for (const topic of TARGETS) {
      for (const { partition, offset, key, value } of await done(recordsOf(client, topic))) {
        if (seen.has(`${topic} ${partition} ${offset}`)) continue
        seen.add(`${topic} ${partition} ${offset}`)
        const [name, number] = [`${String(key)} ${topic}`, Number(String(value))]
        steps.push(`${name} gets ${number}`)
        check(LEVELS.includes(String(key).split('/')[0]!), `${name} has the bridge's own ${number}`)
        check(number > (newest.get(name) ?? 0), `${number} follows a newer value in ${name}`)
        newest.set(name, number)
        owed.delete(String(value))
      }
    }
    check(owed.size === 0, `${[...owed]} did not arrive`)
    await send()
    const { change, topic } = history.change()
    if (change === 'partitions' && SOURCES.includes(topic)) {
      await done(increasePartitions(client, [topic], run + 3))
      client.invalidateTopic(topic)
      lastPartitions.set(topic, run + 2)
    }
  }
  assert.deepEqual(
    world.warnings().filter((line) => !EXPECTED_LINES.test(line)),
    [],
  )
})
