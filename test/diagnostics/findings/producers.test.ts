// Tests the findings about producers and topic names, the limits, and the terminal output.
import { beforeEach, describe, expect, test } from 'vitest'
import { isTypo } from '../../../src/diagnostics/findings/mistyped-topic.ts'
import { MAX_PARTITIONS } from '../../../src/diagnostics/consumers/partitions.ts'
import { formatFinding, MAX_FINDINGS } from '../../../src/telemetry/finding.ts'
import { JAVA, LIBRDKAFKA, type ScriptedClient, Wire } from './wire.ts'
import { fullTest } from '../../support/full-test.ts'

let wire: Wire

beforeEach(() => {
  wire = new Wire({ orders: 3, ordres: 1 })
})

describe('two-partitioners', () => {
  // The partitions that each client library picks for keys customer-0 to customer-7, out of three.
  const MURMUR2 = [1, 0, 2, 1, 1, 0, 1, 1]
  const CRC32 = [1, 0, 0, 2, 0, 1, 2, 2]
  const FNV1A = [2, 1, 0, 2, 0, 2, 1, 0]

  function send(client: ScriptedClient, partitions: readonly number[], codec = 0): void {
    partitions.forEach((partition, i) =>
      client.produce('orders', partition, [`customer-${i}`], codec),
    )
  }

  test.each([
    [LIBRDKAFKA, CRC32, 0, 'partitioner=murmur2_random'],
    [LIBRDKAFKA, CRC32, 3, 'partitioner=murmur2_random'],
    ['sarama', FNV1A, 0, 'NewMurmur2Partitioner'],
    ['unknown', CRC32, 0, 'like the Java client'],
  ])('asks %s to change (%j, codec %d)', (software, partitions, codec, fix) => {
    send(wire.connect('billing', software), partitions, codec)
    send(wire.connect('shop', JAVA), MURMUR2)
    const findings = wire.detectors.findings()
    expect(findings).toMatchObject([
      { kind: 'two-partitioners', clientId: 'billing', fix: expect.stringContaining(fix) },
    ])
    expect(findings[0].message).toMatch(/key "customer-\d".* client shop .*\(murmur2\)/)
    expect(JSON.stringify(findings)).not.toContain('secret')
  })

  test.each([
    ['samsa-seed', 'The seed', 'partitioner: crc32 for this topic in seed.yaml'],
    ['samsa-testing', 'The test fixture', "partitioner: 'crc32'"],
    ['samsa-cli', 'The command samsa produce', '--partitioner crc32'],
  ])('asks %s to follow the application', (clientId, name, fix) => {
    send(wire.connect(clientId, 'samsa'), MURMUR2)
    send(wire.connect('billing', LIBRDKAFKA), CRC32)
    expect(wire.detectors.findings()).toMatchObject([
      {
        clientId,
        message: expect.stringMatching(`^${name} sent key .* but client billing`),
        fix: expect.stringContaining(fix),
      },
    ])
  })

  test('is not reported if the test data uses the partitioner of the application', () => {
    send(wire.connect('samsa-testing', 'samsa'), CRC32)
    send(wire.connect('billing', LIBRDKAFKA), CRC32)
    expect(wire.kinds()).toEqual([])
  })

  test("remembers the seed after a reset, but not the previous test's records", () => {
    const fixture = wire.connect('samsa-testing', 'samsa')
    const reset = (seed: readonly number[]) => {
      wire.detectors.keepFindings()
      send(fixture, seed)
      wire.detectors.clear()
      send(wire.connect('billing', LIBRDKAFKA), CRC32)
    }
    reset(MURMUR2)
    expect(wire.detectors.findings()).toMatchObject([{ fix: expect.stringContaining('seed.yaml') }])
    send(fixture, MURMUR2)
    reset([])
    expect(wire.kinds()).toEqual([])
  })

  test('is withdrawn when a later key shows that the partitions are explicit', () => {
    send(wire.connect(), MURMUR2)
    const other = wire.connect('billing', LIBRDKAFKA).produce('orders', 2, ['customer-3'])
    expect(wire.kinds()).toEqual(['two-partitioners'])
    other.produce('orders', 0, ['customer-3'])
    expect(wire.kinds()).toEqual([])
  })

  test.each<[string, () => unknown]>([
    ['librdkafka with murmur2', () => send(wire.connect('billing', LIBRDKAFKA), MURMUR2)],
    [
      'one key that agrees with CRC-32 by chance',
      () => wire.connect().produce('orders', 2, ['customer-3']),
    ],
    [
      'a recreated topic',
      () => (wire.setTopic('orders', 3, 'new'), send(wire.connect('b', LIBRDKAFKA), CRC32)),
    ],
    ['a reset', () => (wire.detectors.clear(), send(wire.connect('b', LIBRDKAFKA), CRC32))],
  ])('is not reported for %s', (_, run) => {
    send(wire.connect(), MURMUR2)
    run()
    expect(wire.kinds()).toEqual([])
  })

  test('ignores the console, and a producer that may not know of added partitions', () => {
    wire.setTopic('orders', 2)
    const stale = wire.connect().produce('orders', 0, [''])
    wire.setTopic('orders', 3)
    send(stale, MURMUR2)
    send(wire.connect('samsa-console', 'samsa'), MURMUR2)
    send(wire.connect('billing', LIBRDKAFKA), CRC32)
    expect(wire.kinds()).toEqual([])
  })
})

