// Batches that have a correct checksum but an invalid record.
import { expect, test } from 'vitest'
import { CRC_AT } from '../../protocol/records/batch.ts'
import { BatchView, buildBatch, Codecs } from '../../protocol/records/index.ts'
import { CompletedFetch, decodedParts } from '../../src/client/fetch/completed-fetch.ts'
import type { ConsumedRecord } from '../../src/client/records/record-view.ts'

const codecs = new Codecs()

/** Returns a batch with offsets 0 to 2, whose second value claims to be too long, and a valid one. */
function batches(): Buffer {
  const records = ['one', 'two', 'three'].map((value) => ({
    timestamp: 1,
    key: null,
    value: Buffer.from(value),
  }))
  const bad = buildBatch(records)
  bad[bad.indexOf('two') - 1] = 40
  bad.writeUInt32BE(new BatchView(bad).computeCrc() >>> 0, CRC_AT)
  return Buffer.concat([bad, buildBatch(records, { baseOffset: 3 })])
}

test.each([
  [0, ['one']],
  [1, []],
])('a poll from offset %i stops at the invalid record and does not skip it', (offset, values) => {
  const response = { partition: 0, bytes: batches(), aborted: [], highWatermark: 6 }
  const fetched = new CompletedFetch(response, { offset, leaderEpoch: -1 }, codecs)
  const taken: ConsumedRecord[] = []
  expect(() => fetched.take({ records: 10, bytes: 1000, isEmpty: true }, taken)).toThrow(
    'The fields of a record do not match its declared size.',
  )
  expect(taken.map(({ value }) => `${value}`)).toEqual(values)
  expect(fetched.position.offset).toBe(1)
})

test('decodedParts yields nothing of the invalid batch', () => {
  expect(() => decodedParts(batches(), codecs).next()).toThrow(
    expect.objectContaining({ code: 'BAD_BATCH' }),
  )
})
