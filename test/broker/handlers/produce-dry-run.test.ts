// Tests that `wouldAppend` predicts what Produce then does, and changes nothing itself.
import { beforeEach, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import type { Node } from '../../../src/broker/handlers/dispatch/node.ts'
import type { Connection } from '../../../src/net/connection.ts'
import { simpleBatch } from '../../e2e/kafka-responses/batch.ts'
import { batchOf, START_TIME } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { createTopic, produceDraft } from '../../support/requests.ts'

let harness: BrokerHarness
let link: RawLink
let isFull: boolean

beforeEach(async () => {
  isFull = false
  harness = await BrokerHarness.start({ storageLimit: () => (isFull ? 'Full.' : undefined) })
  link = harness.link()
  createTopic(link, 'letters', { configs: { 'message.timestamp.type': 'LogAppendTime' } })
  createTopic(link, 'small', { configs: { 'max.message.bytes': '100' } })
})

/** Returns the prediction, after comparing it with the effect of a real request. */
function predictAndSend(bytes: Uint8Array, { topic = 'letters', acks = 1 } = {}): boolean {
  const node = harness.parts as Node
  const endOffset = () => node.partitions.get(topic, 0)?.log.logEndOffset ?? 0
  const offsetBefore = endOffset()
  const bytesBefore = Buffer.from(bytes)
  const request = { version: 9, clientId: 'app', connection: {} as Connection, acks }
  const predicted = node.wouldAppend({ ...request, topic, index: 0, bytes })
  expect(endOffset()).toBe(offsetBefore)
  expect(bytesBefore.equals(bytes)).toBe(true)
  link.sendRequest(Produce, 9, produceDraft(topic, bytes, { acks }))
  expect(endOffset() > offsetBefore).toBe(predicted)
  return predicted
}

test('predicts the append of a valid batch', () => {
  expect(predictAndSend(batchOf(['a']))).toBe(true)
  expect(predictAndSend(batchOf(['b']), { acks: -1 })).toBe(true)
})

test.each([
  ['a wrong CRC', simpleBatch(2, { crcError: 1 }), {}],
  ['a batch that is too large', batchOf(['a'.repeat(200)]), { topic: 'small' }],
  ['an invalid acks', batchOf(['a']), { acks: 2 }],
  ['a missing topic', batchOf(['a']), { topic: 'missing' }],
])('predicts the rejection of %s', (_, bytes, options) => {
  expect(predictAndSend(bytes, options)).toBe(false)
})

test('predicts the rejection of a batch while the storage is full', () => {
  isFull = true
  expect(predictAndSend(batchOf(['a']))).toBe(false)
})

test('predicts that neither a retry nor a batch after a gap is appended', () => {
  const records = [{ key: null, value: null, timestamp: START_TIME }]
  const send = (baseSequence: number) =>
    predictAndSend(buildBatch(records, { producerId: 7, producerEpoch: 0, baseSequence }))
  expect([0, 0, 5, 1].map(send)).toEqual([true, false, false, true])
})
