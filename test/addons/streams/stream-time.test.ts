// A record that is ahead of the clock, or of another instance, closes no window early.
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  JoinWindows,
  SessionWindows,
  SlidingWindows,
  Suppressed,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { DeferredTimes } from '../../../src/addons/streams/stream-time.ts'
import { produce } from '../../../src/client/index.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { text } from './stage.ts'
import { virtualStage, type VirtualStage } from './virtual-stage.ts'

const MINUTE = 60_000
const BY_MINUTE = TimeWindows.ofSizeWithNoGrace(MINUTE)

function counts(grouped, windows: unknown = BY_MINUTE, isFinal = false) {
  const table = grouped.windowedBy(windows).count({ as: 'n' })
  ;(isFinal ? table.suppress(Suppressed.untilWindowCloses({ name: 'final' })) : table)
    .toStream()
    .map(({ key, window }, n) => [`${key} ${window.start}`, `${n ?? 0}`], text)
    .to('out')
}

async function latest(stage: VirtualStage): Promise<Map<string, number>> {
  return new Map(
    (await stage.records('out')).map(({ key, value }) => [`${key}`, Number(`${value}`)]),
  )
}

const totalOf = async (stage: VirtualStage) =>
  [...(await latest(stage)).values()].reduce((a, b) => a + b, 0)

test('the deferred times are few, and keep the first and the last', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(), { minLength: 1, maxLength: 200, size: 'max' }), (times) => {
      const deferred = new DeferredTimes(() => undefined)
      for (const time of times) deferred.add(time)
      expect(deferred.times).toEqual([...new Set(deferred.times)].sort((a, b) => a - b))
      expect(deferred.times.length).toBeLessThanOrEqual(16)
      expect([deferred.times[0], deferred.times.at(-1)]).toEqual([
        Math.min(...times),
        Math.max(...times),
      ])
    }),
    { seed: 1 },
  )
})

describe('a record that is ahead of the clock', () => {
  sampledTest(3).each([
    ['time windows', TimeWindows.ofSizeAndGrace(MINUTE, MINUTE)],
    ['sliding windows', SlidingWindows.ofTimeDifferenceAndGrace(MINUTE, MINUTE)],
    ['sessions', SessionWindows.ofInactivityGapAndGrace(MINUTE, MINUTE)],
  ])(
    'counts in its own window and drops no other record, also after a restart: %s',
    async (_, windows) => {
      const stage = await virtualStage({ in: 1, out: 1 })
      const define = (builder) => counts(builder.stream('in', text).groupByKey(), windows)
      const timestamp = stage.now()
      await stage.send('in', [1, 2], { timestamp })
      await stage.send('in', [1], { key: 'fast', timestamp: timestamp + 30 * MINUTE })
      await stage.send('in', [3, 4], { timestamp })
      await stage.run(define)
      await stage.close()
      await stage.send('in', [5], { timestamp })
      await stage.run(define)
      expect([...(await latest(stage)).values()]).toEqual([5, 1])
      expect(stage.messages).toEqual([
        expect.stringMatching(/offset 2 of in-0 .* ahead of the clock/),
      ])
    },
  )

  sampledTest(2).each([false, true])(
    'closes windows when the clock reaches it (restart: %s)',
    async (restarts) => {
      const stage = await virtualStage({ in: 1, out: 1 })
      const define = (builder) => counts(builder.stream('in', text).groupByKey(), BY_MINUTE, true)
      const timestamp = stage.now()
      await stage.send('in', [1], { timestamp })
      await stage.send('in', [1], { key: 'fast', timestamp: timestamp + 2 * MINUTE })
      await stage.run(define)
      if (restarts) await stage.close()
      await stage.send('in', [2], { timestamp })
      await stage.cluster.pass(MINUTE)
      expect(await stage.values('out')).toEqual([])
      await stage.cluster.pass(MINUTE)
      // The record that has waited for the restart comes before the deferred time.
      if (restarts) await stage.run(define)
      expect(await stage.values('out')).toEqual(['2'])
      await stage.close()
      await stage.send('in', [3], { timestamp })
      const streams = await stage.run(define)
      expect([await stage.values('out'), streams.dropped().late]).toEqual([['2'], 1])
    },
  )

  test('ends the window of a left join, and runs a punctuator, only when the clock reaches it', async () => {
    const stage = await virtualStage({ left: 1, right: 1, out: 1 })
    const punctuated: number[] = []
    const timestamp = stage.now()
    await stage.send('left', ['paid'], { key: 'a', timestamp })
    await stage.send('left', ['unpaid'], { key: 'b', timestamp })
    await stage.send('left', ['early'], { key: 'c', timestamp: timestamp + MINUTE })
    await stage.run((builder) => {
      const left = builder.stream('left', text)
      const near = JoinWindows.ofTimeDifferenceWithNoGrace(1000)
      left.leftJoin(builder.stream('right', text), (a, b) => `${a} ${b}`, near).to('out', text)
      left.process((context) => {
        context.schedule(MINUTE, 'stream-time', (time) => void punctuated.push(time))
        return () => undefined
      })
    })
    await stage.send('right', ['ok'], { key: 'a', timestamp })
    await stage.cluster.pass(10_000)
    expect([await stage.values('out'), punctuated]).toEqual([['paid ok'], [timestamp]])
    await stage.cluster.pass(MINUTE)
    expect(await stage.values('out')).toEqual(['paid ok', 'unpaid null'])
    expect(punctuated).toEqual([timestamp, timestamp + MINUTE])
  })

  test('causes no warning in a job without windows, or if a clock is only slightly fast', async () => {
    const stage = await virtualStage({ in: 1, other: 1, out: 1 })
    await stage.run((builder) => {
      builder.stream('other', text).to('out')
      counts(builder.stream('in', text).groupByKey())
    })
    await stage.send('other', [1], { timestamp: stage.now() + 30 * MINUTE })
    await stage.send('in', [1], { timestamp: stage.now() + 900 })
    await stage.cluster.pass(20_000)
    expect([(await stage.values('out')).length, stage.messages]).toEqual([2, []])
  })
})

