// Tests the stalls of a bridge that bridge-random.test.ts does not cause.
import { expect, test } from 'vitest'
import { TransactionalProducer } from '../../../src/client/producer/transactional-producer.ts'
import { prepareBridge } from './faulty-bridge.ts'
import { sampleOf } from '../../support/sample.ts'
import { fullTest } from '../../support/full-test.ts'

const only = (pattern) => [expect.stringMatching(pattern)]

test.each(
  sampleOf(
    [
      ['ApiVersions', 'hang', /in\/doors\/\+.*commands wait: Kafka is not responding/],
      ['ApiVersions', 'disconnect', /commands wait: No broker is reachable/],
      ['OffsetFetch', 'disconnect', /Cannot read Kafka topic commands/],
      [
        'OffsetCommit',
        { error: 'GROUP_AUTHORIZATION_FAILED' },
        /commit for group bridge.*Add an ACL/,
      ],
    ] as const,
    2,
  ),
)('warns once if %s meets %j, and reports the end', async (api, then, pattern) => {
  const world = await prepareBridge()
  world.faults.add({ api, then })
  await world.command('d', 'open')
  world.start()
  for (const ms of [10_000, 70_000]) {
    await world.pass(ms)
    expect(world.warnings()).toEqual(only(pattern))
  }
  world.faults.clear()
  await world.pass(35_000)
  expect(world.lines.filter(({ text }) => text.endsWith(' again'))).toHaveLength(1)
  expect(world.mqtt.published).toEqual(['out/d open'])
})

test('names the record that the MQTT broker does not acknowledge', async () => {
  const world = await prepareBridge()
  world.mqtt.acknowledges = 1
  for (const value of 'abc') await world.command('d', value)
  world.start()
  await world.pass(10_000)
  expect(world.warnings()).toEqual(only(/commands-0 at offset 1 .* has not acknowledged/))
})

test('names the records that were deleted while the bridge was stopped', async () => {
  const world = await prepareBridge()
  await world.command('d', 'a')
  const bridge = world.start()
  await world.pass(1000)
  await world.done(bridge.stop())
  for (const value of 'bc') await world.command('d', value)
  await world.expireCommands()
  world.start()
  await world.pass(2000)
  expect(world.warnings()).toEqual(only(/offsets 1 to 2 of commands-0 were deleted/))
})

test('reports an open transaction that hides later records', async () => {
  const world = await prepareBridge()
  const options = { client: world.client, transactionalId: 'app' }
  const producer = await world.done(TransactionalProducer.open(options))
  const record = { key: Buffer.from('d'), value: null, partition: 0, timestamp: 1 }
  await world.done(new Promise((resolve) => producer.send('commands', record, resolve)))
  await world.command('d', 'hidden')
  world.start()
  await world.pass(10_000)
  expect(world.warnings()).toEqual(only(/commands-0 from offset 0 .* transaction is still open/))
})

fullTest('limits the warnings about the topics of a placeholder', async () => {
  const world = await prepareBridge()
  world.start(['+ => t.{1}'])
  await world.pass(500)
  for (let n = 0; n < 60; n++) world.mqtt.publish(`${n}`, '')
  await world.pass(10_000)
  expect(world.warnings().slice(50)).toEqual(only(/More topics than these 50/))
})
