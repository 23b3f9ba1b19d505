// JSON input, starting points and topic selection, against an in-memory broker.
import { beforeEach, expect, test } from 'vitest'
import { parseTime } from '../../src/cli/shared/option-values.ts'
import { produce, TransactionalProducer } from '../../src/client/index.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { clientOf, passing, recordsOf, until } from '../support/broker-client.ts'
import { append, createTopic } from '../support/requests.ts'
import { launch, run } from './run-client-command.ts'

let harness: BrokerHarness

beforeEach(async () => {
  harness = await BrokerHarness.start({ set: ['num.partitions=1'] })
  createTopic(harness.link(), 't', { partitions: 2 })
})

async function linesOf(line: string): Promise<string[]> {
  const { code, out, error } = await run(harness, line)
  expect(code, error).toBe(0)
  return out.split('\n').slice(0, -1).toSorted()
}

test('consume --json | produce --json preserves every byte', async () => {
  const client = await clientOf(harness)
  const contents = [null, Buffer.alloc(0), Buffer.from([0xff, 0, 10]), Buffer.from('\uFEFF{ }\r\n')]
  const records = contents.flatMap((key, i) =>
    contents.map((value, j) => {
      const headers = [...contents, key].map((bytes) => ({ key: 'h', value: bytes }))
      return {
        key,
        value,
        headers,
        partition: j % 2,
        timestamp: i === 0 ? -1 : harness.clock.now() - i,
      }
    }),
  )
  await passing(harness, produce(client, 't', records))
  createTopic(harness.link(), 'copy', { partitions: 2 })
  const { out } = await run(harness, 'consume t --from-beginning --json')
  expect((await run(harness, 'produce copy --json', out)).code).toBe(0)
  const copied = (await passing(harness, recordsOf(client, 'copy'))).map(
    ({ key, value, headers, partition, timestamp }) => ({
      key,
      value,
      headers,
      partition,
      timestamp,
    }),
  )
  const comparable = (all: typeof records | typeof copied) =>
    all
      .toSorted((a, b) => a.partition - b.partition)
      .map(({ key, value, headers, partition, timestamp }) => [
        [key, value, ...headers.map((header) => header.value)].map((bytes) => bytes && [...bytes]),
        [headers.map((header) => header.key), partition, timestamp],
      ])
  expect(comparable(copied)).toEqual(comparable(records))
})

test('produce --json reports invalid lines and sends the others', async () => {
  const lines = ['{"value":"a"}', '', 'b', '{"value":1,"valueSchema":{}}', '{"value":"\xff"}']
  const { code, error } = await run(
    harness,
    'produce t --json',
    Buffer.from(lines.join('\n'), 'latin1'),
  )
  expect(code).toBe(1)
  expect(error).toMatch(
    /line 3 .*not valid JSON.*\n.*line 4 .*schema.*\n.*line 5 .*UTF-8.*\n1 record /,
  )
})

test('produce --json explains a missing partition, and --partition auto avoids it', async () => {
  const line = '{"partition":5,"value":"a"}'
  expect((await run(harness, 'produce t --json', line)).error).toContain(
    "(its highest partition number is 1). Add partitions with 'bin/samsa topics alter t",
  )
  expect((await run(harness, 'produce t --json --partition auto', line)).code).toBe(0)
})

test('produce --json names a line with a rejected timestamp or partition, and sends the others', async () => {
  const extras = [{}, { timestamp: '2200-01-01' }, {}, { partition: 9 }, {}]
  const lines = extras.map((more, i) => JSON.stringify({ partition: 0, value: `${i}`, ...more }))
  const { code, error } = await run(harness, 'produce t --json', `${lines.join('\n')}\n{"value":5}`)
  expect(code).toBe(1)
  expect(error).toMatch(/line 2 was not sent: .*INVALID_TIMESTAMP.*message.timestamp.after.max.ms/)
  expect(error).toMatch(/line 4 was not sent: .*no partition 9.*--partition auto/)
  expect(error).toMatch(/\n4 records sent to t\n$/)
  expect(await linesOf('consume t --from-beginning')).toEqual(['0', '2', '4', '5'])
})

