// The partitions to which results with windowed keys are written.
import { expect, test } from 'vitest'
import { SessionWindows, StreamsBuilder, TimeWindows } from '../../../src/addons/streams/index.ts'
import { PATIENT, stage, text } from './stage.ts'
import { sampleAt } from '../../support/sample-at.ts'

test.each(
  sampleAt([0], [TimeWindows.ofSizeWithNoGrace(10), SessionWindows.ofInactivityGapAndGrace(10, 0)]),
)(
  'all windows of a key go to the partition of that key, except in repartition topics (%#)',
  async (windows) => {
    const config = { 'log.initial.task.delay.ms': 86_400_000 }
    const { kafka, run } = await stage({ in: 6, out: 6 }, { config })
    const builder = new StreamsBuilder()
    const counts = builder
      .stream('in', text)
      .groupByKey()
      .windowedBy(windows as TimeWindows)
      .count()
      .toStream()
    counts.repartition({ name: 'whole' }).to('out')
    await run(builder)
    let timestamp = Date.UTC(2026, 0, 1)
    // The first results are buffered before the producer knows the partitions of `out`.
    for (const total of [10, 20]) {
      const next = () => ({ key: 'k', value: '', timestamp: (timestamp += 100) })
      await kafka.produce('in', ...Array.from({ length: 10 }, next))
      await kafka.waitFor('out', (_record, all) => all.length >= total, PATIENT)
    }
    const partitionsOf = async (topic) =>
      new Set((await kafka.records(topic)).map(({ partition }) => partition))
    expect(await partitionsOf('out')).toEqual(await partitionsOf('in'))
    // Existing state depends on the hash of the whole key, which Kafka Streams also uses here.
    expect((await partitionsOf('app-whole-repartition')).size).toBeGreaterThan(1)
  },
)
