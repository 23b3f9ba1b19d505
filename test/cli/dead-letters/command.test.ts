import { expect, test } from 'vitest'
import { originOf } from '../../../src/addons/dead-letters/headers.ts'
import { partitionOfKey } from '../../../src/client/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { createTopic } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { run } from '../run-client-command.ts'
import { sceneOf, streamsHeaders } from './scene.ts'

const STREAMS = streamsHeaders()
const SHARE = [
  ['__dlq.errors.topic', 'orders'],
  ['__dlq.errors.partition', '1'],
  ['__dlq.errors.message', 'Bad'],
]

test.each([
  [
    'Spring',
    [
      ['kafka_dlt-original-topic', 'orders'],
      ['kafka_dlt-original-partition', '\0\0\0\x01'],
      ['kafka_dlt-original-topic', 'second'],
      ['kafka_dlt-exception-fqcn', 'Wrapper'],
      ['kafka_dlt-exception-cause-fqcn', 'Bad'],
    ],
  ],
  [
    "Spring's retry topics",
    [
      ['kafka_original-topic', 'orders'],
      ['kafka_original-partition', '\0\0\0\x01'],
      ['kafka_dlt-original-consumer-group', 'g'],
      ['kafka_exception-fqcn', 'Bad'],
      ['retry_topic-attempts', '\0\0\0\x03'],
    ],
  ],
  [
    'Connect',
    [
      ['__connect.errors.topic', 'orders'],
      ['__connect.errors.partition', '1'],
      ['__connect.errors.exception.class.name', 'Bad'],
    ],
  ],
  ['Streams', STREAMS],
  ['a share group', SHARE],
  [
    'Spring Cloud Stream',
    [
      ['x-original-topic', 'orders'],
      ['x-original-partition', '\0\0\0\x01'],
      ['x-original-timestamp-type', 'CreateTime'],
      ['x-exception-fqcn', 'Bad'],
    ],
  ],
  [
    "an application that writes Spring Cloud Stream's headers as text",
    [
      ['x-original-topic', 'orders'],
      ['x-original-partition', '1'],
      ['x-exception-fqcn', 'Bad'],
    ],
  ],
])('sends a dead letter of %s to its partition, with only its own headers', async (_, headers) => {
  const { harness, write, read, list, sendBack, deadId } = await sceneOf()
  const own = [
    ['kafka_correlationId', '7'],
    ['x-original-url', '/'],
    ['x-exception-id', null],
  ]
  const timestamp = harness.clock.now() - 5000
  await write('dead', [{ key: 'k', headers: [...own, ...headers], timestamp }])
  expect((await list()).out).toMatch(/^1 dead letter from orders: 1 new, 0 sent back\n {2}Bad\n/)
  expect(await sendBack()).toEqual({
    code: 0,
    out: 'Sent 1 dead letter back to orders.\n',
    error: '',
  })
  expect(await read()).toEqual([
    {
      partition: 1,
      timestamp,
      key: 'k',
      value: 'v',
      headers: [...own, ['samsa.dead-letter', `${deadId}:0:0`]],
    },
  ])
})

test("reads Spring's binary numbers", () => {
  const headers = Object.entries({
    topic: '61',
    partition: '000000c8',
    offset: '0000000100000002',
  }).map(([name, hex]) => ({ key: `kafka_original-${name}`, value: Buffer.from(hex, 'hex') }))
  expect(originOf(headers)).toEqual({ topic: 'a', partition: 200, offset: 2 ** 32 + 2 })
})

test('undoes only the last failure of a record that has failed in two frameworks', async () => {
  const { write, read, sendBack } = await sceneOf()
  const earlier = [
    ['kafka_dlt-original-topic', 'carts'],
    ['kafka_dlt-exception-fqcn', 'Old'],
  ]
  await write('dead', [{ headers: [...earlier, ...STREAMS] }])
  await sendBack()
  expect((await read())[0].headers.slice(0, -1)).toEqual(earlier)
})

