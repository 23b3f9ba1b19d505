import { expect, test } from 'vitest'
import { RANGE, ROUND_ROBIN } from '../../src/client/consumer/assignor.ts'
import { GroupMember } from '../../src/client/consumer/group-member.ts'
import { produce } from '../../src/client/index.ts'
import { DELETED_AFTER_MS, TopicTracker } from '../../src/client/connection/topic-tracker.ts'
import { clientOf, passing } from '../support/broker-client.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { createTopic, readAll } from '../support/requests.ts'

test('produce writes nothing of a batch that has an invalid record', async () => {
  const broker = await BrokerHarness.start()
  createTopic(broker.link(), 't', { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  const value = Buffer.from('a')
  const records = [value, value, null].map((key) => ({ key, value }))
  await expect(passing(broker, produce(await clientOf(broker), 't', records))).rejects.toThrow(
    'INVALID_RECORD',
  )
  expect(readAll(broker.link(), 't')).toEqual([])
})

test('an outage does not count towards the absence of a topic', async () => {
  const broker = await BrokerHarness.start()
  const client = await clientOf(broker)
  const tracker = new TopicTracker(client.clock)
  const look = async () =>
    tracker.observe((await passing(broker, client.metadata(['t']))).topics[0], client)
  expect(await look()).toBe('missing')
  await broker.stop()
  broker.advance(DELETED_AFTER_MS)
  await expect(look()).rejects.toThrow(/./)
  await broker.start()
  broker.advance(1000)
  expect(await look()).toBe('missing')
  broker.advance(DELETED_AFTER_MS)
  expect(await look()).toBe('deleted')
})

test("a member falls back on the group's assignor", async () => {
  const broker = await BrokerHarness.start({ set: ['group.initial.rebalance.delay.ms=1000'] })
  createTopic(broker.link(), 't', { partitions: 4 })
  const client = await clientOf(broker)
  const members = [{ assignor: ROUND_ROBIN, fallbackAssignors: [RANGE] }, {}].map(
    (options) => new GroupMember(client.fork(), 'g', ['t'], options),
  )
  const shares = await passing(broker, Promise.all(members.map((one) => one.join())))
  expect(new Set(shares.map((one) => String(one.get('t'))))).toEqual(new Set(['0,1', '2,3']))
})
