import { expect, test } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { KafkaError, Producer } from '../../src/client/index.ts'
import { startHarness } from './cluster-harness.ts'

test('a record ends although the failed attempt before it had already lost its batch', async () => {
  const { cluster, newClient } = await startHarness({ nodes: 1 })
  await cluster.createTopic('t', [1])
  const client = newClient()
  const denied = new KafkaError(errors.TOPIC_AUTHORIZATION_FAILED, 'denied')
  let failAdding!: (error: Error) => void
  const adding = new Promise<void>((_, reject) => (failAdding = reject))
  const identity = { producerId: 5, producerEpoch: 0 }
  const hooks = { identity: () => identity, addToTransaction: () => adding }
  const producer = new Producer({ client }, { transactionalId: 'x', produceVersion: 11, ...hooks })
  const ended: string[] = []
  const send = (name: string, partition: number) => {
    const record = { timestamp: 1, key: null, value: Buffer.from(name), partition }
    producer.send('t', record, () => void ended.push(name))
    return cluster.pass(500)
  }
  await send('a', 0)
  // The lookup for an unknown partition fails all records of the topic.
  const lookUp = client.topic.bind(client)
  client.topic = () => Promise.reject(denied)
  await send('b', 9)
  client.topic = lookUp
  await send('c', 0)
  failAdding(denied)
  await cluster.pass(2000)
  expect(ended.sort()).toEqual(['a', 'b', 'c'])
})
