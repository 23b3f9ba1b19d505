// Tests what a run of the mirror does after the copy was used under `samsa start`.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { buildBatch } from '../../../protocol/records/index.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { append, produceDraft, createTopic, fetchDraft, fetched } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'
import { committedValues, TxnProducer } from '../../support/txn-producer.ts'
import { commit, committed, MirrorHarness } from './mirror-harness.ts'

const EARLIEST = -2
const LATEST = -1

function offsetAt(link: RawLink, timestamp: number): number {
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }]
  const response = link.sendRequest(ListOffsets, 7, { replicaId: -1, isolationLevel: 1, topics })
  return response.topics[0]!.partitions[0]!.offset
}

function deleteBefore(link: RawLink, offset: number): void {
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
  link.sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 })
}

function read(link: RawLink, offset = offsetAt(link, EARLIEST)): string[] {
  const draft = { ...fetchDraft('t', { offset }), isolationLevel: 1 }
  return committedValues(fetched(link.sendRequest(Fetch, 12, draft)))
}

/** Reads and commits like a read_committed consumer with auto.offset.reset=earliest. */
function consume(link: RawLink): string[] {
  const offset = Number(committed(link, 'app')[0]?.split(' ')[1])
  const end = offsetAt(link, LATEST)
  const values = read(
    link,
    offset >= offsetAt(link, EARLIEST) && offset <= end ? offset : undefined,
  )
  commit(link, 'app', 't', end)
  return values
}

async function setUp() {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  append(there, 't', ['first'])
  const producer = new TxnProducer(there, 'p')
  producer.findCoordinator()
  producer.init(600_000)
  const writeInTransaction = (value: string) => {
    producer.add('t')
    expect(producer.produce('t', [value])).toBe('NONE')
  }
  return { bench, there, producer, writeInTransaction }
}

fullTest(
  'a group that passed an abort marker of the mirror is moved back and stays local',
  async () => {
    const { bench, there, producer, writeInTransaction } = await setUp()
    commit(there, 'app', 't', 1)
    writeInTransaction('open')
    await bench.once()
    expect(await bench.served(consume)).toEqual([])
    producer.end(true)
    commit(there, 'app', 't', 3)
    expect((await bench.once()).printed()).toContain('Group app was moved back there from 3')
    expect(await bench.served(consume)).toEqual(['open'])
  },
)

fullTest('a share group gets a warning only if offsets are replaced', async () => {
  const { bench, producer, writeInTransaction } = await setUp()
  writeInTransaction('open')
  await bench.once()
  await bench.served((here) => {
    here.sendRequest(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['queue'] })
    const member = { groupId: 'queue', memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['t'] }
    expect(here.sendRequest(ShareGroupHeartbeat, 1, member).errorCode).toBe(0)
  })
  producer.end(true)
  expect((await bench.once()).printed()).toContain('If share group queue has read topic t')
  expect((await bench.once()).printed()).not.toContain('WARN')
})

fullTest('a group that returns to an offset that was copied earlier counts as local', async () => {
  const { bench, there } = await setUp()
  for (const offset of [0, 1]) {
    commit(there, 'app', 't', offset)
    await bench.once()
  }
  await bench.served((here) => commit(here, 'app', 't', 0))
  expect((await bench.once()).printed()).toContain('Not copying the offsets of group app')
})

test('--overwrite discards local offsets in copied topics, also if the source has none', async () => {
  const { bench, there } = await setUp()
  createTopic(there, 'unread')
  commit(there, 'app', 't', 0)
  await bench.once()
  await bench.served((here) => {
    createTopic(here, 'local')
    for (const topic of ['t', 'unread', 'local']) commit(here, 'app', topic, 1)
  })
  expect((await bench.once('--overwrite')).printed()).not.toContain('WARN')
  expect((await bench.once()).printed()).not.toContain('WARN')
  const offsets = await bench.served((here) => committed(here, 'app'))
  expect(offsets.toSorted()).toEqual(['local 1 at local', 't 0 at t'])
})

test('an emptied copy gets all new records, and --overwrite restores the old ones', async () => {
  const { bench, there } = await setUp()
  await bench.once()
  await bench.served((here) => {
    append(here, 't', ['mine'])
    consume(here)
    deleteBefore(here, LATEST)
  })
  append(there, 't', ['new'])
  expect((await bench.once()).printed()).toMatch(/t-0 lacks .* offsets 0 to 0.*--overwrite/)
  expect(await bench.served(consume)).toEqual(['new'])
  await bench.once('--overwrite')
  expect(await bench.served(read)).toEqual(['first', 'new'])
  expect((await bench.once()).printed()).not.toContain('WARN')
})

