// Tests the snapshots of the metadata log, and the scan of its files at startup.
import { expect, test } from 'vitest'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { scanMetadataLog } from '../../../src/broker/raft/scan.ts'
import {
  BOOTSTRAP_SNAPSHOT,
  dataBatch,
  listSnapshots,
  readSnapshot,
  snapshotBytes,
  snapshotFile,
} from '../../../src/broker/raft/snapshot.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { LogKit } from '../../storage/log/log-kit.ts'
import { DIRECTORY, recordAt, scriptedNode } from './scripted-node.ts'

const EPOCHS = [1, 1, 3, 3, 5, 5]
const infoOf = (endOffset: number) => ({
  id: { endOffset, epoch: EPOCHS[endOffset - 1] ?? 0 },
  lastContainedLogTimestamp: 0,
  voters: undefined,
})

function filled(options = {}) {
  const node = scriptedNode({ options })
  const { log } = node.raft
  for (const [offset, epoch] of EPOCHS.entries()) log.append(recordAt(offset, epoch), epoch)
  log.sync()
  const snapshot = (endOffset: number): void => {
    log.writeSnapshot(infoOf(endOffset), [].values())
    node.clock.settle()
  }
  return { ...node, log, snapshot }
}

const segmentAt = (base: number, ...parts: Buffer[]) => ({
  [`${String(base).padStart(20, '0')}.log`]: Buffer.concat(parts),
})
const snapshotAt = (end: number) => ({
  [snapshotFile(infoOf(end).id)]: snapshotBytes(infoOf(end), [], 0),
})
const GARBAGE = Buffer.from('garbage')

function diskWith(files: Record<string, Buffer>): LogKit {
  const kit = new LogKit()
  kit.fs.mkdir(DIRECTORY)
  for (const [name, bytes] of Object.entries(files))
    writeFile(kit.fs, `${DIRECTORY}/${name}`, bytes)
  return kit
}

test.each([
  [1, 1, { kind: 'snapshot' }],
  [0, 3, { kind: 'snapshot' }],
  [2, 2, { kind: 'snapshot' }],
  [1, 2, { kind: 'same' }],
  [3, 4, { kind: 'same' }],
  [2, 3, { kind: 'diverging', epoch: 1, endOffset: 2 }],
  [3, 5, { kind: 'diverging', epoch: 3, endOffset: 4 }],
  [4, 4, { kind: 'diverging', epoch: 3, endOffset: 4 }],
  [6, 6, { kind: 'diverging', epoch: 5, endOffset: 6 }],
])('compares a replica that ends in epoch %i at offset %i', (epoch, offset, expected) => {
  const { log, snapshot } = filled()
  snapshot(2)
  expect(log.compare({ epoch, offset })).toMatchObject(expected)
})

test('the synced end has the epoch of the last synced record', () => {
  const { log } = filled()
  log.append(recordAt(6, 7), 7)
  expect(log.syncedEnd).toEqual({ epoch: 5, offset: 6 })
})

test('keeps two snapshots and the records between them, also after a power loss', () => {
  const { kit, fs, log, snapshot } = filled()
  for (const end of [2, 4, 6]) snapshot(end)
  expect([listSnapshots(fs, DIRECTORY).map((id) => id.endOffset), log.startOffset]).toEqual([
    [4, 6],
    4,
  ])
  kit.memory.crash(() => 'synced')
  const reopened = scriptedNode({ kit }).raft.log
  expect([
    reopened.newestSnapshot.endOffset,
    reopened.compare({ epoch: 3, offset: 4 }).kind,
  ]).toEqual([6, 'same'])
})

test('a snapshot is due after its interval, if there are new records', () => {
  const { clock, log, snapshot } = filled({ snapshotIntervalMs: 100 })
  const isDueAfter = (ms: number): boolean => {
    clock.advance(ms)
    return log.snapshotDue()
  }
  expect([99, 1].map(isDueAfter)).toEqual([false, true])
  snapshot(6)
  expect(isDueAfter(100)).toBe(false)
})

test.each(['open', 'write', 'rename'])(
  'a snapshot whose %s fails is retried only on a full disk',
  (failing) => {
    const { clock, fs, log, events, snapshot } = filled({
      snapshotBytes: 6 * recordAt(0, 1).length,
    })
    for (const code of ['EIO', 'ENOSPC'] as const) {
      fs.decide(({ kind }) => (kind === failing ? { kind: 'fail', code } : undefined))
      snapshot(6)
    }
    expect([events, log.snapshotDue()]).toEqual([
      ['failed to write', 'snapshot not written'],
      false,
    ])
    clock.advance(10_000)
    expect(log.snapshotDue()).toBe(true)
  },
)

