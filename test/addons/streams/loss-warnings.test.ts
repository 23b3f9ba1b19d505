// Tests the warnings about lost state, and about input that gives no result.
import { describe, expect, test } from 'vitest'
import { JoinWindows, TimeWindows } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { DAY_MS, HOUR_MS, timed, virtualStage } from './virtual-stage.ts'
import { sampleOf } from '../../support/sample.ts'

const matching = (...patterns: RegExp[]) => patterns.map((one) => expect.stringMatching(one))
const write = (table) =>
  table
    .toStream()
    .map((_key, count) => ['k', `${count}`], text)
    .to('out')
const hourly = (stream) => stream.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(HOUR_MS))
const counting = (builder) => write(hourly(builder.stream('in', timed)).count({ as: 'c' }))

describe('windows over old events', () => {
  test('warn when they are written, and when a restart misses them', async () => {
    const { send, run, close, now, messages } = await virtualStage({ in: 1, out: 1 })
    await send('in', Array(3).fill(now() - 3 * DAY_MS))
    await run(counting)
    expect(messages.splice(0)).toEqual(
      matching(
        /Store c can lose.*offset 0 of in-0.*alter app-c-changelog --config retention.ms=-1/,
      ),
    )
    await close()
    await run(counting)
    expect(messages).toEqual(matching(/Store c is missing state.*app-c-changelog-0/))
  })

  test('survive a restart with the remedy of the warning', async () => {
    const { send, start, run, close, now, messages, cluster, configure, values } =
      await virtualStage({ in: 1, out: 1 })
    const at = now() - 3 * DAY_MS
    await send('in', [at, at, at])
    start(counting)
    await cluster.until(() => messages.length === 1)
    const [, topic, key, value] = /alter (\S+) --config (\S+)=(\S+)/.exec(messages.pop())
    await configure(topic, key, value)
    await cluster.pass(5000)
    await close()
    await send('in', [at])
    await run(counting)
    expect([await values('out'), messages]).toEqual([['1', '2', '3', '4'], []])
  })

  test('warn in a join too', async () => {
    const { send, run, close, now, messages } = await virtualStage({ a: 1, b: 1 })
    const near = JoinWindows.ofTimeDifferenceAndGrace(1000, 0)
    const joining = (builder) =>
      builder.stream('a', timed).join(builder.stream('b', timed), String, near)
    await send('a', [now() - 3 * DAY_MS])
    await run(joining)
    await close()
    await run(joining)
    expect(messages).toEqual(matching(/can lose its state/, /is missing state/))
  })

  test.each([
    [HOUR_MS - 20_000, []],
    [-HOUR_MS, [/is missing state/]],
  ])(
    'the deleted windows of an idle application matter only if they are needed (%i)',
    async (aheadMs, expected) => {
      const { send, run, close, now, messages, configure, cluster } = await virtualStage({
        in: 1,
        out: 1,
      })
      const at = now()
      await send('in', [at - HOUR_MS])
      await run(counting)
      await close()
      await configure('app-c-changelog', 'retention.ms', '1')
      await cluster.pass(5000)
      await send('in', [at + aheadMs])
      await run(counting)
      expect(messages).toEqual(matching(...expected))
    },
  )
})

test('late records name the future record, across a repartition topic and a restart', async () => {
  const { send, run, close, now, messages } = await virtualStage({ in: 1 })
  for (const times of [[now(), now() + HOUR_MS - 1000, now()], [now()]]) {
    await send('in', times)
    await run((builder) => hourly(builder.stream('in', timed).repartition()).count())
    await close()
    expect(messages.splice(0)).toEqual(
      matching(/^1 record .* future, because the record at offset 1 of in-0/),
    )
  }
})

test.each([
  ['warn', {}, [], [/no match for the record at offset 0 of in-0.* rows.*timestamp: \(\) => 0/]],
  ['match with the remedy', { timestamp: () => 0 }, ['row', 'row'], []],
])('old events that join a newer table %s', async (_, more, results, expected) => {
  const { send, run, now, messages, values } = await virtualStage({ in: 1, rows: 1, out: 1 })
  await send('rows', ['row'])
  await send('in', [now() - DAY_MS, now() - DAY_MS])
  await run((builder) =>
    builder
      .stream('in', timed)
      .join(builder.table('rows', { ...text, ...more }), (_value, row) => row)
      .to('out', text),
  )
  expect([await values('out'), messages]).toEqual([results, matching(...expected)])
})

