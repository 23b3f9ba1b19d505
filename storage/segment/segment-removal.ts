// Deletes the files of segments that were removed from their log. They are renamed to `.deleted`
// immediately, so that recovery ignores them, and unlinked after file.delete.delay.ms.
import { removeFilesInOrder, renameIfExists } from '../fs/whole-file.ts'
import type { LogContext } from './log-context.ts'
import { DELETED_SUFFIX, INDEX_SUFFIXES, LOG_SUFFIX } from './segment-file.ts'
import type { Segment } from './segment.ts'

/** Renames the segments' files now, in the order given, and removes them later. */
export function removeSegmentsLater(context: LogContext, segments: readonly Segment[]): void {
  const { fs } = context
  const removals: string[][] = []
  // Close all segments first. They are no longer in the log, so if a rename threw, the remaining
  // segments would stay open.
  for (const segment of segments) segment.close()
  for (const segment of segments) {
    const renamed: string[] = []
    for (const suffix of [LOG_SUFFIX, ...INDEX_SUFFIXES]) {
      const path = segment.pathOf(suffix)
      if (renameIfExists(fs, path, path + DELETED_SUFFIX)) renamed.push(path + DELETED_SUFFIX)
    }
    removals.push(renamed)
  }
  removeFilesLater(context, removals)
}

/** Schedules files that are no longer part of a log for deletion after `delayMs`. */
export function removeFilesLater(
  { fs, removals, limits, report, directory }: LogContext,
  ofSegments: readonly (readonly string[])[],
  delayMs = limits.fileDeleteDelayMs,
): void {
  for (const files of ofSegments) {
    const remove = (done: () => void): void =>
      removeFilesInOrder(fs, files, (cause) => {
        if (cause !== null) report({ directory, file: files[0]!, what: 'clean-up failed', cause })
        done()
      })
    if (files.length > 0) removals.add({ delayMs, remove })
  }
}
