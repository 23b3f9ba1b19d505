// Tests the hazards that the broker judges: 'failed-send' and 'malformed'.
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { startKafka, type TestKafka } from '../../../src/testing/index.ts'
import { closeAll, eventually, onClose, startConsumer, startSender, valuesIn } from './clients.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

let kafka: TestKafka

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1, bills: 1, audit: 1, 'orders.DLT': 1 } })
})
beforeEach(() => kafka.reset())
afterEach(closeAll)
afterAll(() => kafka.stop())

async function holdOrder() {
  await kafka.produce('orders', 'a')
  const app = await startConsumer(kafka, { commit: false })
  await eventually(() => app.values.length === 1)
  return app
}

/** Returns a function that writes one record in a transaction of its own. */
async function startTransactions() {
  const retry = { initialRetryTime: 10 }
  const client = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING, retry })
  const createPartitioner = Partitioners.DefaultPartitioner
  const producer = client.producer({ transactionalId: 'billing', createPartitioner })
  await producer.connect()
  onClose(() => producer.disconnect())
  return async (topic: string, value: string, end: 'commit' | 'abort') => {
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages: [{ value }] }).finally(() => transaction[end]())
  }
}

/** Rejects a bill while the application holds this many orders. */
async function rejectBill(orders: number) {
  const hazard = kafka.hazards.add('failed-send')
  const send = await startSender(kafka)
  const app = await startConsumer(kafka, { commit: false })
  await eventually(() => app.values.length === orders)
  await expect(send('bills', 'bill')).rejects.toMatchObject({ type: 'INVALID_RECORD' })
  return { app, send, outcome: () => hazard.events[0].outcome }
}

