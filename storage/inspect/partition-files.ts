// Classifies the file names in a partition's directory, without opening any file.
import { ARRIVALS_FILE } from '../log/arrivals-file.ts'
import { LEADER_EPOCH_CHECKPOINT } from '../log/epochs.ts'
import { DAMAGE_MARKER, PARTITION_METADATA } from '../directory/identity.ts'
import * as names from '../segment/segment-file.ts'
import type { Report } from './finding.ts'

export interface PartitionFiles {
  /** The base offsets of the segments, in ascending order. */
  readonly bases: readonly number[]
  /** The offsets of the producer snapshots, in ascending order. */
  readonly snapshots: readonly number[]
  /** Snapshots of the metadata log. */
  readonly metadataSnapshots: readonly string[]
  readonly names: ReadonlySet<string>
}

/** `<end offset>-<epoch>.checkpoint`, found only in the metadata log's directory. */
const METADATA_SNAPSHOT = /^\d{20}-\d{10}\.checkpoint$/

const FIXED_NAMES: ReadonlySet<string> = new Set([
  PARTITION_METADATA,
  LEADER_EPOCH_CHECKPOINT,
  DAMAGE_MARKER,
  ARRIVALS_FILE,
  'quorum-state',
])

export function partitionFiles(fileNames: readonly string[]): PartitionFiles {
  const metadataSnapshots = fileNames.filter((name) => METADATA_SNAPSHOT.test(name)).sort()
  return {
    bases: names.offsetsInNames(fileNames, names.LOG_SUFFIX),
    snapshots: names.offsetsInNames(fileNames, names.SNAPSHOT_SUFFIX),
    metadataSnapshots,
    names: new Set(fileNames),
  }
}

export function isLogOrOffsetIndex(name: string): boolean {
  return name.endsWith(names.LOG_SUFFIX) || name.endsWith(names.OFFSET_INDEX_SUFFIX)
}

/** Reports leftover files, orphaned indexes and unknown files. */
export function checkNames(
  { bases, names: fileNames }: PartitionFiles,
  reporterOf: (name: string) => Report,
  { isLive, isSegmentsOnly }: { readonly isLive?: boolean; readonly isSegmentsOnly?: boolean },
): void {
  const known = new Set(bases)
  for (const name of [...fileNames].sort()) {
    const report = reporterOf(name)
    const left = LEFTOVERS.find(({ pattern }) => pattern.test(name))
    if (left !== undefined) {
      const { what, isUsual } = left
      const severity = isUsual || isLive ? 'note' : 'warning'
      report({
        position: 0,
        code: 'leftover-file',
        severity,
        remedy: isLive ? 'none' : 'start',
        what,
      })
      continue
    }
    if (FIXED_NAMES.has(name) || METADATA_SNAPSHOT.test(name)) continue
    const offset = offsetOf(name)
    if (offset === undefined && isSegmentsOnly) {
      // Otherwise a log with only misnamed segments would pass without being read.
      const what = 'not checked, because the name is not a base offset of 20 digits'
      report({ position: 0, code: 'unknown-file', severity: 'warning', remedy: 'none', what })
    } else if (offset === undefined) {
      const what = 'unknown file in a partition directory; it is ignored'
      report({ position: 0, code: 'unknown-file', severity: 'note', remedy: 'none', what })
    } else if (!known.has(offset) && names.INDEX_SUFFIXES.some((suffix) => name.endsWith(suffix))) {
      report({
        position: 0,
        code: 'orphaned-index',
        severity: 'warning',
        remedy: 'start',
        what: 'the index has no matching .log file',
      })
    }
  }
}

interface Leftover {
  readonly pattern: RegExp
  readonly what: string
  /** True if such a file also occurs without a crash. */
  readonly isUsual: boolean
}

const LEFTOVERS: readonly Leftover[] = [
  { pattern: /\.deleted$/, what: 'the file is scheduled for deletion', isUsual: true },
  { pattern: /\.cleaned$/, what: 'left over from an unfinished compaction', isUsual: false },
  {
    pattern: /\.swap$/,
    what: 'a compacted file that has not yet replaced its original segments',
    isUsual: false,
  },
  { pattern: /\.(tmp|part)$/, what: 'left over from an unfinished write', isUsual: false },
]

function offsetOf(name: string): number | undefined {
  for (const suffix of [names.LOG_SUFFIX, names.SNAPSHOT_SUFFIX, ...names.INDEX_SUFFIXES]) {
    const offset = names.offsetInName(name, suffix)
    if (offset !== undefined) return offset
  }
  return undefined
}