test('produce --json keeps timestamps that look like seconds, and warns once', async () => {
  const lines = [0, 1798314315, 1798314316].map((time) => `{"value":"a","timestamp":${time}}\n`)
  const { code, error } = await run(harness, 'produce t --json', lines.join(''))
  expect(code).toBe(0)
  expect(error).toMatch(/^samsa: line 2: .*1798314315 .*seconds.*\n3 records sent to t\n$/)
  expect((await linesOf('consume t --from-beginning --json')).join()).toContain(':1798314316,')
})

test('--header is appended to the headers of each record', async () => {
  await run(harness, 'produce t --json -H a=b=c -H a=', '{"value":"v","headers":{"a":null}}')
  expect((await linesOf('consume t --from-beginning --json'))[0]).toContain(
    '"headers":[["a",null],["a","b=c"],["a",""]]',
  )
})

test('--offset, --last and --since select where each partition starts', async () => {
  await run(harness, 'produce t --json', '{"partition":0,"value":"old","timestamp":"-2h"}')
  append(harness.link(), 't', ['a', 'b'])
  append(harness.link(), 't', ['x'], 1)
  expect(await linesOf('consume t --last 2')).toEqual(['a', 'b', 'x'])
  expect(await linesOf('consume t --last 0')).toEqual([])
  expect(await linesOf('consume t --offset 1 --partition 0 -n 1')).toEqual(['a'])
  expect(await run(harness, 'consume t --offset 2')).toEqual({
    code: 0,
    out: 'b\n',
    error: 'Offset 2 is after the end of t-1. Starting at offset 1.\n',
  })
  await run(harness, 'produce times --json', '{"value":"old","timestamp":"-2h"}\n{"value":"new"}')
  expect(await linesOf('consume times --since 10m')).toEqual(['new'])
})

test('consume says if an open transaction holds records back', async () => {
  await run(harness, 'produce held', 'before\n')
  const client = await clientOf(harness)
  const open = async () => {
    const producer = await TransactionalProducer.open({ client, transactionalId: 'open' })
    const record = { key: null, value: Buffer.from('open'), timestamp: 1, partition: 0 }
    await new Promise((resolve) => producer.send('held', record, resolve))
    return producer
  }
  const producer = await passing(harness, open())
  const read = (options = '') => run(harness, `consume held --from-beginning${options}`)
  const error = expect.stringMatching(/^An open transaction holds back records of held.*\n$/)
  expect(await read()).toMatchObject({ code: 0, error, out: expect.not.stringContaining('open') })
  expect(await read(' --no-committed')).toMatchObject({
    error: '',
    out: expect.stringContaining('open'),
  })
  await passing(harness, producer.abort())
  expect(await read()).toEqual({ code: 0, out: 'before\n', error: '' })
})

test('--last counts records, not transaction markers or aborted records', async () => {
  const client = await clientOf(harness)
  const write = async () => {
    const producer = await TransactionalProducer.open({ client, transactionalId: 'tx' })
    for (const text of ['a', 'b', 'c', 'aborted']) {
      const record = { key: null, value: Buffer.from(text), timestamp: 1, partition: 0 }
      await new Promise((resolve) => producer.send('t', record, resolve))
      await (text === 'aborted' ? producer.abort() : producer.commit())
    }
  }
  await passing(harness, write())
  expect(await linesOf('consume t --last 2')).toEqual(['b', 'c'])
  expect(await linesOf('consume t --last 2 --no-committed')).toEqual(['aborted', 'c'])
  expect(await linesOf('consume t --last 2 --committed')).toEqual(['b', 'c'])
})

