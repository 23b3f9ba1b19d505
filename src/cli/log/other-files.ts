// Prints files without record batches for `samsa log dump`: producer snapshots, indexes,
// checkpoints and other text files.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { nameOf } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { FileFinding } from '../../../storage/inspect/finding.ts'
import { readSnapshot } from '../../../storage/inspect/snapshot-check.ts'
import { linesOf } from '../../../storage/inspect/text-files.ts'
import type { ProducerEntry } from '../../../storage/producers/producers.ts'
import { SNAPSHOT_SUFFIX } from '../../../storage/segment/segment-file.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { LogRequest } from './command.ts'
import { indexKindOf, printIndexFile } from './indexes.ts'
import { type LinePrinter, json, alignRight } from './print.ts'
import { timeOf } from './time.ts'

/** The files handled here are small. A larger file does not belong in a log directory. */
const MAX_TEXT_BYTES = 16 * 1024 * 1024

export async function dumpOther(
  request: LogRequest,
  printer: LinePrinter,
  path: string,
): Promise<number> {
  const { context, options } = request
  if (indexKindOf(path) !== undefined) return printIndexFile(request, printer, path)
  const bytes = contentOf(context.fs, path)
  const isSnapshot = nameOf(path).endsWith(SNAPSHOT_SUFFIX)
  const code = isSnapshot
    ? printSnapshot(bytes, printer, options.json)
    : printText(bytes, printer, options.json)
  await printer.flush(true)
  return code
}

function contentOf(fs: FileSystem, path: string): Buffer {
  if ((fs.stat(path)?.size ?? 0) > MAX_TEXT_BYTES) {
    throw usageFailure(`Cannot dump ${path}: it is too large to be a snapshot or checkpoint file.`)
  }
  const bytes = readFile(fs, path)
  if (bytes === undefined) throw usageFailure(`${path} does not exist.`)
  return bytes
}

function printSnapshot(bytes: Buffer, printer: LinePrinter, isJson: boolean): number {
  const faults: Omit<FileFinding, 'file'>[] = []
  const entries = readSnapshot(bytes, (fault) => faults.push(fault))
  for (const { position, what } of faults) {
    if (isJson) printer.line(json({ kind: 'damage', position, what }))
    else printer.line(`DAMAGE at byte ${position}: ${what}`)
  }
  if (entries === undefined) return 1
  if (!isJson) printer.plain(SNAPSHOT_HEADINGS)
  for (const entry of entries) printer.line(isJson ? producerJson(entry) : producerLine(entry))
  return 0
}

const SNAPSHOT_HEADINGS =
  '  producer/epoch  last sequence  last offset  last timestamp            coordinator epoch' +
  '  open transaction'

function producerLine(entry: ProducerEntry): string {
  const batch = entry.batches.at(-1)
  return [
    alignRight(`${entry.producerId}/${entry.epoch}`, 16),
    alignRight(batch?.lastSequence ?? 'none', 13),
    alignRight(batch?.lastOffset ?? 'none', 11),
    timeOf(entry.lastTimestamp),
    alignRight(entry.coordinatorEpoch, 17),
    entry.currentTxnFirstOffset === undefined ? '' : `from ${entry.currentTxnFirstOffset}`,
  ]
    .join('  ')
    .trimEnd()
}

function producerJson(entry: ProducerEntry): string {
  const batch = entry.batches.at(-1)
  return json({
    kind: 'producer',
    producerId: entry.producerId,
    epoch: entry.epoch,
    lastSequence: batch?.lastSequence ?? -1,
    lastOffset: batch?.lastOffset ?? -1,
    offsetDelta: batch?.offsetDelta ?? 0,
    timestamp: entry.lastTimestamp,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnFirstOffset: entry.currentTxnFirstOffset ?? -1,
  })
}

/** Prints the text unchanged, each line preceded by its byte position. */
function printText(bytes: Buffer, printer: LinePrinter, isJson: boolean): number {
  for (const { text, position } of linesOf(bytes)) {
    printer.line(
      isJson ? json({ kind: 'line', position, text }) : `${alignRight(position, 8)}  ${text}`,
    )
  }
  return 0
}
