// Provokes the warnings about a second run of the port or the bridge, and follows their advice.
import { expect, test } from 'vitest'
import { Codecs } from '../../../protocol/records/index.ts'
import { ALL_PERMISSIONS } from '../../../src/addons/mqtt/port/guard.ts'
import { Consumer } from '../../../src/client/index.ts'
import { commitOffsets } from '../../../src/client/admin/group-offsets.ts'
import { sampledTest } from '../../support/full-test.ts'
import { FakeMqttBroker } from './fake-mqtt-broker.ts'
import { prepareBridge } from './faulty-bridge.ts'
import { start } from './own-port.ts'

const COMMANDS = 'cmd/{key} <= commands'

async function withQueuedCommand(filter, guard?) {
  const world = await start([COMMANDS], undefined, guard)
  let { port } = world
  async function visit(clientId, clean, ...filters) {
    const device = await world.device().connect(clientId, { clean })
    if (filters.length > 0) await device.subscribe(...filters)
    await world.pass(1500)
    device.link.destroy(null)
    return device.messages
  }
  async function restart(...routes) {
    port = await world.restart(port, 'stop', async () => (world.said.length = 0), routes)
    await world.pass(500)
    return world.said
  }
  await world.write('commands', ['d7 old'])
  await visit('d7', false, filter)
  await world.write('commands', ['d7 queued'])
  await world.pass(500)
  return { write: world.write, said: world.said, visit, restart }
}

sampledTest(2).each(['cmd/d7', '$share/g/cmd/d7'])(
  'a removed route delivers the queue of %s, and later records when it returns',
  async (filter) => {
    const { write, visit, restart } = await withQueuedCommand(filter)
    expect(await restart('# => mqtt')).toEqual([])
    await write('commands', ['d7 meanwhile'])
    expect(await visit('late', false, '#', '$share/late/#')).toEqual([])
    expect(await visit('d7', false)).toEqual(['cmd/d7 queued'])
    expect(await restart(COMMANDS)).toEqual([])
    expect(await visit('d7', false)).toEqual(['cmd/d7 meanwhile'])
    expect(await visit('late', false)).toEqual([])
  },
)

test('undoing an edit does not repeat what the edited route has delivered', async () => {
  const { write, visit, restart } = await withQueuedCommand('#')
  await restart('v2/{key} <= commands')
  await write('commands', ['d7 meanwhile'])
  await restart(COMMANDS)
  await write('commands', ['d7 later'])
  await restart(COMMANDS)
  const messages = await visit('d7', false)
  expect(messages.toSorted()).toEqual(['cmd/d7 later', 'cmd/d7 queued', 'v2/d7 meanwhile'])
})

test('warns if an ACL discards queued messages at the start', async () => {
  const permissions = { ...ALL_PERMISSIONS }
  const guard = {
    identify: () => ({ type: 'User', name: 'meter' }),
    permissionsOf: () => permissions,
  }
  const { restart } = await withQueuedCommand('cmd/d7', guard)
  permissions.mayRead = () => false
  expect(await restart(COMMANDS)).toEqual([
    expect.stringMatching(/d7: meter may not read commands/),
  ])
})

async function afterOneCommand() {
  const world = await prepareBridge()
  async function run(routes, meanwhile = async () => {}) {
    world.lines.length = 0
    const bridge = world.start(routes)
    await world.pass(1000)
    await meanwhile()
    await world.pass(1000)
    await world.done(bridge.stop())
    return world.warnings()
  }
  await world.command('d7', '1')
  expect(await run([COMMANDS])).toEqual([])
  return { ...world, run }
}