test('reads several topics, or those that match a pattern', async () => {
  for (const topic of ['a', 'ab', 'b']) await run(harness, `produce ${topic}`, topic)
  expect(await linesOf('consume b a b --from-beginning')).toEqual(['a', 'b'])
  expect(await linesOf('consume b a --from-beginning -n 1')).toEqual(['b'])
  expect(await linesOf('consume -r a|b --from-beginning')).toEqual(['a', 'b'])
  expect((await linesOf('consume -r a. --last 1 --json'))[0]).toMatch(/^\{"topic":"ab",/)
  expect(await run(harness, 'consume a missing --last 1')).toMatchObject({ code: 1, out: '' })
  expect((await run(harness, 'consume -r z.* --last 1')).error).toContain('No topic matches z.*.')
})

test('following a pattern reads new topics and partitions from the beginning', async () => {
  append(harness.link(), 't', ['old', 'last'])
  const reading = launch(harness, 'consume -r t.* --last 1 --follow -n 3')
  await until(harness, () => reading.printed.out !== '')
  await run(harness, 'topics alter t --partitions 3')
  append(harness.link(), 't', ['partition'], 2)
  await run(harness, 'produce t2', 'topic')
  const { out } = await reading.finished()
  expect(out.trim().split('\n').toSorted()).toEqual(['last', 'partition', 'topic'])
})

test('--group commits exactly the printed records, and resumes after them', async () => {
  append(harness.link(), 't', ['a', 'b', 'c'])
  expect(await linesOf('consume t -g g --from-beginning -n 2')).toEqual(['a', 'b'])
  expect(await linesOf('consume t -g g --from-beginning')).toEqual(['c'])
  expect(await linesOf('consume t -g g --from-beginning')).toEqual([])
  append(harness.link(), 't', ['d'], 1)
  const reading = launch(harness, 'consume t -g g')
  await until(harness, () => reading.printed.out !== '')
  expect(await reading.stop()).toEqual({ code: 0, out: 'd\n', error: '' })
  expect((await run(harness, 'groups')).out).toMatch(/g +classic +Empty +0 +0\n/)
})

test('--group explains why a new group prints nothing', async () => {
  append(harness.link(), 't', ['old'])
  const reading = launch(harness, 'consume t -g g')
  const later = harness.clock.monotonic() + 10_000
  await until(harness, () => harness.clock.monotonic() > later)
  expect((await reading.stop()).error).toMatch(/^Waiting for new records in t\..* groups reset/s)
})

test('--wait does not skip the records that arrive while another topic is missing', async () => {
  append(harness.link(), 't', ['old'])
  const reading = launch(harness, 'consume t late --wait')
  await until(harness, () => reading.printed.error.includes('Waiting for topic late'))
  append(harness.link(), 't', ['meanwhile'])
  await run(harness, 'produce late', 'first')
  await until(harness, () => reading.printed.out.includes('first'))
  const { out } = await reading.stop()
  expect(out.trim().split('\n').toSorted()).toEqual(['first', 'meanwhile'])
})

test('--last finds the records of a compacted partition', async () => {
  createTopic(harness.link(), 'c')
  await run(harness, 'topics alter c --config cleanup.policy=compact --config segment.ms=1000')
  await run(harness, 'produce c -k :', `a:kept\n${'b:replaced\n'.repeat(50)}b:newest`)
  harness.advance(5000)
  await run(harness, 'produce c -k :', 'c:active')
  const later = harness.clock.monotonic() + 60_000
  await until(harness, () => harness.clock.monotonic() > later)
  expect(await linesOf('consume c --last 3')).toEqual(['active', 'kept', 'newest'])
})

test.each([
  ['consume t --last 1 --since 1m', 'Use only one'],
  ['consume t --since 10', "Invalid value '10' for --since"],
  ['consume t -g g --offset 1', 'samsa groups reset'],
  ['consume t -g g --partition 0', 'assigns partitions'],
  ['consume -r *', 'Invalid regular expression'],
  ['produce t -H a:b', 'expected NAME=VALUE'],
  ['produce t --json -k :', 'Cannot use --key-separator'],
])('rejects %s', async (line, message) => {
  expect(await run(harness, line)).toMatchObject({
    code: 2,
    error: expect.stringContaining(message),
  })
})

test.each([
  ['consume ord*', 'pass --regex'],
  ['consume orders,t', 'separate arguments'],
])('explains the invalid topic name in %s', async (line, message) => {
  expect(await run(harness, line)).toMatchObject({
    code: 1,
    error: expect.stringContaining(message),
  })
})

test.each([
  ['1h30m', 4_600_000],
  ['-500ms', 9_999_500],
  ['7d', 0],
  ['1970-01-02', 86_400_000],
  ['1970-01-01T02:00+01:00', 3_600_000],
  ['1798135200000', 1_798_135_200_000],
  ['1798135200', undefined],
  ['2026-02-30', undefined],
  ['2026-02-03T25:00', undefined],
])('parses the time %s', (text, time) => {
  expect(parseTime(text, 10_000_000)).toBe(time)
})
