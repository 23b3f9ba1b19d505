// Verifies the files of the metadata log: the framing of snapshots, quorum-state, and whether the
// snapshot and segments together cover all offsets.
import { expect, test } from 'vitest'
import { join } from '../../../storage/fs/path.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { verifyLog } from '../../../storage/inspect/verify.ts'
import { snapshotBytes, snapshotFile } from '../../../src/broker/raft/snapshot.ts'
import { LogKit } from '../log/log-kit.ts'

const DIRECTORY = '/logs/__cluster_metadata-0'
const ID = { endOffset: 7, epoch: 2 }
const SNAPSHOT = snapshotFile(ID)

function sound(startOffset = 7): LogKit {
  const kit = new LogKit()
  kit.open({ directory: DIRECTORY, logStartOffset: startOffset })
  kit.append(3)
  expect(kit.log.close()).toBeUndefined()
  const facts = { id: ID, lastContainedLogTimestamp: 5, voters: undefined }
  const values = [Buffer.from('one'), Buffer.from('two')]
  put(kit, SNAPSHOT, snapshotBytes(facts, values, 5))
  put(kit, 'quorum-state', Buffer.from('{"leaderId":1,"leaderEpoch":2,"data_version":1}'))
  return kit
}

function put(kit: LogKit, name: string, bytes: Uint8Array): void {
  writeFile(kit.memory, join(DIRECTORY, name), bytes)
}

function wrong(kit: LogKit): string[] {
  return verifyLog(kit.memory, DIRECTORY, { isClean: true }).map(
    ({ severity, file, position, what }) =>
      `${severity} ${file.slice(DIRECTORY.length + 1)}:${position} ${what}`,
  )
}

function snapshot(kit: LogKit): Buffer {
  return readFile(kit.memory, join(DIRECTORY, SNAPSHOT))!
}

test('reports nothing for a valid metadata log', () => {
  expect(wrong(sound())).toEqual([])
})

test('reports a flipped bit in a snapshot at the position of its batch', () => {
  const kit = sound()
  const bytes = snapshot(kit)
  const second = 12 + bytes.readInt32BE(8)
  bytes[second + 70]! ^= 1
  put(kit, SNAPSHOT, bytes)
  expect(wrong(kit)).toEqual([
    `error ${SNAPSHOT}:${second} the checksum of the batch (offsets 1 to 2) does not match`,
  ])
})

test('reports a snapshot without a footer or without a header', () => {
  const kit = sound()
  const bytes = snapshot(kit)
  const second = 12 + bytes.readInt32BE(8)
  const third = second + 12 + bytes.readInt32BE(second + 8)
  put(kit, SNAPSHOT, bytes.subarray(0, third))
  expect(wrong(kit)).toEqual([`error ${SNAPSHOT}:${third} has no snapshot footer`])
  put(kit, SNAPSHOT, bytes.subarray(second))
  expect(wrong(kit)).toEqual([`error ${SNAPSHOT}:0 does not begin with a snapshot header`])
})

test('reports a quorum-state file that is not valid JSON', () => {
  const kit = sound()
  put(kit, 'quorum-state', Buffer.from('{"leaderId":1,'))
  expect(wrong(kit)).toEqual([
    'error quorum-state:0 expected a JSON object with leaderId and leaderEpoch',
  ])
})

test('reports offsets that are in neither a snapshot nor a segment', () => {
  const kit = sound(9)
  expect(wrong(kit)).toEqual(['error :0 offsets 7 to 8 are not in any snapshot or segment'])
})
