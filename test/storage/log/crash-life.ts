// A harness that crashes a compacted log at any file operation. It tracks what was appended, what
// was synced, and how far cleaning may have progressed. After the log is reopened, it reports lost
// records, unexpected records and wrong producer state. It trusts no index or snapshot.
import { BatchView } from '../../../protocol/records/batch.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { nameOf } from '../../../storage/fs/path.ts'
import { PARTITION_METADATA } from '../../../storage/directory/identity.ts'
import type { Log } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { verifyLog } from '../../../storage/inspect/verify.ts'
import { CleanerKit, type Fields, type Pair, recordsOf } from '../cleaner/cleaner-kit.ts'
import { caseOf, indexFaults, type Replay, replayOf, summary } from './log-check.ts'
import { expireSegments } from '../../../storage/log/retention.ts'

const DIRECTORY = '/logs/t-0'
/** The maximum number of records in a batch. */
const MAX_RECORDS = 2

interface Sent {
  readonly bytes: Buffer
  readonly producerId: number
  readonly isTransactional: boolean
  /** `key=value` by offset. Empty for a transaction marker. */
  readonly records: ReadonlyMap<number, string>
}

export class CrashLife extends CleanerKit {
  /** All batches that may be in the log, by base offset. */
  #sent = new Map<number, Sent>()
  /** Records that were reported as synced and not removed since, by offset. */
  #synced = new Map<number, string>()
  /** The values in the log directory's checkpoint files. */
  #recoveryPoint = 0
  #cleanedOffset = 0
  logStartOffset = 0
  /** Cleaning may have removed records below this offset. All of them were synced first. */
  #cleanedTo = 0
  readonly #sequences = new Map<number, number>()
  /** True once the crash requested by `dieAt` has happened. */
  died = false

  /** Switches to a file system that simulates a process crash at operation `at`. */
  dieAt(at: number): void {
    this.died = false
    this.fs = new FaultyFileSystem(this.memory, ({ index, length }) => {
      if (index !== at) return undefined
      this.died = true
      return { kind: 'die', bytes: length >> 1 }
    })
  }

  get operations(): FaultyFileSystem['operations'] {
    if (this.fs instanceof FaultyFileSystem) return this.fs.operations
    throw new Error('nothing was recorded')
  }

  /** Returns the producer fields for a producer's next batch. */
  of(producerId: number, transactional = false): Fields {
    const baseSequence = this.#sequences.get(producerId) ?? 0
    return { producerId, producerEpoch: 0, baseSequence, transactional }
  }

