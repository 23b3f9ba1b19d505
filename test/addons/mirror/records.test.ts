// Tests mirrored records: bytes and offsets, transactions, limits, and data loss at the source.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { WriteTxnMarkers } from '../../../protocol/api/27-write-txn-markers.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { buildMessageSet } from '../../../protocol/records/legacy.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { batchesIn, batchOf, codecs, recordsIn, START_TIME } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fullTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import {
  append,
  createTopic,
  fetchDraft,
  fetched,
  produced,
  produceDraft,
  readAll,
} from '../../support/requests.ts'
import { committedValues, readCommitted, TxnProducer } from '../../support/txn-producer.ts'
import { MirrorHarness } from './mirror-harness.ts'
import { sampleOf } from '../../support/sample.ts'

function send(link: RawLink, topic: string, batch: Uint8Array) {
  return produced(link.sendRequest(Produce, 9, produceDraft(topic, batch)))
}

function fetchAt(link: RawLink, topic: string, offset: number) {
  return fetched(link.sendRequest(Fetch, 12, fetchDraft(topic, { offset })))
}

/** Returns a log's start and end offsets, and its batches without their leader epochs. */
function logOf(link: RawLink, topic: string) {
  const { logStartOffset, highWatermark } = fetchAt(link, topic, endOf(link, topic))
  const batches: string[] = []
  for (let offset = logStartOffset; offset < highWatermark;) {
    for (const batch of batchesIn(fetchAt(link, topic, offset).records)) {
      const bytes = Buffer.from(batch.buffer.subarray(batch.start + 16, batch.end))
      batches.push(`${batch.baseOffset} ${bytes.toString('hex')}`)
      offset = batch.nextOffset
    }
  }
  return { logStartOffset, highWatermark, batches }
}

function endOf(link: RawLink, topic: string): number {
  return offsetAt(link, topic, -1)
}

function offsetAt(link: RawLink, name: string, timestamp: number): number {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp }] }]
  const response = link.sendRequest(ListOffsets, 7, { replicaId: -1, isolationLevel: 0, topics })
  return response.topics[0]!.partitions[0]!.offset
}

function deleteBefore(link: RawLink, name: string, offset: number): void {
  const topics = [{ name, partitions: [{ partitionIndex: 0, offset }] }]
  link.sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 })
}

function keyed(key: string, value: string | null, timestamp = START_TIME) {
  return { timestamp, key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }
}

function producerOn(link: RawLink, id: string): TxnProducer {
  const producer = new TxnProducer(link, id)
  producer.findCoordinator()
  expect(producer.init(600_000)).toBe('NONE')
  return producer
}

test('preserves bytes and offsets of compressed, compacted, transactional and trimmed logs', async () => {
  const { bench, source, there } = await MirrorHarness.withSource()
  createTopic(there, 'mixed')
  append(there, 'mixed', ['gone'])
  append(there, 'mixed', ['gone too', 'first'])
  for (const codec of [0, 1, 2, 3, 4]) {
    const record = { ...keyed('k', `codec ${codec}`), headers: [{ key: 'h', value: null }] }
    const fields = { codec, producerId: 7, producerEpoch: 0, baseSequence: codec }
    expect(send(there, 'mixed', buildBatch([record], fields, codecs)).errorCode).toBe(0)
  }
  const producer = producerOn(there, 'p')
  producer.run('mixed', ['aborted'], false)
  producer.run('mixed', ['committed'], true)
  deleteBefore(there, 'mixed', 2)
  createTopic(there, 'table', { configs: { 'cleanup.policy': 'compact' } })
  for (const keys of ['a', 'bc', 'd', 'ad', 'c']) {
    send(there, 'table', buildBatch(keys.split('').map((key) => keyed(key, keys))))
  }
  await source.broker().logs.roll('table')
  await bench.settled(source.broker().logs.compact('table'))
  expect(recordsIn(fetchAt(there, 'table', 0).records).map(({ offset }) => offset)).toEqual([
    1, 4, 5, 6,
  ])
  createTopic(there, 'emptied')
  append(there, 'emptied', ['a', 'b'])
  deleteBefore(there, 'emptied', 2)

  const run = await bench.once()
  expect(run.outcome).toBe(0)
  expect(run.printed()).toMatch(/Copied: 3 topics, 13 records, [\d.]+ K?B, 0 groups\n/)
  await bench.served((here) => {
    for (const topic of ['mixed', 'table', 'emptied']) {
      expect(logOf(here, topic)).toEqual(logOf(there, topic))
    }
    const draft = { ...fetchDraft('mixed', { offset: 8 }), isolationLevel: 1 }
    expect(committedValues(fetched(here.sendRequest(Fetch, 12, draft)))).toEqual(['committed'])
  })
  const again = await bench.once()
  expect(again.printed()).toContain('Copied: 3 topics, 0 records')
  expect(again.printed()).not.toContain('WARN')
})