test('a key that a table lacks, and a tombstone, cause no warning', async () => {
  const { send, run, now, messages } = await virtualStage({ in: 1, rows: 1 })
  await send('rows', [now() - 2, now()], { key: 'other' })
  await send('in', ['a', null], { timestamp: now() - 1 })
  await run((builder) => {
    const stream = builder.stream('in', text)
    stream.join(builder.table('rows', timed), String)
    stream.groupByKey().count()
  })
  expect(messages).toEqual([])
})

test.each(
  sampleOf(
    [
      ['count', (stream) => stream.groupByKey().count()],
      ['windows', (stream) => hourly(stream).count()],
      ['repartition', (stream) => stream.repartition()],
      ['toTable', (stream) => stream.toTable()],
      ['join', (stream, builder) => stream.join(builder.table('rows', text), String)],
    ],
    2,
  ),
)('%s warns once about records without a key', async (_, define) => {
  const { send, run, messages } = await virtualStage({ in: 2, rows: 2 })
  for (const partition of [0, 1]) await send('in', ['a', 'b'], { key: null, partition })
  await run((builder) => define(builder.stream('in', text), builder))
  expect(messages).toEqual(matching(/offset 0 of in-\d, because it has no key.*selectKey/))
})

test('a store that a new operator has renamed is reported with the name that restores it', async () => {
  const { send, run, close, messages, values } = await virtualStage({ in: 1, out: 1 })
  const count = async (before, materialized = {}) => {
    await send('in', ['a'])
    await run((builder) =>
      write(before(builder.stream('in', text)).groupBy(String, text).count(materialized)),
    )
    await close()
  }
  await count((stream) => stream)
  await count((stream) => stream.filter(Boolean))
  await count((stream) => stream.filter(Boolean), {
    as: /no longer used: ([\w-]+)/.exec(messages[0])[1],
  })
  expect(messages).toEqual(
    matching(
      /no state in KSTREAM-AGGREGATE-STATE-STORE-0+3.* records of in/,
      /STORE-0+2 has missed records of in/,
    ),
  )
  expect(await values('out')).toEqual(['1', '1', '2'])
})

test('only the first dead letter of a topic is reported', async () => {
  const { send, run, now, messages } = await virtualStage({ in: 1, dead: 1 })
  await send('in', [now(), now()])
  const fail = () => {
    throw new Error('no stock')
  }
  await run((builder) => builder.stream('in', text).foreach(fail), {
    failedRecords: { deadLetterTopic: 'dead' },
  })
  expect(messages).toEqual(matching(/Sending a record to dead, .* offset 0 of in-0 .*no stock/))
})

test('a misspelled option is reported by default', async () => {
  const { run, messages } = await virtualStage({ in: 1 })
  await run((builder) => builder.stream('in', text), { failedRecord: 'skip' } as never)
  expect(messages).toEqual(matching(/failedRecord\. Did you mean failedRecords\?/))
})

describe('a store that gets records only every few days loses no state', () => {
  const near = JoinWindows.ofTimeDifferenceAndGrace(HOUR_MS, 0)
  const rare = (builder) => builder.stream('a', timed).filter((key) => key === 'rare')

  test.each([
    ['after a filter', 'a', (builder) => hourly(rare(builder)).count()],
    ['in a join', 'b', (builder) => rare(builder).join(builder.stream('b', timed), String, near)],
  ])('%s', async (_name, busy, define) => {
    const { send, run, close, now, messages } = await virtualStage({ a: 1, b: 1 })
    await send('a', [now() - 3 * DAY_MS], { key: 'rare' })
    await send(busy, [now()])
    // This run stands for the last three days.
    await run(define, { warn: () => undefined })
    await close()
    await send('a', [now()], { key: 'rare' })
    await run(define)
    expect(messages).toEqual([])
  })
})
