// Tests operators with asynchronous functions.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Serdes, StreamsBuilder, TopologyTestDriver } from '../../../src/addons/streams/index.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { PATIENT, SAMPLED_GUARANTEES, stage, text } from './stage.ts'
import { topologies } from './topologies.ts'

const turn = () => new Promise((resolve) => setImmediate(resolve))

/** Returns a function that resolves after awaiting a random number of other promises. */
function dawdler(seed: number) {
  const random = seededRandom(seed)
  return async (value) => {
    for (let left = randomBelow(random, 40); left > 0; left--) await Promise.resolve()
    return value
  }
}

/** Returns a function whose calls the test settles manually. */
function desk() {
  const calls = new Map()
  const work = (value, _key, { signal }) =>
    new Promise((resolve, reject) => calls.set(value, { resolve, reject, signal }))
  return { calls, work }
}

function drive(build, options = {}) {
  const builder = new StreamsBuilder()
  build(builder.stream('in', text), builder)
  const driver = new TopologyTestDriver(builder.build(), options)
  const input = driver.createInputTopic('in', text.key, text.value)
  const send = (...values) => values.forEach((value) => input.pipeInput(value[0], value))
  const output = (topic = 'out') =>
    driver
      .createOutputTopic(topic, text.key, text.value)
      .readRecordsToList()
      .map(({ value }) => value)
  return { driver, send, output }
}

// Records that pass through an internal topic have no fixed order relative to the others.
const IN_ONE_TASK = [
  'merge',
  'split',
  'hopping',
  'session',
  'sliding',
  'suppress-windows',
  'suppress-time',
  'stream-join',
  'stream-outer-join',
  'stream-self-join',
  'cogroup-sessions',
  'processor',
]

sampledTest(3).each(IN_ONE_TASK)(
  '%s: results after async operators match Kafka Streams',
  async (name) => {
    const file = path.resolve(import.meta.dirname, `../../golden/streams/${name}.txt`)
    const lines = readFileSync(file, 'utf8')
      .split('\n')
      .map((line) => line.split('\t'))
    const builder = new StreamsBuilder()
    const stream = builder.stream.bind(builder)
    // Topic `a` gets two asynchronous operators in a row. The other topic gets one or none.
    builder.stream = ((topic) => {
      const once = () => stream(topic, text).mapValuesAsync(dawdler(1), text)
      if (topic === 'a') return once().mapValuesAsync(dawdler(2), text)
      return name === 'stream-join' ? stream(topic, text) : once()
    }) as never
    topologies[name]!(builder)
    const driver = new TopologyTestDriver(builder.build())
    const read = (field) => (field === '-' ? null : field)
    for (const [what, time, key, value] of lines.filter(([first]) => first!.startsWith('>'))) {
      if (what !== '> wall') {
        driver
          .createInputTopic(what!.slice(2), text.key, text.value)
          .pipeInput(read(key), read(value), Number(time))
      } else if (name === 'processor') {
        await driver.settled()
        driver.advanceWallClockTime(Number(time))
      }
    }
    await driver.settled()
    for (const topic of ['out', 'out-2']) {
      const found = driver.createOutputTopic(topic, text.key, text.value).readRecordsToList()
      expect(
        found.map(({ timestamp, key, value }) => [`${timestamp}`, key ?? '-', value ?? '-']),
      ).toEqual(lines.filter(([what]) => what === `< ${topic}`).map((fields) => fields.slice(1)))
    }
  },
)

test('calls are sequential per key and concurrent across keys, and results keep their order', async () => {
  const { calls, work } = desk()
  const { driver, send, output } = drive((stream) =>
    stream.mapValuesAsync(work, { concurrency: 2 }).to('out', text),
  )
  send('a1', 'a2', 'b1', 'c1')
  const settled = driver.settled()
  await turn()
  expect([...calls.keys()]).toEqual(['a1', 'b1'])
  calls.get('b1').resolve('B1')
  await turn()
  expect([[...calls.keys()], output()]).toEqual([['a1', 'b1', 'c1'], []])
  calls.get('a1').resolve('A1')
  await turn()
  expect(output()).toEqual(['A1'])
  calls.get('c1').resolve('C1')
  calls.get('a2').resolve('A2')
  await settled
  expect(output()).toEqual(['A2', 'B1', 'C1'])
})

test('a table that is written before and read after an async function does not deadlock', async () => {
  const { driver, send, output } = drive((stream) => {
    const table = stream.toTable()
    table
      .toStream()
      .mapValuesAsync(dawdler(1))
      .join(table, (value, row) => `${value}/${row}`)
      .to('out', text)
  })
  send('a1', 'a2')
  await driver.settled()
  expect(output()).toEqual(['a1/a2', 'a2/a2'])
})

test('a rejected call and a timed-out call count as failed records', async () => {
  const { calls, work } = desk()
  const { driver, send, output } = drive(
    (stream) => stream.mapValuesAsync(work, { timeoutMs: 50 }).to('out', text),
    { failedRecords: { deadLetterTopic: 'dead' } },
  )
  send('a1', 'b1', 'b2')
  calls.get('a1').reject(new Error('no such row'))
  driver.advanceWallClockTime(50)
  expect(calls.get('b1').signal.reason.message).toBe('mapValuesAsync timed out after 50 ms')
  const settled = driver.settled()
  await turn()
  calls.get('b2').resolve('B2')
  await settled
  expect([output(), output('dead'), driver.dropped.failed]).toEqual([['B2'], ['a1', 'b1'], 2])
})