test('does not confuse a local producer with a source producer that has the same id', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  const produceFirst = (link: RawLink, value: string) => {
    const draft = { transactionalId: null, transactionTimeoutMs: 0 }
    const { producerId } = link.sendRequest(InitProducerId, 4, draft)
    return send(link, 't', batchOf([value], { producerId, producerEpoch: 0, baseSequence: 0 }))
  }
  createTopic(there, 't')
  produceFirst(there, 'theirs')
  await bench.once()
  await bench.served((here) => {
    produceFirst(here, 'mine')
    expect(readAll(here, 't')).toEqual(['theirs', 'mine'])
  })
})

test.each(['Ctrl-C', 'kill -9'])('resumes after %s, even inside a transaction', async (end) => {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  append(there, 't', ['before'])
  const producer = producerOn(there, 'p')
  producer.add('t')
  producer.produce('t', ['open'])
  append(there, 't', ['behind'])
  const first = await bench.follow()
  expect(readCommitted(bench.link(), 't')).toEqual(['before'])
  if (end === 'kill -9') await bench.kill(first)
  else {
    expect(await first.stop()).toBe(0)
    expect(first.printed()).toContain(
      'Aborted the transactions that were still open in the mirrored topics transactions=1',
    )
    expect(await bench.served((here) => readCommitted(here, 't'))).toEqual(['before', 'behind'])
  }
  producer.end(true)
  const second = await bench.follow()
  append(there, 't', ['later'])
  await bench.pass(10)
  expect(readCommitted(bench.link(), 't')).toEqual(['before', 'open', 'behind', 'later'])
  expect(logOf(bench.link(), 't')).toEqual(logOf(there, 't'))
  await second.stop()
  expect(second.printed()).not.toContain('WARN')
  expect(second.printed()).toContain('Stopped: 1 topic, 3 records')
})

test('local clients can write to their own topics, but no record or marker to a mirrored one', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  append(there, 't', ['one'])
  const run = await bench.follow()
  const here = bench.link()
  expect(send(here, 't', batchOf(['mine']))).toMatchObject({
    errorCode: errors.POLICY_VIOLATION,
    errorMessage: 'Cannot write to t while it is mirrored from another cluster.',
  })
  const producer = producerOn(here, 'local')
  producer.add('t')
  expect(producer.produce('t', ['mine'])).toBe('POLICY_VIOLATION')
  expect(producer.end(false)).toBe('NONE')
  createTopic(here, 'own')
  producer.run('own', ['mine'], true)
  append(there, 't', ['two'])
  await bench.pass(2000)
  expect(logOf(here, 't')).toEqual(logOf(there, 't'))
  expect(readCommitted(here, 'own')).toEqual(['mine'])
  await run.stop()
})

test('an administrator cannot end a source transaction in a mirrored topic', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  const producer = producerOn(there, 'remote')
  producer.add('t')
  producer.produce('t', ['open'])
  const run = await bench.follow()
  const { producerId, epoch: producerEpoch } = producer
  const topics = [{ name: 't', partitionIndexes: [0] }]
  const marker = {
    producerId,
    producerEpoch,
    transactionResult: false,
    coordinatorEpoch: 0,
    topics,
  }
  const response = bench.link().sendRequest(WriteTxnMarkers, 1, { markers: [marker] })
  expect(response.markers[0]!.topics[0]!.partitions[0]!.errorCode).toBe(errors.POLICY_VIOLATION)
  await run.stop()
})

