// Tests that consumers of a corrupt closed segment get an error that reaches the application. They
// must never see an empty or shorter log, or an error that clients retry silently.
import { describe, expect, test } from 'vitest'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { OffsetForLeaderEpoch } from '../../../protocol/api/23-offset-for-leader-epoch.ts'
import { errorName } from '../../../protocol/errors.ts'
import { readFile, removeFile } from '../../../storage/fs/whole-file.ts'
import { batchesIn, recordsIn } from '../../support/batches.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { append, createTopic, fetchDraft, fetched, offsetAt } from '../../support/requests.ts'
import {
  enableShareGroups,
  findShareCoordinator,
  initializeGroup,
  ShareMember,
} from '../../support/share-member.ts'
import { sampleOf } from '../../support/sample.ts'

const SEGMENT = `${DATA}/t-0/00000000000000000000.log`
const RECORDS = 12
const EARLIEST = -2
const LATEST = -1

/** Writes ten records to a closed segment, then restarts so that none is served from memory. */
async function withClosedSegment() {
  const bench = await BrokerHarness.start({
    set: ['share.coordinator.state.topic.num.partitions=1'],
  })
  createTopic(bench.link(), 't', { configs: { 'segment.bytes': '1048576' } })
  for (let i = 0; i < RECORDS; i++) append(bench.link(), 't', [`${i}`.padEnd(100_000, '.')])
  await bench.stop()
  await bench.start()
  return bench
}

/** Changes the file in place, so that open descriptors see the change. */
function damage(bench, change, path = SEGMENT) {
  const bytes = change(Buffer.from(readFile(bench.memory, path)!))
  const file = bench.memory.open(path, 'read-write')
  file.truncate(0)
  file.write(bytes, 0, bytes.length, 0)
  file.close()
}

/** Fetches one batch at a time and returns the final outcome. */
function consume(bench) {
  for (let offset = 0; offset < RECORDS;) {
    const draft = fetchDraft('t', { offset, partitionMaxBytes: 1 })
    const { errorCode, records } = fetched(bench.link().sendRequest(Fetch, 12, draft))
    if (errorCode !== 0) return errorName(errorCode)
    const last = recordsIn(records).at(-1)
    if (last === undefined) return `no records at offset ${offset}`
    offset = last.offset + 1
  }
  return 'all records'
}

const zerosInFront = (bytes) => Buffer.concat([Buffer.alloc(12), bytes])

/** The checksum covers neither the base offset nor the length of a batch. */
const setBaseOffset = (batch, offset) => (bytes) => {
  batchesIn(bytes)[batch]!.setBaseOffset(offset)
  return bytes
}
const setLength = (batch, length) => (bytes) => {
  bytes.writeInt32BE(length, batchesIn(bytes)[batch]!.start + 8)
  return bytes
}

describe('a closed segment that is damaged while the broker runs', () => {
  test.each(
    sampleOf(
      [
        ['12 zero bytes in front', zerosInFront],
        ['zeros in the middle', (bytes) => bytes.fill(0, 250_000, 450_000)],
        ['half of the file cut off', (bytes) => bytes.subarray(0, 550_000)],
        ['an empty file', () => Buffer.alloc(0)],
        ['a base offset beyond the end of the log', (bytes) => bytes.fill(1, 4, 5)],
      ],
      2,
    ),
  )('fails the fetch with CORRUPT_MESSAGE: %s', async (name, change) => {
    const bench = await withClosedSegment()
    damage(bench, change)
    // The batch in which the zeros start is sent as it is, and fails the consumer's CRC check.
    const offset = name === 'zeros in the middle' ? 3 : name.startsWith('half') ? 5 : 0
    const draft = fetchDraft('t', { offset, partitionMaxBytes: 1 })
    expect(errorName(fetched(bench.link().sendRequest(Fetch, 12, draft)).errorCode)).toBe(
      'CORRUPT_MESSAGE',
    )
    expect(consume(bench)).toBe('CORRUPT_MESSAGE')
    expect(bench.lines.join('\n')).toContain('samsa log repair')
  })

  sampledTest(2).each([
    ['lower', 1],
    ['higher', 7],
  ])('does not skip the records of a batch whose base offset became %s', async (_, offset) => {
    const bench = await withClosedSegment()
    // This segment is too small for index entries, which would contradict the corrupt batch.
    createTopic(bench.link(), 'small')
    for (let i = 0; i < 10; i++) append(bench.link(), 'small', [`${i}`])
    await bench.settled(bench.broker().logs.roll('small'))
    await bench.stop()
    await bench.start()
    damage(bench, setBaseOffset(3, offset), SEGMENT.replace('t-0', 'small-0'))
    const response = bench.link().sendRequest(Fetch, 12, fetchDraft('small', { offset: 3 }))
    expect(errorName(fetched(response).errorCode)).toBe('CORRUPT_MESSAGE')
  })

  test('a fetch across the truncated end of the file fails before anything is sent', async () => {
    const bench = await withClosedSegment()
    damage(bench, (bytes) => bytes.subarray(0, 550_000))
    const { errorCode } = fetched(bench.link().sendRequest(Fetch, 12, fetchDraft('t')))
    expect(errorName(errorCode)).toBe('CORRUPT_MESSAGE')
  })

  test('a consumer that starts later gets its position, and then the error', async () => {
    const bench = await withClosedSegment()
    damage(bench, zerosInFront)
    consume(bench)
    const link = bench.link()
    expect([EARLIEST, LATEST].map((end) => offsetAt(link, 't', end).offset)).toEqual([0, RECORDS])
    const topics = [{ topic: 't', partitions: [{ partition: 0, leaderEpoch: 0 }] }]
    const [end] = link.sendRequest(OffsetForLeaderEpoch, 4, { topics }).topics[0]!.partitions
    expect(end).toMatchObject({ errorCode: 0, endOffset: RECORDS })
    expect(errorName(offsetAt(link, 't', 1).errorCode)).toBe('CORRUPT_MESSAGE')
    expect(consume(bench)).toBe('CORRUPT_MESSAGE')
  })
})

