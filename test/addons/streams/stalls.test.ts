// Tests the warnings about waiting input. random/silent-stalls.test.ts combines more causes.
import { expect, test, vi } from 'vitest'
import { Link } from '../../../src/client/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { GUARANTEES, SAMPLED_GUARANTEES, text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'
import { sampleSize } from '../../support/sample.ts'

const copy = (builder) => builder.stream('in', text).to('out')
const resolved = (pattern: RegExp) =>
  [pattern, /^Resolved/].map((one) => expect.stringMatching(one))

test.each(GUARANTEES)(
  'a missing output topic gives a warning, and then an error (%s)',
  async (processingGuarantee) => {
    const { send, run, cluster, messages, failures } = await virtualStage({ in: 1 })
    await send('in', ['a'])
    await run(copy, { processingGuarantee })
    expect(messages).toEqual([expect.stringContaining('topic out does not exist')])
    await cluster.pass(25_000)
    expect(failures).toMatchObject([
      { code: 'MISSING_TOPIC', message: expect.stringContaining('topic out') },
    ])
  },
)

test('a pattern without a match is reported until a topic matches', async () => {
  const { run, cluster, create, messages } = await virtualStage({ 'orders-1': 1 })
  const streams = await run((builder) => builder.stream(/orders/, text), { metadataMaxAgeMs: 5000 })
  expect([streams.state, messages.length]).toEqual(['RUNNING', 1])
  await create('orders', 1)
  await cluster.pass(10_000)
  expect(messages).toEqual(resolved(/a topic that matches .*orders.*whole name/))
})

fullTest(
  'a merge that waits for a deleted topic is reported, and does not fetch in a busy loop',
  async () => {
    const { send, start, cluster, remove, messages, admin } = await virtualStage({
      a: 1,
      b: 1,
      idle: 1,
    })
    for (const topic of ['a', 'b']) {
      await send(topic, Array(5000).fill('x'.repeat(1000)))
      await cluster.pass(10)
    }
    let calls = 0
    start((builder) =>
      builder
        .stream(['a', 'b', 'idle'], text)
        .foreachAsync(() => calls++ === 0 && admin.sleep(1000)),
    )
    await cluster.until(() => calls > 0)
    await remove('a')
    await cluster.pass(10_000)
    const call = vi.spyOn(Link.prototype, 'call')
    await cluster.pass(10_000)
    expect(call.mock.calls.filter(([{ api }]) => api.name === 'Fetch').length).toBeLessThan(30)
    expect(messages).toEqual([expect.stringContaining('topic a does not exist')])
  },
)

test('an outage of the cluster is one warning for all topics', async () => {
  const { run, cluster, messages } = await virtualStage({ in: 3, other: 2, rows: 1 })
  await run((builder) => [builder.stream(['in', 'other'], text), builder.globalTable('rows', text)])
  await cluster.kill(1)
  await cluster.pass(10_000)
  expect(messages).toHaveLength(1)
  await cluster.pass(60_000)
  cluster.boot(1)
  await cluster.pass(30_000)
  expect(messages).toEqual(resolved(/No broker is reachable.*bootstrapServers/))
})

test('a serde that cannot prepare is reported with its error', async () => {
  const { send, run, cluster, messages } = await virtualStage({ in: 1 })
  const prepare = vi.fn().mockRejectedValue(new Error('registry is down'))
  await send('in', ['a'])
  await run((builder) => builder.stream('in', { ...text, value: { ...text.value, prepare } }))
  prepare.mockReset()
  await cluster.pass(3000)
  expect(messages).toEqual(resolved(/record of in: registry is down/))
})

test.each([
  [3000, []],
  [12_000, resolved(/foreachAsync, on a record of in/)],
])('asynchronous calls of %i ms are reported at most once', async (ms, expected) => {
  const { send, start, cluster, messages, admin } = await virtualStage({ in: 2 })
  await send('in', Array(8).fill('a'))
  start((builder) => builder.stream('in', text).foreachAsync(() => admin.sleep(ms)))
  await cluster.pass(100_000)
  expect(messages).toEqual(expected)
})

test.each(SAMPLED_GUARANTEES)(
  'instances that join, idle and leave print nothing (%s)',
  async (processingGuarantee) => {
    const { send, run, cluster, messages, pass } = await virtualStage({ in: 1 }, [
      'group.initial.rebalance.delay.ms=3000',
    ])
    const counting = (builder) => builder.stream('in', text).groupBy(String, text).count()
    const instances = []
    for (let i = 0; i < 3; i++) {
      await send('in', ['a'])
      instances.push(await run(counting, { processingGuarantee, standbyReplicas: 1 }))
    }
    await pass(instances[0].close())
    await cluster.pass(sampleSize(330_000))
    expect(messages).toEqual([])
  },
)
