// Tests the formatters of kafka-console-consumer. test/golden/record-json.tsv was printed by Apache
// Kafka's own converters.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { groupRecords, shareRecords, txnRecords } from '../../../protocol/state/index.ts'
import { formatterOf } from '../../../src/cli/kafka-tools/formatters.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { run, sayings } from './run-tool.ts'

const GOLDEN = readFileSync(new URL('../../golden/record-json.tsv', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => line.split('\t'))

const prefixed = (prefix: number, bytes: Buffer) => Buffer.concat([Buffer.of(0, prefix), bytes])

function printed(formatter: string, more: object, properties: Record<string, string> = {}) {
  const record = { partition: 0, offset: 7, timestamp: 5, sequence: -1, producerId: -1 }
  const empty = { key: null, value: null, headers: [], isTransactional: false }
  const options = { properties: new Map(Object.entries(properties)), isInteractive: false }
  return formatterOf(formatter, options)({ ...record, ...empty, ...more }).toString()
}

test.each([
  ['Offsets', groupRecords, [0, 1]],
  ['GroupMetadata', groupRecords, [2]],
  ['ConsumerGroup', groupRecords, [3, 4, 5, 6, 7, 8, 16]],
  ['ShareGroup', groupRecords, [10, 11, 12, 13, 14, 15]],
  ['StreamsGroup', groupRecords, [17, 19, 20, 21, 22, 23]],
  ['TransactionLog', txnRecords, [0]],
  ['ShareGroupState', shareRecords, [0, 1]],
])(
  '%sMessageFormatter prints its records as Apache Kafka does, and no others',
  (name, table, types) => {
    const formatter = `org.apache.kafka.tools.consumer.${name}MessageFormatter`
    for (const record of Object.values(table)) {
      const [, , keyBytes, keyJson] = GOLDEN.find(([message]) => message === record.key.name)!
      const key = prefixed(record.type, Buffer.from(keyBytes!, 'base64'))
      const whole = (json: string) =>
        types.includes(record.type)
          ? `{"key":{"type":${record.type},"data":${keyJson}},"value":${json}}`
          : ''
      expect(printed(formatter, { key })).toBe(whole('null'))
      const values = GOLDEN.filter(([message]) => message === record.value.name)
      expect(values).not.toEqual([])
      for (const [, version, bytes, json] of values) {
        const value = prefixed(Number(version), Buffer.from(bytes!, 'base64'))
        expect(printed(formatter, { key, value })).toBe(
          whole(`{"version":${version},"data":${json}}`),
        )
      }
    }
  },
)

test('prints a 64-bit hash exactly and escapes control characters as Java does', () => {
  const key = Buffer.from('000b00011f', 'hex')
  const value = Buffer.from('000000000001800000000000000100', 'hex')
  expect(printed('ShareGroupMessageFormatter', { key, value })).toBe(
    String.raw`{"key":{"type":11,"data":{"groupId":"\u001F"}},"value":{"version":0,` +
      '"data":{"epoch":1,"metadataHash":-9223372036854775807}}}',
  )
})

const as = (name: string) => ({ 'value.deserializer': `${name}Deserializer` })

test.each([
  [{ isLogAppendTime: true }, { 'print.timestamp': 'true' }, 'LogAppendTime:5\tnull\n'],
  [{}, { 'print.epoch': 'true', 'print.value': 'false' }, 'Epoch:NOT_PRESENT\n'],
  [{}, { 'print.value': 'false' }, ''],
  [{ value: Buffer.from('3dcccccd', 'hex') }, as('Float'), '0.1\n'],
  [{ value: Buffer.from('4197d78400000000', 'hex') }, as('Double'), '1.0E8\n'],
  [{ value: Buffer.from('61ff5c', 'hex') }, as('Bytes'), 'a\\xFF\\x5C\n'],
])('the default formatter prints %j with %j as %j', (record, properties, text) => {
  expect(printed('DefaultMessageFormatter', record, properties)).toBe(text)
})

test('prints offset commits, and fails on a bad record unless --skip-message-on-error is set', async () => {
  const bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  await run(bench, 'producer --topic t', { input: 'short\n\0\0\0\0\0\0\0\u0001\n' })
  await run(bench, 'groups --reset-offsets --group g --topic t --to-latest --execute')
  const old = 'kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter'
  const commits = `consumer --topic __consumer_offsets --from-beginning --timeout-ms 100`
  expect(await run(bench, `${commits} --formatter ${old}`, { takesTime: true })).toMatch(
    /^\{"key":\{"type":1,"data":\{"group":"g","topic":"t","partition":0\}\},"value":.*"offset":2,/,
  )
  const longs =
    'consumer --topic t --from-beginning --max-messages 2 --value-deserializer LongDeserializer'
  expect(await run(bench, longs)).toContain('Size of data received by LongDeserializer is not 8')
  expect(await sayings(bench, `${longs} --skip-message-on-error`)).toEqual({
    out: '1\n',
    error: expect.stringMatching(/offset 0: .*\nProcessed a total of 2 messages\n$/),
  })
  await bench.stop()
})