test('a partition that cannot be opened because of damage reports CORRUPT_MESSAGE', async () => {
  const bench = await withClosedSegment()
  await bench.stop()
  damage(bench, zerosInFront)
  removeFile(bench.memory, SEGMENT.replace('.log', '.index'))
  await bench.start()
  expect(bench.lines.join('\n')).toContain('t-0 is offline')
  expect(consume(bench)).toBe('CORRUPT_MESSAGE')
  expect(errorName(offsetAt(bench.link(), 't', EARLIEST).errorCode)).toBe('CORRUPT_MESSAGE')
})

test('an I/O error stays a retriable storage error', async () => {
  const bench = await withClosedSegment()
  bench.files.decide(({ path, kind }) =>
    path === SEGMENT && kind === 'read' ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  expect(consume(bench)).toBe('KAFKA_STORAGE_ERROR')
})

// A share group archives the offsets that it finds in no batch, so it would lose them for good.
test.each(
  sampleOf(
    [
      ['12 zero bytes in front', zerosInFront, 0],
      ['a length of zero', setLength(3, 0), 3],
      ['a negative length', setLength(3, -12), 3],
      ['a lower base offset', setBaseOffset(3, 1), 3],
      ['a higher base offset', setBaseOffset(3, 7), 3],
      ['a base offset beyond the end of the log', setBaseOffset(3, 1000), 3],
    ],
    2,
  ),
)('ShareFetch acquires nothing from the damage on: %s', async (_, change, intact) => {
  const bench = await withClosedSegment()
  const link = bench.link()
  enableShareGroups(link)
  const { topicId } = bench.parts.partitions.get('t', 0)
  findShareCoordinator(link, 'g', topicId)
  bench.advance(1000)
  initializeGroup(link, 'g', topicId)
  // The broker reads the indexes now, and compares them with the batches only once.
  expect(consume(bench)).toBe('all records')
  damage(bench, change)
  const member = new ShareMember(link, topicId)
  const results = [1, 2, 3].map(() => member.fetch({ maxBytes: 2_000_000 }))
  const acquired = results.flatMap((result) => result.acquired ?? [])
  expect(acquired).toEqual(intact === 0 ? [] : [`0-${intact - 1} x1`])
  expect(results.at(-1)).toEqual({ error: 'CORRUPT_MESSAGE' })
})

test.each([
  ['a base offset beyond the end of the log', setBaseOffset(1, 1000)],
  ['a lower base offset', setBaseOffset(2, 0)],
  ['a length of zero', setLength(1, 0)],
  ['a changed record', (bytes) => bytes.fill(7, bytes.length - 3)],
])('a group coordinator does not load a damaged log: %s', async (_, change) => {
  const bench = await BrokerHarness.start({ set: ['offsets.topic.num.partitions=1'] })
  const link = bench.link()
  createTopic(link, 't')
  link.sendRequest(FindCoordinator, 3, { key: 'g' })
  bench.settle()
  for (const committedOffset of [1, 2, 3]) {
    // The second batch ends the loader's first read.
    const count = committedOffset === 2 ? 15 : 1
    const partition = { partitionIndex: 0, committedOffset, committedMetadata: '.'.repeat(4000) }
    const topics = [{ name: 't', partitions: Array.from({ length: count }, () => partition) }]
    link.sendRequest(OffsetCommit, 8, { groupId: 'g', memberId: '', topics })
  }
  await bench.settled(bench.broker().logs.roll('__consumer_offsets'))
  await bench.stop()
  damage(bench, change, SEGMENT.replace('t-0', '__consumer_offsets-0'))
  await bench.start()
  bench.advance(1000)
  const groups = [{ groupId: 'g', topics: null }]
  const [group] = bench.link().sendRequest(OffsetFetch, 8, { groups, requireStable: false }).groups
  const offset = group!.topics[0]?.partitions[0]?.committedOffset
  expect([errorName(group!.errorCode), offset]).toEqual(['NOT_COORDINATOR', undefined])
  expect(bench.lines.join('\n')).toContain('samsa log repair')
})