test('--once empties the copy of a source that was emptied and has no new records', async () => {
  const { bench, there } = await setUp()
  await bench.once()
  deleteBefore(there, LATEST)
  await bench.once()
  expect(await bench.served(read)).toEqual([])
})

sampledTest(6).each([
  [['--max-size', '1B'], []],
  [
    ['--max-size', '1B'],
    ['--max-size', '1MB'],
  ],
  [['--max-age', '1m'], []],
  [
    ['--max-age', '1m'],
    ['--max-size', '1MB'],
  ],
  [
    ['--max-age', '1m', '--max-size', '1MB'],
    ['--max-age', '36500d', '--max-size', '1MB'],
  ],
])('a run with %j is completed by one with %j', async (lower, higher) => {
  const { bench, there } = await setUp()
  await bench.pass(120_000)
  const record = { key: null, value: Buffer.from('second'), timestamp: bench.clock.now() }
  there.sendRequest(Produce, 9, produceDraft('t', buildBatch([record]), { acks: -1 }))
  await bench.once(...lower)
  expect((await bench.once(...lower)).printed()).not.toContain('again')
  expect(await bench.served(read)).toEqual(['second'])
  expect((await bench.once(...higher)).printed()).not.toContain('WARN')
  expect(await bench.served(read)).toEqual(['first', 'second'])
  expect((await bench.once(...higher)).printed()).not.toContain('again')
})

test('the records that a killed run left out are added while the copy is unused', async () => {
  const { bench, there } = await setUp()
  append(there, 't', ['second'])
  await bench.kill(await bench.follow('--max-size', '1B'))
  expect((await bench.once()).printed()).not.toContain('WARN')
  expect(await bench.served(read)).toEqual(['first', 'second'])
})

test('the limit of a killed run causes a warning once the copy has been used', async () => {
  const { bench, there } = await setUp()
  append(there, 't', ['second'])
  await bench.kill(await bench.follow('--max-size', '1B'))
  await bench.served(read)
  expect((await bench.once()).printed()).toContain('or an earlier run had a limit')
})

test.each(seedsOf(1, 20, 2))(
  'a local group gets every committed record, or the mirror warns: seed %i',
  async (seed) => {
    const { bench, there, producer, writeInTransaction } = await setUp()
    const random = seededRandom(seed)
    const chance = (probability: number) => random.float() < probability
    const trim = (link: RawLink) =>
      deleteBefore(link, Math.ceil(offsetAt(link, LATEST) * Math.min(1, 2 * random.float())))
    const isUsed = chance(0.8)
    const received = new Set<string>()
    let localRecords: string[] = []
    let printed = ''
    let isOpen = false
    for (const day of [1, 2, 3]) {
      for (const step of [1, 2, 3]) {
        if (chance(0.5)) append(there, 't', [`plain ${day}.${step}`])
        if (chance(0.1)) trim(there)
        if (chance(0.2)) commit(there, 'remote', 't', 99)
        if (chance(0.4)) {
          writeInTransaction(`transactional ${day}.${step}`)
          isOpen = true
        } else if (isOpen) {
          producer.end(chance(0.8))
          isOpen = false
        }
      }
      const isLast = day === 3
      if (isLast && isOpen) producer.end(true)
      const overwrites = chance(0.3)
      const words = overwrites ? ['--overwrite'] : []
      const isKilled = chance(0.15)
      const run = await (isKilled ? bench.follow(...words) : bench.once(...words))
      if (isKilled) await bench.kill(run)
      printed += run.printed()
      if (!isUsed && !isLast) continue
      await bench.served((here) => {
        if (!overwrites) expect(read(here)).toEqual(expect.arrayContaining(localRecords))
        if (!isLast && chance(0.3)) append(here, 't', [`local ${day}`])
        if (isLast || chance(0.7)) for (const value of consume(here)) received.add(value)
        if (!isLast && chance(0.3)) trim(here)
        localRecords = read(here).filter((value) => value.startsWith('local'))
        if (!isLast) return
        // A warning that the group was moved back does not excuse a missing record.
        if (!/Skipping topic t:|t-0 lacks|mirror of t-0/.test(printed)) {
          const missed = read(there).filter((value) => !received.has(value))
          expect(missed, 'missed in silence').toEqual([])
        }
        if (overwrites) expect(read(here), 'after --overwrite').toEqual(read(there))
      })
    }
    if (!isUsed) expect(printed).not.toContain('WARN')
    expect(printed + bench.servedLog).not.toContain('ends at offset')
  },
)
