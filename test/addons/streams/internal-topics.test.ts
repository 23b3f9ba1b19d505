// Internal topics that an earlier run created, when the source or the topology has changed since.
import { expect, test } from 'vitest'
import { type KStream, Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { PATIENT, stage, text } from './stage.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { increasePartitions } from '../../../src/client/admin/topics.ts'

type Stream = KStream<string, string>

test.each(
  sampleAt(
    [0],
    [
      ['groupBy', (stream: Stream) => stream.groupBy((key) => key, text), '0000000002'],
      ['groupByKey', (stream: Stream) => stream.groupByKey(), '0000000001'],
    ],
  ),
)(
  'following the advice after a source gains partitions keeps the counts of %s',
  async (_name, group, number) => {
    const { kafka, client, run, results } = await stage({ in: 2, out: 1 })
    const counting = (prepare = (stream: Stream) => stream, materialized = {}) => {
      const builder = new StreamsBuilder()
      const counts = group(prepare(builder.stream('in', text))).count(materialized)
      counts.toStream().mapValues(String, Serdes.string).to('out')
      return builder
    }
    const keys = ['a', 'b', 'c', 'd']
    const send = () => kafka.produce('in', ...keys.map((key) => ({ key, value: '' })))
    const first = await run(counting())
    await send()
    await results(4)
    await kafka.waitForNoLag('app', PATIENT)
    await first.close()
    await increasePartitions(client, ['in'], 4)

    const as = `KSTREAM-AGGREGATE-STATE-STORE-${number}`
    const error = await run(counting()).catch((thrown) => thrown)
    expect(error.code).toBe('NOT_COPARTITIONED')
    expect(error.message).toContain('repartition({ partitions: 2 })')
    expect(error.message).toContain(as)
    expect(error.message).not.toContain('delete it')

    await run(counting((stream) => stream.repartition({ partitions: 2 }), { as }))
    await send()
    expect((await results(8)).slice(4).sort()).toEqual(keys.map((key) => `${key}=2`))
  },
)

test('a start that is rejected creates no topic with the new number of partitions', async () => {
  const { client, run } = await stage({ in: 2 })
  const counting = (...names: string[]) => {
    const builder = new StreamsBuilder()
    const grouped = builder.stream('in', text).groupByKey()
    for (const as of names) grouped.count({ as })
    return builder
  }
  await (await run(counting('old'))).close()
  await increasePartitions(client, ['in'], 4)
  await expect(run(counting('old', 'new'))).rejects.toMatchObject({ code: 'NOT_COPARTITIONED' })
  const { topics } = await client.metadata(null)
  expect(topics.map(({ name }) => name)).not.toContain('app-new-changelog')
})
