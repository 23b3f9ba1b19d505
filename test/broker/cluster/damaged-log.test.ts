// Tests a replicated partition whose leader detects corruption in its log.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { errorName } from '../../../protocol/errors.ts'
import { batchOf, valuesIn } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fetchDraft, fetched, produceDraft } from '../../support/requests.ts'

const imageOf = (bench) => bench.node(3).parts.metadata.image().topicsByName.get('t').partitions[0]

/** Broker 1 leads, broker 2 follows, and every read comes from the file. */
async function setUp() {
  const bench = await ClusterHarness.start({ set: ['samsa.tail.cache.bytes=0'] })
  await bench.createTopic('t', [1, 2])
  await bench.pass(500)
  const sent = bench.link(1).send(Produce, 9, produceDraft('t', batchOf(['one']), { acks: -1 }))
  await bench.until(() => sent.response !== undefined)
  // The next append makes room in the cache by evicting the batch.
  await bench.createTopic('other', [1])
  await bench.pass(500)
  bench.link(1).send(Produce, 9, produceDraft('other', batchOf(['two'])))
  await bench.pass(500)
  return bench
}

function damageLeader(bench) {
  const file = bench.disk(1).open('/data/t-0/00000000000000000000.log', 'read-write')
  file.write(Buffer.alloc(20), 0, 20, 0)
  file.close()
}

async function fetchFrom(bench, id) {
  const sent = bench.link(id).send(Fetch, 12, fetchDraft('t'))
  await bench.until(() => sent.response !== undefined)
  const { errorCode, records } = fetched(sent.response)
  return errorCode === 0 ? valuesIn(records) : errorName(errorCode)
}

test('consumers get a retriable error, and an in-sync follower takes over', async () => {
  const bench = await setUp()
  damageLeader(bench)
  expect(await fetchFrom(bench, 1)).toBe('KAFKA_STORAGE_ERROR')
  await bench.until(() => imageOf(bench).leader === 2)
  await bench.pass(500)
  expect(await fetchFrom(bench, 2)).toEqual(['one'])
})

test('without another in-sync replica, fetch gets CORRUPT_MESSAGE and no leader is elected', async () => {
  const bench = await setUp()
  await bench.stop(2)
  await bench.until(() => imageOf(bench).isr.length === 1)
  await bench.pass(500)
  damageLeader(bench)
  expect(await fetchFrom(bench, 1)).toBe('CORRUPT_MESSAGE')
  await bench.until(() => imageOf(bench).leader === -1)
  expect(await fetchFrom(bench, 1)).toBe('KAFKA_STORAGE_ERROR')
})

test('a replica that cannot be opened hands over, and its broker serves other partitions', async () => {
  const bench = await ClusterHarness.start()
  bench.disk(1)!.open('/data/t-0', 'create').close()
  const restart = async () => {
    await bench.stop(1)
    bench.boot(1)
    await bench.running(1)
  }
  await restart()
  await bench.createTopic('other', [1])
  await bench.createTopic('t', [1, 2])
  for (let start = 0; start < 3; start++) {
    if (start > 0) await restart()
    await bench.pass(10_000)
    expect(imageOf(bench)).toMatchObject({ leader: 2, isr: [2] })
    expect(bench.partition('other')!.leader).toBe(1)
  }
})

test('a replica that lacks file descriptors fences its broker only if that lasts', async () => {
  const bench = await ClusterHarness.start()
  await bench.stop(1)
  // The broker has to read this leftover directory before it can create the replica.
  bench.disk(1)!.mkdir('/data/t-0')
  bench.boot(1)
  bench
    .node(1)!
    .files.decide(({ kind, path }) =>
      kind === 'open' && path.includes('/t-0') ? { kind: 'fail', code: 'EMFILE' } : undefined,
    )
  await bench.running(1)
  await bench.createTopic('other', [1, 2])
  await bench.createTopic('t', [1, 2])
  await bench.pass(5000)
  expect(bench.partition('other')).toMatchObject({ leader: 1, leaderEpoch: 0 })
  await bench.pass(15_000)
  expect(imageOf(bench)).toMatchObject({ leader: 2, isr: [2] })
})
