// Tests that resets return to the state that saveState() has copied.
import { expect, test } from 'vitest'
import { application, PATIENT } from './application.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

sampledTest(2).each([1, 3])(
  'restores topics, records and schemas (%i brokers)',
  async (brokers) => {
    const { kafka, connected } = await application({ brokers, schemaRegistry: true })
    const admin = await connected('admin')
    const registry = async (path, method = 'GET', body = undefined) => {
      const headers = { 'content-type': 'application/json' }
      return (
        await fetch(kafka.schemaRegistryUrl + path, {
          method,
          headers,
          ...(body && { body: JSON.stringify(body) }),
        })
      ).json()
    }
    await registry('/subjects/price/versions', 'POST', { schema: '"int"' })
    await registry('/config/price', 'PUT', { compatibility: 'NONE' })
    await kafka.createTopic('prices', {
      partitions: 2,
      config: { 'message.timestamp.type': 'LogAppendTime' },
    })
    await kafka.produce('prices', {
      value: 3,
      valueSchema: 'price',
      partition: 1,
      headers: { a: 'b' },
    })
    const state = async () => [
      await kafka.records('prices'),
      (await admin.listTopics()).sort(),
      await admin.describeConfigs({ resources: [{ type: 2, name: 'prices' }] }),
      ...(await Promise.all(
        ['/subjects', '/subjects/price/versions/latest/schema', '/config/price'].map((path) =>
          registry(path),
        ),
      )),
    ]
    const before = await state()
    await kafka.saveState()
    const changes = [
      () => kafka.produce('prices', 'later'),
      () => kafka.produce('other', 'later'),
      () => admin.deleteTopics({ topics: ['prices'] }),
      () => admin.createPartitions({ topicPartitions: [{ topic: 'prices', count: 5 }] }),
      () => registry('/subjects/price/versions', 'POST', { schema: '"string"' }),
      () => registry('/subjects/price', 'DELETE'),
      () => kafka.clock.advance('8d'),
    ]
    for (const change of changes) {
      await change()
      await kafka.reset()
      expect(await state()).toEqual(before)
    }
  },
)

sampledTest(2).each([true, false])(
  'a running consumer does not repeat saved records (fromBeginning: %s)',
  async (fromBeginning) => {
    const { kafka, consume, contents } = await application()
    const handled = await consume('billing', { fromBeginning })
    await kafka.produce('orders', 'set-up')
    await kafka.waitForNoLag(PATIENT)
    await kafka.saveState()
    for (const value of ['a', 'b']) {
      await kafka.reset()
      await kafka.waitForGroup('billing', PATIENT)
      expect(await kafka.lag('billing')).toBe(0)
      await kafka.produce('orders', value)
      await kafka.waitForNoLag(PATIENT)
      expect(await contents('orders')).toEqual(['0:set-up', `1:${value}`])
    }
    expect(handled).toEqual(['set-up', 'a', 'b'])
  },
)

test('restores users, ACLs and broker configuration', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
  }
  const { kafka, connected } = await application({ users: { admin: 'a', bob: 'b' }, config })
  const admin = await connected('admin')
  const acl = (resourceName) => {
    const rule = { principal: 'User:bob', host: '*', operation: 2, permissionType: 3 }
    return [{ resourceType: 2, resourceName, resourcePatternType: 3, ...rule }]
  }
  await admin.createAcls({ acl: acl('orders') })
  await kafka.saveState()
  await admin.deleteAcls({ filters: acl('orders') })
  await admin.createAcls({ acl: acl('invoices') })
  const configEntries = [{ name: 'message.max.bytes', value: '100' }]
  await admin.alterConfigs({ resources: [{ type: 4, name: '1', configEntries }] })
  await kafka.reset()
  const bob = await connected('producer', {}, { user: 'bob', mechanism: 'SCRAM-SHA-256' })
  const messages = [{ value: 'x'.repeat(200) }]
  await bob.send({ topic: 'orders', messages })
  await expect(bob.send({ topic: 'invoices', messages })).rejects.toThrow('Not authorized')
})

fullTest(
  "restores records despite the topic's limits, and those kept later only once",
  async () => {
    const config = { 'log.message.timestamp.before.max.ms': '3600000', 'message.max.bytes': '300' }
    const { kafka, connected, contents } = await application({ config })
    const producer = await connected('producer', { transactionalId: 'tx' })
    const transaction = await producer.transaction()
    const value = 'x'.repeat(200)
    await transaction.send({ topic: 'orders', messages: [{ value }] })
    await expect(kafka.saveState()).rejects.toThrow('the transaction tx is open')
    await transaction.commit()
    await kafka.waitFor('orders', undefined, PATIENT)
    await kafka.produce('orders', value)
    await kafka.saveState()
    await kafka.declareCurrentTopics({ keepRecords: true })
    await kafka.clock.advance('1d')
    await kafka.reset()
    expect(await contents('orders')).toEqual([`0:${value}`, `2:${value}`])
    await expect(kafka.produce('orders', value + value)).rejects.toThrow('MESSAGE_TOO_LARGE')
  },
)
