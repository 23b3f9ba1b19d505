// Tests authentication and authorization on the built-in MQTT port.
import { describe, expect, test } from 'vitest'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'

const PASSWORDS = { ann: 'secret', bob: 'other' }
const guard = {
  tls: undefined,
  identify: ({ username, password }) =>
    username !== undefined && PASSWORDS[username] === password
      ? { type: 'User', name: username }
      : undefined,
  permissionsOf: ({ name }) => ({
    mayWrite: (topic) => name === 'ann' || topic === 'phones',
    mayRead: (topic) => name === 'ann' || topic !== 'obd',
    mayCreate: () => true,
  }),
}
const login = (username, password = PASSWORDS[username]) => ({
  username,
  password: Buffer.from(password),
})
const ROUTES = ['cars/+/obd => obd key={1}', 'phones/# => phones']
const startGuarded = () => start(ROUTES, undefined, guard)

test('serves an authenticated device, including messages sent right after its CONNECT', async () => {
  const { bench, device, values } = await startGuarded()
  const one = device()
  one.link.send({ cmd: 'connect', clientId: 'one', clean: true, keepalive: 0, ...login('ann') })
  one.publish('cars/a/obd', 'early')
  expect(await one.packet('connack')).toMatchObject({ returnCode: 0 })
  await until(bench, () => one.acknowledged().length === 1)
  expect(await values('obd')).toEqual(['early'])
})

test.each([
  ['a wrong password', login('ann', 'wrong'), 4],
  ['an unknown user', login('eve', 'secret'), 4],
  ['missing credentials', {}, 5],
])('rejects %s with the matching return code after a delay', async (_what, more, returnCode) => {
  const { bench, device, port, said } = await startGuarded()
  const one = device()
  one.link.send({ cmd: 'connect', clientId: 'one', clean: true, keepalive: 0, ...more })
  one.publish('cars/a/obd', 'x')
  bench.settle()
  expect(one.received).toEqual([])
  expect(await one.packet('connack')).toMatchObject({ returnCode })
  await until(bench, () => one.isClosed)
  expect(port.traffic().received).toBe(0)
  expect(said.join('\n')).toMatch(/one \(.*\) was rejected: /)
  expect(said.join('\n')).not.toContain('secret')
})

test("a user cannot take over another user's session or connection", async () => {
  const { bench, device } = await startGuarded()
  const kept = { clean: false, ...login('ann') }
  const ann = await device().connect('phone', kept)
  await ann.subscribe('cars/#')
  const rejection = { returnCode: 2, sessionPresent: false }
  const bob = await device().connect('phone', { clean: false, ...login('bob') })
  expect(bob.received[0]).toMatchObject(rejection)
  expect(ann.isClosed).toBe(false)
  ann.link.send({ cmd: 'disconnect' })
  await until(bench, () => ann.isClosed)
  const again = await device().connect('phone', { clean: false, ...login('bob') })
  expect(again.received[0]).toMatchObject(rejection)
  const own = await device().connect('phone', kept)
  expect(own.received[0]).toMatchObject({ returnCode: 0, sessionPresent: true })
})

describe('the persistent session of a removed user', () => {
  async function removed() {
    const users = new Set(['ann', 'bob'])
    const started = await start(ROUTES, undefined, { ...guard, knows: (name) => users.has(name) })
    const connect = (user) => started.device().connect('phone', { clean: false, ...login(user) })
    const ann = await connect('ann')
    users.delete('ann')
    expect((await connect('bob')).received[0]).toMatchObject({ returnCode: 2 })
    ann.link.send({ cmd: 'disconnect' })
    await until(started.bench, () => ann.isClosed)
    return { ...started, users, connect }
  }

  test('ends when another user connects with its client id', async () => {
    const { connect } = await removed()
    const bob = await connect('bob')
    expect(bob.received[0]).toMatchObject({ returnCode: 0, sessionPresent: false })
  })

  test.each([
    [11, true],
    [21, false],
  ])('is still present after %i minutes: %s', async (minutes, sessionPresent) => {
    const { bench, users, connect } = await removed()
    bench.clock.advance(minutes * 60_000)
    users.add('ann')
    expect((await connect('ann')).received[0]).toMatchObject({ returnCode: 0, sessionPresent })
  })
})

