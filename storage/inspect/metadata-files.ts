// Inspects the files that only the metadata log's directory has: snapshots (KIP-630, batches
// between a header and a footer) and `quorum-state`. It checks the framing, not the records.
import { isError } from '../../base/built-in-types.ts'
import { maxOf } from '../../base/arrays.ts'
import { CONTROL_TYPES, controlType } from '../../protocol/records/control.ts'
import type { FileSystem } from '../fs/fs.ts'
import { headerFault } from './batch-checks.ts'
import { BatchWalk } from './batch-walk.ts'
import type { Report } from './finding.ts'

export function checkMetadataSnapshot(fs: FileSystem, path: string, report: Report): void {
  const file = fs.open(path, 'read')
  const wrong = (position: number, what: string) => {
    report({ position, code: 'invalid-snapshot', severity: 'error', remedy: 'restore', what })
  }
  try {
    const walk = new BatchWalk(file)
    let expected = 0
    let lastType: number | undefined
    while (walk.next()) {
      const { batch, position } = walk
      if (position === 0 && controlType(batch) !== CONTROL_TYPES.snapshotHeader) {
        wrong(0, 'does not begin with a snapshot header')
      }
      if (position > 0 && batch.baseOffset !== expected) {
        wrong(position, `found offset ${batch.baseOffset}, expected ${expected}`)
      }
      const fault = headerFault(batch)
      if (fault !== undefined) wrong(position, fault)
      expected = batch.nextOffset
      lastType = controlType(batch)
    }
    if (walk.fault !== undefined) wrong(walk.position, walk.fault.what)
    else if (lastType !== CONTROL_TYPES.snapshotFooter) wrong(walk.size, 'has no snapshot footer')
  } finally {
    file.close()
  }
}

/** Checks that the file is JSON with an integer leaderId and leaderEpoch. */
export function checkQuorumState(bytes: Uint8Array, report: Report): void {
  let state: unknown
  try {
    state = JSON.parse(Buffer.from(bytes).toString())
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
  }
  const { leaderEpoch, leaderId } = (state ?? {}) as { leaderEpoch?: unknown; leaderId?: unknown }
  if (Number.isSafeInteger(leaderEpoch) && Number.isSafeInteger(leaderId)) return
  const what = 'expected a JSON object with leaderId and leaderEpoch'
  report({ position: 0, code: 'invalid-metadata', severity: 'error', remedy: 'restore', what })
}

/** Checks that a snapshot covers all offsets below the first segment. */
export function checkSnapshotCoverage(
  snapshots: readonly string[],
  base: number,
  report: Report,
): void {
  const newest = maxOf(
    snapshots.map((name) => Number(name.slice(0, 20))),
    0,
  )
  if (base <= newest) return
  const what = `offsets ${newest} to ${base - 1} are not in any snapshot or segment`
  report({ position: 0, code: 'offset-gap', severity: 'error', remedy: 'restore', what })
}
