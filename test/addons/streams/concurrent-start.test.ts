// Instances that start together see each other's topics and commits, which are no change.
import { expect, test, vi } from 'vitest'
import { Planner } from '../../../src/addons/streams/runtime/planner.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

const counting = (builder) =>
  builder
    .stream('in', text)
    .groupByKey()
    .count({ as: 'n' })
    .toStream()
    .mapValues(String, text.value)
    .to('out')

test('an instance that another has overtaken during the first start is not rejected', async () => {
  const { send, start, cluster, values, messages } = await virtualStage({ in: 1, out: 1 })
  await send('in', ['a', 'b'])
  // The slow instance has found no internal topics, and waits while the other processes the input.
  let resume!: () => void
  const overtaken = new Promise<void>((resolve) => (resume = resolve))
  const open = Planner.open.bind(Planner)
  vi.spyOn(Planner, 'open').mockImplementationOnce(async (options) => {
    const planner = await open(options)
    await overtaken
    return planner
  })
  const slow = start(counting)
  await cluster.pass(500)
  start(counting)
  await cluster.pass(3000)
  expect(await values('out')).toEqual(['1', '2'])
  resume()
  await cluster.pass(10_000)
  expect([slow.state, messages]).toEqual(['RUNNING', []])
})
