// Checks that a log's derived data matches its batches: every index entry in memory and on disk,
// the aborted transactions, the leader epochs and the producer state. The checks follow
// storage/FORMAT.md and trust no index.
import { createHash } from 'node:crypto'
import { BatchView } from '../../../protocol/records/batch.ts'
import {
  endTxnMarker,
  type ProducerEntry,
  Producers,
} from '../../../storage/producers/producers.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { Log } from '../../../storage/log/log.ts'
import type { Segment } from '../../../storage/segment/segment.ts'

interface Batch {
  readonly position: number
  readonly baseOffset: number
  readonly lastOffset: number
  readonly maxTimestamp: number
  readonly epoch: number
}

/** Returns one message per problem. With `fs`, also checks the index files of sealed segments. */
export function indexFaults(log: Log, fs?: FileSystem): string[] {
  const faults: string[] = []
  const segments = [...log.segments()]
  let end = -1
  for (const [i, segment] of segments.entries()) {
    const batches = batchesOf(segment)
    for (const { baseOffset, lastOffset } of batches) {
      if (baseOffset < end) faults.push(`${segment.path}: offset ${baseOffset} comes after ${end}`)
      end = lastOffset + 1
    }
    const { offset, time } = segment.indexes()
    const offsets = Array.from({ length: offset.count }, (_, n): [number, number] => [
      offset.offsetAt(n),
      offset.positionAt(n),
    ])
    const times = Array.from({ length: time.count }, (_, n): [number, number] => [
      time.timestampAt(n),
      time.offsetAt(n),
    ])
    const isSealed = i < segments.length - 1
    // In memory, the largest timestamp is kept outside the index. In the file it is the last entry.
    const check = { name: segment.path, batches, isSealed: false }
    faults.push(...offsetFaults(check, offsets), ...timeFaults(check, times))
    const largest = Math.max(-1, ...batches.map(({ maxTimestamp }) => maxTimestamp))
    if (segment.maxTimestamp() !== largest) {
      faults.push(`${segment.path}: largest timestamp ${segment.maxTimestamp()}, not ${largest}`)
    }
    if (fs !== undefined && isSealed) {
      faults.push(...fileFaults(fs, segment, { ...check, isSealed }))
    }
  }
  return [...faults, ...epochFaults(log)]
}

interface Check {
  readonly name: string
  readonly batches: readonly Batch[]
  readonly isSealed: boolean
}

function batchesOf(segment: Segment): Batch[] {
  const found: Batch[] = []
  if (segment.writtenSize === 0) return found
  segment.scan(0, 8192, (batch, position) => {
    const { baseOffset, lastOffset, maxTimestamp, partitionLeaderEpoch: epoch } = batch
    found.push({ position, baseOffset, lastOffset, maxTimestamp, epoch })
  })
  return found
}

function offsetFaults({ name, batches }: Check, entries: readonly [number, number][]): string[] {
  return entries.flatMap(([offset, position]) => {
    const batch = batches.find((each) => each.position === position)
    if (batch?.lastOffset === offset) return []
    return [`${name}: the index says that ${offset} is at byte ${position}`]
  })
}

function timeFaults(
  { name, batches, isSealed }: Check,
  entries: readonly [number, number][],
): string[] {
  const faults = entries.flatMap(([timestamp, offset]) => {
    const upTo = batches.filter((batch) => batch.baseOffset <= offset)
    const batch = upTo.at(-1)
    const largest = Math.max(...upTo.map(({ maxTimestamp }) => maxTimestamp))
    const isTrue = batch?.lastOffset === offset && batch.maxTimestamp === timestamp
    if (isTrue && largest === timestamp) return []
    return [`${name}: the time index says that ${timestamp} is reached at ${offset}`]
  })
  const largest = Math.max(-1, ...batches.map(({ maxTimestamp }) => maxTimestamp))
  const told = entries.at(-1)?.[0] ?? -1
  if (isSealed && told !== largest) faults.push(`${name}: the time index ends with ${told}`)
  return faults
}

