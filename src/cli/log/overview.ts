// `samsa log dump DATA-DIRECTORY` lists the partitions, one per line. It uses the offset index and
// batch headers, and decodes no records.
import { plural, size } from '../../../base/number-text.ts'
import { scanHeaders } from '../../../storage/segment/batch-scan.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { partitionFiles } from '../../../storage/inspect/partition-files.ts'
import { readEntries } from '../../../storage/inspect/index-entries.ts'
import * as names from '../../../storage/segment/segment-file.ts'
import type { LogRequest } from './command.ts'
import { LinePrinter, json, alignRight } from './print.ts'

const SCAN_WINDOW_BYTES = 64 * 1024

interface Overview {
  readonly partition: string
  readonly segments: number
  readonly bytes: number
  readonly startOffset: number
  readonly endOffset: number
}

export async function overview({ context, place, options, max }: LogRequest): Promise<number> {
  const printer = new LinePrinter(context, max)
  if (!options.json) {
    printer.plain(`${place.path}  ${plural(place.partitions.length, 'partition')}`)
    printer.plain('  segments        size  first offset    end offset  partition')
  }
  for (const name of place.partitions) {
    const found = overviewOf(context.fs, place.path, name)
    if (options.json) printer.line(json({ kind: 'partition', ...found }))
    else printer.line(lineOf(found))
    await printer.flush()
  }
  if (!options.json) printer.plain('\nUse --topic NAME to print the batches of a topic.')
  await printer.flush(true)
  return 0
}

function lineOf({ partition, segments, bytes, startOffset, endOffset }: Overview): string {
  const numbers = [alignRight(startOffset, 12), alignRight(endOffset, 12)].join('  ')
  return `  ${alignRight(segments, 8)}  ${alignRight(size(bytes), 10)}  ${numbers}  ${partition}`
}

function overviewOf(fs: FileSystem, dataDirectory: string, partition: string): Overview {
  const directory = join(dataDirectory, partition)
  const { bases } = partitionFiles(fs.readdir(directory))
  let bytes = 0
  for (const base of bases) bytes += fs.stat(pathOf(directory, base))?.size ?? 0
  const endOffset = endOf(fs, directory, bases.at(-1) ?? 0)
  return { partition, segments: bases.length, bytes, startOffset: bases[0] ?? 0, endOffset }
}

/**
 * Returns the log end offset, by scanning the batch headers of the newest segment from its last
 * index entry on.
 */
function endOf(fs: FileSystem, directory: string, base: number): number {
  const path = pathOf(directory, base)
  if (fs.stat(path) === undefined) return base
  const indexBytes = readFile(fs, pathOf(directory, base, names.OFFSET_INDEX_SUFFIX))
  const last = readEntries('offset', base, indexBytes ?? Buffer.alloc(0)).at(-1)
  const file = fs.open(path, 'read')
  try {
    const window = Buffer.allocUnsafe(SCAN_WINDOW_BYTES)
    const scan = (from: number, first: number | undefined): number => {
      let end = base
      scanHeaders(file, { from, to: file.size() }, window, (batch, position) => {
        // Do not trust an index entry that points to the wrong batch.
        if (position === from && first !== undefined && batch.lastOffset !== first) return false
        end = batch.nextOffset
        return true
      })
      return end
    }
    const isUsable = last?.kind === 'offset' && last.position >= 0
    const end = isUsable ? scan(last.position, last.offset) : base
    return end > base ? end : scan(0, undefined)
  } finally {
    file.close()
  }
}

function pathOf(directory: string, base: number, suffix: string = names.LOG_SUFFIX): string {
  return join(directory, names.segmentFileName(base, suffix))
}
