// One of log.dirs while the broker runs: the directories of its partitions, its checkpoint files,
// and what waits for room on its disk. Which partitions it has is decided in `log-directories.ts`.
import type { Uuid } from '../../../base/uuid.ts'
import { type CheckpointsOptions, OffsetCheckpoints } from './checkpoints.ts'
import { type DirectoriesOptions, PartitionDirectories } from './directories.ts'
import { Reopening, type ReopeningOptions } from './reopening.ts'

/** A log directory that could be locked and read at the start. */
export interface UsableDirectory {
  readonly path: string
  readonly id: Uuid
  /** The last stop wrote everything there and said so. */
  readonly cleanShutdown: boolean
}

export type LogDirectoryOptions = Omit<
  DirectoriesOptions & CheckpointsOptions & ReopeningOptions,
  'directory' | 'offline'
>

export class LogDirectory implements UsableDirectory {
  readonly path: string
  readonly id: Uuid
  readonly cleanShutdown: boolean
  readonly names: PartitionDirectories
  readonly checkpoints: OffsetCheckpoints
  readonly reopening: Reopening
  /** Partitions that lie here without an open log, by name: what the checkpoints say stays. */
  readonly unopenable = new Set<string>()
  /** How many partitions it has; counted only where there are several directories. */
  count = 0
  /** False once it has failed: nothing is read or written there until the next start. */
  isOnline = true
  /** The controller is not to hear yet that it has failed. */
  isFailureHeldBack = false

  constructor({ path, id, cleanShutdown }: UsableDirectory, options: LogDirectoryOptions) {
    this.path = path
    this.id = id
    this.cleanShutdown = cleanShutdown
    const here = { ...options, directory: path }
    this.names = new PartitionDirectories(here)
    this.checkpoints = new OffsetCheckpoints({ ...here, offline: this.unopenable })
    this.reopening = new Reopening(here)
  }

  goOffline(): void {
    this.isOnline = false
    this.names.abandon()
    this.checkpoints.abandon()
    this.reopening.stop()
  }
}
