// Tests that state is rebuilt when its log or its cluster has changed.
import { describe, expect, test, vi } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { GUARANTEES, PATIENT, stage, text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

function limiting(serdes = text) {
  const builder = new StreamsBuilder()
  const limits = builder.globalTable('limits', serdes)
  builder
    .stream('in', text)
    .leftJoin(limits, String, (_value, limit) => limit ?? 'null')
    .to('out', text)
  return builder
}

function concatenating() {
  const builder = new StreamsBuilder()
  builder
    .stream('in', text)
    .groupByKey()
    .reduce((all, one) => all + one)
    .toStream()
    .to('out', text)
  return builder
}

fullTest('input waits until a failing reload of a global table succeeds', async () => {
  const { kafka, client, run, results } = await stage({ in: 1, limits: 1, out: 1 })
  // The serde blocks the table's consumer until its next record is deleted and the fault is in place.
  let resume
  const prepare = () => (resume ? undefined : new Promise<void>((resolve) => (resume = resolve)))
  await run(limiting({ ...text, value: { ...text.value, prepare } }))
  const old = { key: 'k', value: '100' }
  await kafka.produce('limits', old)
  await vi.waitUntil(() => resume, PATIENT.timeoutMs)
  await kafka.produce('limits', old, { key: 'k', value: '50' })
  const topics = [{ name: 'limits', partitions: [{ partitionIndex: 0, offset: 2 }] }]
  await client.send(DeleteRecords, { topics, ...PATIENT })
  const fault = kafka.faults.add({
    api: 'ListOffsets',
    topic: 'limits',
    then: { error: 'UNKNOWN_SERVER_ERROR' },
  })
  const firing = (count) => vi.waitUntil(() => fault.fired >= count, PATIENT.timeoutMs)
  resume()
  await firing(2)
  await kafka.produce('in', { key: 'k', value: '70' })
  await firing(fault.fired + 2)
  fault.remove()
  expect(await results(1)).toEqual(['k=50'])
})

describe('after a reset', () => {
  fullTest('a saved global table is rebuilt, although its topic has the same offsets', async () => {
    const { kafka, run, results } = await stage({ in: 1, limits: 1, out: 1 })
    const stateDir = scratchDirectory()
    for (const value of ['100', '50']) {
      await kafka.reset()
      await kafka.produce('limits', { key: 'k', value, timestamp: 1 })
      await kafka.produce('in', { key: 'k', value: '70' })
      const streams = await run(limiting(), { stateDir })
      expect(await results(1)).toEqual([`k=${value}`])
      await streams.close()
    }
  })

  test.each(sampleAt([1], ['memory', 'disk']))(
    'a running global table (%s) loses its old rows',
    async (kind) => {
      const { kafka, run, results } = await stage({ in: 1, limits: 1, out: 1 })
      await kafka.produce('limits', { key: 'k', value: '100' })
      const warn = vi.fn()
      await run(limiting(), { warn, ...(kind === 'disk' && { stateDir: scratchDirectory() }) })
      await kafka.reset()
      await vi.waitUntil(() => /limits was emptied/.test(warn.mock.calls.join()), PATIENT.timeoutMs)
      await kafka.produce('in', { key: 'k', value: '70' })
      expect(await results(1)).toEqual(['k=null'])
    },
  )

  fullTest.each(GUARANTEES)(
    'a running store follows its changelog (%s)',
    async (processingGuarantee) => {
      const { kafka, run, results } = await stage({ in: 1, out: 1 })
      await run(concatenating(), { processingGuarantee })
      await kafka.declareCurrentTopics()
      for (const value of 'abc') {
        await kafka.produce('in', { key: 'k', value })
        expect(await results(1)).toEqual([`k=${value}`])
        await kafka.waitForNoLag('app', PATIENT)
        await kafka.reset()
      }
    },
  )

  fullTest.each([false, true])(
    'a job starts again (internal topics declared: %s)',
    async (isDeclared) => {
      const { kafka, run, results } = await stage({ in: 1, out: 1 })
      for (const value of 'abc') {
        await kafka.produce('in', { key: 'k', value })
        const streams = await run(concatenating())
        expect(await results(1)).toEqual([`k=${value}`])
        await streams.close()
        if (isDeclared) await kafka.declareCurrentTopics()
        await kafka.reset()
      }
    },
  )

  fullTest('a job continues from a saved state', async () => {
    const { kafka, run, results } = await stage({ in: 1, out: 1 })
    for (const [i, value] of ['a', 'b', 'c'].entries()) {
      await kafka.produce('in', { key: 'k', value })
      const streams = await run(concatenating())
      expect((await results(Math.min(i + 1, 2))).at(-1)).toBe(i === 0 ? 'k=a' : `k=a${value}`)
      await streams.close()
      if (i === 0) await kafka.saveState()
      await kafka.reset()
    }
  })

  fullTest(
    'a saved store is rebuilt if another instance has filled its changelog again',
    async () => {
      const { kafka, run, results } = await stage({ in: 1, out: 1 })
      const add = async (value: string, count: number, options = {}) => {
        await kafka.produce('in', { key: 'k', value })
        const streams = await run(concatenating(), options)
        return results(count).finally(() => streams.close())
      }
      const stateDir = scratchDirectory()
      await add('a', 1, { stateDir })
      await kafka.declareCurrentTopics()
      await kafka.reset()
      await add('b', 1)
      expect(await add('c', 2, { stateDir })).toEqual(['k=b', 'k=bc'])
    },
  )
})

fullTest('an exactly-once application continues on a broker that has lost its data', async () => {
  const first = await stage({ in: 1, out: 1 })
  const builder = new StreamsBuilder()
  builder.stream('in', text).to('out')
  const streams = await first.run(builder, { processingGuarantee: 'exactly_once_v2' })
  await first.kafka.produce('in', { key: 'k', value: 'old' })
  await first.kafka.waitForNoLag('app', PATIENT)
  const port = Number(first.kafka.bootstrapServers.split(':')[1])
  await first.kafka.stop()
  const { kafka, results } = await stage({ in: 1, out: 1 }, { port })
  await kafka.produce('in', { key: 'k', value: 'new' })
  expect(await results(1)).toEqual(['k=new'])
  await streams.close()
})

test('stream time survives a restart', async () => {
  const { send, run, close, now } = await virtualStage({ in: 1 })
  const [start, seen] = [now(), []]
  const watching = (context) => () => void seen.push(context.currentStreamTimeMs())
  for (const timestamp of [start, start - 49_000]) {
    await send('in', ['a'], { timestamp })
    await run((builder) => builder.stream('in', text).process(watching))
    await close()
  }
  expect(seen).toEqual([start, start])
})

sampledTest(2).each([
  { key: '', value: 'a' },
  { key: 'k', value: '' },
])('a store whose last change is %j is reused after a restart', async ({ key, value }) => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  const options = { stateDir: scratchDirectory(), warn: vi.fn() }
  for (const count of [1, 2]) {
    await kafka.produce('in', { key, value })
    const streams = await run(concatenating(), options)
    await results(count).finally(() => streams.close())
  }
  expect(options.warn.mock.calls.join()).not.toContain('cannot be reused')
})
