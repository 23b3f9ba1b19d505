// Tests that a follower of the metadata log reports a corrupt or unwritable transfer, and retries.
import { expect, test } from 'vitest'
import { snapshotBytes } from '../../../src/broker/raft/snapshot.ts'
import { about, BACKOFF_MS, DIRECTORY, following, recordAt } from './scripted-node.ts'

type Follower = ReturnType<typeof following>

const id = { epoch: 4, endOffset: 7 }
const info = { id, lastContainedLogTimestamp: 0, voters: undefined }
const snapshot = snapshotBytes(info, [Buffer.from('value')], 0)

function corrupted(bytes: Buffer): Buffer {
  const copy = Buffer.from(bytes)
  copy[copy.indexOf('value')] ^= 1
  return copy
}

function download({ fetched, respond, currentLeader }: Follower, bytes: Buffer): void {
  fetched({ snapshotId: id })
  const part = { currentLeader, size: bytes.length, position: 0, unalignedRecords: bytes }
  respond('FetchSnapshot', about(part))
}

function expectRetry(node: Follower, event: RegExp): void {
  expect([node.events, node.pending('Fetch')]).toEqual([[expect.stringMatching(event)], []])
  const files = [...node.fs.readdir(DIRECTORY), ...node.fs.openPaths()]
  expect(files.filter((name) => name.includes('.checkpoint'))).toEqual([])
  expect(node.raft.logEndOffset()).toBe(0)
  node.clock.advance(BACKOFF_MS)
  download(node, snapshot)
  expect(node.raft.highWatermark()).toBe(id.endOffset)
}

test.each([
  ['a wrong CRC', corrupted(snapshot), /ignoring .* is corrupt/],
  ['an incomplete batch', snapshot.subarray(0, -1), /ignoring .* is corrupt/],
  ['no footer', recordAt(0, 4), /ignoring .* no snapshot footer/],
])('discards a downloaded snapshot with %s', (_, bytes, event) => {
  const node = following()
  download(node, bytes)
  expectRetry(node, event)
})

test('reports a fetched batch with a wrong CRC, and backs off', () => {
  const node = following()
  node.fetched({ records: corrupted(recordAt(0, 5)) })
  expectRetry(node, /ignoring .* offset 0 is corrupt/)
})

test.each(['ENOSPC', 'EMFILE'] as const)('retries a download that cannot start: %s', (code) => {
  const node = following()
  node.fs.decide(() => ({ kind: 'fail', code }))
  node.fetched({ snapshotId: id })
  node.fs.decide(() => undefined)
  expectRetry(node, /failed to write/)
})

test('downloads a snapshot that ends at offset 0, and ignores the records beside it', () => {
  const node = following()
  node.fetched({ snapshotId: { epoch: 0, endOffset: 0 }, records: recordAt(0, 5) })
  expect([node.pending('FetchSnapshot').length, node.raft.logEndOffset()]).toEqual([1, 0])
})