test.each(
  sampleOf(
    [
      ['fewer records', 3, 0],
      ['one record fewer', 19, 0],
      ['as many records as before', 13, 7],
      ['more records than before', 13, 20],
      ['only new records', 0, 30],
    ],
    2,
  ),
)('recovers when the source has lost records and now has %s', async (_, kept, added) => {
  const { bench, source, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  for (let n = 0; n < 20; n++) append(there, 't', [`old ${n}`])
  await bench.once()
  source.parts!.partitions.get('t', 0)!.truncate(kept, 'end')
  for (let n = 0; n < added; n++) append(there, 't', [`new ${n}`])
  const run = await bench.once()
  expect(
    run.printed().match(/mirror of t-0 because the source cluster has lost records/g),
  ).toHaveLength(1)
  expect(await bench.served((here) => logOf(here, 't'))).toEqual(logOf(there, 't'))
})

test('the log start offset follows the source, even past the end of the copy', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  for (const value of 'abc') append(there, 't', [value])
  const run = await bench.follow()
  deleteBefore(there, 't', 2)
  await bench.pass(1000)
  expect(logOf(bench.link(), 't')).toEqual(logOf(there, 't'))
  await run.stop()
  for (const value of 'def') append(there, 't', [value])
  deleteBefore(there, 't', 5)
  expect((await bench.once()).printed()).not.toContain('WARN')
  expect(await bench.served((here) => logOf(here, 't'))).toEqual(logOf(there, 't'))
})

test('does not treat compaction at the source between two runs as data loss', async () => {
  const { bench, source, there } = await MirrorHarness.withSource()
  for (const [topic, keys] of [
    ['thinned', 'ab'],
    ['removed', 'a'],
  ] as const) {
    createTopic(there, topic, { configs: { 'cleanup.policy': 'compact' } })
    send(there, topic, buildBatch(keys.split('').map((key) => keyed(key, 'old'))))
  }
  await bench.once()
  for (const topic of ['thinned', 'removed']) {
    send(there, topic, buildBatch([keyed('a', 'new')]))
    await source.broker().logs.roll(topic)
    await bench.settled(source.broker().logs.compact(topic))
  }
  const run = await bench.once()
  expect(run.printed()).not.toContain('WARN')
  expect(run.printed()).toContain('Copied: 2 topics, 2 records')
})

