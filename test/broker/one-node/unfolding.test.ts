// Tests compressed batches that are large when decompressed. They are validated in time slices, so
// that other clients are still served.
import { beforeEach, expect, test, vi } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { errors } from '../../../protocol/errors.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { StreamingDecoder } from '../../../protocol/records/compression/codecs.ts'
import { batchWith } from '../../../protocol/records/rewrite.ts'
import { ReplicaManager } from '../../../src/broker/partition/replica-manager.ts'
import { batchesIn, batchOf, codecs, START_TIME } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'
import {
  createTopic,
  deleteTopic,
  fetchDraft,
  fetched,
  newTopic,
  offsetAt,
  produced,
  produceDraft,
} from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

const MB = 1024 * 1024
const COMPRESSING = [1, 2, 3, 4]
const CAP = 24 * MB

let bench: BrokerHarness
let link: RawLink

beforeEach(async () => {
  const set = [`samsa.decompressed.max.bytes=${CAP}`, 'message.max.bytes=4000000']
  bench = await BrokerHarness.start({ set })
  link = bench.link()
  createTopic(link, 'large')
  createTopic(link, 'small')
  // Each clock read advances time by half a millisecond, so that time slices expire.
  const { clock } = bench
  const monotonic = clock.monotonic.bind(clock)
  let looked = 0
  vi.spyOn(clock, 'monotonic').mockImplementation(() => monotonic() + (looked += 0.5))
})

/** Builds a batch of `count` records of 1 MB each. */
function large(count: number, fields: Parameters<typeof batchOf>[1]) {
  return batchOf(Array(count).fill('text '.repeat(MB / 5)), fields)
}

function send(records: Uint8Array, topic = 'large') {
  return produced(link.sendRequest(Produce, 9, produceDraft(topic, records, { acks: -1 })))
}

test.each(sampleAt([2], COMPRESSING))(
  'serves other clients while a large batch is validated (codec %i)',
  (codec) => {
    const records = large(20, { codec })
    const other = bench.link()
    const sent = link.send(Produce, 9, produceDraft('large', records, { acks: -1 }))
    const behind = link.send(Produce, 9, produceDraft('large', batchOf(['b']), { acks: -1 }))
    let served = 0
    while (sent.response === undefined) {
      const small = other.send(Produce, 9, produceDraft('small', batchOf(['a']), { acks: -1 }))
      for (let turns = 0; small.response === undefined; turns++) {
        expect(turns).toBeLessThan(4)
        bench.clock.runTick()
      }
      served++
    }
    // A slice ends after eight clock reads, and each step handles at most 128 KB.
    expect(served).toBeGreaterThan(5)
    expect(produced(sent.response)).toMatchObject({ errorCode: errors.NONE, baseOffset: 0 })
    while (behind.response === undefined) bench.clock.runTick()
    expect(produced(behind.response).baseOffset).toBe(20)
    const [batch] = batchesIn(fetched(link.sendRequest(Fetch, 12, fetchDraft('large'))).records)
    expect(batch!.recordCount).toBe(20)
    expect(
      Buffer.compare(batch!.buffer.subarray(batch!.start + 61, batch!.end), records.subarray(61)),
    ).toBe(0)
  },
)

fullTest.each(COMPRESSING)(
  'rejects a batch that exceeds the decompressed size limit (codec %i)',
  (codec) => {
    const { errorCode, errorMessage } = send(large(25, { codec }))
    expect(errorCode).toBe(errors.MESSAGE_TOO_LARGE)
    expect(errorMessage).toContain(`samsa.decompressed.max.bytes (${CAP})`)
    expect(send(large(2, { codec }))).toMatchObject({ errorCode: errors.NONE, baseOffset: 0 })
  },
)