test('lists the dead letters by source and error, and folds messages that have IDs', async () => {
  const { write, list, sendBack } = await sceneOf()
  const withId = (id) => ({
    headers: [
      ...STREAMS,
      ['__streams.errors.exception', 'Gone'],
      ['__streams.errors.message', `No order ${id}\x1b\nat line 2`],
    ],
  })
  await write('dead', [
    ...['a', 'b', 'c', 'd'].map((value) => ({ value: `letter-${value}`, headers: STREAMS })),
    ...[1, 2, 3, 4, 5, 6, 7, 8].map(withId),
    { value: 'x' },
    { value: 'y' },
  ])
  await sendBack('--filter', 'letter-b')
  expect((await list()).out.split('\n\n').slice(0, 4)).toEqual([
    '4 dead letters from orders: 3 new, 1 sent back\n  Bad\n  The bank is down',
    '3 dead letters from orders: 3 new, 0 sent back\n  Gone\n  (other messages)',
    '2 dead letters from an unknown source\n  Cannot be sent back: each has no header that names its source.',
    expect.stringMatching(
      /^1 dead letter from orders: 1 new, 0 sent back\n {2}Gone\n {2}No order 1\\\S+$/,
    ),
  ])
  expect(JSON.parse((await list('--json', '--filter', 'letter-')).out)).toEqual({
    topic: 'dead',
    source: 'orders',
    exception: 'Bad',
    message: 'The bank is down',
    hasOtherMessages: false,
    problem: null,
    count: 4,
    status: { new: 3, sent: 1, unknown: 0 },
  })
})

test('changes nothing in a dry run', async () => {
  const { harness, fail, values, sendBack } = await sceneOf()
  await fail('a', 'b')
  await sendBack('--filter', "value == 'a'")
  expect((await sendBack('--dry-run')).out).toBe(
    'Would send 1 dead letter back to orders.\nWould skip 1 that had been sent back before.\n',
  )
  expect(JSON.parse((await sendBack('--dry-run', '--json')).out)).toEqual({
    topic: 'dead',
    isDryRun: true,
    count: 1,
    targets: [{ topic: 'orders', count: 1 }],
    skipped: { sent: 1, unknown: 0, outdated: 0 },
  })
  expect(await values()).toEqual(['a', 'b', 'a'])
  expect((await run(harness, 'groups list --json')).out).toBe('')
})

sampledTest(3).each([
  [
    'names no source',
    { headers: [] },
    [],
    'has no header that names its source',
    ['--to', 'orders'],
  ],
  [
    'was aggregated',
    { headers: [...STREAMS, ['__samsa.errors.result.timestamp', '1']] },
    ['--to', 'orders'],
    'already aggregated',
  ],
  [
    'is of a share group without a copy',
    { value: null, headers: SHARE },
    ['--to', 'orders'],
    'has no copy',
  ],
  [
    'is of a punctuator',
    { value: null, headers: streamsHeaders(-1, -1, null!) },
    ['--to', 'orders'],
    'has no copy',
  ],
  [
    'is of a record that Kafka Streams could not produce',
    { value: null, headers: STREAMS },
    [],
    'has no copy',
  ],
  [
    'names a topic with a line break',
    { headers: streamsHeaders(0, 0, 'a\nb') },
    [],
    'not a valid topic name',
    ['--to', 'orders'],
  ],
  [
    'names a topic that no request can hold',
    { headers: streamsHeaders(0, 0, 'a'.repeat(40_000)) },
    [],
    'not a valid topic name',
    ['--to', 'orders'],
  ],
  [
    'names an internal topic',
    { headers: streamsHeaders(0, 0, '__consumer_offsets') },
    [],
    '__consumer_offsets, which is internal',
    ['--to', 'orders'],
  ],
  [
    'names a missing topic',
    { headers: streamsHeaders(0, 0, 'gone') },
    [],
    'gone, which does not exist',
    ['--to', 'orders'],
  ],
  [
    'names its own topic',
    { headers: streamsHeaders(0, 0, 'dead') },
    [],
    'which it is already in',
    ['--to', 'orders'],
  ],
  [
    'names a missing partition',
    { headers: streamsHeaders(7) },
    [],
    'partition 7, which orders does not have',
    ['--filter', 'good'],
  ],
])(
  'sends nothing if a dead letter %s, and its advice works',
  async (_, bad, words, reason, remedy?) => {
    const { write, values, sendBack } = await sceneOf()
    await write('dead', [{ value: 'good', headers: STREAMS }, bad])
    const { code, error } = await sendBack(...words)
    expect([code, await values()]).toEqual([1, []])
    expect(error).toMatch(/^The dead letter at offset 1 of dead-0 .*\n.*\nNothing was sent\.\n$/)
    expect(error).toContain(reason)
    const advised = remedy ?? ['--filter', /--filter "(.*)"/.exec(error)![1]]
    expect((await sendBack(...advised)).code).toBe(0)
    expect(await values()).toContain('good')
  },
)