test('warns of a reset while the bridge runs, and obeys one while it is stopped', async () => {
  const { run, done, client, command, mqtt } = await afterOneCommand()
  const reset = () =>
    done(commitOffsets(client, 'bridge', new Map([['commands', new Map([[0, 0]])]])))
  const warnings = await run([COMMANDS], async () => {
    await reset()
    await command('d7', '2')
  })
  expect(warnings).toEqual([expect.stringContaining('for commands were reset')])
  await reset()
  expect(await run([COMMANDS])).toEqual([])
  expect(mqtt.published).toEqual(['cmd/d7 1', 'cmd/d7 2', 'cmd/d7 1', 'cmd/d7 2'])
})

test('warns once of a session that was lost while the bridge was stopped', async () => {
  const { run, mqtt } = await afterOneCommand()
  mqtt.crash()
  expect(await run([COMMANDS])).toEqual([expect.stringMatching(/lost the session.* commands/)])
  expect(await run([COMMANDS])).toEqual([])
})

test('unpublished records wait for their route', async () => {
  const { run, command, mqtt } = await afterOneCommand()
  expect(await run(['cmd/{key} <= lamps'])).toEqual([])
  await command('d7', '2')
  expect(await run(['cmd/{key} <= lamps'])).toEqual([])
  expect(await run([COMMANDS])).toEqual([])
  expect(mqtt.published).toEqual(['cmd/d7 1', 'cmd/d7 2'])
})

test('a bridge with the default ID refuses the group of another MQTT broker', async () => {
  const world = await afterOneCommand()
  const { clock, network } = world.harness
  const other = await FakeMqttBroker.start(clock, network, 1884)
  async function runAt(host, port, more) {
    world.lines.length = 0
    const bridge = world.start([COMMANDS], { address: { host, port }, isDefaultId: true, ...more })
    await world.pass(1000)
    await world.done(bridge.stop())
    return world.warnings()
  }
  expect(await runAt('127.0.0.1', 1883, {})).toEqual([])
  await world.command('d7', '2')
  expect(await runAt('localhost', 1884, {})).toEqual([
    expect.stringMatching(/broker at localhost:1883.*--client-id/),
  ])
  expect(other.received).toEqual([])
  expect(await runAt('localhost', 1884, { isDefaultId: false, clientId: 'site-b' })).toEqual([])
  expect(await runAt('localhost', 1883, {})).toEqual([])
  for (const one of [world.mqtt, other]) expect(one.published).toEqual(['cmd/d7 1', 'cmd/d7 2'])
})

sampledTest(2).each([
  { port: 1884, errors: [expect.stringMatching(/Another running bridge.*--client-id/)] },
  { port: 1883, errors: [] },
])('of two bridges for localhost:1883, one that reaches $port', async ({ port, errors }) => {
  const world = await prepareBridge()
  const { clock, network } = world.harness
  await FakeMqttBroker.start(clock, network, 1884)
  const connect = (_, events, done) => network.connect({ host: 'localhost', port }, events, done)
  world.start([COMMANDS], { isDefaultId: true })
  await world.pass(1100)
  world.start([COMMANDS], { isDefaultId: true, network: { connect } })
  for (let value = 0; value < 10; value++) {
    await world.pass(3000)
    await world.command('d7', `${value}`)
  }
  expect(world.lines.filter(({ level }) => level === 'error').map(({ text }) => text)).toEqual(
    errors,
  )
})

test('a second bridge with the default ID stops before it changes the session', async () => {
  const { start, pass, done, mqtt, lines, delivered, warnings } = await prepareBridge()
  const first = start(['door/+ => doors'], { isDefaultId: true })
  await pass(2000)
  const second = start(['lamp/+ => lamps'], { isDefaultId: true })
  const values = Array.from({ length: 40 }, (_, i) => `${i}`)
  for (const value of values) {
    mqtt.publish('door/a', value)
    await pass(100)
  }
  expect(lines.filter(({ level }) => level === 'error')).toMatchObject([
    { text: expect.stringMatching(/Another running bridge.*--client-id/) },
  ])
  expect([await delivered(), [...mqtt.subscribed]]).toEqual([values, ['door/+']])
  expect(warnings().join()).not.toContain('dead-letter')

  await done(Promise.all([first.stop(), second.stop()]))
  mqtt.publish('door/a', 'queued')
  lines.length = 0
  start(['door/+ => doors', 'lamp/+ => lamps'], { isDefaultId: true })
  await pass(2000)
  expect([warnings(), (await delivered()).at(-1)]).toEqual([[], 'queued'])
})