describe('tombstones that the source has removed', () => {
  const HOUR = 3_600_000

  async function compactedSource(deleteRetentionMs: number) {
    const setup = await MirrorHarness.withSource()
    const { bench, source, there } = setup
    const configs = { 'cleanup.policy': 'compact', 'delete.retention.ms': `${deleteRetentionMs}` }
    createTopic(there, 'table', { configs })
    const write = (...records: [string, string | null][]) =>
      send(there, 'table', buildBatch(records.map(([key, value]) => keyed(key, value))))
    const compact = async () => {
      await source.broker().logs.roll('table')
      await bench.settled(source.broker().logs.compact('table'))
    }
    /** The first cleaner pass sets the delete horizon, and the second removes the tombstones. */
    const cleanTombstones = async () => {
      await compact()
      await bench.pass(deleteRetentionMs + 1)
      write(['later', 'x'])
      await compact()
    }
    const expectSameLog = async () =>
      expect(await bench.served((link) => logOf(link, 'table'))).toEqual(logOf(there, 'table'))
    write(['deleted', 'old'])
    write(['kept', 'old'])
    return { ...setup, write, compact, cleanTombstones, expectSameLog }
  }

  test.each<[string, [string, string | null][]]>([
    ['alone in its batch', [['deleted', null]]],
    [
      'batched with another record',
      [
        ['deleted', null],
        ['other', 'x'],
      ],
    ],
  ])(
    'the partition is copied again if they were removed between two runs: %s',
    async (_how, batch) => {
      const { bench, write, cleanTombstones, expectSameLog } = await compactedSource(1000)
      await bench.once()
      write(...batch)
      write(['new', 'x'])
      await cleanTombstones()
      const run = await bench.once()
      await expectSameLog()
      expect(run.outcome).toBe(0)
      expect(run.printed()).toMatch(/WARN.*table-0 will be copied again, .*delete.retention.ms/)
      await bench.pass(2000)
      expect((await bench.once()).printed()).not.toContain('WARN')
    },
  )

  test.each([true, false])(
    'a raised delete.retention.ms causes a new copy only after a long pause: %s',
    async (isLong) => {
      const { bench, there, write, compact, cleanTombstones, expectSameLog } =
        await compactedSource(isLong ? 1000 : HOUR)
      await bench.once()
      write(['deleted', null], ['new', 'x'], ['new', 'y'])
      await (isLong ? cleanTombstones() : compact())
      const configs = [{ name: 'delete.retention.ms', value: `${24 * HOUR}`, configOperation: 0 }]
      const resources = [{ resourceType: 2, resourceName: 'table', configs }]
      there.sendRequest(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
      const run = await bench.once()
      expect([run.outcome, run.printed().includes('copied again')]).toEqual([0, isLong])
      if (isLong) await expectSameLog()
    },
  )

  fullTest(
    'the partition is copied again if they were removed while fetches were failing',
    async () => {
      const { bench, hooks, write, cleanTombstones, expectSameLog } = await compactedSource(1000)
      const run = await bench.follow()
      hooks.intervene = ({ api }) => (api.name === 'Fetch' ? { reject: 'disconnect' } : null)
      await bench.pass(1000)
      write(['deleted', null])
      await cleanTombstones()
      hooks.intervene = undefined
      await bench.pass(5000)
      await run.stop()
      await expectSameLog()
      expect(run.printed().match(/copied again/g)).toHaveLength(1)
    },
  )

  test('any gap causes a new copy if the directory does not record when it was up to date', async () => {
    const { bench, write, compact, expectSameLog } = await compactedSource(HOUR)
    await bench.once()
    const path = '/copy/samsa.mirror.json'
    const stored = JSON.parse(readFile(bench.files, path).toString())
    delete stored.topics[0][1].currentAt
    writeFile(bench.files, path, Buffer.from(JSON.stringify(stored)))
    write(['kept', 'newer'])
    write(['kept', 'newest'])
    await compact()
    expect((await bench.once()).printed()).toContain('copied again')
    await expectSameLog()
  })

  test('nothing is copied again within delete.retention.ms, or if there is no gap', async () => {
    const { bench, write, compact } = await compactedSource(10_000)
    await bench.once()
    await bench.pass(20_000)
    write(['new', 'x'])
    expect((await bench.once()).printed()).not.toContain('WARN')
    write(['kept', 'newer'])
    write(['kept', 'newest'])
    await compact()
    const run = await bench.once()
    expect(run.printed()).not.toContain('WARN')
    expect(run.printed()).toContain('Copied: 1 topic, 1 record')
  })

  test('the first copy of a topic that is no longer compacted causes no warning', async () => {
    const { bench, there, write, compact } = await compactedSource(HOUR)
    for (const key of ['a', 'b', 'c', 'd']) {
      write([key, 'replaced'])
      write([key, 'x'.repeat(600_000)])
    }
    await compact()
    const configs = [{ name: 'cleanup.policy', value: 'delete', configOperation: 0 }]
    const resources = [{ resourceType: 2, resourceName: 'table', configs }]
    there.sendRequest(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
    const run = await bench.once()
    expect(run.outcome).toBe(0)
    expect(run.printed()).not.toContain('WARN')
  })

  fullTest('a copy from the log start only warns about them, so that it can finish', async () => {
    const { bench, hooks, write, compact } = await compactedSource(0)
    for (const key of ['a', 'b', 'c', 'd']) {
      write([key, 'replaced'])
      write([key, 'x'.repeat(600_000)])
    }
    await compact()
    hooks.intervene = ({ api }) => (api.name === 'Fetch' ? { delayMs: 10 } : null)
    const run = await bench.once()
    expect(run.outcome).toBe(0)
    expect(run.printed().match(/WARN.*table-0 may keep records that were deleted/g)).toHaveLength(1)
  })
})

test('--max-age drops older records at startup and later, except in compacted topics', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  createTopic(there, 'table', { configs: { 'cleanup.policy': 'compact' } })
  for (const seconds of [300, 100, 10]) {
    const record = keyed(`${seconds}`, `${seconds} s`, bench.clock.now() - seconds * 1000)
    for (const topic of ['t', 'table']) send(there, topic, buildBatch([record]))
  }
  const run = await bench.follow('--max-age', '2m', '--refresh', '1m')
  const here = bench.link()
  expect(offsetAt(here, 't', -2)).toBe(1)
  await bench.pass(62_000)
  expect([offsetAt(here, 't', -2), offsetAt(here, 'table', -2)]).toEqual([2, 0])
  await run.stop()
  expect(run.printed()).toContain('Stopped: 2 topics, 5 records')
})

test('--max-size fetches and keeps the newest records that fit', async () => {
  const { bench, there } = await MirrorHarness.withSource()
  createTopic(there, 't')
  const hundred = Array.from({ length: 100 }, () => 'ten bytes.')
  for (let n = 0; n < 50; n++) append(there, 't', hundred)
  const fitting = Math.floor((10 * 1024) / batchOf(hundred).length) * 100
  const run = await bench.follow('--max-size', '10KB')
  expect(run.printed()).toContain(`Caught up: 1 topic, ${fitting + 100} records`)
  expect(offsetAt(bench.link(), 't', -2)).toBe(5000 - fitting)
  for (let n = 0; n < 3; n++) append(there, 't', hundred)
  await bench.pass(10)
  expect(offsetAt(bench.link(), 't', -2)).toBe(5300 - fitting)
  await run.stop()
})

fullTest('copies batches that exceed the fetch size limits, in every partition', async () => {
  const { bench, there } = await MirrorHarness.withSource(['message.max.bytes=2000000'])
  createTopic(there, 't', { partitions: 2 })
  for (const partition of [0, 1]) append(there, 't', ['x'.repeat(1_100_000)], partition)
  expect((await bench.once()).printed()).toContain('Copied: 1 topic, 2 records')
  expect((await bench.once()).printed()).toContain('Copied: 1 topic, 0 records')
})

/** Replaces the records in each response to the mirror. */
function withRecords(next: () => Buffer) {
  return (response: unknown) => {
    const { responses } = response as ResponseOf<typeof Fetch>
    const changed = responses.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) => ({ ...one, records: next() })),
    }))
    return { ...(response as object), responses: changed }
  }
}

