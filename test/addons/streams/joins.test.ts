// Tests what a join sees of its other side: a table that the same update changes, or rows that are
// still on their way from the broker.
import { expect, test, vi } from 'vitest'
import { Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { cachingTask } from './cached-results.ts'
import { PATIENT, stage, text } from './stage.ts'

const slash = (one, other) => `${one}/${other}`

function resultsOf(tableOf, values, more = {}) {
  const builder = new StreamsBuilder()
  tableOf(builder.stream('in', text)).toStream().to('out', text)
  const { pipe, sent } = cachingTask(builder.build(), 0, more)
  for (const value of values) pipe('in', 'a', value)
  return sent.map(({ topic, value }) => (topic === 'out' ? `${value}` : `${topic} ${value}`))
}

const withDerived = (joiner) => (stream) => {
  const table = stream.toTable()
  return table.join(
    table.mapValues((value) => value.toUpperCase()),
    joiner,
  )
}

test('a join with a derived table emits one result for each update, including a deletion', () => {
  expect(resultsOf(withDerived(slash), ['x', 'y', null])).toEqual(['x/X', 'y/Y', 'null'])
})

test('a failure of such a join is reported once, for its input record', () => {
  const failing = withDerived((one) => (one === 'y' ? JSON.parse('{') : one))
  const failed = { deadLetterTopic: 'dead' }
  expect(resultsOf(failing, ['x', 'y', 'z'], { failed })).toEqual(['x', 'dead y', 'z'])
  expect(() => resultsOf(failing, ['x', 'y'])).toThrow('the record at offset 1 of in-0')
})

test('such a join updates its result before later operators of the table run', () => {
  const lookUp = (stream) => {
    const table = stream.toTable()
    const joined = table.join(table, slash).toStream().toTable(text)
    return table.toStream().leftJoin(joined, slash).toTable(text)
  }
  expect(resultsOf(lookUp, ['x', 'y'])).toEqual(['x/x/x', 'y/y/y'])
})

test('such a join does not see how a later operator modifies the value', () => {
  const modifying = (stream) => {
    const table = stream.mapValues((value) => [value], Serdes.json()).toTable()
    const joined = table.join(table, slash)
    table.toStream().mapValues((list) => list.pop())
    return joined
  }
  expect(resultsOf(modifying, ['x'])).toEqual(['x/x'])
})

test('such a join runs before later operators if an update reaches only one side', () => {
  const lookingUp = (stream) => {
    const table = stream.toTable()
    const some = table.toStream().filter((_key, value) => value === 'y')
    const joined = table.leftJoin(some.toTable(), slash).toStream().toTable(text)
    return table.toStream().leftJoin(joined, slash).toTable(text)
  }
  expect(resultsOf(lookingUp, ['x', 'y', 'z'])).toEqual(['x/x/null', 'y/y/y', 'z/z/y'])
})

test.each(['leftJoin', 'outerJoin'])('such a %s ignores the deletion of a missing row', (join) => {
  const joining = (stream) => {
    const table = stream.toTable()
    return table[join](table.mapValues(String), slash)
  }
  expect(resultsOf(joining, [null, 'x', null, null])).toEqual(['x/x', 'null'])
})

test('a join of two aggregates of one stream emits a result for each side, as in Kafka Streams', () => {
  const both = (stream) => stream.groupByKey().count().join(stream.toTable(), slash)
  expect(resultsOf(both, ['x', 'y'])).toEqual(['1/x', '2/x', '2/y'])
})

function ordersWithCustomers(value = Serdes.string) {
  const builder = new StreamsBuilder()
  const customers = builder.table('customers', { ...text, value })
  builder.stream('orders', text).leftJoin(customers, slash).to('out', text)
  return builder
}

fullTest('a stream waits for earlier table rows that are fetched but not yet polled', async () => {
  const { kafka, run, results } = await stage({ orders: 1, customers: 1, out: 1 })
  await run(ordersWithCustomers())
  const now = Date.now()
  // The partition that was polled last is polled after the other one.
  await kafka.produce('customers', { key: 'b', value: 'Bob', timestamp: now })
  await kafka.waitForNoLag('app', PATIENT)
  const held = kafka.faults.add({ api: 'Fetch', clientId: 'app', then: 'disconnect' })
  await vi.waitFor(() => expect(held.fired).toBeGreaterThan(0), { timeout: 100_000 })
  await kafka.produce('customers', { key: 'a', value: 'Ann', timestamp: now })
  await kafka.produce('orders', ...Array(1500).fill({ key: 'a', value: 'tea', timestamp: now + 1 }))
  held.remove()
  expect(new Set(await results(1500))).toEqual(new Set(['a=tea/Ann']))
})

test('a stream waits for earlier table rows that follow unreadable ones', async () => {
  const { kafka, run, results } = await stage({ orders: 1, customers: 1, out: 1 })
  const row = (value: string, timestamp = Date.now()) => ({ key: 'a', value, timestamp })
  await kafka.produce('customers', ...Array(3000).fill(row('{')), row('"Ann"'))
  await kafka.produce('orders', row('tea', Date.now() + 1))
  await run(ordersWithCustomers(Serdes.json()), { unreadableRecords: 'skip' })
  expect(await results(1)).toEqual(['a=tea/Ann'])
})
