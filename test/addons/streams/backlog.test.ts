// Records that wait in several partitions must give the same windows as live traffic.
import { describe, expect, test, vi } from 'vitest'
import {
  JoinWindows,
  Serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { PATIENT, SAMPLED_GUARANTEES, stage, text } from './stage.ts'
import { sampleOf } from '../../support/sample.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

/** Without a grace period, any record that is overtaken at the end of a window is lost. */
const WINDOWS = TimeWindows.ofSizeWithNoGrace(10)
const START = Date.UTC(2026, 0, 1)
const KEPT = { config: { 'log.initial.task.delay.ms': 86_400_000 } }
const WAIT = { timeout: 100_000 }

/** Returns one record for each millisecond. Of four partitions, the last stays empty. */
const backlog = (length: number, partitionOf = (i: number) => i % 3) =>
  Array.from({ length }, (_, i) => ({
    key: `${i}`,
    value: `page ${i % 7}`,
    partition: partitionOf(i),
    timestamp: START + i,
  }))

/** Writes the count of each page and window to `out`. */
function counting(before = (stream, _builder) => stream, windows: unknown = WINDOWS) {
  const builder = new StreamsBuilder()
  before(builder.stream('in', text), builder)
    .groupBy((_key, page) => page, text)
    .windowedBy(windows)
    .count({ as: 'views' })
    .toStream()
    .map(({ key, window }, count) => [`${key} ${window.start}`, `${count}`], text)
    .to('out')
  return builder
}

const sumOf = (numbers) => numbers.reduce((sum, each) => sum + each, 0)

async function expectCounted(kafka, streams, count: number) {
  const outcome = async () => {
    const last = new Map((await kafka.records('out')).map(({ key, value }) => [key, Number(value)]))
    return [sumOf([...last.values()]), streams.dropped().late ?? 0]
  }
  await vi.waitUntil(async () => sumOf(await outcome()) >= count, WAIT)
  await kafka.waitForNoLag('app', PATIENT)
  expect(await outcome()).toEqual([count, 0])
}

const throughTable = (stream) => stream.toTable({ as: 'pages' }).toStream()

describe.each(SAMPLED_GUARANTEES)('with %s', (processingGuarantee) => {
  test.each<[string, (stream, builder) => unknown, object?]>(
    sampleOf(
      [
        ['one repartition topic', (stream) => stream],
        ['two repartition topics', (stream) => stream.repartition()],
        [
          "a topic of the user's",
          (stream, builder) => (stream.to('by'), builder.stream('by', text)),
        ],
        ['a cached table', throughTable, { stateStoreCacheMaxBytes: 10_000_000 }],
        ['asynchronous calls', (stream) => stream.mapValuesAsync(async (page) => page, text)],
      ],
      5,
    ),
  )('no record of a backlog is late after %s', async (_, before, options = {}) => {
    const { kafka, run } = await stage({ in: 4, by: 3, out: 1 }, KEPT)
    await kafka.produce('in', ...backlog(3600))
    const streams = await run(counting(before), { processingGuarantee, ...options })
    await expectCounted(kafka, streams, 3600)
  })

  fullTest('no record is late if the partitions are on different brokers', async () => {
    const { kafka, run } = await stage({ in: 4, out: 1 }, { ...KEPT, brokers: 3 })
    await kafka.produce('in', ...backlog(9000))
    const builder = counting((stream) => stream.repartition())
    await expectCounted(kafka, await run(builder, { processingGuarantee }), 9000)
  })

  fullTest('a join waits for the side that passes through a repartition topic', async () => {
    const { kafka, run } = await stage({ in: 3, other: 3, out: 1 }, KEPT)
    await kafka.produce('in', ...backlog(3600))
    await kafka.produce('other', ...backlog(3700, () => undefined))
    const builder = new StreamsBuilder()
    builder
      .stream('in', text)
      .selectKey((key) => key, Serdes.string)
      .join(builder.stream('other', text), String, JoinWindows.ofTimeDifferenceAndGrace(5, 0))
      .to('out', text)
    await run(builder, { processingGuarantee })
    await kafka.waitForNoLag('app', PATIENT)
    expect((await kafka.records('out')).length).toBe(3600)
  })
})

fullTest.each(['Produce', 'TxnOffsetCommit', 'EndTxn'] as const)(
  'exactly-once counts each record once after a crash at %s',
  async (api) => {
    const { kafka, run } = await stage({ in: 4, out: 1 }, KEPT)
    await kafka.produce('in', ...backlog(900))
    const options = { processingGuarantee: 'exactly_once_v2', closeTimeoutMs: 1 } as const
    const fault = kafka.faults.add({ api, clientId: 'app', nth: 1, then: 'hang' })
    const first = await run(counting(throughTable), options)
    await vi.waitUntil(() => fault.fired > 0, WAIT)
    await first.close()
    fault.remove()
    const second = await run(counting(throughTable), options)
    await expectCounted(kafka, second, 900)
    expect(second.getKeyValueStore('pages', Serdes.string, Serdes.string).size).toBe(900)
  },
)

fullTest(
  'a partition that is far ahead is paused, and its later records are not overtaken',
  async () => {
    const { kafka, run } = await stage({ in: 2, out: 1 }, KEPT)
    // Partition 1 has to wait for 5,000 records. Both partitions get more records in the meantime.
    const records = backlog(8000, (i) => (i < 7500 ? Number(i >= 5000) : i % 2))
    await kafka.produce('in', ...records.slice(0, 7500))
    const pass = async (page, key) => {
      if (key === '3500') await kafka.produce('in', ...records.slice(7500))
      return page
    }
    const streams = await run(counting((stream) => stream.mapValuesAsync(pass, text)))
    await expectCounted(kafka, streams, 8000)
  },
)

describe('late records', () => {
  // Older events would also cause the warning about their changelog's retention.
  const recent = Math.floor(Date.now() / 60_000 - 1) * 60_000
  const late = [100, 1, 2, 3].map((ms) => ({ key: 'a', value: 'a', timestamp: recent + ms }))

  sampledTest(3).each([
    WINDOWS,
    SlidingWindows.ofTimeDifferenceAndGrace(10, 0),
    SessionWindows.ofInactivityGapAndGrace(10, 0),
  ])('are reported once, with their number and the remedy (%#)', async (windows) => {
    const { kafka, run } = await stage({ in: 1, out: 1 }, KEPT)
    const warn = vi.fn()
    await kafka.produce('in', ...late)
    const streams = await run(counting(undefined, windows), { warn })
    await vi.waitUntil(() => streams.dropped().late === 3, WAIT)
    await kafka.waitForNoLag('app', PATIENT)
    await kafka.produce('in', ...late)
    await vi.waitUntil(() => streams.dropped().late === 6, WAIT)
    await streams.close()
    const message = /^3 records arrived too late .* views.* 99 ms .*grace period/
    expect(warn.mock.calls).toEqual([[expect.stringMatching(message)]])
  })

  test('are reported for each operator, also without a warn option', async () => {
    const { kafka, run } = await stage({ in: 1, out: 1 }, KEPT)
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
    const builder = counting()
    const near = JoinWindows.ofTimeDifferenceAndGrace(5, 0)
    builder.stream('in', text).join(builder.stream('in', text), String, near, { name: 'pairs' })
    await kafka.produce('in', ...late)
    const streams = await run(builder, { warn: undefined })
    await vi.waitUntil(() => streams.dropped().late === 3, WAIT)
    await streams.close()
    const operators = emitWarning.mock.calls.map(([message]) => /pairs|views/.exec(`${message}`)[0])
    expect(operators.sort()).toEqual(['pairs', 'views'])
  })
})
