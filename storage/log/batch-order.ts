// Protects readers inside the broker from a damaged base offset, which no checksum covers.
// `Log.read` checks only the first batch that it returns from a file.

interface OffsetRange {
  readonly baseOffset: number
  readonly lastOffset: number
}

/**
 * Yields the batches of one read until a base offset is in doubt. Compaction leaves gaps, so a
 * batch after a gap is yielded only if the next batch starts above it. The caller continues with
 * another read, which checks the doubtful batch because it then comes first.
 */
export function* whileInOrder<Batch extends OffsetRange>(
  batches: Iterable<Batch>,
): Generator<Batch, void> {
  let nextOffset: number | undefined
  let afterGap: Batch | undefined
  for (const batch of batches) {
    nextOffset ??= batch.baseOffset
    if (batch.baseOffset < nextOffset) return
    if (afterGap !== undefined) yield afterGap
    afterGap = batch.baseOffset > nextOffset ? batch : undefined
    if (afterGap === undefined) yield batch
    nextOffset = batch.lastOffset + 1
  }
}