test('closing abandons the snapshot in progress', () => {
  const { clock, fs, log, events } = filled({ snapshotBytes: 1 })
  log.writeSnapshot(infoOf(6), [].values())
  expect(log.snapshotDue()).toBe(false)
  log.close()
  clock.settle()
  expect([listSnapshots(fs, DIRECTORY), fs.openPaths(), events]).toEqual([[], [], []])
})

test('the bootstrap snapshot is not served to other nodes', () => {
  const { raft } = scriptedNode({ kit: diskWith(snapshotAt(0)) })
  expect(raft.log.readSnapshot(BOOTSTRAP_SNAPSHOT)).toBeUndefined()
})

test('startup completes an interrupted switch to a downloaded snapshot', () => {
  const leftovers = { 'old.checkpoint.part': GARBAGE, 'old.checkpoint.deleted': GARBAGE }
  const kit = diskWith({
    ...segmentAt(0, recordAt(0, 1)),
    ...snapshotAt(1),
    ...snapshotAt(4),
    ...leftovers,
  })
  const { log } = scriptedNode({ kit }).raft
  expect([log.end, log.compare({ epoch: 1, offset: 1 }).kind]).toEqual([
    { epoch: 3, offset: 4 },
    'snapshot',
  ])
  expect(kit.fs.readdir(DIRECTORY).filter((name) => name in leftovers)).toEqual([])
})

test('a scan ignores everything that the snapshot covers, and a torn end', () => {
  const { fs } = diskWith({
    ...segmentAt(0, GARBAGE),
    ...segmentAt(1, recordAt(1, 1), recordAt(2, 3), GARBAGE),
    ...snapshotAt(2),
  })
  expect(scanMetadataLog(fs, DIRECTORY)).toMatchObject({
    records: [{ offset: 2 }],
    endOffset: 3,
    bytesAfterSnapshot: recordAt(2, 3).length,
  })
})

test.each([
  ['offsets from 0 to 1 are missing', segmentAt(1)],
  ['is not the last segment', { ...segmentAt(0, GARBAGE), ...segmentAt(1) }],
  ['quorum-state is corrupt', { 'quorum-state': Buffer.from('null') }],
  ['checkpoint is corrupt at byte 0', { [snapshotFile(infoOf(1).id)]: GARBAGE }],
  ['it has no snapshot footer', { [snapshotFile(infoOf(1).id)]: recordAt(0, 1) }],
])('a scan fails with "%s"', (message, files) => {
  expect(() => scanMetadataLog(diskWith(files).fs, DIRECTORY)).toThrow(message)
})

test('an empty replica fetches records until there is a snapshot', () => {
  const { log, snapshot } = filled()
  const kind = () => log.compare({ epoch: 0, offset: 0 }).kind
  expect(kind()).toBe('same')
  snapshot(2)
  expect(kind()).toBe('snapshot')
})

test('without a snapshot, a replica with a negative epoch diverges', () => {
  expect(filled().log.compare({ epoch: -1, offset: 1 }).kind).toBe('diverging')
})

test('a downloaded snapshot replaces the older ones', () => {
  const { log, snapshot, fs } = filled()
  snapshot(2)
  const id = { endOffset: 10, epoch: 6 }
  writeFile(fs, log.snapshotPath(id), snapshotBytes({ ...infoOf(10), id }, [], 0))
  log.installSnapshot(id)
  expect([log.newestSnapshot, listSnapshots(fs, DIRECTORY)]).toEqual([id, [id]])
})

test('a snapshot that is truncated at any byte is rejected', () => {
  const bytes = snapshotBytes(infoOf(2), [Buffer.from('a')], 0)
  const { fs } = diskWith({})
  for (let length = 0; length < bytes.length; length++) {
    writeFile(fs, `${DIRECTORY}/part`, bytes.subarray(0, length))
    expect(() => readSnapshot(fs, `${DIRECTORY}/part`)).toThrow(/corrupt|incomplete/)
  }
})

test.each([
  [499, false],
  [500, true],
])('after a replay of %i records, a snapshot is soon due: %s', (count, isDue) => {
  const batch = dataBatch(Array(count).fill(GARBAGE), { baseOffset: 0, epoch: 1, timestampMs: 0 })
  const { raft, clock } = scriptedNode({ kit: diskWith(segmentAt(0, batch)) })
  clock.advance(1000)
  expect(raft.log.snapshotDue()).toBe(isDue)
})

test('closes its files if the log does not match the scan', () => {
  const kit = diskWith(segmentAt(0, recordAt(0, 1)))
  const fs = new FaultyFileSystem(kit.memory)
  const scanned = { ...scanMetadataLog(fs, DIRECTORY), endOffset: 9 }
  expect(() => scriptedNode({ kit, options: { fs, scanned } })).toThrow('its scan ended at 9')
  expect(fs.openPaths()).toEqual([])
})