function fileFaults(fs: FileSystem, segment: Segment, check: Check): string[] {
  const index = readFile(fs, segment.pathOf('.index'))
  const time = readFile(fs, segment.pathOf('.timeindex'))
  if (index === undefined || time === undefined) return [`${segment.path} has no index files`]
  const offsets: [number, number][] = []
  for (let at = 0; at + 8 <= index.length && !isPadding(index, at); at += 8) {
    offsets.push([segment.baseOffset + index.readInt32BE(at), index.readInt32BE(at + 4)])
  }
  const times: [number, number][] = []
  for (let at = 0; at + 12 <= time.length && !isPadding(time, at); at += 12) {
    times.push([Number(time.readBigInt64BE(at)), segment.baseOffset + time.readInt32BE(at + 8)])
  }
  return [...offsetFaults(check, offsets), ...timeFaults(check, times)]
}

function isPadding(bytes: Buffer, from: number): boolean {
  return bytes.subarray(from).every((byte) => byte === 0)
}

function epochFaults(log: Log): string[] {
  const faults: string[] = []
  for (const segment of log.segments()) {
    for (const { epoch, baseOffset } of batchesOf(segment)) {
      if (baseOffset < log.logStartOffset) continue
      const told = log.leaderEpochs.epochFor(baseOffset)
      if (told !== epoch) faults.push(`offset ${baseOffset} is of epoch ${epoch}, not ${told}`)
    }
  }
  return faults
}

/**
 * Returns a hash of all files and the expected state. Crashes with the same hash are the same test
 * case.
 */
export function caseOf(fs: FileSystem, batches: Iterable<[number, Buffer]>, more: unknown): string {
  const hash = createHash('sha1')
  const visit = (path: string): void => {
    const kind = fs.stat(path)?.kind
    hash.update(`${kind} ${path}`)
    if (kind === 'directory') for (const name of fs.readdir(path)) visit(`${path}/${name}`)
    if (kind === 'file') hash.update(readFile(fs, path)!)
  }
  visit('/logs')
  for (const [base, bytes] of batches) hash.update(`${base}`).update(bytes)
  return hash.update(JSON.stringify(more)).digest('hex')
}

export interface Replay {
  readonly producers: ReadonlyMap<number, unknown>
  readonly aborted: readonly { producerId: number; firstOffset: number; lastOffset: number }[]
}

/** Replays complete batches in order, and returns the producer state and aborted transactions. */
export function replayOf(batches: Iterable<Uint8Array>): Replay {
  const producers = new Producers()
  const aborted: { producerId: number; firstOffset: number; lastOffset: number }[] = []
  for (const bytes of batches) {
    const batch = new BatchView(bytes)
    const first = producers.get(batch.producerId)?.currentTxnFirstOffset
    producers.apply(batch)
    const isAbort = batch.isControl && endTxnMarker(batch)?.isAbort === true
    if (isAbort && first !== undefined) {
      const { producerId, baseOffset: lastOffset } = batch
      aborted.push({ producerId, firstOffset: first, lastOffset })
    }
  }
  return { producers: summary(producers), aborted }
}

/** Returns the fields that a producer snapshot keeps, by producer ID. */
export function summary(producers: Producers): Map<number, unknown> {
  return new Map([...producers.entries()].map((entry) => [entry.producerId, told(entry)]))
}

function told({ epoch, coordinatorEpoch, lastTimestamp, ...entry }: ProducerEntry): unknown {
  const { currentTxnFirstOffset = -1, batches } = entry
  const { lastSequence = -1, lastOffset = -1 } = batches.at(-1) ?? {}
  return JSON.stringify({
    epoch,
    coordinatorEpoch,
    lastTimestamp,
    currentTxnFirstOffset,
    lastSequence,
    lastOffset,
  })
}