test('a bridge that may not save its routes says so once, and works', async () => {
  const { run, faults, command, mqtt } = await afterOneCommand()
  faults.add({ api: 'Produce', then: { error: 'TOPIC_AUTHORIZATION_FAILED' } })
  await command('d7', '2')
  expect(await run([COMMANDS, 'lamp <= lamps', 'in/# => doors'])).toEqual([
    expect.stringContaining('CREATE, READ and WRITE'),
  ])
  expect(mqtt.published).toEqual(['cmd/d7 1', 'cmd/d7 2'])
})

test("treats Mosquitto's response to an oversized message as a rejection", async () => {
  const { run, command, mqtt } = await afterOneCommand()
  mqtt.reasonOf = (payload) => (payload === 'large' ? 0x95 : 0)
  for (const value of ['large', '2']) await command('d7', value)
  expect(await run([COMMANDS])).toEqual([expect.stringMatching(/dead-letter.*\(0x95\)/)])
  expect(mqtt.published).toEqual(['cmd/d7 1', 'cmd/d7 2'])
})

test('sends a message again, once, if its PUBACK never comes', async () => {
  const { start, pass, command, mqtt, warnings } = await prepareBridge()
  mqtt.acknowledges = 0
  await command('d7', '1')
  start([COMMANDS])
  await pass(60_000)
  expect(mqtt.published).toEqual(['cmd/d7 1', 'cmd/d7 1'])
  expect(warnings()).toEqual([expect.stringContaining('has not acknowledged')])
})

test('in MQTT 3.1.1, drops its own message again if the broker resends it', async () => {
  const { start, pass, command, mqtt, delivered } = await prepareBridge(false)
  start([COMMANDS, '# => doors'])
  await pass(500)
  mqtt.missesAcknowledgements = true
  await command('d7', '1')
  await pass(500)
  mqtt.missesAcknowledgements = false
  mqtt.cut()
  await pass(1000)
  expect([await delivered(), mqtt.waiting]).toEqual([['cmd/d7 1'], []])
})

test('continues from a commit of 0.10.0, which names only the routes', async () => {
  const { start, pass, command, done, client, mqtt } = await prepareBridge()
  for (const value of ['1', '2']) await command('d7', value)
  const commit = { topic: 'commands', partition: 0, offset: 1, metadata: 'routes 79866a91' }
  await done(new Consumer({ client, groupId: 'bridge', codecs: new Codecs() }).commit([commit]))
  start([COMMANDS], { isDefaultId: true })
  await pass(1000)
  expect(mqtt.published).toEqual(['cmd/d7 2'])
})

test('warns of $share only next to an outbound route', async () => {
  const { run } = await afterOneCommand()
  const shared = '$share/g/in/# => doors'
  expect(await run([shared, COMMANDS])).toEqual([
    expect.stringContaining('commands, despite $share'),
  ])
  expect(await run([shared])).toEqual([])
})

sampledTest(3).each([
  'UNSTABLE_OFFSET_COMMIT',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'GROUP_AUTHORIZATION_FAILED',
] as const)('commits although the check for a reset fails with %s', async (error) => {
  const { run, faults, command, mqtt } = await afterOneCommand()
  let rule
  await run([COMMANDS], async () => {
    rule = faults.add({ api: 'OffsetFetch', then: { error } })
    await command('d7', '2')
  })
  rule.remove()
  expect(await run([COMMANDS])).toEqual([])
  expect(mqtt.published).toEqual(['cmd/d7 1', 'cmd/d7 2'])
})
