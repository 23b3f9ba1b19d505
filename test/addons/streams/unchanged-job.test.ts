// Tests that restarts of an unchanged job print nothing, whichever of its inputs are idle.
import { expect, test } from 'vitest'
import { JoinWindows, keyValueStoreBuilder } from '../../../src/addons/streams/index.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { sampledTest } from '../../support/full-test.ts'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

const seen = keyValueStoreBuilder('seen', text)
const storing = (context) => () => context.getStateStore(seen).put('k', 'v')
const ticking = (context) => {
  context.schedule(4000, 'wall-clock-time', (timestamp) =>
    context.forward({ key: 'k', value: 'v', timestamp, headers: [] }),
  )
  return () => undefined
}
const windows = JoinWindows.ofTimeDifferenceWithNoGrace(1000)
const stream = (builder, topic) => builder.stream(topic, text)
const count = (records) => records.groupBy(String, text).count()

const JOBS = {
  'a shared store': (b) =>
    ['a', 'b'].map((topic) => stream(b, topic).process(storing, { stores: [seen] })),
  'a shared store after repartitions': (b) =>
    ['a', 'b'].map((topic) =>
      stream(b, topic)
        .repartition()
        .process(storing, { stores: [seen] }),
    ),
  'a punctuator before a repartition': (b) => count(stream(b, 'a').process(ticking)),
  'a punctuator beside another input': (b) =>
    stream(b, 'a')
      .process(ticking)
      .process(storing, { stores: [seen] })
      .merge(stream(b, 'b')),
  'a punctuator after a join': (b) =>
    count(stream(b, 'a').leftJoin(b.table('b', text), String).process(ticking)),
  'a punctuator after an idle repartition': (b) =>
    count(stream(b, 'a').repartition().leftJoin(b.table('b', text), String).process(ticking)),
  'a merge': (b) => count(stream(b, 'a').repartition().merge(stream(b, 'b'))),
  'an outer join': (b) => stream(b, 'a').repartition().outerJoin(stream(b, 'b'), String, windows),
  'a foreign-key join': (b) =>
    count(b.table('a', text).leftJoin(b.table('b', text), String, String).toStream()),
  'a pattern': (b) => count(stream(b, /^[ab]$/)),
  'a global table': (b) => count(stream(b, 'a').leftJoin(b.globalTable('b', text), String, String)),
}

sampledTest(9).each(Object.keys(JOBS).flatMap((job) => ['a', 'b'].map((topic) => [job, topic])))(
  'a job with %s and input only in %s',
  async (job, topic) => {
    const { send, run, close, messages } = await virtualStage({ a: 1, b: 1 })
    for (let i = 0; i < 2; i++) {
      await send(topic, ['k'])
      await run(JOBS[job])
      await close()
    }
    expect(messages).toEqual([])
  },
)

test('a processor does not hide a recreated source if its task has no other input', async () => {
  const { send, run, close, messages, pass, admin, create } = await virtualStage({ a: 1, b: 1 })
  const job = (b) => [
    stream(b, 'a')
      .repartition()
      .process(storing, { stores: [seen] }),
    count(stream(b, 'b')),
  ]
  for (const topic of ['a', 'b']) await send(topic, ['k'])
  await run(job)
  await close()
  await pass(deleteTopics(admin, ['a']))
  await create('a', 1)
  await run(job)
  expect(messages).toEqual([expect.stringContaining('has no offsets for a')])
})
