// Tests results whose timestamps are older than the retention of their topic.
import * as streams from 'samsa/streams'
import { startKafka } from 'samsa/testing'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { Link } from '../../../src/client/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { samsa } from './printed-command.ts'
import { GUARANTEES, text } from './stage.ts'
import { DAY_MS, timed, virtualStage } from './virtual-stage.ts'

const copying = (builder) => builder.stream('in', timed).to('out', text)

test.each(GUARANTEES)(
  'a job stops before it writes expired results, and continues after the advice (%s)',
  async (processingGuarantee) => {
    const stage = await virtualStage({ in: 1, out: 1 })
    const old = String(stage.now() - 30 * DAY_MS)
    await stage.send('in', [old])
    await stage.run(copying, { processingGuarantee })
    expect(stage.failures).toMatchObject([{ code: 'EXPIRED_OUTPUT' }])
    expect(stage.messages).toEqual([expect.stringMatching(/out-0.*alter out --config retention/)])
    expect((await stage.snapshot()).ends.get('out')!.get(0)).toBe(0)

    await stage.configure('out', 'retention.ms', '-1')
    await stage.run(copying, { processingGuarantee })
    expect([await stage.values('out'), stage.failures.length]).toEqual([[old], 1])
  },
)

test('a recent record in another partition does not keep old results', async () => {
  const { send, run, now, messages } = await virtualStage({ in: 1, out: 2 })
  await send('in', [now()], { key: 'a' })
  await send('in', [now() - 30 * DAY_MS], { key: 'd' })
  await run(copying)
  expect(messages).toEqual([expect.stringContaining('Cannot write results to out-1')])
})

test.each<[string, (stage) => unknown, number]>([
  ['the partition has a recent record', (stage) => stage.send('out', ['recent']), 2],
  ['the batch has a recent result', (stage) => stage.send('in', [stage.now()]), 2],
  ['the topic is compacted', (stage) => stage.configure('out', 'cleanup.policy', 'compact'), 1],
  [
    'the broker sets the time',
    (stage) => stage.configure('out', 'message.timestamp.type', 'LogAppendTime'),
    1,
  ],
])('an old result is written and kept if %s', async (_, prepare, count) => {
  const stage = await virtualStage({ in: 1, out: 1 })
  await stage.send('in', [stage.now() - 30 * DAY_MS])
  await prepare(stage)
  await stage.run(copying)
  expect([(await stage.values('out')).length, stage.messages]).toEqual([count, []])
})

test('a job that may not read the configuration is not stopped', async () => {
  const stage = await virtualStage({ in: 1, out: 1 })
  const real = Link.prototype.call
  const spy = vi.spyOn(Link.prototype, 'call').mockImplementation(function (call) {
    if (call.draft.resources?.[0].resourceName !== '1') return real.call(this, call)
    const denied = { errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, configs: [] }
    return Promise.resolve({ results: [denied] })
  })
  onTestFinished(() => spy.mockRestore())
  await stage.send('in', [stage.now() - 30 * DAY_MS])
  await stage.run(copying)
  expect(stage.messages).toEqual([])
  expect((await stage.snapshot()).committed.get('in')!.get(0)!.offset).toBe(1)
})

describe('results that are older than the retention of their topic', () => {
  test('stop the job with a command that keeps them', async () => {
    const stage = await virtualStage({ in: 1, out: 1 })
    for (let i = 0; i < 2; i++) {
      await stage.send('in', [stage.now() - 8 * DAY_MS])
      await stage.run(copying)
      await stage.close()
      await samsa(stage, /results to out-0.*: (samsa .*)/.exec(stage.messages[0]!)![1]!)
    }
    expect([(await stage.values('out')).length, stage.messages.length]).toEqual([2, 1])
  })

  fullTest('are still written if DescribeConfigs gets no response', async () => {
    const kafka = await startKafka({ topics: { in: 1, out: 1 } })
    onTestFinished(() => kafka.stop())
    const builder = new streams.StreamsBuilder()
    builder.stream('in', { key: streams.Serdes.string, value: streams.Serdes.string }).to('out')
    const options = { applicationId: 'app', bootstrapServers: kafka.bootstrapServers }
    const application = new streams.KafkaStreams(builder.build(), options)
    await application.start()
    onTestFinished(() => application.close())
    kafka.faults.add({ api: 'DescribeConfigs', then: 'hang' })
    for (const value of ['first', 'second']) {
      await kafka.produce('in', { value, timestamp: 1000 })
      await kafka.waitFor('out', (record) => record.value === value, { timeoutMs: 15_000 })
    }
    expect(await kafka.records('out')).toHaveLength(2)
  })

  test('are written if the broker measures age from arrival', async () => {
    const stage = await virtualStage({ in: 1, out: 1 }, ['samsa.record.age=arrival'])
    await stage.send('in', [stage.now() - 8 * DAY_MS])
    await stage.run(copying)
    expect([(await stage.values('out')).length, stage.messages]).toEqual([1, []])
  })
})
