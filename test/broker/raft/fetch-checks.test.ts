import { expect, test } from 'vitest'
import { checkFetchResponse } from '../../../src/broker/raft/fetch-checks.ts'

test.each([
  [-1, 10, 'the snapshot has epoch -1, expected 0 to 3'],
  [0, 10, undefined],
  [3, 10, undefined],
  [4, 10, 'the snapshot has epoch 4, expected 0 to 3'],
  [3, 0, 'the snapshot ends at offset 0, below the high watermark 10'],
])('checks a snapshot of epoch %i that ends at %i', (epoch, endOffset, expected) => {
  const response = { divergingEpoch: { epoch: -1 }, snapshotId: { epoch, endOffset } } as never
  const quorum = { epoch: 3, highWatermark: 10 } as never
  expect(checkFetchResponse(response, quorum, { epoch: 3, offset: 10 })).toBe(expected)
})
