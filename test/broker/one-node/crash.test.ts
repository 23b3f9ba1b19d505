// Tests kill -9 and power failures at many points of a mixed workload.
import { expect, test } from 'vitest'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { CrashModel } from '../../support/crash-model.ts'
import { append, createTopic, deleteTopic, read } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'
import { fullTest } from '../../support/full-test.ts'

const SEEDS = seedsOf(1, 5)
const ROUNDS = 20

test.each(SEEDS)('seed %i: repeated kills lose no acknowledged data', async (seed) => {
  const model = await CrashModel.start(seed, 'kill')
  for (let round = 0; round < ROUNDS; round++) await model.round()
  expect(model.crashes).toBeGreaterThanOrEqual(ROUNDS)
})

fullTest.each(SEEDS)(
  'seed %i: power failures lose no topic and leave no gap in a log',
  async (seed) => {
    const model = await CrashModel.start(seed, 'power failure')
    for (let round = 0; round < ROUNDS; round++) await model.round()
    expect(model.crashes).toBeGreaterThanOrEqual(ROUNDS)
  },
)

test('a power failure keeps acknowledged topics and leaves usable logs', async () => {
  const bench = await BrokerHarness.start()
  let link = bench.link()
  createTopic(link, 'letters')
  createTopic(link, 'gone')
  deleteTopic(link, 'gone')
  append(link, 'letters', ['a', 'b'])
  bench.crash(() => 'synced')
  await bench.start()
  link = bench.link()
  const { topics } = link.sendRequest(Metadata, 12, { topics: null })
  expect(topics.map(({ name }) => name)).toEqual(['letters'])
  // As in Apache Kafka, unsynced records are only in the page cache, so the end of the log may be
  // lost.
  expect([[], ['a', 'b']]).toContainEqual(read(link, 'letters'))
  append(link, 'letters', ['c'])
  expect(read(link, 'letters').at(-1)).toBe('c')
})

fullTest.each(['written', 'synced', 'torn'] as const)(
  'a deleted topic leaves no files wherever the process dies (%s bytes survive)',
  async (survival) => {
    let died = true
    let deletions = 0
    for (let at = 0; died; at++) {
      const bench = await BrokerHarness.start()
      const link = bench.link()
      // Make sure that the topic's directories and IDs are on disk.
      createTopic(link, 'gone', { partitions: 4, configs: { 'flush.messages': '1' } })
      for (const partition of [0, 1, 2, 3]) append(link, 'gone', ['a'], partition)
      bench.parts!.partitions.directories.write()
      const from = bench.files.operations.length
      bench.files.decide(({ index, length }) =>
        index === from + at ? { kind: 'die', bytes: length >> 1 } : undefined,
      )
      link.send(DeleteTopics, 5, { topicNames: ['gone'], timeoutMs: 1000 })
      bench.settle()
      died = bench.files.operations.length > from + at
      bench.crash(() => survival)
      await bench.start()
      bench.settle()
      const { topics } = bench.link().sendRequest(Metadata, 12, { topics: null })
      const isDeleted = topics.every(({ name }) => name !== 'gone')
      if (isDeleted) deletions++
      const names = bench.memory.readdir(DATA).filter((name) => name.startsWith('gone'))
      const left = names.filter((name) => isDeleted || !/^gone-\d$/.test(name))
      expect([at, left]).toEqual([at, []])
    }
    expect(deletions).toBeGreaterThan(8)
  },
)

test('recovers from a power failure that tears the last writes', async () => {
  const bench = await BrokerHarness.start()
  for (let round = 0; round < 5; round++) {
    const link = bench.link()
    if (round === 0) createTopic(link, 'letters')
    append(link, 'letters', [`${round}`.repeat(1000)])
    bench.crash((path) => (path.endsWith('.log') ? 'torn' : 'written'))
    await bench.start()
    append(bench.link(), 'letters', ['end'])
    expect(read(bench.link(), 'letters').at(-1)).toBe('end')
  }
})