  send(pairs: readonly Pair[], producerId = 7, transactional = false): void {
    this.put(pairs, this.of(producerId, transactional))
    const next = (this.#sequences.get(producerId) ?? 0) + pairs.length
    this.#sequences.set(producerId, next)
  }

  override take(batch: Buffer): number {
    const view = new BatchView(batch)
    const lines = view.isControl ? [] : recordsOf(view)
    const records = lines.map((line): [number, string] => {
      const colon = line.indexOf(':')
      return [Number(line.slice(0, colon)), line.slice(colon + 1)]
    })
    const { producerId, isTransactional } = view
    const sent = { bytes: batch, producerId, isTransactional, records: new Map(records) }
    this.#sent.set(this.log.logEndOffset, sent)
    return super.take(batch)
  }

  /** Syncs the log and records the values that the checkpoint files would hold. */
  checkpoint(): void {
    ok(this.log.sync())
    this.#synced = this.found(this.log)
    this.#recoveryPoint = this.log.checkpointableRecoveryPoint()
    this.#cleanedOffset = this.log.cleaned.upTo
  }

  /** Runs a cleaning, and calls `between.does` after `between.steps` steps. */
  compact(between?: { readonly steps: number; readonly does: () => void }): void {
    this.checkpoint()
    const cleaning = this.begin()
    if (cleaning === undefined) throw new Error('there is nothing to clean')
    this.#cleanedTo = Math.max(this.#cleanedTo, this.cleanable().upTo)
    for (let steps = 0; ; steps++) {
      if (between !== undefined && steps === between.steps) between.does()
      const step = cleaning.step(300)
      if (step === 'waiting') this.clock.settle()
      else if (step !== 'more') {
        if (step !== 'done') throw new Error(`the cleaning was ${step}`)
        return
      }
    }
  }

  /**
   * Returns an offset inside a cleaned segment: the base offset of the second batch in the first
   * segment that has more than one batch.
   */
  insideCleaned(): number {
    for (const segment of this.log.segments()) {
      const { writtenSize } = segment
      const first = writtenSize === 0 ? 0 : segment.batchAt(0).bytes
      if (first < writtenSize) return segment.batchAt(first).baseOffset
    }
    throw new Error('every segment has one batch or none')
  }

  /** Truncates the log to `cut`, which must be a batch boundary, as an epoch's end always is. */
  truncate(cut: number): void {
    this.checkpoint()
    this.#synced = new Map([...this.#synced].filter(([offset]) => offset < cut))
    this.#cleanedOffset = Math.min(this.#cleanedOffset, cut)
    ok(this.log.truncateTo(cut))
    this.#sent = new Map([...this.#sent].filter(([, { bytes }]) => nextOffsetOf(bytes) <= cut))
    this.#recoveryPoint = this.log.checkpointableRecoveryPoint()
    this.#cleanedTo = Math.min(this.#cleanedTo, cut)
  }

  deleteBefore(offset: number): void {
    this.logStartOffset = offset
    ok(this.log.deleteRecordsBefore(offset))
  }

  /**
   * Applies retention by size. The log start offset is checkpointed before any segment is deleted.
   */
  retain(retentionBytes: number): number {
    const limits = this.limits
    this.log.configure({ ...limits, deletes: true, retentionBytes })
    const expired = expireSegments(this.log, this.log.writtenEndOffset, 100)
    if (expired instanceof LogFailure) throw expired
    this.logStartOffset = this.log.logStartOffset
    const dropped = this.log.dropBelowStart(Infinity)
    if (dropped instanceof LogFailure) throw dropped
    this.log.configure(limits)
    this.clock.advance(limits.fileDeleteDelayMs * 2)
    return expired.segments
  }

  /** Shuts the log down cleanly and reopens it. */
  restart(): Log {
    this.checkpoint()
    ok(this.log.close())
    this.#recoveryPoint = this.log.checkpointableRecoveryPoint()
    return this.reopen(true)
  }

  /** Simulates a crash. `survivalOf` decides how much unsynced data of each file survives. */
  crash(survivalOf: (path: string) => Survival): void {
    this.memory.crash(survivalOf)
    this.fs = this.memory
  }

  /** Returns a hash of the files and the expected state, to detect duplicate crash cases. */
  case(): string {
    const sent = [...this.#sent].map(([base, { bytes }]): [number, Buffer] => [base, bytes])
    const points = [this.#recoveryPoint, this.#cleanedOffset, this.logStartOffset, this.#cleanedTo]
    return caseOf(this.memory, sent, [points, ...this.#synced])
  }

  reopen(cleanShutdown = false): Log {
    const { logStartOffset } = this
    const points = { recoveryPoint: this.#recoveryPoint, cleanedOffset: this.#cleanedOffset }
    return this.open({ cleanShutdown, ...points, logStartOffset })
  }

  /**
   * Updates the expected state after recovery. Forgets the batches that the crash lost, either
   * after the log end or in a gap before a later segment. Keeps the batches that cleaning removed.
   */
  accept(): void {
    const end = this.log.logEndOffset
    const there = new Set(batchesIn(this.log).map((bytes) => new BatchView(bytes).baseOffset))
    const first = Math.min(...there, this.log.logStartOffset)
    const isKnown = (base: number) => there.has(base) || base < first || base < this.#cleanedTo
    this.#sent = new Map([...this.#sent].filter(([base]) => base < end && isKnown(base)))
    this.#cleanedTo = Math.min(this.#cleanedTo, end)
    this.#sequences.clear()
    for (const { producerId, batches } of this.log.producers.entries()) {
      this.#sequences.set(producerId, (batches.at(-1)?.lastSequence ?? -1) + 1)
    }
    this.log.producers.onHighWatermark(this.log.writtenEndOffset)
  }

  /** Returns `key=value` by offset for all records from the log start offset on. */
  found(log: Log): Map<number, string> {
    const found = new Map<number, string>()
    log.forEachBatch(log.logStartOffset, (batch) => {
      if (batch.isControl) return
      for (const line of recordsOf(batch)) {
        const colon = line.indexOf(':')
        const offset = Number(line.slice(0, colon))
        if (offset >= log.logStartOffset) found.set(offset, line.slice(colon + 1))
      }
    })
    return found
  }

  /** Checks the open log and returns one message per problem. */
  faults(): string[] {
    const { log } = this
    const found = this.found(log)
    const wrong = indexFaults(log, this.memory)
    return [...this.#recordFaults(log, found), ...this.#stateFaults(log, found), ...wrong]
  }

  /**
   * Like `faults`, but also syncs and verifies the files. Errors in partition.metadata are ignored,
   * because the broker repairs that file when it opens the partition.
   */
  faultsOnDisk(): string[] {
    this.checkpoint()
    const found = verifyLog(this.memory, DIRECTORY, { isLive: true }).filter(
      ({ severity, file }) => severity === 'error' && nameOf(file) !== PARTITION_METADATA,
    )
    return [...this.faults(), ...found.map((finding) => JSON.stringify(finding))]
  }

  #recordFaults(log: Log, found: ReadonlyMap<number, string>): string[] {
    const faults: string[] = []
    let last = -1
    for (const [offset, text] of found) {
      if (offset <= last) faults.push(`${offset} comes after ${last}`)
      last = offset
      const sent = this.#batchAt(offset)?.records.get(offset)
      if (sent !== text) faults.push(`at ${offset} stands ${text}, not ${String(sent)}`)
    }
    const missing = [...this.#synced].filter(
      ([offset]) => offset >= this.logStartOffset && !found.has(offset),
    )
    if (missing.length === 0) return faults
    const { aborted } = this.#history(log)
    for (const [offset, text] of missing) {
      const isOutdated = [...found].some(([newer, other]) => {
        return newer > offset && keyOf(other) === keyOf(text) && !this.#isIn(aborted, newer)
      })
      const mayGo = isOutdated || this.#isIn(aborted, offset)
      if (offset >= this.#cleanedTo || !mayGo) faults.push(`${offset}:${text} is lost`)
    }
    return faults
  }

  /** Returns true if the record at `offset` belongs to one of the transactions. */
  #isIn(transactions: Replay['aborted'], offset: number): boolean {
    const { producerId, isTransactional } = this.#batchAt(offset)!
    return transactions.some((txn) => {
      const isWithin = offset >= txn.firstOffset && offset < txn.lastOffset
      return isTransactional && isWithin && txn.producerId === producerId
    })
  }

  #batchAt(offset: number): Sent | undefined {
    for (let base = offset; base >= 0 && base > offset - MAX_RECORDS; base--) {
      const sent = this.#sent.get(base)
      if (sent !== undefined) return sent.records.has(offset) ? sent : undefined
    }
    return undefined
  }

  /**
   * Replays every appended batch that reached the disk, including those that were compacted away.
   */
  #history(log: Log, from = 0): Replay {
    const there = new Set(batchesIn(log).map((bytes) => new BatchView(bytes).baseOffset))
    const first = Math.min(...there, log.logStartOffset)
    const end = log.logEndOffset
    const batches = [...this.#sent].filter(([base, { bytes }]) => {
      const isThere = there.has(base) || base < first || base < this.#cleanedTo
      return isThere && base < end && nextOffsetOf(bytes) > from
    })
    return replayOf(batches.map(([, { bytes }]) => bytes))
  }

  /**
   * Checks that the producer state matches a replay, and that a read_committed consumer would skip
   * exactly the aborted records. A log may have forgotten writes below its start offset.
   */
  #stateFaults(log: Log, found: ReadonlyMap<number, string>): string[] {
    const whole = this.#history(log)
    const left = this.#history(log, log.logStartOffset)
    const kept = replayOf(batchesIn(log))
    const known = summary(log.producers)
    const faults: string[] = []
    for (const id of new Set([...whole.producers.keys(), ...known.keys()])) {
      const told = known.get(id)
      if ([whole, left, kept].some(({ producers }) => producers.get(id) === told)) continue
      faults.push(`producer ${id}: ${String(told)}, not ${String(whole.producers.get(id))}`)
    }
    const told = log.abortedTxns(log.logStartOffset, Infinity)
    for (const offset of found.keys()) {
      const isAborted = this.#isIn(whole.aborted, offset)
      if (isAborted !== this.#isIn(told, offset)) {
        faults.push(`that the record at ${offset} is aborted: ${String(isAborted)}`)
      }
    }
    return faults
  }
}

/** Returns a copy of every batch in the segments, including those below the log start offset. */
function batchesIn(log: Log): Buffer[] {
  const found: Buffer[] = []
  const window = Buffer.alloc(16 * 1024)
  for (const segment of log.segments()) {
    if (segment.writtenSize === 0) continue
    segment.scanWhole(0, window, (batch) => {
      found.push(Buffer.from(batch.buffer.subarray(batch.start, batch.end)))
      return true
    })
  }
  return found
}

function nextOffsetOf(batch: Buffer): number {
  return new BatchView(batch).nextOffset
}

function keyOf(text: string): string {
  return text.slice(0, text.indexOf('='))
}

export function ok(failure: LogFailure | undefined): void {
  if (failure !== undefined) throw failure
}
