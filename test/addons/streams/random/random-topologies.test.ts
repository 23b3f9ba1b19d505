// Compares the final tables of random topologies with a plain model, with each size of the record
// cache and with crashes.
import { describe, expect, test, vi } from 'vitest'
import { randomBelow, seededRandom } from '../../../../base/random.ts'
import { scratchDirectory } from '../../../support/samsa-process.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { PATIENT, SAMPLED_GUARANTEES, stage } from '../stage.ts'
import { assertResults, scenarioOf } from './scenario.ts'
import { simulate } from './simulated-run.ts'
import { sampleOf } from '../../../support/sample.ts'

/** No cache, one that holds two rows, and one that never evicts. */
const CACHE_SIZES = [0, 1000, 10_000_000]
const PARTITIONS = 3

/** Three crash between the sliding windows of one record. One joins across an asynchronous call. */
const RARE_SEEDS = [209, 257, 284, 1134]

describe.each([...seedsOf(1, 60, 3), ...sampleOf(RARE_SEEDS, 3)])('seed %i', (seed) => {
  test.each<[string, object]>([
    ['the tables equal the model', {}],
    ['exactly-once gives the same tables after crashes', { crashes: 3, isExactlyOnce: true }],
    ['at-least-once loses no event in crashes', { crashes: 3, mayRepeat: true }],
  ])('%s', async (_, options) => {
    const scenario = scenarioOf(seed)
    for (const cacheBytes of CACHE_SIZES)
      assertResults(scenario, await simulate(scenario, { seed, cacheBytes, ...options }), options)
  })
})

describe.each(seedsOf(1, 3))('on a broker, with seed %i', (seed) => {
  test.each(SAMPLED_GUARANTEES)(
    '%s holds after a crash before a Produce request',
    async (guarantee) => {
      const [scenario, random] = [scenarioOf(seed, PARTITIONS), seededRandom(seed)]
      const config = { 'log.initial.task.delay.ms': 86_400_000 }
      const { kafka, run } = await stage({ a: PARTITIONS, b: PARTITIONS, out: 1 }, { config })
      const options = {
        processingGuarantee: guarantee,
        stateStoreCacheMaxBytes: CACHE_SIZES[seed % CACHE_SIZES.length],
        stateDir: scratchDirectory(),
        closeTimeoutMs: 1,
      }
      const produce = async (events) => {
        for (const { topic, key, id, timestamp } of events)
          await kafka.produce(topic, { key, value: id, timestamp })
      }
      const half = scenario.events.length >> 1
      await produce(scenario.events.slice(0, half))
      const first = await run(scenario.builder, options)
      await kafka.waitForNoLag('app', PATIENT)
      const nth = 1 + randomBelow(random, 6)
      const fault = kafka.faults.add({ api: 'Produce', clientId: 'app', nth, then: 'hang' })
      await produce(scenario.events.slice(half))
      // A small topology may finish with fewer requests.
      let isFinished = false
      const finished = kafka.waitForNoLag('app', PATIENT).then(() => (isFinished = true))
      await vi.waitFor(() => expect(fault.fired > 0 || isFinished).toBe(true), { timeout: 100_000 })
      await first.close()
      fault.remove()
      await run(scenario.builder, options)
      await finished
      await kafka.waitForNoLag('app', PATIENT)
      const mayRepeat = guarantee === 'at_least_once'
      assertResults(scenario, await kafka.records('out'), { mayRepeat })
    },
  )
})
