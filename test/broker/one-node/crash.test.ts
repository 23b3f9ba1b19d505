// kill -9 at many moments of a mixed workload, and power failures.
import { expect, test } from 'vitest'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { BrokerBench, DATA } from '../../support/broker-bench.ts'
import { CrashModel } from '../../support/crash-model.ts'
import { append, createTopic, deleteTopic, read } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'

const SEEDS = seedsOf(1, 5)
const ROUNDS = 20

test.each(SEEDS)('seed %i: nothing acknowledged is gone after any of many kills', async (seed) => {
  const model = await CrashModel.start(seed, 'kill')
  for (let round = 0; round < ROUNDS; round++) await model.round()
  expect(model.crashes).toBeGreaterThanOrEqual(ROUNDS)
})

test.each(SEEDS)(
  'seed %i: no power failure takes a topic, or opens a hole in a log',
  async (seed) => {
    const model = await CrashModel.start(seed, 'power failure')
    for (let round = 0; round < ROUNDS; round++) await model.round()
    expect(model.crashes).toBeGreaterThanOrEqual(ROUNDS)
  },
)

test('a power failure leaves the topics that were acknowledged, and logs that open', async () => {
  const bench = await BrokerBench.start()
  let link = bench.link()
  createTopic(link, 'letters')
  createTopic(link, 'gone')
  deleteTopic(link, 'gone')
  append(link, 'letters', ['a', 'b'])
  bench.crash(() => 'synced')
  await bench.start()
  link = bench.link()
  const { topics } = link.ask(Metadata, 12, { topics: null })
  expect(topics.map(({ name }) => name)).toEqual(['letters'])
  // Records wait for the page cache, as in Apache Kafka: all of them, or none from some point on.
  expect([[], ['a', 'b']]).toContainEqual(read(link, 'letters'))
  append(link, 'letters', ['c'])
  expect(read(link, 'letters').at(-1)).toBe('c')
})

test.each(['written', 'synced', 'torn'] as const)(
  'a deleted topic leaves nothing behind wherever the process ends (%s bytes are left)',
  async (survival) => {
    let died = true
    let deletions = 0
    for (let at = 0; died; at++) {
      const bench = await BrokerBench.start()
      const link = bench.link()
      // Its directories and identities are on the disk.
      createTopic(link, 'gone', { partitions: 4, configs: { 'flush.messages': '1' } })
      for (const partition of [0, 1, 2, 3]) append(link, 'gone', ['a'], partition)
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
      const { topics } = bench.link().ask(Metadata, 12, { topics: null })
      const isDeleted = topics.every(({ name }) => name !== 'gone')
      if (isDeleted) deletions++
      const names = bench.memory.readdir(DATA).filter((name) => name.startsWith('gone'))
      const left = names.filter((name) => isDeleted || !/^gone-\d$/.test(name))
      expect([at, left]).toEqual([at, []])
    }
    expect(deletions).toBeGreaterThan(8)
  },
)

test('a power failure that tears the last writes is survived', async () => {
  const bench = await BrokerBench.start()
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
