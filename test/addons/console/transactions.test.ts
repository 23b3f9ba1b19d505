import { expect, test } from 'vitest'
import { commitOffsets } from '../../../src/client/index.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { ConsoleHarness } from './console-harness.ts'
import { RecordDecoder } from '../../../src/addons/console/decoding.ts'
import { Schemas } from '../../../src/addons/console/schemas.ts'

test('lists an open transaction with the partitions that it blocks, and aborts it', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  await bench.produce('t', [{ key: null, value: Buffer.from('before') }])
  const producer = new TxnProducer(bench.broker.link(), 'payments')
  producer.findCoordinator()
  expect(producer.init()).toBe('NONE')
  expect(await bench.sendRequest('transactions', {})).toEqual([])
  expect(producer.add('t')).toBe('NONE')
  expect(producer.produce('t', ['open'])).toBe('NONE')
  expect(await bench.sendRequest('transactions', {})).toMatchObject([
    {
      transactionalId: 'payments',
      state: 'Ongoing',
      timeoutMs: 60_000,
      places: [{ topic: 't', partition: 0, startOffset: 1 }],
    },
  ])
  await bench.sendRequest('abortTransaction', { transactionalId: 'payments' })
  expect(await bench.sendRequest('transactions', {})).toEqual([])
  const again = bench.sendRequest('abortTransaction', { transactionalId: 'payments' })
  await expect(again).rejects.toThrow('payments no longer has an open transaction')
})

test('reports a group that is blocked by a long-running transaction', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  await bench.produce('t', [{ key: null, value: Buffer.from('before') }])
  const producer = new TxnProducer(bench.broker.link(), 'payments')
  producer.findCoordinator()
  producer.init()
  const client = await bench.run(bench.around.client())
  for (const [group, offset] of Object.entries({ committed: 1, uncommitted: 2 })) {
    await bench.run(commitOffsets(client, group, new Map([['t', new Map([[0, offset]])]])))
  }
  producer.add('t')
  producer.produce('t', ['open'])
  const held = async () => {
    const figures = await bench.sendRequest('groupFigures', {
      groups: ['committed', 'uncommitted'],
    })
    return figures.filter(({ isHeld }) => isHeld).map(({ group }) => group)
  }
  expect(await held()).toEqual([])
  bench.broker.clock.advance(5000)
  expect(await held()).toEqual(['committed'])
  expect((await bench.sendRequest('group', { group: 'committed' })).offsets).toMatchObject([
    { lag: 1, heldBy: { offset: 1, transactionalId: 'payments' } },
  ])
  await bench.sendRequest('abortTransaction', { transactionalId: 'payments' })
  expect(await held()).toEqual([])
})

test('decodes and searches offset commits and transaction states', async () => {
  const bench = await ConsoleHarness.start()
  await bench.create('t', 1)
  const client = await bench.run(bench.around.client())
  await bench.run(commitOffsets(client, 'billing', new Map([['t', new Map([[0, 7]])]])))
  const producer = new TxnProducer(bench.broker.link(), 'payments')
  producer.findCoordinator()
  producer.init()
  const find = async (topic, expression) => {
    const lines = await bench.lines('search', { topic, partitions: null, expression, decoders: {} })
    const rows = lines.flatMap((line) => line.rows)
    return rows.map(({ key, value }) => [JSON.parse(key!.text), JSON.parse(value!.text)])
  }
  expect(await find('__consumer_offsets', 'value.offset == 7')).toMatchObject([
    [{ group: 'billing', topic: 't', partition: 0 }, { offset: 7 }],
  ])
  expect(await find('__transaction_state', 'key.transactionalId == "payments"')).toMatchObject([
    [{ transactionalId: 'payments' }, { transactionTimeoutMs: 60_000 }],
  ])
})

test('reports a malformed record of an internal topic', () => {
  const decoder = new RecordDecoder(new Schemas(undefined), '__consumer_offsets', {})
  for (const key of [null, Buffer.from([0, 1, 9]), Buffer.from([99, 99])])
    expect(decoder.record({ key, value: Buffer.from('x'), headers: [] }).value).toHaveProperty(
      'problem',
    )
})