describe('a backlog in two instances', () => {
  const COUNT = 600
  /** The last record is alone in its window, which stays open. */
  const CLOSED = COUNT - 1

  /** The task of partition 1 is stuck before its first record, until `resume` is called. */
  async function skewed(between = (stream) => stream, options = {}) {
    const stage = await virtualStage({ in: 2, out: 1 })
    let resume!: () => void
    const resumed = new Promise<void>((resolve) => (resume = resolve))
    const define = (builder) => {
      const delayed = builder
        .stream('in', text)
        .mapValuesAsync(async (page, key) => (key === '1' ? resumed.then(() => page) : page), text)
      counts(
        between(delayed).groupBy((_, page) => page, text),
        BY_MINUTE,
        true,
      )
    }
    stage.start(define, options)
    const instances = [await stage.run(define, options)]
    await stage.cluster.pass(10_000)
    const start = Math.floor(stage.now() / MINUTE - 200) * MINUTE
    const records = Array.from({ length: COUNT }, (_, i) => ({
      key: Buffer.from(`${i}`),
      value: Buffer.from(`page ${i % 7}`),
      partition: i % 2,
      timestamp: start + (i === CLOSED ? 150 * MINUTE : i * 10_000),
    }))
    // Each page needs a later record, which closes its last window.
    const closing = Array.from({ length: 7 }, (_, i) => ({
      ...records[CLOSED],
      value: Buffer.from(`page ${i}`),
    }))
    await stage.pass(produce(stage.admin, 'in', [...records, ...closing]))
    return { stage, define, resume, instances }
  }

  test.each(
    sampleAt(
      [2],
      [
        ['one repartition topic', (stream) => stream, {}],
        ['two repartition topics', (stream) => stream.repartition(), {}],
        ['at_least_once', (stream) => stream, { processingGuarantee: 'at_least_once' }],
      ],
    ),
  )(
    'loses no record, and closes its windows without more input: %s',
    async (_, between, options) => {
      const { stage, resume } = await skewed(between, options)
      await stage.cluster.pass(5000)
      expect(await stage.values('out')).toEqual([])
      resume()
      await stage.cluster.pass(10_000)
      expect([await totalOf(stage), stage.messages]).toEqual([CLOSED, []])
    },
  )

  fullTest(
    'says what it waits for, and loses no record if one instance continues alone',
    async () => {
      const { stage, define, resume } = await skewed(undefined, { closeTimeoutMs: 1000 })
      await stage.cluster.pass(12_000)
      expect(stage.messages).toContainEqual(
        expect.stringMatching(/Waiting for the unread records of in-1/),
      )
      await stage.close()
      resume()
      await stage.run(define)
      await stage.cluster.pass(60_000)
      expect(await totalOf(stage)).toBe(CLOSED)
    },
  )

  fullTest('loses no final result that a second window aggregates', async () => {
    const [PAGES, MINUTES] = [4, 40]
    const stage = await virtualStage({ in: 2, out: 1 })
    const { clock } = stage.cluster
    const pause = () => new Promise<void>((resolve) => clock.at(clock.monotonic() + 100, resolve))
    const define = (builder) =>
      counts(
        builder
          .stream('in', text)
          .mapValuesAsync(async (page, key) => (key === 'slow' ? pause().then(() => page) : page), {
            ...text,
            concurrency: 1,
          })
          .groupBy((_, page) => page, text)
          .windowedBy(BY_MINUTE)
          .count({ as: 'first' })
          .suppress(Suppressed.untilWindowCloses({ name: 'first-final' }))
          .toStream()
          .map((_, n) => ['all', `${n}`], text)
          .groupByKey(text),
      )
    stage.start(define)
    await stage.run(define)
    await stage.cluster.pass(10_000)
    const start = Math.floor(stage.now() / MINUTE - 300) * MINUTE
    const records = Array.from({ length: (MINUTES + 1) * PAGES * 2 }, (_, i) => ({
      key: Buffer.from(i % 2 === 1 ? 'slow' : 'fast'),
      value: Buffer.from(`page ${(i >> 1) % PAGES}`),
      partition: i % 2,
      timestamp: start + Math.floor(i / 2 / PAGES) * MINUTE + (i % (2 * PAGES)) * 3000,
    }))
    await stage.pass(produce(stage.admin, 'in', records))
    await stage.cluster.pass(21_000)
    expect([await totalOf(stage), stage.messages]).toEqual([MINUTES * PAGES, []])
  })

  test('is not held up by an empty partition, or by transaction markers', async () => {
    const stage = await virtualStage({ source: 2, in: 3, out: 1 })
    // Another job writes the input in transactions, of which each ends with a marker.
    stage.start((builder) => builder.stream('source', text).to('in'), { applicationId: 'feed' })
    const define = (builder) =>
      counts(
        builder.stream('in', text).groupBy(() => 'all', text),
        BY_MINUTE,
        true,
      )
    stage.start(define)
    await stage.run(define)
    await stage.send('source', [1, 2], { key: 'a', timestamp: stage.now() - 10 * MINUTE })
    await stage.cluster.pass(5000)
    await stage.send('source', [3], { key: 'b', timestamp: stage.now() })
    await stage.cluster.pass(5000)
    expect([await stage.values('out'), stage.messages]).toEqual([['2'], []])
  })
})
