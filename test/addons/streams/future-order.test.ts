// Tests that a record ahead of the clock delays no punctual record of its partition.
import { expect, test } from 'vitest'
import { TimeWindows } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { HOUR_MS, timed, virtualStage } from './virtual-stage.ts'

test.each([
  ['partitions', (builder) => builder.stream('a', timed).groupBy(() => 'all', text)],
  ['topics', (builder) => builder.stream(['a', 'b'], timed).groupByKey()],
])('the records of two %s keep their order around future ones', async (kind, group) => {
  const { send, run, now } = await virtualStage({ a: 2, b: 2 })
  const [start, future] = [now() - 60_000, now() + HOUR_MS / 2]
  await send('a', [start, future, future + 1, start + 2000, future, start + 4000], { partition: 0 })
  const [topic, partition] = kind === 'topics' ? ['b', 0] : ['a', 1]
  await send(topic, [start + 1000, start + 3000, start + 5000], { partition })
  let counted = 0
  const streams = await run((builder) =>
    group(builder)
      .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
      .count()
      .toStream()
      .foreach(() => counted++),
  )
  expect([counted, streams.dropped().late]).toEqual([9, 0])
})

test('a stream and a table that are both ahead of the clock are joined in timestamp order', async () => {
  const { send, run, now, values } = await virtualStage({ a: 1, rows: 1, out: 1 })
  const at = now() + HOUR_MS / 2
  await send('rows', [at, at + 2])
  await send('a', [at + 1, at + 3])
  await run((builder) =>
    builder
      .stream('a', timed)
      .join(builder.table('rows', timed), (_value, row) => row)
      .to('out', text),
  )
  expect(await values('out')).toEqual([`${at}`, `${at + 2}`])
})
