// Inspects a whole data directory without changing it. It checks the identity files, the
// checkpoints, the subdirectory names and each partition.
import {
  CLEAN_SHUTDOWN,
  MIRROR_STATE,
  META_PROPERTIES,
  readMetaProperties,
} from '../directory/identity.ts'
import * as checkpoints from '../directory/checkpoint.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { readFile } from '../fs/whole-file.ts'
import { parsePartitionDirectory } from '../directory/removal.ts'
import { type FileFinding, FileFindings, guarded, type Severity } from './finding.ts'
import { checkMetadataSnapshot } from './metadata-files.ts'
import { type PartitionOptions, type PartitionVerdict, checkPartition } from './partition-check.ts'
import { readCheckpoint } from './text-files.ts'

const BOOTSTRAP_SNAPSHOT = 'bootstrap.checkpoint'

export interface DirectoryOptions extends PartitionOptions {
  /** If set, only matching partitions are checked, and the directory's identity is not. */
  readonly isWanted?: (topic: string, partition: number, name: string) => boolean
  /** The path under which the findings name the only wanted partition. */
  readonly partitionPath?: string
}

/**
 * A part of the result. The parts come in this order: the directory itself, each partition by name,
 * and the comparison of the checkpoints with the partitions.
 */
export type Part =
  | { readonly kind: 'directory'; readonly findings: readonly FileFinding[] }
  | { readonly kind: 'partition'; readonly name: string; readonly verdict: PartitionVerdict }

export function* checkDataDirectory(
  fs: FileSystem,
  directory: string,
  options: DirectoryOptions = {},
): Generator<Part> {
  const check = new DirectoryCheck(fs, directory, options)
  const fileNames = fs.readdir(directory).sort()
  const isWhole = options.isWanted === undefined && !options.isSegmentsOnly
  if (!options.isSegmentsOnly) check.readCheckpoints(fileNames)
  // A malformed checkpoint is outside that path, and says nothing about the partition.
  if (options.partitionPath !== undefined) check.take()
  if (isWhole) {
    check.checkIdentity(fileNames)
    yield { kind: 'directory', findings: check.take() }
  }
  const isClean = fileNames.includes(CLEAN_SHUTDOWN)
  // A mirror copies the gaps that compaction has left at its source.
  const recordsCompaction = !options.isSegmentsOnly && !fileNames.includes(MIRROR_STATE)
  const found = new Set<string>()
  for (const name of fileNames) {
    const parsed = parsePartitionDirectory(name)
    const isOurs = check.isDirectory(name) && parsed?.state === 'live'
    if (!isOurs || options.isWanted?.(parsed.topic, parsed.partition, name) === false) continue
    found.add(name)
    const logStartOffset = check.startOf(name)
    const isCompacted = check.compactedTopics.has(parsed.topic)
    const cleaned = recordsCompaction ? { cleanedOffset: check.cleanedOffsetOf(name) } : {}
    const known = {
      isCompacted,
      ...cleaned,
      ...(logStartOffset !== undefined && { logStartOffset }),
    }
    const verdict = checkTwice(fs, options.partitionPath ?? join(directory, name), {
      ...options,
      isClean,
      ...known,
    })
    check.compareEnds(name, verdict)
    yield { kind: 'partition', name, verdict }
  }
  if (isWhole) check.reportMissingPartitions(found, isClean)
  yield { kind: 'directory', findings: check.take() }
}

/** A running broker changes files while they are read, so a failed check is repeated once. */
function checkTwice(
  fs: FileSystem,
  directory: string,
  options: PartitionOptions,
): PartitionVerdict {
  const verdict = checkPartition(fs, directory, options)
  const isSound = verdict.findings.every(({ severity }) => severity === 'note')
  return isSound || options.isLive !== true ? verdict : checkPartition(fs, directory, options)
}

interface CheckpointEntry {
  readonly offset: number
  readonly position: number
}

const OFFSETS: readonly { readonly file: string; readonly severity: Severity; what: string }[] = [
  {
    file: checkpoints.RECOVERY_POINT_CHECKPOINT,
    severity: 'error',
    what: 'was synced up to',
  },
  { file: checkpoints.HIGH_WATERMARK_CHECKPOINT, severity: 'warning', what: 'was committed up to' },
  { file: checkpoints.LOG_START_OFFSET_CHECKPOINT, severity: 'warning', what: 'starts at' },
  { file: checkpoints.CLEANER_CHECKPOINT, severity: 'warning', what: 'was compacted up to' },
]

class DirectoryCheck {
  readonly compactedTopics = new Set<string>()
  readonly #fs: FileSystem
  readonly #directory: string
  readonly #options: DirectoryOptions
  #findings = new FileFindings()
  /** The checkpoint entries, by file and then by partition. */
  readonly #checkpointEntries = new Map<string, Map<string, CheckpointEntry>>()

  constructor(fs: FileSystem, directory: string, options: DirectoryOptions) {
    this.#fs = fs
    this.#directory = directory
    this.#options = options
  }

  take(): FileFinding[] {
    const found = this.#findings.sorted()
    this.#findings = new FileFindings()
    return found
  }

  isDirectory(name: string): boolean {
    return this.#fs.stat(this.#path(name))?.kind === 'directory'
  }

  startOf(name: string): number | undefined {
    return this.#checkpointEntries.get(checkpoints.LOG_START_OFFSET_CHECKPOINT)?.get(name)?.offset
  }

  cleanedOffsetOf(name: string): number {
    return this.#checkpointEntries.get(checkpoints.CLEANER_CHECKPOINT)?.get(name)?.offset ?? 0
  }