test('after a failure that stops the application, its key gets no further calls', async () => {
  const seen: string[] = []
  const { driver, send } = drive((stream) =>
    stream.foreachAsync(async (_key, value) => {
      seen.push(value)
      throw new Error('the database is gone')
    }),
  )
  send('a1', 'a2')
  await expect(driver.settled()).rejects.toThrow(
    'offset 0 of in-0 could not be processed: the database',
  )
  await turn()
  expect(seen).toEqual(['a1'])
})

test('rejects invalid options', () => {
  const rejected = (options) => () => drive((stream) => stream.mapValuesAsync(String, options))
  expect(rejected({ concurrency: 0 })).toThrow(
    'concurrency of mapValuesAsync: expected an integer greater than 0, but got 0',
  )
  expect(rejected({ timeoutMs: '5s' })).toThrow(
    "timeoutMs of mapValuesAsync: expected an integer greater than 0, but got the string '5s'",
  )
  expect(rejected(Serdes.string)).toThrow(
    'expects its serde in an options object: { value: serde }',
  )
})

test.each(SAMPLED_GUARANTEES)(
  'a record whose call was aborted is not committed (%s)',
  async (processingGuarantee) => {
    const { kafka, run, results } = await stage({ in: 1, out: 1 })
    const counting = (work) => {
      const builder = new StreamsBuilder()
      const counts = builder.stream('in', text).mapValuesAsync(work, text).groupByKey().count()
      counts.mapValues(String, Serdes.string).toStream().to('out')
      return builder
    }
    const { calls, work } = desk()
    const first = await run(counting(work), {
      processingGuarantee,
      closeTimeoutMs: 0,
      failedRecords: 'skip',
      sessionTimeoutMs: 6000,
    })
    await kafka.produce('in', { key: 'a', value: '1' }, { key: 'b', value: '2' })
    await vi.waitFor(() => expect(calls.size).toBe(2), 60_000)
    calls.get('2').resolve('2')
    await first.close()
    expect(calls.get('1').signal.aborted).toBe(true)
    await kafka.clock.advance('7s')
    await run(counting(dawdler(1)), { processingGuarantee })
    expect(await results(2)).toEqual(['a=1', 'b=1'])
  },
)

fullTest('a task reads a few records ahead, and commits between slow calls', async () => {
  const { kafka, run } = await stage({ in: 1 })
  const real = systemClock()
  let skippedMs = 0
  const clock = {
    ...real,
    monotonic: () => real.monotonic() + skippedMs,
    at: (time, work) => real.at(time - skippedMs, work),
  }
  const { calls, work } = desk()
  const builder = new StreamsBuilder()
  let taken = 0
  builder
    .stream('in', text)
    .peek(() => taken++)
    .mapValuesAsync(work, { concurrency: 1 })
  await run(builder, { clock })
  const values = Array.from({ length: 9 }, (_, i) => `${i}`)
  await kafka.produce('in', ...values)
  for (const [i, value] of values.entries()) {
    await vi.waitFor(() => expect(calls.has(value)).toBe(true), { timeout: 60_000, interval: 2 })
    if (i === 0) expect(taken).toBe(4)
    if (i === 4) expect(await kafka.lag('app')).toBe(5)
    if (i === 0) skippedMs += 1001
    calls.get(value).resolve(value)
  }
  await kafka.waitForNoLag('app', PATIENT)
})

fullTest.each([
  ['one key', 1, () => 'a', 4],
  ['many tasks', 4, String, 4 * 4 + 3],
])('slow calls do not pile up before a commit: %s', async (_name, partitions, keyOf, most) => {
  const { kafka, run } = await stage({ in: partitions })
  const records = Array.from({ length: 100 }, (_, i) => ({
    key: keyOf(i),
    value: `${i}`,
    partition: i % partitions,
  }))
  await kafka.produce('in', ...records)
  let open = () => {}
  const isOpen = new Promise<void>((resolve) => (open = resolve))
  const builder = new StreamsBuilder()
  const taken = vi.fn()
  builder
    .stream('in', text)
    .peek(() => void taken())
    .foreachAsync(() => isOpen, { concurrency: 4 })
  await run(builder)
  await vi.waitFor(() => expect(taken).toHaveBeenCalled(), 60_000)
  const early = taken.mock.calls.length
  open()
  expect(early).toBeLessThanOrEqual(most)
  await kafka.waitForNoLag('app', PATIENT)
  expect(taken).toHaveBeenCalledTimes(100)
})

fullTest.each([1, 4])('slow functions in %i tasks do not delay heartbeats', async (tasks) => {
  const { kafka, run } = await stage({ in: tasks })
  const records = Array.from({ length: 40 }, (_, i) => ({ value: `${i}`, partition: i % tasks }))
  await kafka.produce('in', ...records)
  const real = systemClock()
  let skippedMs = 0
  const clock = {
    ...real,
    monotonic: () => real.monotonic() + skippedMs,
    at: (time, work) => real.at(time - skippedMs, work),
  }
  // Each call takes 300 ms. The test counts the calls within one tick of the event loop.
  const inTurn = { now: 0, most: 0, all: 0 }
  const builder = new StreamsBuilder()
  builder.stream('in', text).foreach(() => {
    skippedMs += 300
    if (inTurn.now++ === 0) setImmediate(() => (inTurn.now = 0))
    inTurn.most = Math.max(inTurn.most, inTurn.now)
    inTurn.all++
  })
  await run(builder, { clock })
  await kafka.waitForNoLag('app', PATIENT)
  expect(inTurn.all).toBe(40)
  expect(inTurn.most).toBeLessThanOrEqual(4)
})
