// Tests that stream time follows the fixture's clock.
import { expect, test, vi } from 'vitest'
import { StreamsBuilder, Suppressed, TimeWindows } from '../../../src/addons/streams/index.ts'
import { stage, text } from './stage.ts'

function finalCounts(): StreamsBuilder {
  const builder = new StreamsBuilder()
  builder
    .stream('in', text)
    .groupByKey()
    .windowedBy(TimeWindows.ofSizeWithNoGrace(600_000))
    .count({ as: 'n' })
    .suppress(Suppressed.untilWindowCloses())
    .toStream()
    .map(({ key }, count) => [key, String(count)], text)
    .to('out')
  return builder
}

test('a window closes after clock.advance, without a warning', async () => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  const warn = vi.fn()
  await run(finalCounts(), { warn })
  await kafka.produce('in', { key: 'home', value: 'x' })
  await kafka.clock.advance('20m')
  await kafka.produce('in', { key: 'cart', value: 'x' })
  expect([await results(1), warn.mock.calls]).toEqual([['home=1'], []])
})

test('after a reset, a future timestamp closes a window only with a new advance', async () => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  await kafka.clock.advance('1d')
  await kafka.reset()
  const warn = vi.fn()
  await run(finalCounts(), { warn })
  await kafka.produce('in', { key: 'home', value: 'x' })
  await kafka.produce('in', { key: 'cart', value: 'x', timestamp: Date.now() + 1_200_000 })
  await kafka.waitForNoLag('app', { timeoutMs: 60_000 })
  expect(await kafka.records('out')).toEqual([])
  expect(warn.mock.calls).toEqual([[expect.stringContaining('ahead of the clock')]])
  await kafka.clock.advance('20m')
  expect(await results(1)).toEqual(['home=1'])
})