  readCheckpoints(fileNames: readonly string[]): void {
    for (const { file } of OFFSETS) {
      const bytes = fileNames.includes(file) ? this.#read(file) : undefined
      // Apache Kafka creates each checkpoint as an empty file, long before it first writes it.
      if (bytes === undefined || bytes.length === 0) continue
      const report = this.#findings.reporter(this.#path(file))
      const entries = new Map<string, CheckpointEntry>()
      for (const { words, position } of readCheckpoint(bytes, 3, report) ?? []) {
        const name = `${words[0]}-${words[1]}`
        if (entries.has(name)) {
          const what = `${name} is listed twice`
          report({
            position,
            code: 'invalid-checkpoint',
            severity: 'error',
            remedy: 'remove',
            what,
          })
        }
        if (file === checkpoints.CLEANER_CHECKPOINT) this.compactedTopics.add(words[0]!)
        entries.set(name, { offset: Number(words[2]), position })
      }
      this.#checkpointEntries.set(file, entries)
    }
  }

  /**
   * Checks the directory's own files, and looks for names that prevent Apache Kafka from starting.
   */
  checkIdentity(fileNames: readonly string[]): void {
    this.#checkMetaProperties()
    for (const name of fileNames) {
      const report = this.#findings.reporter(this.#path(name))
      const note = (what: string) => {
        report({ position: 0, code: 'leftover-file', severity: 'note', remedy: 'none', what })
      }
      if (name === BOOTSTRAP_SNAPSHOT) {
        this.#guarded(name, () => checkMetadataSnapshot(this.#fs, this.#path(name), report))
      } else if (name === CLEAN_SHUTDOWN) this.#checkCleanShutdown()
      else if (this.isDirectory(name)) {
        const parsed = parsePartitionDirectory(name)
        if (parsed === undefined) {
          const what =
            'not a valid partition directory name; Apache Kafka will not start while it exists'
          report({ position: 0, code: 'unknown-file', severity: 'error', remedy: 'move', what })
        } else if (parsed.state === 'delete') note('the directory is scheduled for deletion')
        else if (parsed.state === 'stray')
          note('a stray directory, renamed because it did not belong to any topic')
        else if (parsed.state === 'future')
          note('a copy of a partition that was being moved to this log directory')
      }
    }
  }

  compareEnds(name: string, verdict: PartitionVerdict): void {
    // The broker opens a log without segments at its log start offset.
    const endOffset = verdict.segments === 0 ? (this.startOf(name) ?? 0) : verdict.endOffset
    for (const { file, severity, what } of OFFSETS) {
      const known = this.#checkpointEntries.get(file)?.get(name)
      if (known === undefined || known.offset <= endOffset) continue
      this.#findings.add({
        file: this.#path(file),
        position: known.position,
        code: 'checkpoint-mismatch',
        // Under a running broker, the topic may have been recreated in the meantime.
        severity: this.#options.isLive === true ? 'note' : severity,
        remedy: severity === 'error' ? 'restore' : 'start',
        what: `${name} ${what} offset ${known.offset}, but its log ends at ${endOffset}`,
      })
    }
  }

  /** Reports checkpoint entries of missing partitions. The next startup rewrites the files. */
  reportMissingPartitions(found: ReadonlySet<string>, isClean: boolean): void {
    for (const [file, entries] of this.#checkpointEntries) {
      for (const [name, { offset, position }] of entries) {
        if (found.has(name)) continue
        const what = `has an entry for ${name}, which does not exist`
        const path = this.#path(file)
        this.#findings.add({
          file: path,
          position,
          code: 'checkpoint-mismatch',
          severity: 'note',
          remedy: 'none',
          what,
        })
        // Only the recovery points of a clean shutdown are certain to list no deleted topic.
        if (isClean && file === checkpoints.RECOVERY_POINT_CHECKPOINT && offset > 0) {
          this.#reportMissingRecords(name, offset)
        }
      }
    }
  }

  #reportMissingRecords(name: string, offset: number): void {
    const what = `the directory is missing, but its log was synced up to offset ${offset}`
    const report = this.#findings.reporter(this.#path(name))
    report({ position: 0, code: 'missing-partition', severity: 'warning', remedy: 'restore', what })
  }

  #checkMetaProperties(): void {
    const found = readMetaProperties(this.#fs, this.#directory)
    if (typeof found === 'object') return
    this.#findings.add({
      file: this.#path(META_PROPERTIES),
      position: 0,
      code: found === undefined ? 'missing-file' : 'invalid-metadata',
      severity: 'error',
      remedy: 'restore',
      what:
        found === undefined
          ? "the file is missing, so this is not a broker's data directory"
          : 'version=1, cluster.id or node.id is missing, or a value is invalid',
    })
  }

  #checkCleanShutdown(): void {
    const text = this.#read(CLEAN_SHUTDOWN)?.toString() ?? ''
    if (/^\{.*"brokerEpoch"\s*:\s*-?\d+.*\}\s*$/s.test(text)) return
    const report = this.#findings.reporter(this.#path(CLEAN_SHUTDOWN))
    const what = 'expected a JSON object with brokerEpoch'
    report({ position: 0, code: 'invalid-metadata', severity: 'warning', remedy: 'start', what })
  }

  #read(name: string): Buffer | undefined {
    return this.#guarded(name, () => readFile(this.#fs, this.#path(name)))
  }

  #path(name: string): string {
    return join(this.#directory, name)
  }

  #guarded<T>(name: string, use: () => T): T | undefined {
    return guarded(this.#findings, this.#path(name), use, this.#options.isLive)
  }
}
