// Reads committed and aborted transactions in many small responses, while leaders move. A reader
// must return exactly the committed records from its position on, whatever it has prefetched.
import { expect, test } from 'vitest'
import { randomBelow, randomOf } from '../../base/random.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { consume, Consumer, TransactionalProducer } from '../../src/client/index.ts'
import { moveLeader } from '../../src/testing/brokers/move-leader.ts'
import { fullTest } from '../support/full-test.ts'
import { seedsOf } from '../support/seeds.ts'
import { startHarness } from './cluster-harness.ts'

const codecs = new Codecs()
const PARTITIONS = [0, 1, 2]
const SEEDS = seedsOf(1, 2)

async function start(seed: number) {
  const random = randomOf(seed, 'reads')
  const set = ['transaction.state.log.replication.factor=1', 'transaction.state.log.min.isr=1']
  const harness = await startHarness({ nodes: 2, seed, set })
  const { admin, cluster, newClient, pass } = harness
  await cluster.createTopic('t', [1, 2], [2, 1], [1, 2])
  const opening = TransactionalProducer.open({ client: newClient(), transactionalId: 'writer' })
  const producer = await pass(opening)
  /** The offsets of the committed records, by partition. */
  const committed = PARTITIONS.map((): number[] => [])
  for (let transaction = 0; transaction < 30; transaction++) {
    const sends = Array.from({ length: 1 + randomBelow(random, 9) }, () => {
      const record = { timestamp: 1, key: null, value: Buffer.alloc(50) }
      const partition = randomBelow(random, PARTITIONS.length)
      return new Promise<[number, number]>((resolve) =>
        producer.send('t', { ...record, partition }, (_, offset) => resolve([partition, offset!])),
      )
    })
    const written = await pass(Promise.all(sends))
    const isCommitted = randomBelow(random, 3) > 0
    await pass(isCommitted ? producer.commit() : producer.abort())
    if (isCommitted) for (const [partition, offset] of written) committed[partition]!.push(offset)
  }
  await cluster.pass(500)
  const disturb = async () => {
    const move = { topic: 't', partition: randomBelow(random, 3), to: 1 + randomBelow(random, 2) }
    if (randomBelow(random, 8) === 0) await pass(moveLeader(admin, move))
    else if (randomBelow(random, 2) === 0) await cluster.pass(20)
  }
  return { ...harness, random, committed, disturb }
}

fullTest.each(SEEDS)('Consumer follows each seek and pause (seed %i)', async (seed) => {
  const { newClient, pass, random, committed, disturb } = await start(seed)
  const limits = { fetchMaxBytes: 700, partitionMaxBytes: 400 }
  const consumer = new Consumer({ client: newClient(), codecs, onlyCommitted: true, ...limits })
  const all = PARTITIONS.map((partition) => ({ topic: 't', partition }))
  const expected = committed.map((offsets) => [...offsets])
  const paused = new Set<number>()
  const poll = async () => {
    const polled = await pass(
      consumer.poll({ timeoutMs: 600, maxRecords: 1 + randomBelow(random, 4) }),
    )
    for (const { partition, records } of polled) {
      expect(paused).not.toContain(partition)
      const offsets = records.map(({ offset }) => offset)
      expect(offsets).toEqual(expected[partition]!.splice(0, offsets.length))
      const position = await pass(consumer.position(all[partition]!))
      expect(position).toBeGreaterThan(offsets.at(-1) ?? -1)
      expect(position).toBeLessThanOrEqual(expected[partition]![0] ?? Infinity)
    }
  }
  consumer.assign(all)
  for (const one of all) consumer.seek(one, 0)
  for (let step = 0; step < 120; step++) {
    const one = all[randomBelow(random, all.length)]!
    const action = randomBelow(random, 6)
    if (action === 0) {
      const to = randomBelow(random, committed[one.partition]!.at(-1)!)
      consumer.seek(one, to)
      expected[one.partition] = committed[one.partition]!.filter((offset) => offset >= to)
    } else if (action === 1 && paused.delete(one.partition)) consumer.resume(one)
    else if (action === 1) {
      paused.add(one.partition)
      consumer.pause(one)
    } else await poll()
    await disturb()
  }
  paused.clear()
  for (const one of all) consumer.resume(one)
  for (let polls = 0; polls < 300 && expected.flat().length > 0; polls++) await poll()
  expect(expected.flat()).toEqual([])
})

test.each(SEEDS)('consume returns each committed record and ends (seed %i)', async (seed) => {
  const { newClient, pass, committed, disturb } = await start(seed)
  const reader = consume(newClient(), 't', { codecs, committed: true, maxBytes: 500 })
  const seen = PARTITIONS.map((): number[] => [])
  for (let next; (next = await pass(reader.next())).done !== true; await disturb()) {
    for (const { partition, offset } of next.value) seen[partition]!.push(offset)
  }
  expect(seen).toEqual(committed)
})
