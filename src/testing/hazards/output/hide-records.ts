// Removes single records from a Fetch response. The consumer sees gaps, as after compaction.
import { markerAt } from '../insertions.ts'
import { isMultiplexing } from '../libraries.ts'
import type { PartitionRead } from '../partition-read.ts'

const NOTHING = new Uint8Array(0)

export function hideRecords(read: PartitionRead, offsets: ReadonlySet<number>): void {
  if (offsets.size === 0) return
  const { connection, highWatermark, fetchOffset } = read.source
  const last = read.batches().at(-1)!
  // A marker moves the consumer's position past a hidden last batch. But some clients pass markers
  // to the application, so unknown clients get one only if they could not continue otherwise.
  const skipsMarkers = read.isInside || isMultiplexing(connection)
  const needsMarker = skipsMarkers || last.lastOffset + 1 < highWatermark
  read.replace((batch) => {
    const { baseOffset, lastOffset } = batch
    if (![...offsets].some((one) => baseOffset <= one && one <= lastOffset)) return undefined
    const rest = read.subset(batch, (offset) => offset >= fetchOffset && !offsets.has(offset))
    return rest ?? (needsMarker && baseOffset === last.baseOffset ? markerAt(batch) : NOTHING)
  })
  if (read.isEmpty) read.hide()
}
