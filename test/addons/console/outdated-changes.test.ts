// A change is rejected if its target differs from what the user saw, and is made otherwise.
import { expect, test } from 'vitest'
import {
  offsetsVersion,
  settingVersion,
  topicVersion,
  transactionVersion,
  userVersion,
} from '../../../src/addons/console/versions.ts'
import { commitOffsets } from '../../../src/client/index.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { ConsoleHarness, record } from './console-harness.ts'

const CHANGED = /has changed since this dialog was opened/

async function start() {
  const harness = await ConsoleHarness.start()
  await harness.create('t', 2)
  await harness.produce('t', [record('a', { partition: 0 }), record('b', { partition: 0 })])
  return harness
}

test.each(['deleteTopic', 'emptyTopic', 'addPartitions'] as const)(
  '%s spares a topic that was recreated',
  async (name) => {
    const harness = await start()
    const look = () => harness.sendRequest('topic', { topic: 't' })
    const change = (seen: string) => harness.sendRequest(name, { topic: 't', partitions: 3, seen })
    const old = await look()
    await harness.sendRequest('deleteTopic', { topic: 't' })
    await harness.create('t', 1)
    await harness.produce('t', [record('new')])
    const current = await look()
    await expect(change(topicVersion(old))).rejects.toThrow(CHANGED)
    expect(await look()).toEqual(current)
    await harness.produce('t', [record('more')])
    await change(topicVersion(current))
  },
)

test.each([false, true])(
  'emptyTopic spares later records (emptied since: %s)',
  async (isEmptied) => {
    const harness = await start()
    const bounds = async () =>
      (await harness.sendRequest('topic', { topic: 't' })).partitions.map(({ start, end }) => [
        start,
        end,
      ])
    if (isEmptied) await harness.sendRequest('emptyTopic', { topic: 't' })
    await harness.sendRequest('addPartitions', { topic: 't', partitions: 3 })
    await harness.produce(
      't',
      [0, 1, 2].map((partition) => record('new', { partition })),
    )
    await harness.sendRequest('emptyTopic', { topic: 't', ends: { 0: 2, 1: 0 } })
    expect((await bounds()).join(' ')).toBe('2,3 0,1 0,1')
  },
)

test.each([
  ['retention.ms', { topic: 't' }, { topic: 't' }],
  ['log.retention.ms', { node: 1 }, { node: 1 }],
  ['log.retention.ms', { node: 1 }, {}],
])('%s, seen on %j, is not overwritten on %j', async (name, seenOn, place) => {
  const harness = await start()
  const look = async () =>
    (await harness.sendRequest('settings', seenOn)).find((setting) => setting.name === name)!
  const change = (value: string, seen: string) =>
    harness.sendRequest('changeSetting', { ...place, name, value, seen, seenOn })
  const old = settingVersion(await look())
  await change('7200000', old)
  await expect(change('9000000', old)).rejects.toThrow(CHANGED)
  expect((await look()).value).toBe('7200000')
  await change('9000000', settingVersion(await look()))
})

test('a group that has committed since is neither reset nor deleted', async () => {
  const harness = await start()
  const client = await harness.run(harness.around.client())
  const commit = (partition: number, offset: number) =>
    harness.run(commitOffsets(client, 'g', new Map([['t', new Map([[partition, offset]])]])))
  const look = async () =>
    offsetsVersion((await harness.sendRequest('group', { group: 'g' })).offsets)
  const topics = [{ topic: 't', offsets: { 0: 0 } }]
  const reset = (seen: string) => harness.sendRequest('reset', { group: 'g', topics, seen })
  const remove = (seen: string) => harness.sendRequest('deleteGroup', { group: 'g', seen })
  await commit(0, 1)
  const old = await look()
  await commit(0, 2)
  await expect(reset(old)).rejects.toThrow(CHANGED)
  await expect(remove(old)).rejects.toThrow(CHANGED)
  const current = await look()
  expect(current).toBe('t-0:2')
  // The reset does not touch this partition.
  await commit(1, 0)
  await reset(current)
  await remove(await look())
})

test("a producer's next transaction is not aborted in place of the one that was shown", async () => {
  const harness = await start()
  const producer = new TxnProducer(harness.broker.link(), 'payments')
  producer.findCoordinator()
  producer.init()
  const begin = async () => {
    expect(producer.add('t')).toBe('NONE')
    return transactionVersion((await harness.sendRequest('transactions', {}))[0]!)
  }
  const abort = (seen: string) =>
    harness.sendRequest('abortTransaction', { transactionalId: 'payments', seen })
  const first = await begin()
  producer.end(true)
  harness.broker.clock.advance(100)
  const second = await begin()
  await expect(abort(first)).rejects.toThrow(CHANGED)
  await abort(second)
})

test('a new user does not replace another, and a new password does not bring a user back', async () => {
  const harness = await start()
  const mechanisms = ['SCRAM-SHA-256'] as const
  const set = (seen: string) =>
    harness.sendRequest('setPassword', { user: 'ann', password: 'secret', mechanisms, seen })
  await set(userVersion([]))
  await expect(set(userVersion([]))).rejects.toThrow(CHANGED)
  await set(userVersion(mechanisms))
  await harness.sendRequest('deleteUser', { user: 'ann', seen: userVersion(mechanisms) })
  await expect(set(userVersion(mechanisms))).rejects.toThrow(CHANGED)
})

test('a setting is not reset to an inherited value that has changed', async () => {
  const harness = await start()
  const own = { topic: 't', name: 'retention.ms' }
  await harness.sendRequest('changeSetting', { ...own, value: '7200000' })
  const old = await retentionVersion(harness)
  await harness.sendRequest('changeSetting', { name: 'log.retention.ms', value: '3600000' })
  const reset = (seen: string) =>
    harness.sendRequest('changeSetting', { ...own, value: null, seen })
  await expect(reset(old)).rejects.toThrow(CHANGED)
  await reset(await retentionVersion(harness))
})

test('a setting of a topic that was recreated is not changed', async () => {
  const harness = await start()
  const look = async () => ({
    seen: await retentionVersion(harness),
    seenTopic: topicVersion(await harness.sendRequest('topic', { topic: 't' })),
  })
  const change = { topic: 't', name: 'retention.ms', value: '1000' }
  const old = await look()
  await harness.sendRequest('deleteTopic', { topic: 't' })
  await harness.create('t', 1)
  await expect(harness.sendRequest('changeSetting', { ...change, ...old })).rejects.toThrow(CHANGED)
  await harness.sendRequest('changeSetting', { ...change, ...(await look()) })
})

async function retentionVersion(harness: ConsoleHarness): Promise<string> {
  const all = await harness.sendRequest('settings', { topic: 't' })
  return settingVersion(all.find(({ name }) => name === 'retention.ms'))
}
