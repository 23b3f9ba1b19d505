import { beforeEach, expect, test, vi } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { produce } from '../../../src/broker/handlers/00-produce.ts'
import { Partition } from '../../../src/broker/partition/partition.ts'
import { ReplicaManager } from '../../../src/broker/partition/replica-manager.ts'
import { simpleBatch } from '../../e2e/kafka-responses/batch.ts'
import { batchesIn, batchOf, codecs, START_TIME } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { createTopic, fetchDraft, fetched, produced } from '../../support/requests.ts'
import { produceDraft, read, readAll } from '../../support/requests.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { versionsOf } from './group-harness.ts'
import { fullTest } from '../../support/full-test.ts'

let bench: BrokerHarness
let link: RawLink
let topicId: string

beforeEach(async () => {
  bench = await BrokerHarness.start()
  link = bench.link()
  topicId = createTopic(link, 'letters', { partitions: 2 })
})

function send(records: Uint8Array | null, version = 9, acks = 1) {
  return produced(link.sendRequest(Produce, version, produceDraft('letters', records, { acks })))
}

test.each(versionsOf(produce))('version %i stores a batch and returns its offset', (version) => {
  const partitionData = [{ index: 1, records: batchOf(['a', 'b']) }]
  const topicData = [version < 13 ? { name: 'letters', partitionData } : { topicId, partitionData }]
  const draft = { acks: 1, timeoutMs: 1000, topicData } as never
  const found = [0, 1].map(() => produced(link.sendRequest(Produce, version, draft)))
  expect(found.map(({ errorCode }) => errorCode)).toEqual([0, 0])
  expect(found.map(({ baseOffset }) => baseOffset)).toEqual([0, 2])
  expect(found[0]!.logStartOffset).toBe(version >= 5 ? 0 : -1)
  expect(read(link, 'letters', { partition: 1 })).toEqual(['a', 'b', 'a', 'b'])
})

test('requires exactly one batch per partition', () => {
  const two = Buffer.concat([batchOf(['a']), batchOf(['b'])])
  expect(send(two)).toMatchObject({ errorCode: errors.INVALID_RECORD, baseOffset: -1 })
  expect(send(Buffer.alloc(0)).errorCode).toBe(errors.INVALID_RECORD)
  expect(read(link, 'letters')).toEqual([])
})

test('rejects a corrupt batch and stores none of it', () => {
  expect(send(simpleBatch(2, { crcError: 1 })).errorCode).toBe(errors.CORRUPT_MESSAGE)
  expect(send(simpleBatch(2, { magic: 1 })).errorCode).toBe(errors.INVALID_RECORD)
  expect(read(link, 'letters')).toEqual([])
})

test('accepts zstd from version 7 on', () => {
  const batch = batchOf(['a'.repeat(100)], { codec: 4 })
  expect(send(batch, 6).errorCode).toBe(errors.UNSUPPORTED_COMPRESSION_TYPE)
  expect(send(batch, 7).errorCode).toBe(errors.NONE)
})

test('rejects control batches from clients', () => {
  expect(send(simpleBatch(1, { attributes: 0x20 })).errorCode).toBe(errors.INVALID_RECORD)
})