describe('mistyped-topic', () => {
  test.each([
    ['orders', 'ordres', true],
    ['orders', 'order', true],
    ['orders', 'Orders', true],
    ['address', 'adress', true],
    ['shop.orders', 'shop-orders', true],
    ['shop_orders', 'shoporders', true],
    ['orderEvents', 'orderEvent', true],
    ['orders', 'orders', false],
    ['orders', 'orders2', false],
    ['orders-1', 'orders-2', false],
    ['topic-a', 'topic-b', false],
    ['topicA', 'topicB', false],
    ['orders.de', 'orders.dk', false],
    ['orders', 'offers', false],
  ])('%s and %s differ by a typo: %s', (one, other, expected) => {
    expect([isTypo(one, other), isTypo(other, one)]).toEqual([expected, expected])
  })

  test.each([
    ['orders', 'shop', 'ordres'],
    ['ordres', 'billing', 'orders'],
  ])('blames the other name if %s was created explicitly', (created, clientId, topic) => {
    wire.connect('billing').createTopics(created).join('orders')
    wire.connect('shop').produce('ordres')
    wire.connect('samsa-console', 'samsa').fetch(0, { topic: 'ordres', end: 1 })
    expect(wire.detectors.findings()).toMatchObject([{ kind: 'mistyped-topic', clientId, topic }])
  })

  test.each(['samsa-cli', 'console-consumer', 'perf-consumer-client'])(
    'is neither caused nor removed by the reads of %s',
    (clientId) => {
      const command = wire.connect(clientId, 'samsa')
      wire.connect('shop').produce('ordres')
      command.fetch(0, { end: 0 })
      expect(wire.kinds()).toEqual([])
      wire.connect('billing').join('orders')
      command.join('ordres').fetch(0, { topic: 'ordres', end: 1 })
      expect(wire.kinds()).toEqual(['mistyped-topic'])
    },
  )

  test.each<[string, (client: ScriptedClient) => unknown]>([
    ['both topics were created explicitly', (client) => client.createTopics('orders', 'ordres')],
    ['the written topic is read', (client) => client.join('ordres')],
    [
      'a share group reads it',
      (client) => client.send('ShareGroupHeartbeat', { subscribedTopicNames: ['ordres'] }),
    ],
    ['the read topic is written', (client) => client.produce('orders')],
    ['the read topic has older records', (client) => client.fetch(4, { end: 4 })],
  ])('is not reported if %s', (_, run) => {
    wire.connect('billing').join('orders').produce('ordres')
    run(wire.connect('other'))
    expect(wire.kinds()).toEqual([])
  })
})

describe('limits', () => {
  test.each<[string, (client: ScriptedClient) => ScriptedClient, string[]]>([
    ['the written topic was read', (client) => client.join('ordres'), []],
    ['the read topic was written', (client) => client.produce('orders'), []],
    [
      'a typo stays a typo',
      (client) => client.join('orders').produce('ordres'),
      ['mistyped-topic'],
    ],
  ])('remembers after 1,100 other topics that %s', (_, run, kinds) => {
    run(wire.connect('early'))
    for (let i = 0; i < 1100; i++) {
      wire.setTopic(`other-${i}`, 1)
      wire.connect('other').produce(`other-${i}`).close()
    }
    wire.connect('billing').join('orders').produce('ordres')
    expect(wire.kinds()).toEqual(kinds)
  })

  test('keeps only the latest findings', () => {
    for (let i = 0; i <= MAX_FINDINGS; i++) {
      wire.connect(`client-${i}`).fetch(0, { end: 1 }).commit(2).close()
    }
    const findings = wire.detectors.findings()
    expect([findings.length, findings[0].clientId]).toEqual([MAX_FINDINGS, 'client-1'])
  })

  fullTest('tracks further partitions only after a tracked topic is deleted', () => {
    wire.setTopic('large', MAX_PARTITIONS)
    const client = wire.connect()
    for (let i = 0; i < MAX_PARTITIONS; i++)
      client.fetch(0, { topic: 'large', partition: i, end: 0 })
    client.fetch(0, { end: 1 }).commit(2)
    expect(wire.kinds()).toEqual([])
    wire.image.topicsByName.delete('large')
    wire.image.offset++
    client.fetch(0, { end: 1 }).commit(2)
    expect(wire.kinds()).toEqual(['commit-beyond-fetched'])
  })
})

test('formats a finding for 80 columns and escapes control characters', () => {
  wire.connect('shop\u001b[2J').fetch(0, { end: 1 }).commit(2)
  expect(formatFinding(wire.detectors.findings()[0])).toMatchInlineSnapshot(`
    "  commit-beyond-fetched
        Client shop\\u001b[2J committed offset 2 of orders-0 for group billing, but
        no consumer has advanced beyond offset 1. After a restart or a rebalance,
        the group will skip records or reset its offset.
        Fix: Commit the offset after the last processed record: new
        OffsetAndMetadata(record.offset() + 1). Also check that the application did
        not commit another partition's offset."
  `)
})