test('sends a tombstone back', async () => {
  const { write, values, sendBack } = await sceneOf()
  await write('dead', [
    { key: 'k', value: null, headers: STREAMS },
    { key: 'k', value: null, headers: SHARE },
  ])
  await sendBack()
  expect(await values()).toEqual([null, null])
})

const KEYS = Array.from({ length: 20 }, (_, i) => `key-${i}`)

test.each(['murmur2', 'crc32', 'fnv1a'] as const)(
  'with --to, puts each key where a topic that uses %s has it',
  async (hash) => {
    const { write, read, sendBack } = await sceneOf({ partitions: 5 })
    const placeOf = (key) => partitionOfKey(Buffer.from(key), 5, hash)
    await write(
      'orders',
      KEYS.map((key) => ({ key, partition: placeOf(key) })),
    )
    const headers = [
      ['error', 'x'],
      ['errors', '1'],
      ['x-error-class', 'y'],
      ['trace', 'z'],
    ]
    await write(
      'dead',
      KEYS.map((key) => ({ key, value: 'again', headers })),
    )
    for (let i = 0; i < 2; i++)
      await sendBack('--to', 'orders', '--drop-header', 'error', '--drop-header', 'x-error-*')
    const sent = (await read()).filter(({ value }) => value === 'again')
    expect(sent.map(({ partition }) => partition)).toEqual(sent.map(({ key }) => placeOf(key)))
    expect(sent.map((one) => one.headers.map(([name]) => name))).toEqual(
      KEYS.map(() => ['errors', 'trace', 'samsa.dead-letter']),
    )
  },
)

test('asks for the hash if none explains the keys of the target', async () => {
  const { write, read, sendBack } = await sceneOf({ partitions: 5 })
  await write(
    'orders',
    KEYS.map((key) => ({ key })),
  )
  await write('dead', [{ key: 'k', value: 'again' }])
  expect((await sendBack('--to', 'orders')).error).toContain('--partitioner')
  await sendBack('--to', 'orders', '--partitioner', 'crc32')
  expect((await read()).filter(({ value }) => value === 'again')).toMatchObject([
    { partition: partitionOfKey(Buffer.from('k'), 5, 'crc32') },
  ])
})

test('stops at a record that the source rejects, and continues without it', async () => {
  const { write, values, sendBack } = await sceneOf({ configs: { 'max.message.bytes': '1000' } })
  await write(
    'dead',
    ['a', 'b'.repeat(2000), 'c'].map((value) => ({ value, headers: STREAMS })),
  )
  const { code, error } = await sendBack()
  expect([code, error]).toEqual([
    1,
    expect.stringMatching(/offset 1 of dead-0 was rejected: .*MESSAGE_TOO_LARGE/),
  ])
  expect(await values()).not.toContain('c')
  await sendBack('--filter', /--filter "(.*)"/.exec(error)![1])
  expect(await values()).toEqual(['a', 'c'])
})

test('refuses records that retention would delete at once', async () => {
  const { harness, write, values, sendBack } = await sceneOf({
    set: ['samsa.record.age=timestamp'],
    configs: { 'retention.ms': '60000' },
  })
  await write('dead', [{ headers: STREAMS, timestamp: harness.clock.now() - 100_000 }])
  expect((await sendBack()).error).toContain("older than the topic's retention.ms")
  await write('orders', [{ value: 'new', partition: 1 }])
  await sendBack()
  expect(await values()).toEqual(['new', 'v'])
})

