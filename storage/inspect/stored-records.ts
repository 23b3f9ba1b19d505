// Reads a partition's records from the files of a stopped broker.
import { Codecs, type DecodedRecord, decodeRecords } from '../../protocol/records/index.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { BatchWalk } from './batch-walk.ts'

/** A `.swap` file replaces segments that a crash during compaction may have removed already. */
const SEGMENT = /^\d{20}\.log(\.swap)?$/
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/** Yields the records in offset order, and skips damaged batches. Each is valid until the next. */
export function* storedRecords(fs: FileSystem, directory: string): Generator<DecodedRecord, void> {
  const codecs = new Codecs()
  let nextOffset = 0
  for (const name of fs.readdir(directory).toSorted()) {
    if (!SEGMENT.test(name)) continue
    const file = fs.open(join(directory, name), 'read')
    try {
      const walk = new BatchWalk(file)
      do {
        while (walk.next()) {
          const { batch } = walk
          if (batch.isControl || batch.nextOffset <= nextOffset) continue
          nextOffset = batch.nextOffset
          const records = decodeRecords(batch.buffer, codecs, MAX_DECOMPRESSED_BYTES, batch.start)
          if (Array.isArray(records)) yield* records
        }
      } while (walk.fault !== undefined && walk.resume() < walk.size)
    } finally {
      file.close()
    }
  }
}
