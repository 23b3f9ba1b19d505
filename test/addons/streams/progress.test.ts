// Waiting for timestamp order must not starve an input, or queue its records without limit.
import { describe, expect, test, vi } from 'vitest'
import { StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { commitOffsets } from '../../../src/client/index.ts'
import { impatientClock, PATIENT, SAMPLED_GUARANTEES, stage, text } from './stage.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'

const WAIT = { timeout: 100_000 }
const START = Date.now()
/** Traffic that would be endless stops after this many records, so that a test fails quickly. */
const ROUNDS = 50
const at = (ms: number, value = 'x', partition = 0) => {
  return { key: 'key', value, partition, timestamp: START + ms }
}

describe.each(SAMPLED_GUARANTEES)('with %s', (processingGuarantee) => {
  test('a record that circles in a retry topic does not block later records', async () => {
    const { kafka, run, results } = await stage({ in: 1, retry: 1, prices: 1, out: 1 })
    await kafka.produce('in', at(0))
    let attempts = 0
    const builder = new StreamsBuilder()
    const priced = builder
      .stream(['in', 'retry'], text)
      .leftJoin(builder.table('prices', text), (_order, price) => price ?? 'unknown')
      .mapValuesAsync(async (price) => {
        if (++attempts === 2) await kafka.produce('prices', at(1, '7'))
        return attempts === ROUNDS ? 'given up' : price
      }, text)
    priced.filter((_key, price) => price === 'unknown').to('retry')
    priced.filter((_key, price) => price !== 'unknown').to('out')
    await run(builder, { processingGuarantee })
    expect(await results(1)).toEqual(['key=7'])
  })

  test.each(
    sampleAt(
      [0],
      [
        ['one repartition topic', (stream) => stream],
        ['two repartition topics', (stream) => stream.repartition()],
      ],
    ),
  )('steady older records before %s do not block another input', async (_, through) => {
    const { kafka, run } = await stage({ in: 1, other: 1, out: 1 })
    await kafka.produce('in', at(0))
    let rounds = 0
    let seenAfter
    // The next record always arrives before the result of the current one is written.
    const feed = async (value) => {
      if (++rounds < ROUNDS && seenAfter === undefined) await kafka.produce('in', at(rounds))
      if (rounds === 5) await kafka.produce('other', at(1000, 'later'))
      return value
    }
    const builder = new StreamsBuilder()
    through(builder.stream('in', text).mapValuesAsync(feed, text))
      .repartition()
      .merge(builder.stream('other', text))
      .filter((_key, value) => value === 'later')
      .peek(() => (seenAfter = rounds))
      .to('out', text)
    await run(builder, { processingGuarantee })
    await kafka.waitFor('out', () => true, PATIENT)
    expect(seenAfter).toBeLessThan(ROUNDS)
  })
})

fullTest('a record is not released while an upstream task has yet to fetch its input', async () => {
  const { kafka, run, results } = await stage({ in: 1, other: 1, out: 1 })
  await kafka.produce('in', at(0, 'earlier'))
  await kafka.produce('other', at(1, 'later'))
  const then = { error: 'NOT_LEADER_OR_FOLLOWER' } as const
  const outage = kafka.faults.add({ api: 'Fetch', topic: 'in', then })
  let rounds = 0
  const endOutageLater = (context) => {
    context.schedule(1, 'wall-clock-time', () => {
      if (outage.fired > 0 && ++rounds === ROUNDS) outage.remove()
    })
    return (record) => context.forward(record)
  }
  const builder = new StreamsBuilder()
  builder
    .stream('in', text)
    .repartition()
    .repartition()
    .merge(builder.stream('other', text))
    .process(endOutageLater, text)
    .to('out')
  await run(builder)
  expect(await results(2)).toEqual(['key=earlier', 'key=later'])
})

fullTest('a partition that waits for another one is read at most two polls ahead', async () => {
  const { kafka, run } = await stage({ in: 2, out: 1 })
  await kafka.produce(
    'in',
    ...Array.from({ length: 12_000 }, (_, i) => at(i, `${i}`, Number(i >= 6000))),
  )
  let queued = 0
  let highest = 0
  // A serde's `prepare` sees each record before it is queued.
  const prepare = (bytes) => {
    if (Number(Buffer.from(bytes).toString()) >= 6000) queued++
    return undefined
  }
  const builder = new StreamsBuilder()
  builder
    .stream('in', { ...text, value: { ...text.value, prepare } })
    .filter((_key, value) => value === '5999')
    .peek(() => (highest = queued))
    .repartition()
    .to('out')
  await run(builder)
  await kafka.waitFor('out', () => true, PATIENT)
  expect(highest).toBeGreaterThan(0)
  expect(highest).toBeLessThanOrEqual(2000)
})

test('the offset of a waiting record is not committed for a recreated topic', async () => {
  const { kafka, client, run, results } = await stage({ in: 1, other: 1, out: 1 })
  await kafka.produce('other', 'done', 'done', 'done', 'waiting')
  await commitOffsets(client, 'app', new Map([['other', new Map([[0, 3]])]]))
  const then = { error: 'NOT_LEADER_OR_FOLLOWER' } as const
  const outage = kafka.faults.add({ api: 'Fetch', topic: 'in', then })
  const prepare = vi.fn()
  const builder = new StreamsBuilder()
  builder.stream(['in', 'other'], { ...text, value: { ...text.value, prepare } }).to('out')
  const first = await run(builder)
  await vi.waitUntil(() => prepare.mock.calls.length === 1, WAIT)
  await deleteTopics(client, ['other'])
  await kafka.createTopic('other', 1)
  await kafka.produce('other', 'a')
  await vi.waitUntil(() => prepare.mock.calls.length > 1, WAIT)
  await first.close()
  outage.remove()
  await kafka.produce('other', 'b', 'c', 'd')
  await run(builder)
  await kafka.waitFor('out', ({ value }) => value === 'd', PATIENT)
  expect(await results(1)).toEqual(['null=a', 'null=b', 'null=c', 'null=d'])
})

fullTest(
  'a topic that is deleted while it is paused is read again when it is recreated',
  async () => {
    const { kafka, client, run, results } = await stage({ in: 1, other: 1, out: 1 })
    await kafka.produce('in', ...Array.from({ length: 4000 }, (_, i) => at(i, `${i}`)))
    await kafka.produce('other', ...Array.from({ length: 2500 }, () => at(5000)))
    const deleteOther = async (value) => {
      if (value === 'last') return value
      await deleteTopics(client, ['other'])
      return value
    }
    const builder = new StreamsBuilder()
    builder
      .stream(['in', 'other'], text)
      .filter((_key, value) => value === '3500' || value === 'last')
      .mapValuesAsync(deleteOther, text)
      .to('out')
    const warn = vi.fn()
    await run(builder, { warn, clock: impatientClock() })
    await vi.waitUntil(
      () => warn.mock.calls.some(([message]) => message.includes('other does not exist')),
      WAIT,
    )
    await kafka.createTopic('other', 1)
    await kafka.produce('other', at(6000, 'last'))
    expect(await results(2)).toEqual(['key=3500', 'key=last'])
  },
)
