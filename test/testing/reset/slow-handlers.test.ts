// Tests how long a reset waits for a kafkajs handler, whose requests show that it is running.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { PATIENT } from './application.ts'
import { suite } from './runner-hooks.ts'
import { fullTest } from '../../support/full-test.ts'

const TOPICS = { topics: { orders: 1, invoices: 1 } }

function signal() {
  let send!: () => void
  const received = new Promise<void>((resolve) => (send = resolve))
  return { send, received }
}

fullTest('waits for a handler that outlasts the usual limit', async () => {
  const { kafka, run, consume, send, contents, warnings } = await suite(TOPICS)
  const started = signal()
  const work = async () => {
    started.send()
    await sleep(2000)
    await send('invoices')
  }
  const handled = await consume('billing', { work })
  await run(() => kafka.produce('orders', 'a').then(() => started.received))
  await run(async () => expect([handled, await contents('invoices')]).toEqual([['a'], []]))
  expect(warnings).toEqual([])
})

fullTest('a handler that is blocked on purpose fails only one reset', async () => {
  const { kafka, fixture, run, consume } = await suite(TOPICS)
  fixture.cluster.running().instruments.traffic.activity.handlerTimeoutMs = 2000
  const [started, released] = [signal(), signal()]
  await consume('billing', { work: () => (started.send(), released.received) })
  onTestFinished(released.send)
  await run(() => kafka.produce('orders', 'a').then(() => started.received))
  await expect(run()).rejects.toThrow('A handler of group billing was still running after 2 s')
  await run()
})

fullTest('a paused consumer fails no reset, although it does not fetch', async () => {
  const { kafka, run, connected } = await suite(TOPICS)
  const consumer = await connected('consumer', {
    groupId: 'billing',
    heartbeatInterval: 100,
    maxWaitTimeInMs: 20,
  })
  const paused = signal()
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({
    autoCommit: false,
    eachMessage: async ({ pause }) => (pause(), paused.send()),
  })
  await kafka.waitForGroup('billing', PATIENT)
  await run(() => kafka.produce('orders', 'a').then(() => paused.received))
  await expect(run()).resolves.toEqual([])
})

test('a consumer that has stopped without a commit has no running handler', async () => {
  const { kafka, fixture, connected, send } = await suite(TOPICS)
  const consumer = await connected('consumer', { groupId: 'billing', maxWaitTimeInMs: 20 })
  let stopped: Promise<void> | undefined
  const handled = signal()
  const eachMessage = async () => {
    await send('invoices')
    stopped = consumer.stop()
    handled.send()
  }
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage })
  await kafka.waitForGroup('billing', PATIENT)
  await kafka.produce('orders', 'a')
  await handled.received.then(() => stopped)
  expect(fixture.cluster.running().instruments.traffic.activity.isHandling).toBe(false)
})
