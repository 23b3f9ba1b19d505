// Tests how the records that clients write are masked, counted and compared.
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { afterEach, describe, expect, test } from 'vitest'
import { TransactionalProducer } from '../../../src/client/index.ts'
import { standingHazardsOf } from '../../../src/testing/setup/enclosing-round.ts'
import type { HazardRule } from '../../../src/testing/hazards/hazard.ts'
import { withStandingHazards } from '../../../src/testing/hazards/run/standing-hazards.ts'
import { maskVaryingParts, maskedTopic } from '../../../src/testing/records/masking.ts'
import { compareOutput } from '../../../src/testing/hazards/output/output-comparison.ts'
import {
  MAX_DISTINCT_RECORDS,
  mergeOutput,
  OutputLog,
} from '../../../src/testing/hazards/output/output-log.ts'
import { createKafka } from '../../../src/testing/setup/start-kafka.ts'
import { closeAll, connect, onClose, recordOf } from './clients.ts'

/** Each record is written as `topic key value`. */
function outputOf(...records: string[]) {
  const log = new OutputLog({ spare: [] })
  for (const [topic, key, value = ''] of records.map((text) => text.split(' '))) {
    const decode = () => [recordOf(value, key) as never]
    for (const counter of log.countersOf('shop', topic, decode)) counter.count++
  }
  return log.report()
}

describe('masking', () => {
  test.each([
    ['order-3f2b8c1e-0d4a-4b7e-9c55-1a2b3c4d5e6f', 'order-*'],
    ['{"at":"2026-03-01T10:20:30.123Z","n":30}', '{"at":"*","n":30}'],
    ['{"at":1772360430123,"s":1772360430.25}', '{"at":*,"s":*}'],
    ['[2026,3,1,10,20,30,123000000]', '*'],
    ['id_9f86d081884c 12345678abcd deadbeef', 'id_* * *'],
    ['01ARZ3NDEKTSV4RRFFQ69G5FAV', '*'],
    ['customer42 paid 19.99 for order 1001', 'customer42 paid 19.99 for order 1001'],
  ])('masks %s as %s', (text, expected) => {
    expect(maskVaryingParts(text)).toBe(expected)
  })

  test('masks shorter IDs in topic names', () => {
    const names = ['orders-x7k2p', 'orders_4711', 'orders.v2']
    expect(names.map(maskedTopic)).toEqual(['orders-*', 'orders_*', 'orders.v2'])
  })
})

describe('compareOutput', () => {
  const messages = (calm: string[], hazard: string[]) =>
    compareOutput(outputOf(...calm), outputOf(...hazard)).map(({ message }) => message)

  test('finds a duplicate despite random topic names and times', () => {
    const hazard = ['out-9d2e1 7 at:1772360439999', 'out-9d2e1 7 at:1772360440000', 'out-9d2e1 8']
    expect(messages(['out-a81f3 7 at:1772360430123', 'out-a81f3 8'], hazard)).toEqual([
      'out-*: 2 records for key 7, but 1 without the hazard.',
    ])
  })

  test('finds other contents, and a topic that only the hazard has caused', () => {
    expect(messages(['sums 7 30', 'sums 8 1'], ['sums 7 60', 'sums 8 1', 'dead 7'])).toEqual([
      'dead: 1 record for key 7, but 0 without the hazard.',
      'sums: 1 record for key 7, as without the hazard, but with other contents.',
    ])
  })

  test.each([
    ['duplicates that the calm round has too', ['a 7', 'a 7'], ['a 7', 'a 7']],
    ['random topic names that are not masked', ['a-qwert 7'], ['a-zxcvb 7']],
    ['a random name without a digit', ['a-qw3rt 7', 'a-zx4vb 7'], ['a-po1uy 7', 'a-lkjhg 7']],
    ['internal topics', ['_a 7', 'a-changelog 7'], ['_a 7', '_a 7', 'a-changelog 8']],
    [
      'the generated topics of a foreign-key join',
      ['a-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic 7'],
      ['a-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic 8'],
    ],
  ])('ignores %s', (_, calm, hazard) => {
    expect(messages(calm, hazard)).toEqual([])
  })

  test("compares a user's topic whose name ends like that of a named foreign-key join", () => {
    const record = 'billing-subscription-response-topic 7'
    expect(messages([record], [record, record])).toHaveLength(1)
  })

  test("finds a change in a topic's only record", () => {
    expect(messages(['a 7 total=30'], ['a 7 total=60'])).toHaveLength(1)
  })

  test('gives up on a topic with too many distinct records, and keeps the others', () => {
    const many = (topic: string, length: number) =>
      Array.from({ length }, (_, i) => `${topic} ${i}`)
    const output = outputOf(...many('big', 2001), 'small 7')
    expect(output.map(({ records }) => records && Object.keys(records).length)).toEqual([null, 1])
    expect(compareOutput(outputOf('big 1', 'small 7'), output)).toEqual([])
    const merged = mergeOutput('abcdefg'.split('').flatMap((it) => outputOf(...many(it, 2000))))
    expect(merged.flatMap(({ records }) => Object.keys(records ?? {}))).toHaveLength(
      MAX_DISTINCT_RECORDS,
    )
  })
})

