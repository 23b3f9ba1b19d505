// With exactly-once processing, all tasks of an instance commit in the first task's
// transaction. A producer with a task's transactional ID acts as its former owner.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { TransactionalProducer } from '../../../src/client/index.ts'
import { PATIENT, impatientClock, stage, text } from './stage.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

const WAIT = { timeout: 100_000 }
const EXACTLY_ONCE = { processingGuarantee: 'exactly_once_v2' } as const
const TOPICS = { in: 2, out: 1 }
const CHANGELOG = 'app-joined-changelog'
const NO_MEMBER = { memberId: '', generationId: -1 }
const input = (value) => ({ key: 'key', value, partition: 1 })

/** Concatenates the values of each key, upstream of a repartition topic. */
function concatenating() {
  const builder = new StreamsBuilder()
  builder
    .stream('in', text)
    .groupByKey()
    .reduce((all, value) => all + value, { as: 'joined', value: Serdes.string })
    .toStream()
    .repartition()
    .to('out')
  return builder
}

/** Opens a transaction of `task` that sets the state of task 0_1, and that does not time out. */
async function formerOwner(client, task: string, state: string) {
  const options = { client, transactionalId: `app-${task}`, transactionTimeoutMs: 900_000 }
  const producer = await TransactionalProducer.open(options)
  onTestFinished(() => producer.close())
  const [key, value] = [Buffer.from('key'), Buffer.from(state)]
  const record = { key, value, partition: 1, timestamp: Date.now() }
  await new Promise((resolve) => producer.send(CHANGELOG, record, resolve))
  return producer
}

fullTest(
  'a task is not restored while the transaction of another task has its changes',
  async () => {
    const { kafka, client, run, results } = await stage(TOPICS)
    await (await run(concatenating(), EXACTLY_ONCE)).close()
    const former = await formerOwner(client, 'elsewhere', 'a')
    const warn = vi.fn()
    const starting = run(concatenating(), { ...EXACTLY_ONCE, warn, clock: impatientClock() })
    const isWaiting = () =>
      warn.mock.calls.some(([message]) => message.includes('open transaction'))
    await Promise.race([starting, vi.waitUntil(isWaiting, WAIT)])
    await former.commit()
    await kafka.produce('in', input('b'))
    expect(await results(1)).toEqual(['key=ab'])
  },
)

test("the group can reject a punctuator's output in the transaction of another task", async () => {
  const { kafka, run, results } = await stage(TOPICS)
  let attempts = 0
  const once = (context) => {
    const schedule = context.schedule(1, 'wall-clock-time', () => {
      schedule.cancel()
      if (context.partition === 1) context.forward({ key: 'attempt', value: `${++attempts}` })
    })
    return () => undefined
  }
  const builder = new StreamsBuilder()
  builder.stream('in', text).process(once, text).repartition().to('out')
  const then = { error: 'UNKNOWN_MEMBER_ID' } as const
  kafka.faults.add({ api: 'TxnOffsetCommit', topic: 'in', times: 1, then })
  await run(builder, EXACTLY_ONCE)
  expect(await results(1)).toEqual(['attempt=2'])
})

describe.each(
  sampleAt([0], [
    ['classic', 'Heartbeat'],
    ['streams', 'StreamsGroupHeartbeat'],
  ] as const),
)('an instance that gets its tasks back (%s protocol)', (groupProtocol, api) => {
  async function start() {
    const config = { 'group.streams.min.heartbeat.interval.ms': 100 }
    const staged = await stage(TOPICS, {
      config: { ...config, 'group.streams.heartbeat.interval.ms': 100 },
    })
    const { kafka, run } = staged
    await kafka.produce('in', input('a'))
    await run(concatenating(), { ...EXACTLY_ONCE, groupProtocol })
    await staged.results(1)
    await kafka.waitForNoLag('app', PATIENT)
    const rejoin = async () => {
      const reads = kafka.faults.add({ api: 'OffsetFetch', clientId: 'app', then: { delay: 1 } })
      const error = groupProtocol === 'classic' ? 'ILLEGAL_GENERATION' : 'FENCED_MEMBER_EPOCH'
      kafka.faults.add({ api, times: 1, then: { error } })
      await vi.waitUntil(() => reads.fired > 0, WAIT)
    }
    return { ...staged, rejoin }
  }

  test('fences the owner that a task had in the meantime', async () => {
    const { kafka, client, results, rejoin } = await start()
    const former = await formerOwner(client, '0_1', 'stale')
    await rejoin()
    await kafka.produce('in', input('b'))
    expect(await results(2)).toEqual(['key=a', 'key=ab'])
    await expect(former.commit()).rejects.toThrow(/FENCED|EPOCH/)
  })

  fullTest('aborts the transaction that was left open in an unchanged task', async () => {
    const { kafka, client, results, rejoin } = await start()
    const former = await formerOwner(client, '0_0', 'stale')
    await former.sendOffsets('app', [{ topic: 'in', partition: 1, offset: 2 }], NO_MEMBER)
    await rejoin()
    await kafka.produce('in', input('b'))
    expect(await results(2)).toEqual(['key=a', 'key=ab'])
  })
})
