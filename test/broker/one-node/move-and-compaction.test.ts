// A compacted partition that moves to another log directory. The copy has the old records, so it
// must also get the tombstones and abort markers that the cleaner would remove in the meantime.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errorName } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { txnMarkerBatch } from '../../../storage/producers/txn-marker.ts'
import { batchesIn, codecs, recordsIn } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopic, fetchDraft, fetched, produced, produceDraft } from '../../support/requests.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

const FILLER = '.'.repeat(100_000)
const THROTTLE = 'replica.alter.log.dirs.io.max.bytes.per.second'
const ABORTED = { producerId: 7, producerEpoch: 0, baseSequence: 0, transactional: true }

async function start(policy = 'compact') {
  const bench = await BrokerHarness.start({
    set: ['log.dirs=/data,/b', 'log.cleaner.backoff.ms=100'],
  })
  const configs = {
    'cleanup.policy': policy,
    'delete.retention.ms': '500',
    'min.cleanable.dirty.ratio': '0',
    'segment.ms': '200',
  }
  createTopic(bench.link(), 't', { configs })
  return bench
}

function batch(bench, key, value, fields = {}) {
  const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }
  return buildBatch([{ ...record, timestamp: bench.clock.now() }], fields, codecs)
}

function write(bench, key, value) {
  const response = bench.link().sendRequest(Produce, 9, produceDraft('t', batch(bench, key, value)))
  expect(produced(response).errorCode).toBe(0)
}

/** Appends without a transaction coordinator. */
function appendDirectly(bench, bytes) {
  const partition = bench.parts.partitions.get('t', 0)
  expect(partition.append({ bytes, version: 13, origin: 'coordinator' }).errorCode).toBe(0)
  write(bench, 'tick', 'x')
}

function move(bench, path) {
  const configs = [{ name: THROTTLE, value: '100000', configOperation: 0 }]
  const resources = [{ resourceType: 4, resourceName: '1', configs }]
  bench.link().sendRequest(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
  const dirs = [{ path, topics: [{ name: 't', partitions: [0] }] }]
  bench.link().sendRequest(AlterReplicaLogDirs, 2, { dirs })
}

/** The move takes twelve seconds. After one second the first records are copied. */
function startSlowMove(bench) {
  for (let i = 0; i < 12; i++) write(bench, `filler-${i}`, FILLER)
  move(bench, '/b')
  bench.advance(1000)
}

/** Keeps rolling segments, so that the cleaner always has work. */
function keepWriting(bench, seconds) {
  for (let i = 0; i < seconds * 2; i++) {
    write(bench, 'tick', 'x')
    bench.advance(500)
  }
}

/** The values that the log holds for a key, with null for a tombstone. */
function valuesOf(bench, key) {
  const values: (string | null)[] = []
  for (let offset = 0; ;) {
    const { records } = fetched(bench.link().sendRequest(Fetch, 12, fetchDraft('t', { offset })))
    const batches = batchesIn(records)
    if (batches.length === 0) return values
    for (const record of recordsIn(records)) {
      if (String(record.key) === key) values.push(record.value === null ? null : `${record.value}`)
    }
    offset = batches.at(-1)!.nextOffset
  }
}

const directoryOf = (bench) => bench.parts.partitions.get('t', 0).log.directory

fullTest('a key that is deleted during the move stays deleted', async () => {
  const bench = await start()
  write(bench, 'deleted', 'old')
  startSlowMove(bench)
  write(bench, 'deleted', null)
  keepWriting(bench, 20)
  expect([directoryOf(bench), valuesOf(bench, 'deleted')]).toEqual(['/b/t-0', []])
})

fullTest('a transaction that is aborted during the move stays aborted', async () => {
  const bench = await start()
  appendDirectly(bench, batch(bench, 'aborted', 'secret', ABORTED))
  startSlowMove(bench)
  const marker = { ...ABORTED, coordinatorEpoch: 0, isCommit: false }
  appendDirectly(bench, txnMarkerBatch(marker, bench.clock.now()))
  // Without its marker the transaction would become part of the producer's next one.
  const next = { ...ABORTED, baseSequence: 1 }
  appendDirectly(bench, batch(bench, 'committed', 'yes', next))
  appendDirectly(bench, txnMarkerBatch({ ...marker, isCommit: true }, bench.clock.now()))
  keepWriting(bench, 20)
  expect(directoryOf(bench)).toBe('/b/t-0')
  expect([valuesOf(bench, 'aborted'), valuesOf(bench, 'committed')]).toEqual([[], ['yes']])
})

test('compaction resumes when the move is cancelled', async () => {
  const bench = await start()
  write(bench, 'key', 'old')
  startSlowMove(bench)
  write(bench, 'key', 'new')
  keepWriting(bench, 2)
  expect(valuesOf(bench, 'key')).toEqual(['old', 'new'])
  move(bench, '/data')
  keepWriting(bench, 2)
  expect([directoryOf(bench), valuesOf(bench, 'key')]).toEqual(['/data/t-0', ['new']])
})

test.each(sampleAt([1], [1, 8]))(
  'DeleteRecords up to offset %i during the move still applies afterwards',
  async (offset) => {
    const bench = await start('delete')
    startSlowMove(bench)
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
    const deleted = bench.link().sendRequest(DeleteRecords, 2, { topics, timeoutMs: 0 })
    expect(deleted.topics[0]!.partitions).toMatchObject([{ errorCode: 0, lowWatermark: offset }])
    for (let second = 0; second < 15; second++) bench.advance(1000)
    bench.crash()
    await bench.start()
    const fetch = (from) =>
      fetched(bench.link().sendRequest(Fetch, 12, fetchDraft('t', { offset: from })))
    expect([directoryOf(bench), errorName(fetch(offset - 1).errorCode)]).toEqual([
      '/b/t-0',
      'OFFSET_OUT_OF_RANGE',
    ])
    for (let at = offset; at < 12; at++) {
      expect(String(recordsIn(fetch(at).records)[0]!.key)).toBe(`filler-${at}`)
    }
  },
)
