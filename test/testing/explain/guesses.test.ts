// Tests the guesses about the set-up and earlier tests, their advice, and their silence.
import { expect, test } from 'vitest'
import { stepUntil } from '../../support/until.ts'
import { PATIENT } from '../reset/application.ts'
import { guessesIn, suite } from '../reset/runner-hooks.ts'

const TOPICS = { topics: { orders: 1, invoices: 1 } }
const only = (text: RegExp) => [expect.stringMatching(text)]

function guessesOfWait(kafka, topic: string, matches = () => true): Promise<string[]> {
  return kafka.waitFor(topic, matches, { timeoutMs: 0 }).catch((error) => guessesIn(error.message))
}

test("names the set-up's records to a test that has looked for them", async () => {
  const { kafka, run, warnings } = await suite(TOPICS)
  await kafka.produce('orders', 'a', 'b')
  const guess = only(/deleted 2 records in orders that the set-up .* at the end of beforeAll\.$/)
  expect(await run(() => kafka.records('orders'))).toEqual(guess)
  expect(await run(() => kafka.records('invoices'))).toEqual([])
  await run(async () => expect(await guessesOfWait(kafka, 'orders')).toEqual(guess))
  expect(warnings).toEqual([])
})

test('has no guess once the set-up saves its state or keeps its records', async () => {
  for (const keep of ['saveState', 'declareCurrentTopics']) {
    const { kafka, run } = await suite(TOPICS)
    await kafka.produce('orders', 'a')
    await (keep === 'saveState' ? kafka.saveState() : kafka[keep]({ keepRecords: true }))
    const read = async () => expect(await kafka.records('orders')).toHaveLength(1)
    expect([await run(read), await run(read)]).toEqual([[], []])
  }
})

test('does not advise saveState() to a later set-up, which would change all later tests', async () => {
  const { kafka, run, send, consume } = await suite(TOPICS)
  await run()
  await send('orders')
  expect(await run(() => consume('billing', { fromBeginning: true }))).toEqual(
    only(/1 record in orders .* in a beforeEach hook below useKafka\(\)\.$/),
  )
  expect(await run(() => kafka.produce('orders', 'own'))).toEqual([])
})

test('does not blame a warm-up record for the failure of a test with its own input', async () => {
  const { kafka, run, send } = await suite(TOPICS)
  await send('invoices')
  await kafka.waitFor('invoices')
  const guesses = await run(async () => {
    await kafka.produce('orders', 'a')
    await kafka.records('invoices')
  })
  expect(guesses).toEqual([])
})

test('blames the output of a warm-up only if the test has no input', async () => {
  const { kafka, run, send, consume } = await suite(TOPICS)
  await consume('billing', { work: () => send('invoices') })
  await kafka.produce('orders', 'warm-up')
  await kafka.waitForNoLag('billing', PATIENT)
  const read = () => kafka.records('invoices')
  expect(await run(() => kafka.produce('other', 'a').then(read))).toEqual([])
  expect(await run(read)).toEqual(only(/1 record in invoices/))
})

test('names a topic of the set-up that is missing or has lost its settings', async () => {
  const { kafka, run, createTopic, connected, send } = await suite()
  await createTopic('orders', 1, { 'retention.ms': '9000000' })
  const missing = only(/deleted topic orders, which the set-up had created\. .*o keep it/)
  expect(await run(async () => (await connected('admin')).listTopics())).toEqual(missing)
  expect(await run(() => kafka.records('orders').catch(() => {}))).toEqual(missing)
  expect(await run(() => send('orders'))).toEqual(only(/automatically, without its retention\.ms/))
  expect(await run(() => send('other'))).toEqual([])
})

test("names the set-up's schemas if the registry has not found something", async () => {
  const { kafka, run } = await suite({ ...TOPICS, schemaRegistry: true })
  const register = () =>
    fetch(`${kafka.schemaRegistryUrl}/subjects/orders-value/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: '"string"' }),
    })
  const produce = () => kafka.produce('orders', { value: 'a', valueSchema: 'orders-value' })
  await register()
  expect(await run()).toEqual([])
  expect(await run(() => produce().catch(() => {}))).toEqual(
    only(/schemas that the set-up had registered for orders-value\. .*saveState/),
  )
  expect(await run(() => register().then(produce))).toEqual([])
  await register()
  await kafka.saveState()
  expect(await run(produce)).toEqual([])
})

test('names what the previous test has left for this one', async () => {
  const { kafka, run, createTopic, connected, send } = await suite(TOPICS)
  const read = () => kafka.records('orders')
  await run(() => kafka.produce('orders', 'a'))
  expect(await run(read)).toEqual(only(/deleted 1 record in orders from the previous test/))
  await run(() => kafka.produce('orders', 'a').then(read))
  expect(await run(read)).toEqual(only(/from the previous test/))
  // The application may have failed to write this time.
  await run(() => send('orders').then(read))
  expect(await run(read)).toEqual([])
  await run(() => createTopic('prices', 2))
  expect(await run(async () => (await connected('admin')).listTopics())).toEqual(
    only(/deleted topic prices from the previous test/),
  )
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

test('names the records of earlier tests if no reset runs, but not those of the set-up', async () => {
  const { kafka, run } = await suite(TOPICS, 'pytest')
  const writeAndRead = () => kafka.produce('orders', 'a').then(() => kafka.records('orders'))
  await kafka.produce('orders', 'of the set-up')
  expect(await run(writeAndRead, { reset: false })).toEqual([])
  expect(await run(writeAndRead, { reset: false })).toEqual(
    only(/saw 1 record in orders from earlier tests, because only the kafka fixture resets/),
  )
  expect(await run(() => kafka.records('invoices'), { reset: false })).toEqual([])
  expect(await run(writeAndRead)).toEqual(only(/1 record in orders that the set-up had written/))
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

test.each([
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

test('names a consumer that has not recovered from the reset, but not one that has', async () => {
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
})

test('records() of a missing topic names the topics option', async () => {
  const { kafka } = await suite()
  await expect(kafka.records('dead')).rejects.toMatchObject({
    code: 'UNKNOWN_TOPIC_OR_PARTITION',
    message: expect.stringContaining('add it to the topics option'),
  })
})

test('has no guess beside a proven cause', async () => {
  const { kafka, run, connected } = await suite(TOPICS)
  await kafka.produce('invoices', 'of the set-up')
  await run(async () => {
    kafka.faults.add({ api: 'Produce', then: { error: 'MESSAGE_TOO_LARGE' } })
    const producer = await connected('producer')
    await producer.send({ topic: 'invoices', messages: [{ value: 'a' }] }).catch(() => {})
    expect(await guessesOfWait(kafka, 'invoices')).toEqual([])
    expect(guessesIn(await kafka.diagnostics())).toEqual([])
  })
})
