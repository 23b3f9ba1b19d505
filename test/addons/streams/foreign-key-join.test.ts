// Tests foreign-key joins when rows change again before their subscriptions get a response.
import assert from 'node:assert'
import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { bytesOf } from '../../../protocol/records/binary.ts'
import type { RawRecord } from '../../../src/addons/streams/record-queue.ts'
import { type ErrorPolicy, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { RecordCounts } from '../../../src/addons/streams/record-counts.ts'
import { Task } from '../../../src/addons/streams/task.ts'
import { sampledTest } from '../../support/full-test.ts'
import { GUARANTEES, PATIENT, stage, text } from './stage.ts'
import { sampleSize } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'

/** A row's value is its foreign key and a version. '-' is no foreign key, and '!' throws. */
function foreignKey(value: string): string | null {
  if (value[0] === '!') throw new Error('invalid foreign key')
  return value[0] === '-' ? null : value[0]
}
const slash = (one, other) => `${one}/${other}`

function joining(kind: 'join' | 'leftJoin' = 'join'): StreamsBuilder {
  const builder = new StreamsBuilder()
  const orders = builder.table('orders', text)
  orders[kind](builder.table('customers', text), foreignKey, slash).toStream().to('out', text)
  return builder
}

/** Runs the join in one task. Records of internal topics wait, by topic and key as on separate
 * partitions, until `deliver` picks them. */
function delayed(kind: 'join' | 'leftJoin' = 'join', failed: ErrorPolicy = 'fail') {
  const topology = joining(kind).build()
  const results: [string, string | null][] = []
  const pending: (RawRecord & { lane: string })[] = []
  let lane = ''
  const decode = (bytes) => bytes && Buffer.from(bytesOf(bytes)).toString()
  const task = new Task({
    counts: new RecordCounts(topology),
    topology,
    part: topology.whole(),
    partition: 0,
    now: () => 0,
    after: () => assert.fail('the join has no timers'),
    send(record) {
      if (record.topic === 'out') return results.push([decode(record.key), decode(record.value)])
      // Responses are ordered per foreign key, because one task sends all responses for that key.
      const of = record.topic.includes('RESPONSE') ? lane : decode(record.key)
      const bytes = { key: bytesOf(record.key), value: bytesOf(record.value) }
      pending.push({ ...record, ...bytes, partition: 0, offset: 0, lane: `${record.topic} ${of}` })
    },
    log: () => undefined,
    globalStores: new Map(),
    unreadable: 'fail',
    failed,
  })
  task.start()
  const process = (raw: RawRecord) => {
    lane = decode(raw.key)
    task.queueOf(raw.topic).add([raw])
    task.process()
  }
  const send = (topic: string, key: string, value: string | null) => {
    const bytes = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }
    process({ topic, partition: 0, offset: 0, timestamp: 0, headers: [], ...bytes })
  }
  const deliver = (index = 0) => {
    const first = pending.findIndex((record) => record.lane === pending[index].lane)
    process(pending.splice(first, 1)[0])
  }
  const drain = () => {
    while (pending.length > 0) deliver()
  }
  return { send, deliver, drain, pending, results }
}

test.each([
  ['moves to a missing partner and changes again', ['b1', 'b2'], null],
  ['loses its foreign key and changes again', ['-1', '-2'], null],
  ['loses its foreign key and is deleted', ['-1', null], null],
  ['is deleted and comes back without a partner', [null, 'b1'], null],
  ['moves to a missing partner and back', ['b1', 'a2'], 'a2/Ann'],
])('a joined row that %s in one batch has one new result', (_how, values, expected) => {
  const { send, drain, results } = delayed()
  send('customers', 'a', 'Ann')
  send('orders', '1', 'a0')
  drain()
  for (const value of values) send('orders', '1', value)
  drain()
  expect(results).toEqual([
    ['1', 'a0/Ann'],
    ['1', expected],
  ])
})

sampledTest(2).each([
  ['join', 'fail'],
  ['leftJoin', 'fail'],
  ['join', 'skip'],
  ['leftJoin', 'skip'],
] as const)('%s converges for any delay of its messages (failedRecords: %s)', (kind, policy) => {
  const values = ['a1', 'a2', 'b1', 'b2', '-1', '-2', null]
  if (policy === 'skip') values.push('!1', '!2')
  for (let seed = 0; seed < sampleSize(300); seed++) {
    const random = seededRandom(seed)
    const pick = <T>(from: readonly T[]) => from[randomBelow(random, from.length)]
    const { send, deliver, pending, results } = delayed(kind, policy)
    const tables = { orders: new Map(), customers: new Map() }
    const write = (topic: keyof typeof tables, key: string, value: string | null) => {
      tables[topic].set(key, value?.startsWith('!') ? null : value)
      send(topic, key, value)
    }
    for (let step = 0; step < 40 || pending.length > 0; step++) {
      if (pending.length > 0 && (step >= 40 || randomBelow(random, 3) > 0)) {
        deliver(randomBelow(random, pending.length))
      } else if (randomBelow(random, 3) === 0)
        write('customers', pick(['a', 'b']), pick(['X', 'Y', null]))
      else write('orders', pick(['1', '2']), pick(values))
    }
    for (const [key, order] of tables.orders) {
      const customer = (order && tables.customers.get(foreignKey(order))) ?? null
      const isJoined = order !== null && (customer !== null || kind === 'leftJoin')
      const expected = isJoined ? slash(order, customer) : null
      assert.equal(new Map(results).get(key) ?? null, expected, `row ${key} with seed ${seed}`)
    }
  }
})

test.each(
  sampleAt([1], [
    [GUARANTEES[0], 'classic'],
    [GUARANTEES[1], 'streams'],
  ] as const),
)('the tombstone arrives on a cluster (%s, %s)', async (processingGuarantee, protocol) => {
  const { kafka, run, results } = await stage({ orders: 2, customers: 3, out: 1 })
  await run(joining(), { processingGuarantee, groupProtocol: protocol })
  await kafka.produce('customers', { key: 'a', value: 'Ann' })
  await kafka.produce('orders', { key: '1', value: 'a0' })
  await results(1)
  await kafka.waitForNoLag('app', PATIENT)
  await kafka.produce('orders', { key: '1', value: 'b1' }, { key: '1', value: 'b2' })
  expect(await results(2)).toEqual(['1=a0/Ann', '1=null'])
})
