// The components of one log and its start, end and durability offsets. Log (log.ts) owns them.
// log-syncer.ts, truncation.ts and undo.ts modify them on its behalf.
import type { Uuid } from '../../base/uuid.ts'
import { ProducerStateManager } from '../producers/producer-state.ts'
import { contextOf, type LogContext, type LogSettings } from '../segment/log-context.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { StoredArrivals } from './arrivals.ts'
import { CleanedPart } from './cleaned-part.ts'
import { DirectorySync } from './directory-sync.ts'
import type { LeaderEpochs } from './epochs.ts'
import { loadLog } from './recovery.ts'
import type { ShutdownState } from './segment-recovery.ts'
import { SegmentRoller } from './segment-roller.ts'
import { TailArena } from './tail-arena.ts'

/** While 'truncating', the log accepts no appends (truncation.ts). */
export type LogState = 'open' | 'truncating' | 'failed' | 'closed'

/** Whether the log has neither failed nor been closed. */
export function isUsable(state: LogState): boolean {
  return state === 'open' || state === 'truncating'
}

/**
 * The offsets of a log. These invariants hold:
 * - logStartOffset <= writtenEndOffset <= logEndOffset
 * - recoveryPoint and promisedEndOffset are at most writtenEndOffset
 */
export interface LogOffsets {
  logStartOffset: number
  /** Offset of the next record. Includes records that are not written yet. */
  logEndOffset: number
  writtenEndOffset: number
  /** The end offset of the synced records. */
  recoveryPoint: number
  /** The end offset of the records that may be acknowledged. */
  promisedEndOffset: number
  /**
   * The offset at which the log would end if it were reopened now. It can be below logEndOffset,
   * because compaction leaves offset gaps and a truncation may end inside one.
   */
  lastBatchEnd: number
  /**
   * The first offset found missing between two segments after an unclean shutdown, or Infinity.
   * Compaction leaves such gaps, but so can a power loss that drops the unsynced end of one segment
   * and keeps the next.
   */
  gapFrom: number
}

export interface LogParts {
  readonly context: LogContext
  readonly segments: SegmentList
  readonly offsets: LogOffsets
  readonly leaderEpochs: LeaderEpochs
  readonly arrivals: StoredArrivals
  readonly producerState: ProducerStateManager
  /** The newest batches, in memory. */
  readonly arena: TailArena
  readonly roller: SegmentRoller
  readonly directory: DirectorySync
  readonly cleaned: CleanedPart
}

export interface PartsOptions extends LogSettings, ShutdownState {
  /** Topic id for `partition.metadata`, which the first write creates. */
  readonly topicId?: Uuid
  readonly producerIdExpirationMs: number
  /** The end of the compacted part, from cleaner-offset-checkpoint (default: 0). */
  readonly cleanedOffset?: number
}

/**
 * Reads and repairs a log's files, or throws LogFailure. `isChanged` means that the index files,
 * producer snapshot or leader epochs on disk may be older than the log.
 */
export function openParts(options: PartsOptions): LogParts & { readonly isChanged: boolean } {
  const context = contextOf(options)
  const producerState = new ProducerStateManager(context, options.producerIdExpirationMs)
  const loaded = loadLog(context, options, producerState)
  const { segments, epochs, logStartOffset, logEndOffset, recoveryPoint } = loaded
  const roller = new SegmentRoller(context, segments, producerState)
  const { topicId, cleanShutdown: isClean, cleanedOffset = 0 } = options
  const { baseOffset: activeBaseOffset } = segments.active()
  return {
    context,
    segments,
    offsets: {
      logStartOffset,
      logEndOffset,
      writtenEndOffset: logEndOffset,
      recoveryPoint,
      promisedEndOffset: recoveryPoint,
      lastBatchEnd: logEndOffset,
      gapFrom: loaded.gapFrom,
    },
    leaderEpochs: epochs,
    arrivals: loaded.arrivals,
    producerState,
    arena: new TailArena(options.tail),
    roller,
    directory: new DirectorySync(context, { topicId, isClean }, { loaded, producerState, roller }),
    cleaned: new CleanedPart(cleanedOffset, { logStartOffset, logEndOffset, activeBaseOffset }),
    isChanged: loaded.changed,
  }
}
