// Tests patterns that match a topic which their own job writes.
import { expect, test } from 'vitest'
import { Serdes } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

test.each<[string, (builder) => unknown]>([
  ['directly', (b) => b.stream(/e-.*/, text).to('e-all')],
  ['after a repartition', (b) => b.stream(/e-.*/, text).repartition().to('e-all')],
  ['through a topic', (b) => [b.stream(/e-.*/, text).to('mid'), b.stream('mid', text).to('e-all')]],
])('a pattern leaves out the topic that its records reach %s', async (_, job) => {
  const { send, run, values, messages } = await virtualStage({ 'e-a': 1, 'e-all': 1, mid: 1 })
  await send('e-a', ['x'])
  await run(job)
  expect([await values('e-all'), messages]).toEqual([['x'], []])
})

test('a pattern reads a topic that only another source of the job writes', async () => {
  const { send, run, values } = await virtualStage({ in: 1, 'e-a': 1, out: 1 })
  await send('in', ['x'])
  await run((b) => [b.stream('in', text).to('e-a'), b.stream(/e-.*/, text).to('out')])
  expect(await values('out')).toEqual(['x'])
})

test('a pattern leaves out the dead letter topic, which another source may name', async () => {
  const { send, run, values, messages } = await virtualStage({ 'e-a': 1, 'e-dead': 1, out: 1 })
  await send('e-a', ['not JSON'])
  const job = (b) => [
    b.stream(/e-.*/, { ...text, value: Serdes.json() }).foreach(() => undefined),
    b.stream('e-dead', text).to('out'),
  ]
  await run(job, { unreadableRecords: { deadLetterTopic: 'e-dead' } })
  expect([await values('e-dead'), await values('out')]).toEqual([['not JSON'], ['not JSON']])
  expect(messages.filter((one) => one.startsWith('Sending a record'))).toHaveLength(1)
})