test('reports each record without a key on a compacted topic', () => {
  createTopic(link, 'keyed', { configs: { 'cleanup.policy': 'compact' } })
  const response = produced(
    link.sendRequest(Produce, 9, produceDraft('keyed', batchOf(['a', 'b', 'c']))),
  )
  expect(response.errorCode).toBe(errors.INVALID_RECORD)
  expect(response.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([0, 1, 2])
  expect(response.recordErrors.every((error) => error.batchIndexErrorMessage !== null)).toBe(true)
})

test('reports the record whose timestamp is out of range', () => {
  createTopic(link, 'timed', { configs: { 'message.timestamp.after.max.ms': '1000' } })
  const batch = simpleBatch(3, { baseTimestamp: START_TIME + 990 })
  const response = produced(link.sendRequest(Produce, 9, produceDraft('timed', batch)))
  expect(response.errorCode).toBe(errors.INVALID_TIMESTAMP)
  expect(response.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([2])
})

test("deduplicates retries of a producer's last five batches", () => {
  const batch = (sequence: number): Buffer =>
    simpleBatch(2, { producerId: 7, producerEpoch: 0, baseSequence: sequence })
  for (let i = 0; i < 6; i++) expect(send(batch(2 * i)).baseOffset).toBe(2 * i)
  for (let i = 1; i < 6; i++) {
    expect(send(batch(2 * i))).toMatchObject({ errorCode: errors.NONE, baseOffset: 2 * i })
  }
  // This batch is older than the five cached batches, so the broker cannot tell if it is a
  // duplicate.
  expect(send(batch(0)).errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
  expect(send(batch(14)).errorCode).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
  expect(read(link, 'letters')).toHaveLength(12)
})

test('fences an older producer epoch', () => {
  const batch = (epoch: number): Buffer =>
    simpleBatch(1, { producerId: 7, producerEpoch: epoch, baseSequence: 0 })
  expect(send(batch(1)).errorCode).toBe(errors.NONE)
  expect(send(batch(0)).errorCode).toBe(errors.INVALID_PRODUCER_EPOCH)
})

test("LogAppendTime uses the broker's time", () => {
  createTopic(link, 'stamped', { configs: { 'message.timestamp.type': 'LogAppendTime' } })
  bench.advance(5000)
  const response = produced(
    link.sendRequest(Produce, 9, produceDraft('stamped', batchOf(['a', 'b']))),
  )
  expect(response.logAppendTimeMs).toBe(START_TIME + 5000)
  const { records } = fetched(link.sendRequest(Fetch, 12, fetchDraft('stamped')))
  const [batch] = batchesIn(records)
  expect(batch!.maxTimestamp).toBe(START_TIME + 5000)
  expect(batch!.verifyCrc()).toBe(true)
})

test('acks=0 stores the batch and sends no response', () => {
  link.sendOnly(Produce, 9, produceDraft('letters', batchOf(['a']), { acks: 0 }))
  expect(read(link, 'letters')).toEqual(['a'])
  expect(link.state()).toBe('open')
})

test('closes the connection when an acks=0 request fails', () => {
  const other = bench.link()
  link.sendOnly(Produce, 9, produceDraft('nowhere', batchOf(['a']), { acks: 0 }))
  bench.settle()
  expect(link.state()).toBe('closed')
  expect(other.state()).toBe('open')
  expect(bench.lines.join('\n')).toContain('acks=0')
})

test('rejects an invalid acks value, but checks the batch format first', () => {
  expect(send(batchOf(['a']), 9, 2).errorCode).toBe(errors.INVALID_REQUIRED_ACKS)
  expect(send(Buffer.alloc(3), 9, 2).errorCode).toBe(errors.INVALID_RECORD)
  expect(read(link, 'letters')).toEqual([])
})

test('acks=all succeeds with a single replica regardless of min.insync.replicas', () => {
  createTopic(link, 'safe', { configs: { 'min.insync.replicas': '2' } })
  const call = (acks: number) =>
    produced(link.sendRequest(Produce, 9, produceDraft('safe', batchOf(['a']), { acks })))
  expect(call(-1).errorCode).toBe(errors.NONE)
  expect(call(1).errorCode).toBe(errors.NONE)
})

test.each([0, -1])('acks=all with a timeout of %i succeeds if there are no followers', (ms) => {
  const draft = produceDraft('letters', batchOf(['a']), { acks: -1, timeoutMs: ms })
  expect(produced(link.sendRequest(Produce, 9, draft))).toMatchObject({
    errorCode: 0,
    baseOffset: 0,
  })
})

test('a failing partition does not affect the others in the request', () => {
  const partitionData = [
    { index: 0, records: batchOf(['a']) },
    { index: 9, records: batchOf(['b']) },
    { index: 1, records: simpleBatch(1, { crcError: 1 }) },
  ]
  const draft = { acks: -1, timeoutMs: 1, topicData: [{ name: 'letters', partitionData }] }
  const response = link.sendRequest(Produce, 9, draft)
  const codes = response.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)
  expect(codes).toEqual([errors.NONE, errors.UNKNOWN_TOPIC_OR_PARTITION, errors.CORRUPT_MESSAGE])
  expect(read(link, 'letters')).toEqual(['a'])
})

/** Advances the clock by half a millisecond on each read, so that time slices expire. */
function tickAtEachLook(): void {
  const { clock } = bench
  const monotonic = clock.monotonic.bind(clock)
  let looked = 0
  vi.spyOn(clock, 'monotonic').mockImplementation(() => monotonic() + (looked += 0.5))
}

function wide(round: number, acks = -1) {
  const partitionData = Array.from({ length: 400 }, (_, index) => ({
    index,
    records: batchOf([`${index} in ${round}`]),
  }))
  return { acks, timeoutMs: 60_000, topicData: [{ name: 'wide', partitionData }] }
}

fullTest('appends hundreds of partitions in time slices, ahead of later requests', () => {
  createTopic(link, 'wide', { partitions: 400 })
  tickAtEachLook()
  using appended = vi.spyOn(Partition.prototype, 'append')
  const sent = [0, 1].map((round) => link.send(Produce, 9, wide(round)))
  link.sendOnly(Produce, 9, wide(2, 0))
  const small = link.send(Produce, 9, produceDraft('wide', batchOf(['last']), { acks: -1 }))
  let most = 0
  for (let from = 0, more = true; more; from = appended.mock.calls.length) {
    more = bench.clock.runTick()
    most = Math.max(most, appended.mock.calls.length - from)
  }
  // One tick can contain two slices: the end of one request and the start of the next.
  expect(most).toBeLessThan(40)
  expect(appended).toHaveBeenCalledTimes(1201)
  for (const [round, { response }] of sent.entries()) {
    const responses = response!.responses[0]!.partitionResponses
    expect(responses.map(({ index }) => index)).toEqual(Array.from({ length: 400 }, (_, i) => i))
    expect(new Set(responses.map(({ errorCode }) => errorCode))).toEqual(new Set([errors.NONE]))
    expect(new Set(responses.map(({ baseOffset }) => baseOffset))).toEqual(new Set([round]))
  }
  expect(produced(small.response).baseOffset).toBe(3)
  for (const partition of [1, 57, 399]) {
    const values = [0, 1, 2].map((round) => `${partition} in ${round}`)
    expect(readAll(link, 'wide', partition)).toEqual(values)
  }
})

test('returns a separate result for each of hundreds of partitions', () => {
  createTopic(link, 'wide', { partitions: 300 })
  tickAtEachLook()
  const response = link.sendRequest(Produce, 9, wide(0))
  const codes = response.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)
  expect(codes.slice(0, 300)).toEqual(Array(300).fill(errors.NONE))
  expect(codes.slice(300)).toEqual(Array(100).fill(errors.UNKNOWN_TOPIC_OR_PARTITION))
  const rejected = link.sendRequest(Produce, 9, {
    ...wide(0),
    topicData: [{ ...wide(0).topicData[0]!, name: 'nobody' }],
  })
  const unknown = rejected.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)
  expect(unknown).toEqual(Array(400).fill(errors.UNKNOWN_TOPIC_OR_PARTITION))
})

