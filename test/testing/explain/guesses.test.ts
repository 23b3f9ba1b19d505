// Tests the guesses about earlier tests, their advice, and their silence.
import { expect, test } from 'vitest'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { stepUntil } from '../../support/until.ts'
import { PATIENT } from '../reset/application.ts'
import { guessesIn, suite } from '../reset/runner-hooks.ts'

const TOPICS = { topics: { orders: 1, invoices: 1 } }
const only = (text: RegExp) => [expect.stringMatching(text)]

function guessesOfWait(kafka, topic: string, matches = () => true): Promise<string[]> {
  return kafka.waitFor(topic, matches, { timeoutMs: 0 }).catch((error) => guessesIn(error.message))
}

test('names what the previous test has left for this one', async () => {
  const { kafka, run, send } = await suite(TOPICS)
  const read = () => kafka.records('orders')
  await run(() => kafka.produce('orders', 'a'))
  expect(await run(read)).toEqual(only(/deleted the previous test's records in orders/))
  await run(() => kafka.produce('orders', 'a').then(read))
  expect(await run(read)).toEqual(only(/the previous test's records/))
  // The application may have failed to write this time.
  await run(() => send('orders').then(read))
  expect(await run(read)).toEqual([])
})

test('advises reset: false to a test that uses only its own clients and an earlier topic', async () => {
  const { kafka, run, send, connected } = await suite(TOPICS)
  const admin = await connected('admin')
  const resources = [
    { type: 2, name: 'invoices', configEntries: [{ name: 'retention.ms', value: '1' }] },
  ]
  expect(await run(() => send('orders'))).toEqual([])
  expect(await run(() => admin.alterConfigs({ resources }))).toEqual([])
  expect(await run(() => send('orders'))).toEqual(
    only(/earlier tests left in orders\. .* pass \{ reset: false \} to useKafka\(\)\.$/),
  )
  expect(await run(() => admin.describeConfigs({ resources }))).toEqual(only(/left in invoices/))
  expect(await run(() => send('orders').then(() => kafka.records('orders')))).toEqual([])
})

test('does not blame earlier tests for the commits of a consumer from the set-up', async () => {
  const { kafka, run, consume } = await suite(TOPICS)
  await consume('billing')
  await kafka.produce('orders', 'of the set-up')
  const hasResumed = () =>
    kafka.requests('OffsetCommit').length > 0 && kafka.requests('Fetch').at(-1)?.error === null
  for (const _ of [1, 2]) expect(await run(() => stepUntil(hasResumed))).toEqual([])
})

test('names the records of earlier tests if no reset runs, but not those of the set-up', async () => {
  const { kafka, run } = await suite(TOPICS, 'pytest')
  const writeAndRead = () => kafka.produce('orders', 'a').then(() => kafka.records('orders'))
  await kafka.produce('orders', 'of the set-up')
  expect(await run(writeAndRead, { reset: false })).toEqual([])
  expect(await run(writeAndRead, { reset: false })).toEqual(
    only(/saw 1 record in orders from earlier tests, because only the kafka fixture resets/),
  )
  expect(await run(() => kafka.records('invoices'), { reset: false })).toEqual([])
  expect(await run(writeAndRead)).toEqual([])
})

test("names an earlier test's consumer in the group of this test's consumer", async () => {
  const { kafka, run, consume, connected } = await suite(TOPICS)
  await run(() => consume('billing'))
  expect(await run(() => consume('shipping'))).toEqual([])
  const guesses = await run(async () => {
    const consumer = await connected('consumer', { groupId: 'billing' })
    await consumer.subscribe({ topic: 'orders' })
    void consumer.run({ eachMessage: async () => {} })
    await stepUntil(() => kafka.requests('JoinGroup').length > 0)
  })
  expect(guesses).toEqual(only(/earlier test has left client kafkajs running in group billing/))
})

sampledTest(2).each([
  ['is still to come', false],
  ['was awaited', true],
])('guesses late output only if the last output %s', async (_, isAwaited) => {
  const { kafka, run, consume, send } = await suite(TOPICS)
  const handled = await consume('billing', { autoCommit: false })
  const order = async (value: string) => {
    await kafka.produce('orders', value)
    await stepUntil(() => handled.includes(value))
  }
  await run(async () => {
    await order('first')
    if (!isAwaited) return
    await send('invoices', 'first')
    await kafka.waitFor('invoices', () => true, PATIENT)
  })
  const guesses = await run(async () => {
    await order('second')
    await send('invoices', 'first')
    await send('invoices', 'second')
  })
  expect(guesses).toEqual(isAwaited ? [] : only(/invoices-0@0 may belong to the previous test/))
})

fullTest(
  'names a consumer that has not recovered from the reset, but not one that has',
  async () => {
    const { kafka, run, consume } = await suite(TOPICS)
    const handled = await consume('billing')
    const order = async (value: string) => {
      await kafka.produce('orders', value)
      await stepUntil(() => handled.includes(value))
      await kafka.waitForNoLag('billing', PATIENT)
    }
    await run(() => order('first'))
    expect(await run(() => order('second'))).toEqual([])
    const guesses = await run(async () => {
      // Without a response to this request, the consumer cannot find its new position.
      const fault = kafka.faults.add({ api: 'OffsetCommit', then: 'hang' })
      await stepUntil(() => fault.fired > 0)
    })
    expect(guesses).toEqual(only(/client kafkajs got OFFSET_OUT_OF_RANGE .* reset: false/))
  },
)

test('records() of a missing topic names the topics option', async () => {
  const { kafka } = await suite()
  await expect(kafka.records('dead')).rejects.toMatchObject({
    code: 'UNKNOWN_TOPIC_OR_PARTITION',
    message: expect.stringContaining('add it to the topics option'),
  })
})

test('has no guess beside a proven cause', async () => {
  const { kafka, run, connected } = await suite(TOPICS)
  await run(() => kafka.produce('invoices', 'of a test'))
  await run(async () => {
    kafka.faults.add({ api: 'Produce', then: { error: 'MESSAGE_TOO_LARGE' } })
    const producer = await connected('producer')
    await producer.send({ topic: 'invoices', messages: [{ value: 'a' }] }).catch(() => {})
    expect(await guessesOfWait(kafka, 'invoices')).toEqual([])
    expect(guessesIn(await kafka.diagnostics())).toEqual([])
  })
})
