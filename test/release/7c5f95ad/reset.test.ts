// A suite written for 7c5f95ad, whose clients stay connected across resets. Do not change this file:
// offsets must start at 0 in each test, and the ACLs from beforeAll must survive.
import kafkajs from 'kafkajs'
import { kafkaInHooks } from 'samsa/testing'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes } = kafkajs
const PATIENT = { timeoutMs: 100_000 }

const allow = (resourceType: number, resourceName: string) => ({
  resourceType,
  resourceName,
  resourcePatternType: ResourcePatternTypes.LITERAL,
  principal: 'User:shop',
  host: '*',
  operation: AclOperationTypes.ALL,
  permissionType: AclPermissionTypes.ALLOW,
})

describe.each([1, 3])('with %i broker(s)', (brokers) => {
  const kafka = kafkaInHooks(
    { first: beforeAll, each: beforeEach, last: afterAll },
    {
      brokers,
      topics: { orders: 1, salaries: 1 },
      users: { admin: 'one', shop: 'two' },
      config: {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:admin',
        'auto.create.topics.enable': 'false',
      },
    },
  )
  const clientOf = (user: string) =>
    new kafkajs.Kafka({
      ...kafka.clientSettings({ user }).kafkajs,
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { initialRetryTime: 20, maxRetryTime: 500, retries: 50 },
    })
  const received: string[] = []
  let producer: kafkajs.Producer
  let consumer: kafkajs.Consumer

  beforeAll(async () => {
    const admin = clientOf('admin').admin()
    await admin.connect()
    const acl = [allow(AclResourceTypes.TOPIC, 'orders'), allow(AclResourceTypes.GROUP, 'billing')]
    await admin.createAcls({ acl })
    await admin.disconnect()
    // Once all brokers know this topic, they also know the ACLs.
    await kafka.createTopic('later', brokers)
    producer = clientOf('shop').producer()
    consumer = clientOf('shop').consumer({ groupId: 'billing', maxWaitTimeInMs: 50 })
    await Promise.all([producer.connect(), consumer.connect()])
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message }) => void received.push(`${message.offset} ${message.value}`),
    })
    await kafka.waitForGroup('billing', PATIENT)
  })
  afterAll(() => Promise.all([producer.disconnect(), consumer.disconnect()]))

  test.each(['tea', 'rice', 'salt'])('the order of %s has offset 0', async (value) => {
    const messages = [{ value }, { value: 'paid' }]
    expect(await producer.send({ topic: 'orders', messages })).toMatchObject([{ baseOffset: '0' }])
    await kafka.waitForNoLag('billing', PATIENT)
    expect(received.splice(0)).toEqual([`0 ${value}`, '1 paid'])
    expect(await kafka.records('orders')).toMatchObject([{ offset: 0, value }, { offset: 1 }])
  })

  test('a topic without an ACL is still denied', async () => {
    const sent = producer.send({ topic: 'salaries', messages: [{ value: '1' }] })
    await expect(sent).rejects.toThrow(/authoriz/i)
  })
})
