// Internal topics that an earlier run created, when the source or the topology has changed since.
import { expect, test, vi } from 'vitest'
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { increasePartitions } from '../../../src/client/admin.ts'
import {
  type KStream,
  Serdes,
  StreamsBuilder,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { raiseRetention } from '../../../src/addons/streams/runtime/changelog-retention.ts'
import { PATIENT, stage, text } from './stage.ts'
import { sampleAt } from '../../support/sample-at.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR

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

function windowed(sizeMs: number): StreamsBuilder {
  const builder = new StreamsBuilder()
  const grouped = builder.stream('in', text).groupByKey()
  grouped.windowedBy(TimeWindows.ofSizeWithNoGrace(sizeMs)).count({ as: 'counts' })
  return builder
}

test('a longer window raises the retention of its changelog, and a shorter one keeps it', async () => {
  const { client, run } = await stage({ in: 1 })
  const retentionAfter = async (sizeMs: number) => {
    await (await run(windowed(sizeMs))).close()
    const resourceName = 'app-counts-changelog'
    const resources = [{ resourceType: 2, resourceName, configurationKeys: ['retention.ms'] }]
    return Number((await client.send(DescribeConfigs, { resources })).results[0].configs[0].value)
  }
  expect(await retentionAfter(HOUR)).toBe(DAY + HOUR)
  expect(await retentionAfter(7 * DAY)).toBe(8 * DAY)
  expect(await retentionAfter(HOUR)).toBe(8 * DAY)
})

test('a missing permission to raise the retention is a warning', async () => {
  const { client, run } = await stage({ in: 1 })
  await (await run(windowed(HOUR))).close()
  const send = client.send.bind(client)
  const denied = { responses: [{ errorCode: errors.TOPIC_AUTHORIZATION_FAILED }] }
  vi.spyOn(client, 'send').mockImplementation((api, ...rest) =>
    api.name === 'IncrementalAlterConfigs' ? Promise.resolve(denied as never) : send(api, ...rest),
  )
  const configs = { 'retention.ms': `${8 * DAY}` }
  const warn = vi.fn()
  await raiseRetention(client, [{ name: 'app-counts-changelog', partitions: 1, configs }], warn)
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringContaining('retention.ms of app-counts-changelog must be at least 691200000'),
    expect.objectContaining({ code: 'TOPIC_AUTHORIZATION_FAILED' }),
  )
})
