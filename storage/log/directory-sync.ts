// Creates a partition's directory, writes its `partition.metadata` and `leader-epoch-checkpoint`,
// and syncs them together with the directory entries of the segment files. It tracks which names
// and small files a power loss could still lose. The segments sync their own `.log` files.
import type { Uuid } from '../../base/uuid.ts'
import { PARTITION_METADATA, writePartitionMetadata } from '../directory/identity.ts'
import { join, parentOf } from '../fs/path.ts'
import { syncFileIfExists, syncFilesLater, writeFile } from '../fs/whole-file.ts'
import type { ProducerStateManager } from '../producers/producer-state.ts'
import type { LogContext } from '../segment/log-context.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { Segment } from '../segment/segment.ts'
import { LEADER_EPOCH_CHECKPOINT, type LeaderEpochs } from './epochs.ts'
import type { LoadedLog } from './recovery.ts'
import type { SegmentRoller } from './segment-roller.ts'

/** The directory entries that have not been synced yet. */
interface UnsyncedNames {
  readonly segments: readonly Segment[]
  readonly changes: number
  readonly any: boolean
}

interface Parts {
  readonly loaded: LoadedLog
  readonly producerState: ProducerStateManager
  readonly roller: SegmentRoller
}

export class DirectorySync {
  readonly #context: LogContext
  readonly #topicId: Uuid | undefined
  readonly #segments: SegmentList
  readonly #epochs: LeaderEpochs
  readonly #producerState: ProducerStateManager
  readonly #roller: SegmentRoller
  /**
   * True if the directory exists and, if the log has a topic ID, so does its partition.metadata.
   */
  #isCreated: boolean
  /**
   * 'synced' if the directory's entry in its parent is durable. Otherwise the sequence number that
   * `SharedDirectorySync.made` gave that entry.
   */
  #parentEntry: number | 'synced'
  /**
   * The number of times that a file was created, rewritten or removed in the directory, and how
   * many of those changes are durable.
   */
  #nameChanges = 0
  #namesSynced = 0
  /** The paths of index, epoch and partition.metadata files with unsynced bytes. */
  readonly #unsyncedFiles = new Set<string>()
  /** The files in #unsyncedFiles that the running fsync covers and that are unchanged since. */
  #syncing = new Set<string>()

  /** `isClean` means that the last shutdown was clean, so all existing files are synced. */
  constructor(
    context: LogContext,
    { topicId, isClean }: { readonly topicId: Uuid | undefined; readonly isClean: boolean },
    { loaded, producerState, roller }: Parts,
  ) {
    const { epochs, segments, hasDirectory, hasPartitionMetadata } = loaded
    this.#context = context
    this.#topicId = topicId
    this.#segments = segments
    this.#epochs = epochs
    this.#producerState = producerState
    this.#roller = roller
    this.#isCreated = hasDirectory && (topicId === undefined || hasPartitionMetadata)
    const isNameUnsure = hasDirectory && !isClean
    this.#parentEntry = isNameUnsure ? context.names.made(parentOf(context.directory)) : 'synced'
    // After an unclean shutdown the existing files may be only in the page cache.
    for (const path of loaded.indexPaths) this.#unsyncedFiles.add(path)
    if (isClean) return
    if (!epochs.dirty && epochs.entries().length > 0) this.#unsyncedFiles.add(this.#epochsPath())
    if (hasPartitionMetadata) {
      this.#unsyncedFiles.add(join(context.directory, PARTITION_METADATA))
    }
  }

  get isMade(): boolean {
    return this.#isCreated
  }

  /** Creates the directory and its partition.metadata, before the first batch is written. */
  make(): void {
    if (this.#isCreated) return
    const { fs, directory, names } = this.#context
    fs.mkdir(directory)
    this.#parentEntry = names.made(parentOf(directory))
    if (this.#topicId !== undefined) {
      this.#unsyncedFiles.add(writePartitionMetadata(fs, directory, this.#topicId))
    }
    this.#nameChanges++
    this.#isCreated = true
  }

  writeEpochs(): void {
    if (!this.#epochs.dirty || !this.#isCreated) return
    const path = this.#epochsPath()
    // Written in place, because some file systems block a rename over an existing file until the
    // new bytes are on disk. If a power loss tears the file, its entry count reveals that, and it
    // is rebuilt from the batches.
    writeFile(this.#context.fs, path, Buffer.from(this.#epochs.format()))
    this.#unsyncedFiles.add(path)
    this.#syncing.delete(path)
    this.#epochs.dirty = false
    this.#nameChanges++
  }

  /** Records that the log created or removed a file in the directory. */
  nameChanged(): void {
    this.#nameChanges++
  }

  /** Syncs the small files, the index files, the directory, and its entry in its parent. */
  sync(): void {
    const { fs, directory, names } = this.#context
    for (const path of [...this.#unsyncedFiles, ...this.#roller.indexesToSync()]) {
      syncFileIfExists(fs, path)
    }
    const unsynced = this.#unsyncedNames()
    if (unsynced.any) fs.syncDirectory(directory)
    if (this.#parentEntry !== 'synced') names.sync(parentOf(directory), this.#parentEntry)
    this.#unsyncedFiles.clear()
    this.#syncing.clear()
    this.#namesAreSynced(unsynced)
  }

  /** Like `sync`, but in the background. Calls `done` once, immediately if nothing needs a sync. */
  syncLater(done: (error: Error | null) => void): void {
    const { fs, directory, names } = this.#context
    this.#syncing = new Set(this.#unsyncedFiles)
    const unsynced = this.#unsyncedNames()
    const syncing = this.#syncing
    const syncs: ((done: (error: Error | null) => void) => void)[] = [
      (next) => syncFilesLater(fs, [...syncing, ...this.#roller.indexesToSync()], next),
      (next) => (unsynced.any ? fs.syncDirectoryLater(directory, next) : next(null)),
      (next) => {
        if (this.#parentEntry === 'synced') next(null)
        else names.syncLater(parentOf(directory), this.#parentEntry, next)
      },
    ]
    const next = (error: Error | null): void => {
      const sync = syncs.shift()
      if (error !== null) return done(error)
      if (sync !== undefined) return sync(next)
      for (const path of syncing) this.#unsyncedFiles.delete(path)
      syncing.clear()
      this.#namesAreSynced(unsynced)
      done(null)
    }
    next(null)
  }

  #unsyncedNames(): UnsyncedNames {
    if (this.#producerState.namesChanged) this.#nameChanges++
    this.#producerState.namesChanged = false
    const segments = this.#segments.unnamed()
    const isChanged = this.#nameChanges > this.#namesSynced || this.#roller.hasUnsyncedNames
    const any = segments.length > 0 || isChanged
    return { segments, changes: this.#nameChanges, any }
  }

  #namesAreSynced({ segments, changes }: UnsyncedNames): void {
    for (const segment of segments) segment.nameIsSynced()
    this.#namesSynced = Math.max(this.#namesSynced, changes)
    this.#roller.indexesSynced()
    this.#parentEntry = 'synced'
  }

  #epochsPath(): string {
    return join(this.#context.directory, LEADER_EPOCH_CHECKPOINT)
  }
}
