// Tests the warnings about input that gives no result.
import { expect, test } from 'vitest'
import { TimeWindows } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { DAY_MS, HOUR_MS, timed, virtualStage } from './virtual-stage.ts'
import { sampleOf } from '../../support/sample.ts'

const matching = (...patterns: RegExp[]) => patterns.map((one) => expect.stringMatching(one))
const hourly = (stream) => stream.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(HOUR_MS))

test('late records name the newest record, across a repartition topic and a restart', async () => {
  const { send, run, close, now, messages } = await virtualStage({ in: 1 })
  const old = now() - DAY_MS
  for (const times of [[old, now(), old], [old]]) {
    await send('in', times)
    await run((builder) => hourly(builder.stream('in', timed).repartition()).count())
    await close()
    expect(messages.splice(0)).toEqual(
      matching(/^1 record .* later, because the record at offset 1 of in-0/),
    )
  }
})

test('a future record is named once, and not by its copy in a repartition topic', async () => {
  const { send, run, now, messages } = await virtualStage({ in: 1 })
  await send('in', [now(), now() + HOUR_MS / 2, now() + HOUR_MS / 2, now()])
  await run((builder) => hourly(builder.stream('in', timed).repartition()).count())
  expect(messages).toEqual(matching(/^The time of the record at offset 1 of in-0 .* 30 min ahead/))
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