describe('failed-send', () => {
  sampledTest(3).each([
    ['bills', 'abort', 'lost'],
    ['orders.DLT', 'abort', 'lost'],
    ['bills', 'commit', 'resent'],
    ['orders.DLT', 'commit', 'dead-lettered'],
  ] as const)(
    'after a transaction for %s and its %s, the outcome is %s',
    async (topic, end, expected) => {
      await kafka.produce('orders', 'a')
      const [{ app, outcome }, transact] = [await rejectBill(1), await startTransactions()]
      await transact(topic, 'bill', end)
      await app.consumer.commit()
      expect(outcome()).toBe(expected)
    },
  )

  sampledTest(2).each([
    ['bill', 'resent'],
    ['bill, second attempt', 'undecided'],
  ])('does not count transaction markers as inputs: "%s" is %s', async (retry, expected) => {
    const transact = await startTransactions()
    for (const order of ['a', 'b']) await transact('orders', order, 'commit')
    const { app, send, outcome } = await rejectBill(2)
    await send('bills', retry, 'other')
    await app.consumer.commit()
    expect(outcome()).toBe(expected)
  })

  test.each([
    [0, 'stopped'],
    [1, 'undecided'],
  ])('a consumer that commits %i of 2 inputs and leaves is %s', async (offset, expected) => {
    await kafka.produce('orders', 'a', 'b')
    const { app, outcome } = await rejectBill(2)
    await app.consumer.commit([{ topic: 'orders', partition: 0, offset }])
    await app.stop()
    expect(outcome()).toBe(expected)
  })

  test('a consumer that keeps polling until it is closed has not stopped', async () => {
    await kafka.produce('orders', 'a')
    const { app, outcome } = await rejectBill(1)
    await kafka.clock.advance('2s', { sessions: true })
    for (const value of 'bcde') {
      await kafka.produce('orders', value)
      await eventually(() => app.values.includes(value))
    }
    await app.stop()
    expect(outcome()).toBe('undecided')
  })

  test('a dead letter does not cover the other inputs of an aborted transaction', async () => {
    const hazard = kafka.hazards.add('failed-send')
    await kafka.produce('orders', 'a', 'b')
    const [app, transact] = [
      await startConsumer(kafka, { commit: false }),
      await startTransactions(),
    ]
    await eventually(() => app.values.length === 2)
    await transact('bills', 'a', 'abort').catch(() => transact('orders.DLT', 'a', 'commit'))
    expect(hazard.events).toMatchObject([{ outcome: 'undecided' }])
    await transact('bills', 'b', 'commit')
    expect(hazard.events).toMatchObject([{ outcome: 'dead-lettered' }])
  })

  test.each([
    ['alice', 'undecided'],
    ['bob', 'dead-lettered'],
  ])(
    'with inputs of alice and %s, one dead letter for two outputs is %s',
    async (other, outcome) => {
      const hazard = kafka.hazards.add('failed-send')
      const key = 'alice'
      await kafka.produce('orders', { key, value: 'a' }, { key: other, value: 'b' })
      const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
      await eventually(() => app.values.length === 2)
      await send('bills', { key, value: '1' }, { key, value: '2' }).catch(() =>
        send('orders.DLT', { key, value: 'a' }),
      )
      await app.consumer.commit()
      expect(hazard.events).toMatchObject([{ outcome }])
    },
  )

  test('counts a late retry after another group has read the output', async () => {
    await kafka.produce('orders', 'a', 'b')
    const { app, send, outcome } = await rejectBill(2)
    await app.consumer.commit()
    await send('bills', 'other')
    const ledger = await startConsumer(kafka, { groupId: 'ledger', topics: ['bills'] })
    await eventually(() => ledger.values.length === 1)
    await send('bills', 'bill')
    expect(outcome()).toBe('resent')
  })

  sampledTest(6).each([
    ['commit', 'lost'],
    ['', 'undecided'],
    ['bills commit', 'resent'],
    ['commit bills', 'resent'],
    ['commit input bills', 'undecided'],
    ['commit input', 'lost'],
    ['commit leave bills', 'resent'],
    ['input bills commit', 'undecided'],
    ['orders.DLT commit', 'dead-lettered'],
    ['audit commit', 'undecided'],
    ['leave', 'stopped'],
  ])('after "%s", the outcome is %s', async (steps, outcome) => {
    const hazard = kafka.hazards.add('failed-send')
    const [app, send] = [await holdOrder(), await startSender(kafka)]
    await expect(send('bills', 'bill')).rejects.toMatchObject({ type: 'INVALID_RECORD' })
    expect(await valuesIn(kafka, 'bills')).toEqual([])
    for (const step of steps.split(' ').filter(Boolean)) {
      if (step === 'commit') await app.consumer.commit()
      else if (step === 'leave') await app.stop()
      else if (step === 'input') {
        await kafka.produce('orders', 'a')
        await eventually(() => app.values.length === 2)
      } else await send(step, 'bill')
    }
    expect(hazard.events).toMatchObject([
      { outcome, group: 'billing', topic: 'orders', offset: 0, rejected: { topic: 'bills' } },
    ])
  })

  sampledTest(4).each([
    ['k1', 'k2=unreadable', 'lost'],
    ['k1', 'k1=error', 'dead-lettered'],
    ['k1', 'k2=unreadable k1=error', 'dead-lettered'],
    ['k1', 'new=bill', 'dead-lettered'],
    ['k1', 'new=error', 'undecided'],
    ['k1', 'new=error new=error', 'dead-lettered'],
    ['k1', 'k2=k1,k2', 'undecided'],
    ['new', 'k2=error', 'undecided'],
  ])('with two inputs, output %s and dead letters %s is %s', async (key, letters, outcome) => {
    const hazard = kafka.hazards.add('failed-send')
    await kafka.produce('orders', { key: 'k1', value: 'a' }, { key: 'k2', value: 'b' })
    const app = await startConsumer(kafka, { commit: false })
    const send = await startSender(kafka)
    await eventually(() => app.values.length === 2)
    await expect(send('bills', { key, value: 'bill' })).rejects.toMatchObject({
      type: 'INVALID_RECORD',
    })
    for (const letter of letters.split(' ').map((text) => text.split('='))) {
      await send('orders.DLT', { key: letter[0], value: letter[1] })
    }
    await app.consumer.commit()
    expect(hazard.events).toMatchObject([{ outcome }])
  })

  sampledTest(3).each([
    ['another input', 'bbbbbbbb', 'b', 'lost'],
    ['the same key', 'aaaaaaaa', 'b', 'undecided'],
    ['the same value', 'bbbbbbbb', 'a', 'undecided'],
  ])(
    'judges a producer that the tests share, and that sends %s',
    async (_, key, value, outcome) => {
      const hazard = kafka.hazards.add('failed-send')
      const send = await startSender(kafka)
      await send('orders', { key: 'aaaaaaaa', value: 'a' })
      const app = await startConsumer(kafka, { commit: false })
      await eventually(() => app.values.length === 1)
      await expect(send('bills', { key: 'aaaaaaaa', value: 'bill' })).rejects.toMatchObject({
        type: 'INVALID_RECORD',
      })
      await send('orders', { key, value })
      await eventually(() => app.values.length === 2)
      await send('bills', { key, value: 'bill' })
      await app.consumer.commit()
      expect(hazard.events).toMatchObject([{ outcome }])
    },
  )

  sampledTest(3).each([
    ['binary', (part, input) => `\0${part} ${input}`],
    ['masked', (part, input) => `${part} ${input.repeat(8)}`],
    ['equal', (part) => part],
  ])('does not take the %s outputs of later inputs for a retry', async (_, valueOf) => {
    const hazard = kafka.hazards.add('failed-send')
    await kafka.produce('orders', 'a', 'b', 'c')
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    await eventually(() => app.values.length === 3)
    for (const [index, input] of app.values.entries()) {
      await send('bills', valueOf('pick', input), valueOf('pack', input)).catch(String)
      await app.consumer.commit([{ topic: 'orders', partition: 0, offset: index + 1 }])
    }
    expect(hazard.events).toMatchObject([{ outcome: 'undecided' }])
  })

  test('counts a record with a new ID as a retry if its input was read again', async () => {
    const hazard = kafka.hazards.add('failed-send')
    const [app, send] = [await holdOrder(), await startSender(kafka)]
    await send('bills', 'bill aaaaaaaa').catch(String)
    app.consumer.seek({ topic: 'orders', partition: 0 }, 0)
    await eventually(() => app.values.length === 2)
    await send('bills', 'bill bbbbbbbb')
    expect(hazard.events).toMatchObject([{ outcome: 'resent' }])
  })

  test('suggests sparing a group that reads both the input and the output', async () => {
    const hazard = kafka.hazards.add('failed-send')
    const send = await startSender(kafka)
    await holdOrder()
    const monitor = await startConsumer(kafka, {
      groupId: 'monitor',
      clientId: 'monitor',
      topics: ['orders', 'bills'],
      commit: false,
    })
    await eventually(() => monitor.values.length === 1)
    await send('bills', 'bill')
    expect(hazard.notTried).toContain('--spare-readers bills')
  })

  sampledTest(3).each([
    { spareGroups: ['bill*'] },
    { spareReaders: ['orders'] },
    { spare: ['sender'] },
  ])('does not fire with %j', async (options) => {
    const hazard = kafka.hazards.add('failed-send', options)
    const send = await startSender(kafka)
    await holdOrder()
    await send('bills', 'bill')
    expect(hazard.fired).toBe(0)
  })

  fullTest("does not reject a test's input for a second group", async () => {
    const hazard = kafka.hazards.add('failed-send')
    const send = await startSender(kafka)
    const app = await startConsumer(kafka, { commit: false })
    const other = await startConsumer(kafka, { groupId: 'other', topics: ['bills', 'audit'] })
    await kafka.produce('audit', 'joined')
    await eventually(() => other.values.length === 1)
    await kafka.waitForNoLag('other')
    await send('orders', 'a')
    await eventually(() => app.values.length === 1)
    await send('bills', 'b')
    expect(hazard).toMatchObject({ fired: 0, skipped: [{ reason: 'unknown-writer' }] })
    expect(hazard.skipped[0].message).toContain('--spare-readers bills')
  })
})

