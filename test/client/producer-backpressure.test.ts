// Producers whose broker has stopped reading.
import { expect, test } from 'vitest'
import { Producer } from '../../src/client/index.ts'
import { recordsOf } from '../support/broker-client.ts'
import { fullTest } from '../support/full-test.ts'
import { send, startHarness } from './cluster-harness.ts'

const value = 'x'.repeat(10_000)

/** Sends records, and returns an array that receives their outcomes. */
function sendMany(producer: Producer, topic: string, count: number) {
  const outcomes: string[] = []
  const all = Array.from({ length: count }, async () => {
    const { error } = await send(producer, topic, { value })
    outcomes.push(error === null ? 'ok' : (error as Error & { code: string }).code)
  })
  return { outcomes, done: Promise.all(all) }
}

/** Returns a network whose sockets can keep data queued, as when the receiver's window is full. */
function stallable(inner) {
  let queued: (() => void)[] | undefined
  const network = {
    ...inner,
    connect: (address, events, done) =>
      inner.connect(address, events, (socket) => {
        const write = socket.send.bind(socket)
        socket.send = (...all) => (queued ? queued.push(() => write(...all)) : write(...all))
        const destroy = socket.destroy.bind(socket)
        socket.destroy = () => {
          destroy()
          for (const fail of queued?.splice(0) ?? []) fail()
        }
        done(socket)
      }),
  }
  const resume = () => {
    const all = queued!
    queued = undefined
    for (const write of all) write()
  }
  return { network, stall: () => void (queued = []), resume }
}

test.each([
  ['known', true],
  ['not looked up yet', false],
])('rejects records above the limit and recovers, if the topic is %s', async (_, isKnown) => {
  const { cluster, create, newClient, pass } = await startHarness()
  await create('t', 2)
  const producer = new Producer({ client: newClient(), maxPendingBytes: 100_000 })
  if (isKnown) await pass(send(producer, 't', { value: '' }))
  for (const round of [1, 2]) {
    cluster.pause(1)
    const { outcomes, done } = sendMany(producer, 't', 13)
    await pass(newClient().sleep(500))
    expect(outcomes).toEqual(['BUFFER_FULL', 'BUFFER_FULL', 'BUFFER_FULL'])
    const { error } = await send(producer, 't', { value })
    expect(error?.message).toMatch(/^Cannot produce to t, because 10\d{4} bytes of earlier records/)
    cluster.resume(1)
    await pass(done)
    expect(outcomes.slice(3)).toEqual(Array(10).fill('ok'))
    expect(await pass(recordsOf(newClient(), 't'))).toHaveLength(10 * round + Number(isKnown))
  }
})

test('accepts a record that is larger than the limit if no other is pending', async () => {
  const { create, newClient, pass } = await startHarness()
  await create('t', 1)
  const producer = new Producer({ client: newClient(), maxPendingBytes: 1000 })
  expect((await pass(send(producer, 't', { value }))).error).toBeNull()
  expect((await pass(send(producer, 't', { value }))).error).toBeNull()
})

test('failed records no longer count towards the limit', async () => {
  const { create, newClient, pass } = await startHarness()
  await create('t', 1)
  const producer = new Producer({ client: newClient(), maxPendingBytes: 1000 })
  for (const [topic, partition] of [
    ['missing', 0],
    ['t', 7],
  ] as const) {
    const { error } = await pass(send(producer, topic, { value, partition }), 60_000)
    expect(error).toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  }
  expect((await pass(send(producer, 't', { value }))).error).toBeNull()
})

fullTest('with acks=0, closing after the last callback loses no record', async () => {
  const { cluster, create, newClient, pass } = await startHarness()
  await create('t', 1)
  const { network, stall, resume } = stallable(cluster.wires.shared)
  const client = newClient({ network })
  const producer = new Producer({ client, acks: 0 })
  await pass(send(producer, 't', { value }))
  stall()
  const { outcomes, done } = sendMany(producer, 't', 999)
  const closed = done.then(() => client.close())
  await pass(client.sleep(500))
  expect(outcomes).toEqual([])
  resume()
  await pass(closed)
  await pass(client.sleep(500))
  expect(await pass(recordsOf(newClient(), 't'))).toHaveLength(1000)
})

test('with acks=0, reports a broker that does not read within the request timeout', async () => {
  const { cluster, create, newClient, pass } = await startHarness()
  await create('t', 1)
  const { network, stall, resume } = stallable(cluster.wires.shared)
  const client = newClient({ network, requestTimeoutMs: 1000 })
  const troubles: (string | undefined)[] = []
  const onRetriableError = (error: Error | null) => troubles.push(error?.message)
  const producer = new Producer({ client, acks: 0, onRetriableError })
  await pass(send(producer, 't', { value }))
  stall()
  sendMany(producer, 't', 999)
  await pass(client.sleep(1500))
  expect(troubles[0]).toMatch(/could not send Produce v\d+ within 1000 ms$/)
  producer.close()
  resume()
})