test('messages from before Kafka 0.11 keep their offsets, and a corrupt batch is not stored', async () => {
  const { bench, there, hooks } = await MirrorHarness.withSource()
  createTopic(there, 't')
  append(there, 't', ['a', 'b', 'c'])
  const damaged = batchOf(['a', 'b', 'c'])
  damaged[70]! ^= 1
  const old = ['a', 'b', 'c'].map((value, offset) => ({ ...keyed('k', value), offset }))
  const responses = [
    damaged,
    Buffer.concat([
      buildMessageSet(old.slice(0, 1), { magic: 0 }),
      buildMessageSet(old.slice(1), { magic: 1, codec: 1 }, codecs),
    ]),
  ]
  hooks.intervene = ({ api }) =>
    api.name === 'Fetch' ? { response: withRecords(() => responses.shift()!) } : null
  expect((await bench.once()).outcome).toBe(0)
  const records = await bench.served((here) => recordsIn(fetchAt(here, 't', 1).records))
  expect(records.map(({ offset, value, timestamp }) => [offset, String(value), timestamp])).toEqual(
    [
      [1, 'b', START_TIME],
      [2, 'c', START_TIME],
    ],
  )
})

test('follows partitions to their new leaders when a source broker is killed', async () => {
  const cluster = await ClusterHarness.start()
  await cluster.createTopic('t', [1, 2, 3], [2, 3, 1])
  const bench = new MirrorHarness(cluster.clock, () => cluster.wires.shared)
  const write = async (node: number, partition: number, value: string) => {
    const draft = produceDraft('t', batchOf([value]), { partition, acks: -1, timeoutMs: 20_000 })
    const sent = cluster.link(node).send(Produce, 9, draft)
    await bench.until(() => sent.response !== undefined)
    return produced(sent.response).errorCode
  }
  await bench.pass(500)
  expect([await write(1, 0, 'a'), await write(2, 1, 'b')]).toEqual([0, 0])
  const run = await bench.follow('--from', `localhost:${clientPort(1)}`, '--refresh', '1h')
  cluster.killNow(1)
  while ((await write(2, 0, 'c')) !== errors.NONE) await bench.pass(500)
  await bench.pass(3000)
  expect([readAll(bench.link(), 't', 0), readAll(bench.link(), 't', 1)]).toEqual([
    ['a', 'c'],
    ['b'],
  ])
  expect(await run.stop()).toBe(0)
  expect(run.printed()).not.toContain('lost records')
})