test('finishes a sliced append after the client disconnects', () => {
  createTopic(link, 'wide', { partitions: 400 })
  tickAtEachLook()
  link.send(Produce, 9, wide(0))
  bench.clock.runTick()
  bench.clock.runTick()
  link.close()
  bench.settle()
  const other = bench.link()
  expect(readAll(other, 'wide', 399)).toEqual(['399 in 0'])
  expect(bench.lines.filter((line) => line.startsWith('ERROR'))).toEqual([])
})

test.each([9, 10])(
  'version %i returns NOT_LEADER_OR_FOLLOWER for a partition led elsewhere',
  (version) => {
    using get = vi.spyOn(ReplicaManager.prototype, 'get').mockReturnValue(undefined)
    const { errorCode, currentLeader } = send(batchOf(['a']), version)
    expect(get).toHaveBeenCalledWith('letters', 0, expect.any(String))
    expect(errorCode).toBe(errors.NOT_LEADER_OR_FOLLOWER)
    // From version 10 on, the response names the current leader (KIP-951).
    expect(currentLeader.leaderId).toBe(version < 10 ? -1 : 1)
  },
)

test('returns UNKNOWN_TOPIC_ID for an unknown topic ID', () => {
  const partitionData = [{ index: 0, records: batchOf(['a']) }]
  const topicData = [{ topicId: 'b3JkZXJzLXRvcGljLWlkMQ', partitionData }]
  const response = link.sendRequest(Produce, 13, { acks: 1, timeoutMs: 1, topicData })
  expect(produced(response).errorCode).toBe(errors.UNKNOWN_TOPIC_ID)
})

test('rejects client writes to an internal topic', () => {
  createTopic(link, '__consumer_offsets')
  const draft = produceDraft('__consumer_offsets', batchOf(['a']))
  expect(produced(link.sendRequest(Produce, 9, draft)).errorCode).toBe(
    errors.INVALID_TOPIC_EXCEPTION,
  )
})

test('rejects a batch larger than max.message.bytes', () => {
  createTopic(link, 'small', { configs: { 'max.message.bytes': '200' } })
  const call = (size: number) =>
    produced(link.sendRequest(Produce, 9, produceDraft('small', batchOf(['x'.repeat(size)]))))
  expect(call(100).errorCode).toBe(errors.NONE)
  expect(call(200).errorCode).toBe(errors.MESSAGE_TOO_LARGE)
})

fullTest('accepts a small batch that decompresses to 70 MB', () => {
  const record = { timestamp: START_TIME, key: null, value: Buffer.alloc(70_000_000) }
  const batch = buildBatch([record], { codec: 1, level: 1 }, codecs)
  expect(batch.length).toBeLessThan(1_000_000)
  expect(produced(link.sendRequest(Produce, 9, produceDraft('letters', batch))).errorCode).toBe(
    errors.NONE,
  )
})
