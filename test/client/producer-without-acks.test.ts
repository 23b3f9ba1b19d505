// With acks=0, a closed connection is the only sign that the broker has rejected a record.
import { expect, test } from 'vitest'
import { produce, Producer } from '../../src/client/index.ts'
import { recordsOf } from '../support/broker-client.ts'
import { moveLeader } from '../../src/testing/brokers/move-leader.ts'
import { send, startHarness } from './cluster-harness.ts'

const WRITERS = ['Producer', 'produce']

/** Writes the record 'a' to a topic whose leader is node 2. */
async function startWriting(name: string) {
  const harness = await startHarness({ nodes: 3 })
  const { cluster, newClient, pass } = harness
  await cluster.createTopic('t', [2, 3])
  const client = newClient()
  const producer = new Producer({ client, acks: 0 })
  const writeEach = async (values: string) => {
    for (const value of values) {
      const records = [{ key: null, value: Buffer.from(value) }]
      if (name === 'Producer') await pass(send(producer, 't', { value }))
      else await pass(produce(client, 't', records, { acks: 0 }))
      await cluster.pass(200)
    }
  }
  const stored = async () =>
    (await pass(recordsOf(newClient(), 't'))).map(({ value }) => String(value)).join('')
  await writeEach('a')
  return { ...harness, writeEach, stored }
}

test.each(WRITERS)('%s finds the new leader after the former one has restarted', async (name) => {
  const { cluster, writeEach, stored } = await startWriting(name)
  await cluster.stop(2)
  cluster.boot(2)
  await cluster.running(2)
  await writeEach('bcd')
  expect(await stored()).toBe('abcd')
})

test.each(WRITERS)('%s loses only the record that a former leader rejects', async (name) => {
  const { admin, pass, writeEach, stored } = await startWriting(name)
  await pass(moveLeader(admin, { topic: 't', partition: 0, to: 3 }))
  await writeEach('bcd')
  expect(await stored()).toBe('acd')
})