describe('on a broker', () => {
  afterEach(closeAll)

  async function start(...rules: HazardRule[]) {
    const hazards = standingHazardsOf({ rules, output: { spare: ['test-*'] } })
    const kafka = createKafka(withStandingHazards({ topics: { a: 1, b: 1 } }, hazards))
    await kafka.start()
    onClose(() => kafka.stop())
    const counts = () =>
      hazards.output.report().flatMap(({ topic, records }) => {
        return Object.values(records).map(({ key, count }) => `${topic} ${key}: ${count}`)
      })
    return { kafka, counts, output: hazards.output }
  }

  async function send(kafka, clientId: string, idempotent = false) {
    const retry = { initialRetryTime: 1 }
    const brokers = [kafka.bootstrapServers]
    const producer = new Kafka({ brokers, clientId, retry, logLevel: logLevel.NOTHING }).producer({
      idempotent,
      createPartitioner: Partitioners.DefaultPartitioner,
    })
    await producer.connect()
    const messages = [{ key: '7', value: '' }]
    await producer.sendBatch({ topicMessages: ['a', 'b'].map((topic) => ({ topic, messages })) })
    await producer.disconnect()
  }

  test('counts across resets, without the fixture and spared clients', async () => {
    const { kafka, counts } = await start()
    await kafka.produce('a', { key: '7', value: '' })
    await send(kafka, 'test-1')
    await send(kafka, 'shop', true)
    await kafka.reset()
    await send(kafka, 'shop', true)
    expect(counts()).toEqual(['a 7: 2', 'b 7: 2'])
  })

  test.each([false, true])('subtracts the retries of lost-ack (idempotent: %s)', async (flag) => {
    const { kafka, counts, output } = await start({ kind: 'lost-ack', topic: 'b' })
    await send(kafka, 'shop', flag)
    expect(counts()).toEqual(flag ? ['a 7: 1', 'b 7: 1'] : ['a 7: 2', 'b 7: 2'])
    expect(compareOutput(outputOf('a 7', 'b 7'), output.report())).toEqual([])
  })

  test('counts only committed transactions', async () => {
    const { kafka, counts } = await start()
    const client = await connect(kafka)
    const producer = await TransactionalProducer.open({ client, transactionalId: 'tx' })
    onClose(() => producer.close())
    await new Promise((delivered) => producer.send('a', recordOf('', '7'), delivered))
    await producer.abort()
    producer.send('a', recordOf('', '7'))
    await producer.commit()
    // The aborted record and its marker precede the committed one.
    expect(await kafka.waitFor('a')).toMatchObject({ offset: 2 })
    expect(counts()).toEqual(['a 7: 1'])
  })
})

test.each([
  ['order-1', ['b', 'c'], true],
  ['order-1', ['a', 'b'], true],
  ['order-1', ['b'], false],
  ['order-*', ['b', 'c'], false],
  [null, ['b', 'c'], false],
])(
  'with values that vary, key %s and values %j are a plain duplicate: %s',
  (key, ids, expected) => {
    const written = (values: string[]) => [
      {
        topic: 'bills',
        records: Object.fromEntries(values.map((id) => [id, { key, count: 1, unconfirmed: 0 }])),
      },
    ]
    expect(compareOutput(written(['a']), written(ids))[0].isPlainDuplicate).toBe(expected)
  },
)