fullTest("validates a large batch against the topic's settings", () => {
  createTopic(link, 'compacted', { configs: { 'cleanup.policy': 'compact' } })
  createTopic(link, 'plain', { configs: { 'compression.type': 'uncompressed' } })
  createTopic(link, 'packed', { configs: { 'compression.type': 'gzip' } })
  const records = large(12, { codec: 3 })
  const keyless = send(records, 'compacted')
  expect(keyless.errorCode).toBe(errors.INVALID_RECORD)
  expect(keyless.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual(
    Array.from({ length: 12 }, (_, i) => i),
  )
  expect(send(records, 'plain').errorCode).toBe(errors.MESSAGE_TOO_LARGE)
  expect(send(records, 'packed')).toMatchObject({ errorCode: errors.NONE, baseOffset: 0 })
  const damaged = Buffer.from(records)
  damaged[records.length - 1]! ^= 1
  expect(send(damaged).errorCode).toBe(errors.CORRUPT_MESSAGE)
})

fullTest('accepts a large transactional batch after validating it', () => {
  const producer = new TxnProducer(link, 'payments')
  producer.findCoordinator()
  producer.init(60_000)
  producer.add('large')
  const { producerId, epoch: producerEpoch } = producer
  const records = large(12, {
    codec: 1,
    producerId,
    producerEpoch,
    baseSequence: 0,
    transactional: true,
  })
  const draft = { ...produceDraft('large', records, { acks: -1 }), transactionalId: 'payments' }
  expect(produced(link.sendRequest(Produce, 9, draft))).toMatchObject({ errorCode: errors.NONE })
  expect(producer.end(true)).toBe('NONE')
})

fullTest('paused requests hold one decoder in total, and every decoder is closed', () => {
  using next = vi.spyOn(StreamingDecoder.prototype, 'next')
  using close = vi.spyOn(StreamingDecoder.prototype, 'close')
  const open = () => new Set(next.mock.contexts).size - new Set(close.mock.contexts).size
  const links = [link, bench.link(), bench.link()]
  const sent = [8, 25, 8].map((count, i) =>
    links[i]!.send(Produce, 9, produceDraft('large', large(count, { codec: 3 }))),
  )
  let most = 0
  while (bench.clock.runTick()) most = Math.max(most, open())
  expect([most, open()]).toEqual([1, 0])
  expect(sent.map(({ response }) => produced(response).baseOffset)).toEqual([0, -1, 8])
})

test('batches that exceed the budget only together pause, and keep their order', () => {
  const draft = produceDraft('large', large(3, { codec: 3 }))
  const otherLink = bench.link()
  const topicData = Array(30).fill(draft.topicData[0])
  const sent = link.send(Produce, 9, { ...draft, topicData })
  const later = link.send(Produce, 9, draft)
  const other = otherLink.send(Produce, 9, draft)
  bench.settle()
  expect(produced(other.response).baseOffset).toBe(0)
  expect(sent.response!.responses.map((topic) => topic.partitionResponses[0]!.baseOffset)).toEqual(
    topicData.map((_, i) => 3 + 3 * i),
  )
  expect(produced(later.response).baseOffset).toBe(93)
})

fullTest('rejects a batch whose topic is deleted during its validation', () => {
  const admin = bench.link()
  const sent = link.send(Produce, 9, produceDraft('large', large(20, { codec: 3 })))
  bench.clock.runTick()
  deleteTopic(admin, 'large')
  bench.settle()
  expect(produced(sent.response).errorCode).toBe(errors.UNKNOWN_TOPIC_OR_PARTITION)
})

/** Builds a snappy batch of one record, with more xerial blocks after the record's block. */
function withBlocks(hex: string) {
  const batch = new BatchView(batchOf(['a'], { codec: 2 }))
  const { attributes, baseTimestamp, maxTimestamp } = batch
  const records = Buffer.concat([batch.buffer.subarray(61), Buffer.from(hex, 'hex')])
  const header = { attributes, baseTimestamp, maxTimestamp, count: 1, lastOffsetDelta: 0 }
  return batchWith(batch, records, header)
}

function repeated(records: Uint8Array, count: number, acks = 1) {
  const draft = produceDraft('large', records, { acks })
  return { ...draft, topicData: Array(count).fill(draft.topicData[0]) }
}

fullTest(
  'rejects thousands of oversized batches in one request, and accepts a later large batch',
  () => {
    const sent = link.send(Produce, 9, repeated(withBlocks('00000005ffffffff07'), 6000))
    while (bench.clock.runTick());
    expect(produced(sent.response).errorCode).toBe(errors.MESSAGE_TOO_LARGE)
    expect(send(large(5, { codec: 3 })).baseOffset).toBe(0)
  },
)

test.each([
  [1, 5000],
  [10, 500],
])('pauses for %i batches of %i empty blocks', (batches, blocks) => {
  using next = vi.spyOn(StreamingDecoder.prototype, 'next')
  const sent = link.send(Produce, 9, repeated(withBlocks('0000000100'.repeat(blocks)), batches))
  do {
    expect(next.mock.calls.length).toBeLessThan(4500)
    next.mockClear()
  } while (bench.clock.runTick())
  expect(produced(sent.response).baseOffset).toBe(0)
})

fullTest.each(['large', 'new'])(
  'does not append a large batch to a topic that is created during the pause (%s)',
  (name) => {
    const admin = bench.link()
    const draft = produceDraft(name, large(5, { codec: 3 }))
    const slow = produceDraft('small', large(20, { codec: 3 })).topicData
    const sent = link.send(Produce, 9, { ...draft, topicData: [...draft.topicData, ...slow] })
    bench.clock.runTick()
    admin.send(DeleteTopics, 5, { topicNames: [name], timeoutMs: 1000 })
    const topics = [newTopic(name, 1, { 'cleanup.policy': 'compact' })]
    admin.sendRequest(CreateTopics, 5, { topics, timeoutMs: 1000, validateOnly: false })
    expect(produced(sent.response).errorCode).toBe(errors.NOT_LEADER_OR_FOLLOWER)
    expect(offsetAt(admin, name, -1).offset).toBe(0)
  },
)

test('keeps the order of requests with acks=0 if their client disconnects during a pause', () => {
  const { clock } = bench
  link.send(Produce, 9, repeated(large(20, { codec: 3 }), 1, 0))
  link.send(Produce, 9, repeated(batchOf(['b']), 1, 0))
  // Closing a link would otherwise run the whole validation before any time has passed.
  vi.spyOn(clock, 'settle').mockImplementationOnce(() => undefined)
  link.close()
  for (let ticks = 0; ticks < 5; ticks++) clock.runTick()
  for (const end = clock.now() + 1000; clock.now() < end;) clock.fireNext()
  bench.settle()
  const { records } = fetched(bench.link().sendRequest(Fetch, 12, fetchDraft('large')))
  expect(batchesIn(records).map(({ recordCount }) => recordCount)).toEqual([20, 1])
})

/** Leaves `room` bytes for paused requests. Returns a function that reads how many they hold. */
function fillPausedBytes(room = 1): () => number {
  using get = vi.spyOn(ReplicaManager.prototype, 'get')
  send(batchOf(['a']), 'small')
  const partitions = get.mock.contexts[0] as ReplicaManager
  const filled = (partitions.pausedProduceBytes += 1024 * MB - room)
  return () => partitions.pausedProduceBytes - filled
}

fullTest.each([0, 1])(
  'a disconnected request with acks=%i counts toward the memory limit',
  (acks) => {
    const held = fillPausedBytes()
    const gone = bench.link()
    const records = large(20, { codec: 3 })
    gone.send(Produce, 9, repeated(records, 1, acks))
    bench.clock.runTick()
    vi.spyOn(bench.clock, 'settle').mockImplementationOnce(() => undefined)
    gone.close()
    const sent = [records, batchOf(['a'])].map((each) => link.send(Produce, 9, repeated(each, 1)))
    bench.settle()
    expect(produced(sent[0]!.response).errorCode).toBe(errors.REQUEST_TIMED_OUT)
    expect(produced(sent[1]!.response).baseOffset).toBe(0)
    expect(send(records).baseOffset).toBe(21)
    expect(held()).toBe(0)
  },
)

test.each([100, MB])('does not re-encode %i bytes once the memory limit is reached', (size) => {
  createTopic(link, 'plain', { configs: { 'compression.type': 'uncompressed' } })
  const held = fillPausedBytes(MB)
  const draft = produceDraft('plain', batchOf(['a'.repeat(size)], { codec: 3 }))
  const topicData = [...produceDraft('plain', large(1, { codec: 3 })).topicData, ...draft.topicData]
  const { responses } = link.sendRequest(Produce, 9, { ...draft, topicData })
  const codes = responses.map((topic) => topic.partitionResponses[0]!.errorCode)
  expect(codes).toEqual([errors.NONE, errors.REQUEST_TIMED_OUT])
  expect(held()).toBe(0)
})

fullTest('stops a timestamp lookup when its client disconnects', () => {
  const value = Buffer.alloc(MB)
  const records = Array.from({ length: 20 }, (_, i) => ({
    timestamp: START_TIME + i,
    key: null,
    value,
  }))
  send(buildBatch(records, { codec: 3 }, codecs))
  using next = vi.spyOn(StreamingDecoder.prototype, 'next')
  const timestamp = START_TIME + 19
  expect(offsetAt(link, 'large', timestamp).offset).toBe(19)
  const steps = next.mock.calls.length
  next.mockClear()
  const topics = [{ name: 'large', partitions: [{ partitionIndex: 0, timestamp }] }]
  link.send(ListOffsets, 1, { replicaId: -1, topics })
  bench.clock.runTick()
  vi.spyOn(bench.clock, 'settle').mockImplementationOnce(() => undefined)
  link.close()
  for (let ticks = 0; ticks < 5; ticks++) bench.clock.runTick()
  for (const end = bench.clock.now() + 1000; bench.clock.now() < end;) bench.clock.fireNext()
  bench.settle()
  expect(next.mock.calls.length).toBeLessThan(steps)
})