describe('malformed', () => {
  test('does not pass a consumer that crashes and commits its whole poll', async () => {
    const hazard = kafka.hazards.add('malformed', { topic: 'orders' })
    await kafka.produce('orders', '{"id":1}')
    let polls = 0
    await startConsumer(kafka, { commit: async (consumer) => ++polls === 1 && consumer.commit() })
    await eventually(() => hazard.events.some(({ outcome }) => outcome !== 'not-committed'))
    expect(hazard.events).toMatchObject([{ outcome: 'undecided' }])
  })

  test('judges a group that reads the record after another consumer has missed it', async () => {
    const hazard = kafka.hazards.add('malformed', { topic: 'orders' })
    await kafka.produce('orders', '{"id":1}')
    const partition = { topic: 'orders', partition: 0 }
    const late = await startConsumer(kafka, {
      clientId: 'late',
      assign: [partition],
      commit: false,
    })
    late.consumer.seek(partition, 1)
    await eventually(() => late.values.length === 1)
    const app = await startConsumer(kafka, { commit: false })
    await eventually(() => app.values.length === 2)
    expect(hazard.events).toMatchObject([{ group: 'billing', outcome: 'not-committed' }])
  })

  test('follows the commits of a group, and hides the record from a spared group', async () => {
    const hazard = kafka.hazards.add('malformed', { topic: 'orders', spareGroups: ['test'] })
    await kafka.produce('orders', '{"id":1}')
    await kafka.produce('orders', '{"id":2}')
    const app = await startConsumer(kafka, { commit: false })
    const spared = await startConsumer(kafka, { groupId: 'test', clientId: 'test' })
    await eventually(() => app.values.length === 3 && spared.values.length === 2)
    expect([app.values[0], spared.values[0]]).toEqual(['{"id', '{"id":1}'])
    expect(hazard.events).toMatchObject([{ group: 'billing', outcome: 'not-committed' }])
    await app.consumer.commit()
    expect(hazard.events[0].outcome).toBe('got-past')
  })

  test('skips values that may be valid after truncation', async () => {
    const hazard = kafka.hazards.add('malformed', { topic: 'orders' })
    await kafka.produce('orders', 'text', '1234', 'null')
    expect(hazard.skipped).toMatchObject([{ reason: 'not-json' }])
  })
})
