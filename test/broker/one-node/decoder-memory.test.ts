// Tests that a decoder without memory fails one operation, and never a log.
import { beforeEach, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { recordsIn } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { denyDecoderMemory } from '../../support/decoder-memory.ts'
import {
  createTopic,
  fetchDraft,
  fetched,
  offsetAt,
  produced,
  produceDraft,
  readAll,
} from '../../support/requests.ts'

let harness: BrokerHarness

function put(value: string, codec = 4) {
  const record = {
    timestamp: harness.clock.now(),
    key: Buffer.from('k'),
    value: Buffer.from(value),
  }
  const draft = produceDraft('t', buildBatch([record], { codec }, new Codecs()))
  return produced(harness.link().sendRequest(Produce, 9, draft))
}

beforeEach(async () => {
  harness = await BrokerHarness.start({ set: ['offsets.topic.num.partitions=1'] })
  createTopic(harness.link(), 't', { configs: { 'cleanup.policy': 'compact' } })
  put('a')
  put('b')
})

test('Produce and a timestamp lookup fail, and the partition keeps serving', () => {
  const restore = denyDecoderMemory()
  expect(put('lost').errorCode).toBe(errors.UNKNOWN_SERVER_ERROR)
  expect(offsetAt(harness.link(), 't', 1).errorCode).toBe(errors.KAFKA_STORAGE_ERROR)
  expect(put('c', 0).baseOffset).toBe(2)
  restore()
  expect(offsetAt(harness.link(), 't', 1).offset).toBe(0)
  expect(readAll(harness.link(), 't')).toEqual(['a', 'b', 'c'])
})

test('recovery keeps all records', async () => {
  harness.crash()
  const restore = denyDecoderMemory()
  await harness.start()
  expect(put('c', 0).baseOffset).toBe(2)
  restore()
  expect(readAll(harness.link(), 't')).toEqual(['a', 'b', 'c'])
})

test('compaction removes nothing, and succeeds later', async () => {
  const { logs } = harness.broker()
  await harness.settled(logs.roll('t'))
  const restore = denyDecoderMemory()
  await expect(harness.settled(logs.compact('t'))).rejects.toThrow('not enough memory')
  restore()
  expect(readAll(harness.link(), 't')).toEqual(['a', 'b'])
  expect((await harness.settled(logs.compact('t'))).recordsRemoved).toBe(1)
})

test('a coordinator serves no partial state, and loads when memory is back', async () => {
  const link = harness.link({ clientId: '__admin_client' })
  link.sendRequest(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] })
  harness.settle()
  const partitions = [{ partitionIndex: 0, committedOffset: 2, committedMetadata: '' }]
  link.sendRequest(OffsetCommit, 8, {
    groupId: 'g',
    memberId: '',
    topics: [{ name: 't', partitions }],
  })
  const { records } = fetched(link.sendRequest(Fetch, 12, fetchDraft('__consumer_offsets')))
  const compressed = buildBatch(recordsIn(records), { codec: 4 }, new Codecs())
  link.sendRequest(Produce, 9, produceDraft('__consumer_offsets', compressed))
  await harness.stop()
  const restore = denyDecoderMemory()
  await harness.start()
  const request = { groups: [{ groupId: 'g', topics: null }], requireStable: false }
  const group = () => harness.link().sendRequest(OffsetFetch, 8, request).groups[0]!
  harness.advance(120_000)
  expect(group().errorCode).not.toBe(errors.NONE)
  expect(harness.lines.join()).toContain('not enough memory')
  restore()
  harness.advance(120_000)
  expect(group().topics[0]!.partitions[0]!.committedOffset).toBe(2)
})
