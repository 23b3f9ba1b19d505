// Restarts the port and the bridge with edited routes, more partitions or lost data. Each QoS 1
// message must arrive once and each retained value must be the newest, or a warning names the topic.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../../src/client/admin.ts'
import { produce } from '../../../src/client/index.ts'
import { passing, recordsOf } from '../../support/broker-client.ts'
import { seedsOf } from '../../support/seeds.ts'
import { prepareBridge } from './faulty-bridge.ts'
import { recordsFrom, start } from './own-port.ts'
import type { TestDevice } from './test-device.ts'

const CHANGES = ['none', 'toggle', 'toggle', 'rename', 'move', 'undo', 'partitions', 'loss']
const specsOf = (names) => names.map((name) => ({ name, numPartitions: 1 }))
const names = (lines, topic) => lines.some((line) => line.split(/[ ,.']/).includes(topic))

/** Edits routes that map the MQTT topics below `level` to the Kafka topic `topic`. */
function historyOf(seed, first) {
  const random = seededRandom(seed)
  const pick = (items) => items[random.uint32() % items.length]
  const history = {
    pick,
    routes: first,
    steps: [],
    isEdited: false,
    active: () => history.routes.filter(({ isOff }) => !isOff),
    texts: () => history.active().map(({ level, topic, form }) => form(level, topic)),
    change() {
      const change = pick(CHANGES)
      const route = pick(history.routes)
      const edit = {
        toggle: { isOff: !route.isOff },
        rename: { topic: route.otherTopic, otherTopic: route.topic },
        move: { level: `${route.level}x` },
      }[change]
      history.isEdited ||= edit !== undefined
      history.routes = history.routes.map((one) => (one === route ? { ...one, ...edit } : one))
      if (change === 'undo') history.routes = first
      history.steps.push(`${change} ${route.topic}: ${history.texts()}`)
      return { change, topic: route.topic }
    },
    check: (isTrue, what) => assert.ok(isTrue, [what, ...history.steps].join('\n')),
  }
  return history
}

const inbound = (level, topic) => `${level}/+ => ${topic}`
const outbound = (level, topic) => `${level}/{key} <= ${topic}`
const retaining = (level, topic) => `${outbound(level, topic)} retain`
const ROUTES = [
  { level: 'door', topic: 'doors', otherTopic: 'lamps', form: inbound },
  { level: 'gate', topic: 'doors', otherTopic: 'lamps', form: inbound },
  { level: 'cmd', topic: 'commands', otherTopic: 'orders', form: outbound },
  { level: 'config', topic: 'configs', otherTopic: 'settings', form: retaining },
]
const TOPICS = ['doors', 'lamps', 'commands', 'orders', 'configs', 'settings']

test.each(seedsOf(1, 32, 8))('the port delivers once or warns, with seed %i', async (seed) => {
  const history = historyOf(seed, ROUTES)
  const { pick, check } = history
  const world = await start(history.texts(), (bench, client) =>
    passing(bench, createTopics(client, specsOf(TOPICS))),
  )
  const { bench, client, device, said, pass } = world
  let { port } = world
  const levels = ROUTES.map(({ level }) => level)
  const sessions = [levels, [pick(levels)]].map((own, i) => ({ id: `s${i}`, own, owed: new Map() }))
  async function visit({ id, own, owed }, isFirst = false) {
    const one = await device().connect(id, { clean: false })
    if (isFirst) await one.subscribe(...own.map((level) => `${level}/+`))
    else await pass(450)
    one.link.destroy(null)
    for (const message of one.messages)
      check(owed.delete(message.split(' ')[1]), `${message} is repeated`)
    for (const [value, { topic, since, isOptional }] of owed)
      check(isOptional || names(said.slice(since), topic), `${id} misses ${value} of ${topic}`)
  }
  for (const session of sessions) await visit(session, true)
  for (let run = 0; run < 3; run++) {
    const sender = await device().connect('sender')
    if (pick([true, false])) await sender.subscribe('#')
    const retained = []
    for (const { level, topic, form } of history.active()) {
      const value = `${level}${run}`
      if (form === inbound) sender.publish(`${level}/d`, value, 1, true)
      else await world.write(topic, [`d ${value}`])
      if (form !== outbound) retained.push({ name: `${level}/d`, value })
      // A later route may give a session a record that it was not subscribed to.
      for (const { own, owed } of sessions)
        owed.set(value, { topic, since: said.length, isOptional: !own.includes(level) })
    }
    await pass(250)
    if (pick([true, false])) await visit(pick(sessions))
    const { change, topic } = history.change()
    const meanwhile = async () => {
      if (change === 'partitions')
        await passing(bench, increasePartitions(client, [topic], run + 2))
      if (change === 'loss') {
        await passing(bench, deleteTopics(client, [topic]))
        await passing(bench, createTopics(client, specsOf([topic])))
        // The guarantee lasts only while Kafka has the record.
        for (const { owed } of sessions)
          for (const one of owed.values()) one.isOptional ||= one.topic === topic
      }
      client.invalidateTopic(topic)
    }
    const since = said.length
    port = await world.restart(port, 'stop', meanwhile, history.texts())
    const reader = await device().connect('reader')
    if (retained.length > 0) await reader.subscribe(...retained.map(({ name }) => name))
    for (const session of run === 2 ? sessions : [pick(sessions)]) await visit(session)
    for (const { name, value } of retained) {
      const isWarned = names(said.slice(since), name.replace('/d', '/{key}'))
      check(reader.messages.includes(`${name} ${value}`) || isWarned, `${value} is not retained`)
    }
    const warnings = said.filter((line) => !/^MQTT messages$|was disconnected/.test(line))
    check(history.isEdited || warnings.length === 0, `Needless warning: ${warnings}`)
  }
  await passing(bench, port.stop())
})

const FILTERS = ['door/+', 'cmd/+', '#']

test.each(seedsOf(1, 64, 8))('visitors of the port cause no warning, with seed %i', (seed) =>
  playVisitors(seed, { removesRoute: false }),
)

test.each(seedsOf(1, 64, 8))('visitors hide no removed route, with seed %i', (seed) =>
  playVisitors(seed, { removesRoute: true }),
)

/**
 * Runs the port four times. A persistent device keeps its subscription to commands, whose route the
 * two middle runs may lack. Temporary viewers come and go, and a persistent guest subscribes and
 * unsubscribes.
 */
async function playVisitors(seed: number, { removesRoute }) {
  const { pick, check, steps } = historyOf(seed, [])
  const routes = [inbound('door', 'doors'), outbound('cmd', 'commands')]
  const world = await start(routes, (bench, client) =>
    passing(bench, createTopics(client, specsOf(['doors', 'commands']))),
  )
  const { bench, device, said, pass } = world
  let { port } = world
  const received: string[] = []
  async function visit(id: string, use: (one: TestDevice) => Promise<unknown>) {
    const one = device()
    one.acknowledges = id === 'device'
    await use(await one.connect(id, { clean: id === 'viewer' }))
    one.link.destroy(null)
    if (id === 'device') received.push(...one.messages)
  }
  const commands: string[] = []
  let lacksRoute = false
  /** Sessions share the position in a topic, which the guest then moves for the rest of the run. */
  let isReadByGuest = false
  async function write() {
    const value = `v${steps.length}`
    if (!lacksRoute || !isReadByGuest) commands.push(`cmd/d ${value}`)
    await world.write('commands', [`d ${value}`])
    await visit('viewer', async (one) => {
      one.publish('door/d', value)
      await one.packet('puback')
    })
    await pass(20)
  }
  let guestFilter: string | undefined
  const actions = {
    write,
    view: () => visit('viewer', (one) => one.subscribe(pick(FILTERS)).then(write)),
    drain: () => visit('device', () => pass(50)),
    // The guest acknowledges nothing, so it often unsubscribes with messages in flight.
    toggle: () =>
      visit('guest', async (one) => {
        if (guestFilter === undefined) return one.subscribe((guestFilter = pick(FILTERS)))
        one.link.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: [guestFilter] })
        guestFilter = undefined
        return one.packet('unsuback')
      }),
  }

  await visit('device', (one) => one.subscribe('cmd/+'))
  for (let run = 1; run <= 3; run++) {
    for (let i = 0; i < 4; i++) {
      const action = pick(['write', 'view', 'drain', 'toggle', 'toggle'])
      await actions[action]()
      isReadByGuest ||= guestFilter === '#'
      steps.push(`${action} (guest: ${guestFilter})`)
    }
    lacksRoute = removesRoute && run < 3
    isReadByGuest = guestFilter === '#'
    steps.push('restart')
    port = await world.restart(port, 'stop', undefined, lacksRoute ? routes.slice(0, 1) : routes)
  }
  await visit('device', () => pass(450))
  await passing(bench, port.stop())

  const warnings = said.filter((line) => !/^MQTT messages$|was disconnected/.test(line))
  const missing = commands.filter((command) => !received.includes(command))
  check(new Set(received).size === received.length, `A command is repeated: ${received}`)
  const isExplained = removesRoute && names(warnings, 'commands')
  check(missing.length === 0 || isExplained, `The device misses ${missing}`)
  const needless = warnings.filter((line) => !(removesRoute && names([line], 'commands')))
  check(needless.length === 0, `Needless warning: ${needless}`)
}

test.each(seedsOf(1, 32, 8))('the bridge delivers once or warns, with seed %i', async (seed) => {
  const wide = { topic: 'lamps', otherTopic: 'doors', form: (_, topic) => `# => ${topic}` }
  const history = historyOf(seed, [...ROUTES, { ...wide, isOff: seed % 2 === 0 }])
  const { pick, check } = history
  const world = await prepareBridge()
  const { mqtt, client, done } = world
  Object.assign(mqtt, { isNoLocal: true, sendsCopies: true })
  await done(createTopics(client, specsOf(['orders', 'configs', 'settings', 'pings'])))
  const write = (topic, value) => done(produce(client, topic, recordsFrom([`d ${value}`])))
  // Only a bridge with an outbound route has a record of its earlier runs.
  await write('pings', 'ping')
  let sent = []
  async function send(suffix) {
    for (const { level, topic, form } of history.active().filter((one) => one.form !== wide.form)) {
      const value = `${level}-${suffix}`
      if (form === inbound) mqtt.publish(`${level}/d`, value, {}, pick([true, false]))
      else await write(topic, value)
      sent.push({ level, topic, form, value })
    }
  }
  const seen = new Set<string>()
  const written = new Set<string>()
  let last = { change: 'none', topic: '' }
  for (let run = 0; run < 4; run++) {
    const isEmpty = (topic) => ![...seen].some((place) => place.startsWith(topic))
    const empty = ['doors', 'lamps'].filter(isEmpty)
    const bridge = world.start([...history.texts(), 'ping <= pings'])
    await world.pass(300)
    await send(`live${run}`)
    await world.pass(450)
    await done(bridge.stop())
    mqtt.cut()
    const warnings = world.warnings()
    world.lines.length = 0
    for (const topic of ['doors', 'lamps']) {
      for (const { partition, offset, value } of await done(recordsOf(client, topic))) {
        const place = `${topic} ${partition} ${offset}`
        if (seen.has(place)) continue
        seen.add(place)
        // The guide says that a topic without records imports the retained messages again.
        const isRepeat = written.has(`${topic} ${value}`) && !empty.includes(topic)
        const isOwn = /^(cmd|config)/.test(String(value))
        check(!(isRepeat || isOwn) || names(warnings, topic), `${value} is repeated in ${topic}`)
        written.add(`${topic} ${value}`)
      }
    }
    const published = mqtt.published.map((line) => line.split(' ')[1])
    check(new Set(published).size === published.length, 'A record is published twice')
    const dead = warnings.some((line) => line.includes('dead-letter'))
      ? await world.delivered()
      : []
    const arrived = [...published, ...dead, ...Array.from(written, (line) => line.split(' ')[1])]
    for (const { level, topic, form, value } of sent) {
      const isWarned = names(warnings, form === inbound ? `${level}/+` : topic)
      check(arrived.includes(value) || isWarned, `${value} of ${topic} is missing`)
      if (form === retaining && value.includes('live'))
        check(mqtt.retained.get(`${level}/d`)?.payload === value, `${value} is not retained`)
    }
    // Records without a route are reported at every start.
    const news = warnings.filter((line) => !(history.isEdited && line.startsWith('No route pub')))
    if (['none', 'partitions'].includes(last.change))
      check(news.length === 0, `Needless warning: ${news}`)
    sent = []
    await send(`queued${run}`)
    last = history.change()
    if (last.change === 'partitions') await done(increasePartitions(client, [last.topic], run + 3))
    if (last.change === 'loss' && pick([true, false])) {
      mqtt.crash()
      mqtt.retained.clear()
    } else if (last.change === 'loss') {
      for (const topic of ['doors', 'lamps']) {
        await world.remove(topic)
        await world.create(topic)
      }
      seen.clear()
      written.clear()
    }
  }
})
