// Tests topics that are deleted or recreated while an application is running.
import { describe, expect, test, vi } from 'vitest'
import { Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { TopicWatch } from '../../../src/addons/streams/runtime/topic-watch.ts'
import { GUARANTEES, PATIENT, stage, text } from './stage.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { acceptanceIn, virtualStage } from './virtual-stage.ts'
import { fullTest } from '../../support/full-test.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'

const CHANGELOG = 'app-counts-changelog'
const soon = (check) => vi.waitFor(check, { timeout: 20_000, interval: 10 })
const gone = (topic) =>
  expect.objectContaining({ code: 'MISSING_TOPIC', message: expect.stringContaining(topic) })

function defineCounts(builder: StreamsBuilder) {
  const counts = builder.stream('in', text).groupByKey().count({ as: 'counts' })
  counts.mapValues(String, Serdes.string).toStream().to('out')
}

async function counting(options = {}) {
  const staged = await stage({ in: 2, out: 1 })
  const builder = new StreamsBuilder()
  defineCounts(builder)
  const failed = vi.fn()
  const streams = await staged.run(builder, { failed, ...options })
  const count = () => staged.kafka.produce('in', { key: 'a', value: '', partition: 1 })
  await count()
  await staged.kafka.waitForNoLag('app', PATIENT)
  return { ...staged, builder, streams, failed, count }
}

test.each(
  sampleAt([1], [
    { processingGuarantee: 'at_least_once', groupProtocol: 'classic' },
    { processingGuarantee: 'exactly_once_v2', groupProtocol: 'streams' },
  ] as const),
)('a job survives a cluster reset, and no stale state produces a result (%o)', async (options) => {
  const { kafka, results, failed, count } = await counting(options)
  await kafka.reset()
  await count()
  expect(await results(1)).toEqual(['a=1'])
  expect(failed).not.toHaveBeenCalled()
})

test.each(GUARANTEES)(
  'a deleted changelog stops the application and is not auto-created (%s)',
  async (processingGuarantee) => {
    const { admin, cluster, failures, pass, remove, run, send } = await virtualStage(
      { in: 2, out: 1 },
      ['auto.create.topics.enable=true'],
    )
    await send('in', [''])
    await run(defineCounts, { processingGuarantee })
    await remove(CHANGELOG)
    await send('in', [''])
    await cluster.pass(20_000)
    expect(failures).toEqual([gone(CHANGELOG)])
    expect((await pass(admin.metadata(null))).topics.map(({ name }) => name)).not.toContain(
      CHANGELOG,
    )
  },
)

test('a recreated source topic stops a job that has counted it, until that is accepted', async () => {
  const { run, send, remove, create, admin, cluster, messages, failures, values } =
    await virtualStage({ in: 2, out: 1 })
  await send('in', ['a'])
  await run(defineCounts)
  await remove('in')
  await create('in', 2)
  admin.invalidateTopic('in')
  await cluster.pass(5000)
  expect(failures).toEqual([])
  await send('in', ['a'])
  await cluster.pass(10_000)
  expect([failures, await values('out')]).toMatchObject([[{ code: 'CHANGED' }], ['1']])
  await run(defineCounts, acceptanceIn(messages.at(-1)!))
  expect([failures.length, await values('out')]).toEqual([1, ['1', '2']])
})

fullTest('a job continues if a reset has emptied its stores and recreated its source', async () => {
  const { kafka, client, results, failed, count } = await counting()
  await deleteTopics(client, ['in'])
  await kafka.reset()
  await count()
  expect([await results(1), failed.mock.calls]).toEqual([['a=1'], []])
})

fullTest(
  'a source topic that is recreated during a rebalance is read from the beginning',
  async () => {
    const { kafka, client, run, results } = await stage({ in: 1, out: 1 })
    const builder = new StreamsBuilder()
    builder.stream('in', text).to('out')
    const streams = await run(builder)
    await kafka.produce('in', { key: 'k', value: 'old' })
    await kafka.waitForNoLag('app', PATIENT)
    const held = kafka.faults.add({
      api: 'JoinGroup',
      then: { error: 'COORDINATOR_NOT_AVAILABLE' },
    })
    kafka.faults.add({ api: 'Heartbeat', then: { error: 'REBALANCE_IN_PROGRESS' }, times: 1 })
    await soon(() => expect(streams.state).toBe('REBALANCING'))
    await deleteTopics(client, ['in'])
    await kafka.createTopic('in', 1)
    await kafka.produce('in', { key: 'k', value: 'first' }, { key: 'k', value: 'second' })
    held.remove()
    await kafka.waitFor('out', ({ value }) => value === 'second', PATIENT)
    expect(await results(1)).toEqual(['k=old', 'k=first', 'k=second'])
  },
)

fullTest(
  "recreating a global table's topic stops the application, even without new records",
  async () => {
    const { kafka, client, run } = await stage({ in: 1, rows: 1 })
    const builder = new StreamsBuilder()
    builder.stream('in', text)
    builder.globalTable('rows', text)
    const failed = vi.fn()
    await run(builder, { failed, metadataMaxAgeMs: 50 })
    await deleteTopics(client, ['rows'])
    await kafka.createTopic('rows', 1)
    await soon(() => expect(failed).toHaveBeenCalledExactlyOnceWith(gone('rows')))
  },
)

describe('with several brokers', () => {
  const [THERE, UNKNOWN] = [
    { errorCode: 0, topicId: 'one' },
    { errorCode: 3, topicId: '' },
  ]
  const check = async (...responses) => {
    let now = 0
    const client = {
      clock: { monotonic: () => now },
      topic: async () => ({ name: 't', ...THERE }),
      metadata: async () => ({ brokers: [1, 2], topics: [{ name: 't', ...responses[0] }] }),
      rotateBroker: () => responses.length > 1 && responses.shift(),
      sleep: async (ms) => (now += ms),
    }
    return (await TopicWatch.open(client as never, ['t'])).check()
  }

  test('a broker that does not know a new topic yet does not stop the application', async () => {
    await expect(check(UNKNOWN, THERE)).resolves.toBeUndefined()
    await expect(check(UNKNOWN, UNKNOWN)).rejects.toEqual(gone('t'))
  })
})
