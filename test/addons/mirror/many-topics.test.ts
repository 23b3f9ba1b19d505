// The mirror creates its topics in batches, and resumes wherever it was killed.
import { expect, onTestFinished, test, vi } from 'vitest'
import { Link } from '../../../src/client/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { append, createTopic, readAll } from '../../support/requests.ts'
import { SHORT_STRIDE } from '../../support/sample.ts'
import { MirrorHarness } from './mirror-harness.ts'

async function withTopics(count: number) {
  const setup = await MirrorHarness.withSource()
  const names = Array.from({ length: count }, (_, i) => `t${i}`)
  for (const name of names) {
    createTopic(setup.there, name)
    append(setup.there, name, [name])
  }
  return { ...setup, names }
}

test('creates 300 topics with two requests, and none when it resumes', async () => {
  const { bench, requested } = await withTopics(300)
  const spy = vi.spyOn(Link.prototype, 'call')
  onTestFinished(() => spy.mockRestore())
  const creations = () => spy.mock.calls.filter(([{ api }]) => api.name === 'CreateTopics').length
  expect((await bench.once()).printed()).toContain('Copied: 300 topics, 300 records')
  expect(creations()).toBe(2)
  expect(requested.length).toBeLessThan(20)
  expect((await bench.once()).printed()).toContain('Copied: 300 topics, 0 records')
  expect(creations()).toBe(2)
})

fullTest('resumes after a kill at any tick', async () => {
  let kills = 0
  for (let ticks = 0, wasKilled = true; wasKilled; ticks += SHORT_STRIDE) {
    const { bench, names } = await withTopics(3)
    const run = bench.start('--once')
    await bench.until(() => bench.files.stat('/copy/samsa.mirror.json') !== undefined)
    let left = ticks
    await bench.until(() => left-- <= 0 || run.outcome !== undefined)
    wasKilled = run.outcome === undefined
    await bench.kill(run)
    kills += SHORT_STRIDE
    expect((await bench.once()).outcome, `after ${ticks} ticks`).toBe(0)
    const values = await bench.served((here) => names.map((name) => readAll(here, name)))
    expect(values, `after ${ticks} ticks`).toEqual(names.map((name) => [name]))
  }
  expect(kills).toBeGreaterThan(15)
})
