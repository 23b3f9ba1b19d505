// Tests what followers replicate from their leader in addition to records.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { batchOf } from '../../support/batches.ts'
import { records } from '../../storage/log/log-kit.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { produced, produceDraft, readAll } from '../../support/requests.ts'

fullTest('followers delete the segments of records that were deleted on the leader', async () => {
  const set = ['log.roll.ms=1000', 'log.retention.check.interval.ms=1000', 'log.retention.ms=-1']
  const bench = await ClusterHarness.start({ set })
  await bench.createTopic('t', [1, 2, 3])
  for (let i = 0; i < 4; i++) {
    const at = bench.clock.monotonic() + 2000
    await bench.until(() => bench.clock.monotonic() > at)
    const batch = records(1, { timestamp: bench.clock.now() })
    const sent = bench.link(1).send(Produce, 9, produceDraft('t', batch, { acks: -1 }))
    await bench.until(() => sent.response !== undefined)
    expect(produced(sent.response).errorCode).toBe(0)
  }
  const segmentsOf = (id: number): number[] => {
    const names = bench.node(id)!.files.readdir('/data/t-0')
    return names.filter((name) => name.endsWith('.log')).map((name) => parseInt(name, 10))
  }
  expect(segmentsOf(2)).toEqual([0, 1, 2, 3])
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 3 }] }]
  const deleted = bench.link(1).send(DeleteRecords, 2, { topics, timeoutMs: 1000 })
  await bench.until(() => deleted.response !== undefined)
  await bench.until(() => segmentsOf(1).length === 1)
  const at = bench.clock.monotonic() + 40_000
  await bench.until(() => bench.clock.monotonic() > at)
  expect([1, 2, 3].map(segmentsOf)).toEqual([[3], [3], [3]])
})

test('a truncated follower fetches again immediately, even if the leader is otherwise idle', async () => {
  const bench = await ClusterHarness.start({
    nodes: 5,
    voters: 3,
    set: ['replica.fetch.wait.max.ms=20000'],
  })
  for (const topic of ['t', 'quiet']) await bench.createTopic(topic, [4, 5])
  const partition = () => {
    const { topics } = bench.link(3).sendRequest(Metadata, 12, { topics: [{ name: 't' }] })
    return topics[0]!.partitions[0]!
  }
  const write = async (to: number, value: string, acks = 1): Promise<void> => {
    const sent = bench.link(to).send(Produce, 9, produceDraft('t', batchOf([value]), { acks }))
    await bench.until(() => sent.response !== undefined)
    expect(produced(sent.response).errorCode).toBe(0)
  }
  await write(4, 'a', -1)
  await bench.kill(5)
  await bench.until(() => partition().isrNodes.length === 1)
  await write(4, 'only 4 has this')
  await bench.kill(4)
  await bench.until(() => partition().leaderId === -1)
  bench.boot(5)
  await bench.running(5)
  const topicPartitions = ['quiet', 't'].map((topic) => ({ topic, partitions: [0] }))
  const draft = { electionType: 1, topicPartitions, timeoutMs: 30_000 }
  const elected = bench.link(2).send(ElectLeaders, 2, draft)
  await bench.until(() => elected.response !== undefined && partition().leaderId === 5)
  await write(5, 'b')
  const from = bench.clock.monotonic()
  bench.boot(4)
  await bench.until(() => bench.valuesOnDisk(4, 't-0').join() === 'a,b')
  expect(bench.clock.monotonic() - from).toBeLessThan(10_000)
  expect(bench.failures).toEqual([])
})

fullTest(
  'a follower that lost a middle segment in a power loss refetches the missing records',
  async () => {
    let syncMs = 0
    const bench = await ClusterHarness.start({
      set: ['log.roll.ms=1000', 'log.retention.ms=-1'],
      syncMs: (id) => (id === 3 ? syncMs : 0),
    })
    await bench.createTopic('t', [1, 2, 3])
    syncMs = 60_000
    for (let i = 0; i < 4; i++) {
      const at = bench.clock.monotonic() + 2000
      await bench.until(() => bench.clock.monotonic() > at)
      const batch = records(1, { timestamp: bench.clock.now() })
      const sent = bench.link(1).send(Produce, 9, produceDraft('t', batch, { acks: -1 }))
      await bench.until(() => sent.response !== undefined)
      expect(produced(sent.response).errorCode).toBe(0)
    }
    await bench.kill(3, (path) =>
      path.endsWith('/00000000000000000001.log') ? 'synced' : 'written',
    )
    expect(bench.valuesOnDisk(3, 't-0')).toHaveLength(3)
    syncMs = 0
    bench.boot(3)
    await bench.running(3)
    await bench.until(() => bench.valuesOnDisk(3, 't-0').length === 4)
    expect(bench.valuesOnDisk(3, 't-0')).toEqual(bench.valuesOnDisk(1, 't-0'))
  },
)

// The network overwrites a chunk once it is delivered. A response of several chunks is assembled in
// a pooled buffer, which the next such response overwrites.
sampledTest(3).each([
  ['small batches', 100],
  ['batches of a size that a leader keeps in their frame', 100_000],
  ['responses of several chunks', 400_000],
])('a follower keeps no view of the buffer that received %s', async (_, bytes) => {
  const bench = await ClusterHarness.start()
  await bench.createTopic('t', [1, 2, 3])
  const values = ['a', 'b', 'c'].map((letter) => letter.repeat(bytes))
  for (const value of values) {
    const sent = bench.link(1).send(Produce, 9, produceDraft('t', batchOf([value]), { acks: -1 }))
    await bench.until(() => sent.response !== undefined)
    expect(produced(sent.response).errorCode).toBe(0)
  }
  const isIntact = (found: readonly string[]) => found.map((value, i) => value === values[i])
  expect(isIntact(bench.valuesOnDisk(2, 't-0'))).toEqual([true, true, true])
  // Once broker 2 is the leader, it serves the records from its tail cache.
  await bench.stop(1)
  const partition = () => bench.node(2)!.parts!.partitions.get('t', 0)!
  await bench.until(() => partition().leads && partition().highWatermark === 3)
  expect(isIntact(readAll(bench.link(2), 't'))).toEqual([true, true, true])
  expect(bench.failures).toEqual([])
})