describe('permissions on Kafka topics', () => {
  test('an unauthorized publisher is disconnected, and nothing is written', async () => {
    const { bench, device, values, said } = await startGuarded()
    const bob = await device().connect('bob', login('bob'))
    bob.publish('phones/bob', 'fine')
    await until(bench, () => bob.acknowledged().length === 1)
    const will = {
      topic: 'cars/a/obd',
      payload: Buffer.from('will'),
      qos: 1 as const,
      retain: false,
    }
    const other = await device().connect('other', { ...login('bob'), will })
    other.publish('cars/a/obd', 'forbidden')
    await until(bench, () => other.isClosed)
    expect(other.acknowledged()).toEqual([])
    expect(said.join('\n')).toContain('not authorized to write to the Kafka topic for cars/a/obd')
    expect(await values('phones')).toEqual(['fine'])
    await expect(values('obd')).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION')
  })

  test('an unauthorized subscription is rejected, and a wildcard gets only authorized topics', async () => {
    const { bench, device } = await startGuarded()
    const ann = await device().connect('ann', login('ann'))
    ann.publish('cars/a/obd', 'retained', 1, true)
    ann.publish('phones/a', 'retained', 1, true)
    await until(bench, () => ann.acknowledged().length === 2)
    const bob = await device().connect('bob', login('bob'))
    expect(await bob.subscribe('cars/a/obd', 'phones/a', '#')).toEqual([0x80, 1, 1])
    ann.publish('cars/a/obd', 'secret')
    ann.publish('phones/a', 'open')
    await until(bench, () => bob.messages.includes('phones/a open'))
    expect(bob.messages.filter((message) => message.startsWith('cars'))).toEqual([])
  })
})

describe('after a restart', () => {
  test('an offline member without READ permission does not block a shared subscription', async () => {
    const { device, write, pass, port, restart } = await startGuarded()
    const kept = { clean: false, ...login('bob') }
    for (const id of ['asleep', 'awake']) {
      await (await device().connect(id, kept)).subscribe('$share/g/#')
    }
    await restart(port)
    const awake = await device().connect('awake', kept)
    for (const [topic, name] of Object.entries({ obd: 'cars/a/obd', phones: 'phones/a' })) {
      await write(topic, ['k v'], { 'mqtt.topic': name })
      await pass(1500)
    }
    expect(awake.messages).toEqual(['phones/a v'])
  })

  test('an anonymous session does not lock out a device that now authenticates', async () => {
    const identify = ({ username }) => ({ type: 'User', name: username ?? 'ANONYMOUS' })
    const { device, port, restart } = await start(ROUTES, undefined, { ...guard, identify })
    await (await device().connect('phone', { clean: false })).subscribe('cars/#')
    await restart(port)
    const ann = await device().connect('phone', { clean: false, ...login('ann') })
    expect(ann.received[0]).toMatchObject({ returnCode: 0, sessionPresent: false })
  })
})

test("replacing a route's retained message requires WRITE on its Kafka topic", async () => {
  const routes = ['phones/{key}/config <= configs retain', ...ROUTES]
  const { device, write, pass } = await start(routes, undefined, guard)
  await write('configs', ['a right', 'b right'])
  await pass(1500)
  const [ann, bob] = [
    await device().connectFive('ann', {}, login('ann')),
    await device().connectFive('bob', {}, login('bob')),
  ]
  bob.publish('phones/a/config', '', 1, true)
  ann.publish('phones/b/config', '', 1, true)
  expect(await bob.packet('puback')).toMatchObject({ reasonCode: 0x87 })
  await pass(500)
  await ann.subscribe('phones/+/config')
  await pass(500)
  expect(ann.messages).toEqual(['phones/a/config right'])
})

test('a dead letter has the ACLs of its topic, and cannot pose as a command', async () => {
  const routes = ['t/+ => temps value=$.t', 'cmd/{key} <= commands']
  const permissionsOf = ({ name }) => ({
    mayWrite: (topic) => topic !== 'commands',
    mayRead: (topic) => name === 'ann' || topic !== 'dead',
    mayCreate: () => true,
  })
  const { device, pass } = await start(routes, undefined, { ...guard, permissionsOf })
  async function reader(name, id) {
    const one = await device().connect(id, login(name))
    await one.subscribe('#')
    return one
  }
  const live = [await reader('ann', 'a1'), await reader('bob', 'b1')]
  for (const topic of ['t/a', 'cmd/door', 'chat']) live[1].publish(topic, 'x', 1, true)
  await pass(1500)
  const later = [await reader('ann', 'a2'), await reader('bob', 'b2')]
  await pass(500)
  for (const readers of [live, later])
    expect(readers.map(({ messages }) => messages)).toEqual([['chat x'], []])
})
