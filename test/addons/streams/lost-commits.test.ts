// Tests that totals stay right after a tool or reset() has erased an application's commits.
import { expect, test } from 'vitest'
import { Codecs } from '../../../protocol/records/index.ts'
import { TimeWindows } from '../../../src/addons/streams/index.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { Consumer } from '../../../src/client/index.ts'
import { text } from './stage.ts'
import { acceptanceIn, HOUR_MS, virtualStage } from './virtual-stage.ts'

const input = (builder) => builder.stream('in', text)

test.each([
  ['a record ahead of the clock drops no count', 0, HOUR_MS / 2, ['1', '2', '1', '3', '4']],
  ['an expired window stays closed', -HOUR_MS, 0, ['1', '2', '1']],
])('after a poison record was skipped, %s', async (_, ms, otherMs, expected) => {
  const stage = await virtualStage({ in: 1, out: 1 })
  const define = (builder) =>
    input(builder)
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeWithNoGrace(60_000))
      .count({ as: 'n' })
      .toStream()
      .map(({ key }, n) => [key, `${n}`], text)
      .to('out')
  const timestamp = stage.now() + ms
  await stage.send('in', ['a', 'b'], { timestamp })
  await stage.send('in', ['c'], { timestamp: stage.now() + otherMs })
  await stage.run(define)
  await stage.close()
  await stage.send('in', ['poison', 'd', 'e'], { timestamp })
  const tool = new Consumer({ client: stage.admin, groupId: 'app', codecs: new Codecs() })
  await stage.pass(tool.commit([{ topic: 'in', partition: 0, offset: 4, metadata: '' }]))
  await stage.pass(tool.close())
  await stage.run(define)
  await stage.run(define, acceptanceIn(stage.messages.at(-1)!))
  expect(await stage.values('out')).toEqual(expected)
})

test('reset() deletes nothing while a topic between its steps has records to count again', async () => {
  const stage = await virtualStage({ in: 1, between: 1, out: 1 })
  const define = (builder) => {
    input(builder).to('between')
    const counts = builder.stream('between', text).groupByKey().count({ as: 'n' })
    counts.toStream().mapValues(String).to('out', text)
  }
  await stage.reset(define)
  await stage.send('in', ['a', 'b'])
  await stage.run(define)
  await stage.close()
  const before = await stage.snapshot()
  await expect(stage.reset(define)).rejects.toThrow(/count the records of between twice/)
  expect(await stage.snapshot()).toEqual(before)
  await stage.pass(deleteTopics(stage.admin, ['between']))
  await stage.create('between', 1)
  await stage.reset(define)
  await stage.run(define)
  expect([await stage.values('out'), stage.messages]).toEqual([['1', '2', '1', '2'], []])
})
