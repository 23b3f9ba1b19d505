// Tests that the masks for deleted and compacted records cover only the cause that they name.
import { expect, test } from 'vitest'
import { batch } from '../batch.ts'
import { masks } from './masks.ts'

const exchange = (api: string, request: object, result: object) => ({
  api,
  version: 7,
  request,
  result,
})
const inTopic = (partition: object) => [{ partitions: [{ partitionIndex: 0, ...partition }] }]

/** A batch of two records. */
function produced(baseOffset: number, baseTimestamp: number) {
  const records = batch([{ value: 'a' }, { value: 'b' }], { baseTimestamp })
  const partitionResponses = [{ errorCode: 0, baseOffset, logAppendTimeMs: -1 }]
  const request = { topicData: [{ partitionData: [{ index: 0, records }] }] }
  return exchange('Produce', request, { responses: [{ partitionResponses }] })
}

const deletedBefore = (lowWatermark: number) =>
  exchange('DeleteRecords', {}, { topics: inTopic({ lowWatermark }) })
const emptiedUpTo = (lastOffset: number) =>
  exchange('Fetch', {}, { responses: inTopic({ batches: [{ lastOffset, records: [] }] }) })

/** Returns the mask for two ListOffsets results, in a log whose batches have the times 10 to 30. */
function maskOf(change, timestamp: number, left: number, right: number) {
  const listed = (offset: number) =>
    exchange(
      'ListOffsets',
      { isolationLevel: 1, topics: inTopic({ timestamp }) },
      { topics: inTopic({ errorCode: 0, offset, timestamp: 30 }) },
    )
  const seen = {
    field: 'ListOffsets.topics.partitions.offset',
    path: 'topics[0].partitions[0].offset',
    left,
    right,
    reference: listed(left),
    tested: listed(right),
    history: [produced(0, 10), produced(2, 20), produced(4, 30), change],
  }
  return masks.find((mask) => mask.covers(seen as never))?.name
}

test('a lower last stable offset must be the base offset of the batch at the log start', () => {
  expect(maskOf(deletedBefore(3), -1, 2, 3)).toBe('stable-offset-below-start')
  expect(maskOf(deletedBefore(3), -1, 0, 3)).toBeUndefined()
  expect(maskOf(deletedBefore(2), -1, 0, 2)).toBeUndefined()
})

test.each([
  ['time-search-below-start', deletedBefore(4)],
  ['time-search-in-empty-batch', emptiedUpTo(3)],
])('%s needs a removed batch that matched the search', (name, change) => {
  expect(maskOf(change, 20, -1, 4)).toBe(name)
  expect(maskOf(change, 30, -1, 4)).toBeUndefined()
})
