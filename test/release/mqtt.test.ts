// Opens the MQTT state that a release wrote. write-mqtt.ts lists what was sent.
import { describe, expect, test } from 'vitest'
import { start } from '../addons/mqtt/own-port.ts'
import { DATA } from '../support/broker-harness.ts'
import { copyInto } from './contents.ts'
import { notesOf, recordedPath, releasesWith } from './recorded.ts'

/** This release granted QoS 1 to a client that asked for QoS 2, and retained whole payloads. */
const FIRST_FORMAT = '9f0bcf9e'
const RESUME = { clean: false }
const summary = (device) =>
  device.published().map(({ topic, payload, qos }) => `${topic} ${payload} QoS ${qos}`)

async function open(commit: string, restarts: number, addedRoutes: string[] = []) {
  const { writtenAt, routes } = notesOf(commit, 'mqtt')
  const on = await start([...addedRoutes, ...routes], undefined, undefined, {
    epoch: writtenAt,
    prepare: (files) => copyInto(files, recordedPath(commit, 'mqtt/node1'), DATA),
  })
  await on.pass(2000)
  if (restarts > 0) await on.restart(on.port)
  return on
}

describe.each(releasesWith('mqtt'))('%s', (commit) => {
  const maxQos = commit === FIRST_FORMAT ? 1 : 2

  test.each([0, 1])(
    'sessions get their undelivered messages after %i restarts',
    async (restarts) => {
      const { device, pass, said } = await open(commit, restarts)
      const old = await device().connect('old', RESUME)
      const two = await device().connect('two', RESUME)
      const five = await device().connectFive('five', { sessionExpiryInterval: 60 }, RESUME)
      const worker = await device().connect('worker', RESUME)
      await pass(2000)
      for (const one of [old, two, five, worker]) {
        expect(one.received[0]).toMatchObject({ sessionPresent: true })
      }
      const missed = ['a/1 one QoS 1', 'a/2 two QoS 1']
      expect(summary(old).toSorted()).toEqual([...missed, 'd/old/cmd open QoS 1'])
      expect(summary(two)).toEqual(['a/1 delivered QoS 1', missed[0], `a/2 two QoS ${maxQos}`])
      expect(summary(five)).toEqual(['a/1 delivered QoS 1', ...missed])
      expect(five.published()[2].properties).toEqual({
        subscriptionIdentifier: 7,
        userProperties: { trace: '42' },
      })
      expect(summary(worker)).toEqual(['jobs/1 first QoS 1', 'jobs/2 second QoS 1'])

      old.publish('a/3', 'new', 2)
      await pass(1000)
      expect(summary(two).slice(3)).toEqual([`a/3 new QoS ${maxQos}`])
      expect(said.filter((line) => line !== 'MQTT messages')).toEqual([])
    },
  )

  test('retained messages are served as they were stored', async () => {
    const { device, pass } = await open(commit, 0)
    const reader = await device().connect('reader')
    await reader.subscribe({ topic: '#', qos: 2 })
    await pass(1000)
    expect(summary(reader)).toEqual([
      'state/0 kept QoS 0',
      'state/1 kept QoS 1',
      `state/2 kept QoS ${maxQos}`,
      commit === FIRST_FORMAT ? 'temp/hall {"t":21.5,"h":40} QoS 1' : 'temp/hall 21.5 QoS 1',
    ])
    expect(reader.published().every(({ retain }) => retain)).toBe(true)
  })
})

describe.each(releasesWith('kafka-prefix'))('%s', (commit) => {
  const ROUTE = 'kafka/orders <= orders'

  test.each([
    { when: 'at once', first: [ROUTE], logged: ['queued', 'next'] },
    { when: 'at the second start', first: ['# => mqtt'], logged: ['next'] },
  ])('kafka/orders keeps its position if its route is added $when', async ({ first, logged }) => {
    const on = await start(first, undefined, undefined, {
      epoch: notesOf(commit, 'kafka-prefix').writtenAt,
      prepare: (files) => copyInto(files, recordedPath(commit, 'kafka-prefix/node1'), DATA),
    })
    for (const topic of ['orders', 'payments']) await on.write(topic, [' next'])
    await on.pass(2000)
    await on.restart(on.port, 'stop', undefined, [ROUTE])
    const app = await on.device().connect('app', RESUME)
    const logger = await on.device().connect('logger', RESUME)
    await on.pass(2000)
    expect(app.messages).toEqual(['kafka/orders queued', 'kafka/orders next'])
    expect(logger.messages).toEqual(logged.map((value) => `kafka/orders ${value}`))
  })
})