test('sends only committed dead letters, and names an open transaction', async () => {
  const { harness, write, values, sendBack } = await sceneOf()
  const producer = new TxnProducer(harness.link(), 'job')
  producer.findCoordinator()
  producer.init(60_000)
  producer.add('dead')
  producer.produce('dead', ['aborted'])
  await write('dead', [{ value: 'held' }])
  expect((await sendBack('--to', 'orders')).error).toContain(
    'An open transaction holds back records of dead',
  )
  producer.end(false)
  await sendBack('--to', 'orders')
  expect(await values()).toEqual(['held'])
})

test('sends the dead letters of several sources and partitions in the order of their time', async () => {
  const { harness, write, values, sendBack } = await sceneOf()
  createTopic(harness.link(), 'carts')
  const now = harness.clock.now()
  const letters = Array.from({ length: 2000 }, (_, i) => ({
    value: String(i),
    partition: (i % 3) % 2,
    timestamp: now - 2000 + i,
    headers: i % 10 === 0 ? streamsHeaders(0, i, 'carts') : streamsHeaders(1, i),
  }))
  await write('dead', letters)
  expect((await sendBack()).out).toBe(
    'Sent 200 dead letters back to carts.\nSent 1,800 dead letters back to orders.\n',
  )
  expect(await values()).toEqual(letters.filter((_, i) => i % 10 !== 0).map(({ value }) => value))
})

test.each([
  [['show', 'dead'], 2, "Unknown action 'show'"],
  [['list', 'dead', '--dry-run'], 2, 'applies only to send-back'],
  [['send-back', 'dead', '--resend', 'yes'], 2, 'expected one of none, unknown, all'],
  [['send-back', 'dead', '--to', 'dead'], 2, 'must be another topic'],
  [['send-back', 'dead', '--to', 'ordres'], 1, 'Topic ordres does not exist'],
  [['list', 'deda'], 1, 'Topic deda does not exist'],
])('rejects %j', async (words, code, message) => {
  const { start } = await sceneOf()
  expect(await start(words).finished()).toMatchObject({
    code,
    error: expect.stringContaining(message),
  })
})

test("restores the source's order among dead letters with one timestamp", async () => {
  const { harness, write, values, sendBack } = await sceneOf()
  const timestamp = harness.clock.now()
  const letters = Array.from({ length: 3000 }, (_, i) => ({
    value: String(i),
    partition: (i + 1) % 2,
    timestamp,
    headers: streamsHeaders(1, i),
  }))
  await write('dead', letters)
  await sendBack()
  expect(await values()).toEqual(letters.map(({ value }) => value))
})

test.each([
  ['compact', ['b', 'c1', 'c2'], 'Skipped 1 whose key has a newer record'],
  ['delete', ['a', 'b', 'c1', 'c2'], 'Sent 4 '],
])(
  'with cleanup.policy=%s and a newer record of the key a, sends %j',
  async (policy, sent, line) => {
    const { write, values, sendBack } = await sceneOf({ configs: { 'cleanup.policy': policy } })
    const all = ['a', 'b', 'c1', 'c2', 'a newer'].map((value) => ({ key: value[0], value }))
    await write('orders', all)
    await write(
      'dead',
      all.slice(0, 4).map((one, offset) => ({ ...one, headers: streamsHeaders(0, offset) })),
    )
    expect((await sendBack()).out).toContain(line)
    expect((await values()).slice(all.length)).toEqual(sent)
  },
)

test('does not send values with a schema that a filter could not read', async () => {
  const { write, values, sendBack } = await sceneOf()
  await write('dead', [{ value: '\0\0\0\0\x01\x0a', headers: STREAMS }])
  const { code, error } = await sendBack('--filter', 'value.amount != 5')
  expect([code, error]).toEqual([1, expect.stringContaining('although none has value.amount')])
  expect(await values()).toEqual([])
  expect((await sendBack('--filter', 'bank is down')).out).toMatch(/^Sent 1 /)
})
