// On-disk storage for a state store: a log-structured merge (LSM) tree that uses the changelog
// topic as its write-ahead log. Changes accumulate in memory until `save` writes them as a sorted
// run. The file `checkpoint` lists the runs and their changelog position. It is replaced
// atomically, so the two are consistent after any crash. Runs of similar size are merged in the
// background.
import { isError } from '../../../../../base/built-in-types.ts'
import { maxOf } from '../../../../../base/arrays.ts'
import type { Clock } from '../../../../../base/clock.ts'
import { inSlices } from '../../../../../base/slices.ts'
import { crc32c } from '../../../../../protocol/records/crc32c.ts'
import type { FileHandle, FileSystem } from '../../../../../storage/fs/fs.ts'
import { join, nameOf } from '../../../../../storage/fs/path.ts'
import { readFile, removeFile, replaceFile } from '../../../../../storage/fs/whole-file.ts'
import type { LogMark } from '../../../../client/connection/topic-tracker.ts'
import { StreamsError } from '../../errors.ts'
import { type Entries, MemoryEntries } from '../entries.ts'
import { NO_ROW } from '../entry-table.ts'
import { RecentEntries } from '../recent-entries.ts'
import type { Stored } from '../state-store.ts'
import { TimedEntries } from '../timed-entries.ts'
import { DELETED, isDeleted, type PageCache } from './page.ts'
import { hashesOf, mergeSorted, Run, type RunMetadata, RunWriter } from './run.ts'
import { mergeRuns, writeRows } from './write-run.ts'

export interface Disk {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly cache: PageCache
}

/** The position in the changelog that the saved entries reflect. */
export interface ChangelogPosition {
  readonly topicId: string
  /** Pairs of a partition and the next offset to read. */
  readonly offsets: readonly (readonly [number, number])[]
  /** Pairs of a partition and its last applied record. Earlier releases did not save them. */
  readonly marks?: readonly (readonly [number, LogMark])[]
  /**
   * For a global table, pairs of a partition and its highest applied timestamp. Releases up to
   * 0.12.0 did not save them.
   */
  readonly times?: readonly (readonly [number, number])[]
  /** The wall-clock time at which the offsets were last known to be current. */
  readonly savedAt: number
}

interface Checkpoint {
  readonly place: ChangelogPosition | null
  readonly size: number
  /** The runs, newest first. */
  readonly runs: readonly (RunMetadata & { readonly name: string })[]
}

export const CHECKPOINT = 'checkpoint'
/**
 * The format marker at the start of a checkpoint. State in any other format is rebuilt from the
 * changelog.
 */
const FORMAT = 'samsa-streams-1'
const OWN_FILE = /^(\d+\.run|checkpoint(\.tmp)?)$/
const MERGED_RUNS = 4
/**
 * Smaller runs are treated as having this size, so that they are merged even if their sizes differ.
 */
const SMALL_RUN_BYTES = 1024 * 1024
/** With this many runs, writers wait for a merge to finish. */
const MAX_RUNS = 24

/**
 * Entries stored in a directory. The methods throw StreamsError with the code STATE after a disk
 * error or corruption, and with CLOSED after `close`.
 */
export class DiskEntries implements Entries {
  readonly #disk: Disk
  readonly #directory: string
  /**
   * The changes since the last `save`. It may also hold earlier ones, so that the next update of a
   * key does not have to search the runs.
   */
  #changes = new MemoryEntries()
  #recentEntries: RecentEntries | null = null
  #hasUnsavedChanges = false
  #size = 0
  /**
   * All keys below this one are deleted. Without this bound, every iteration over a store that is
   * emptied from the front would scan the tombstones of those keys, until a merge with the oldest
   * run drops the tombstones.
   */
  #minKey = ''
  #saved: Omit<Checkpoint, 'runs'> = { place: null, size: 0 }
  /**
   * The runs, newest first. The array is replaced, never modified, which is how iterators detect a
   * change.
   */
  #runs: readonly Run[] = []
  /** The latest lookup in the runs. An update reads and then writes its key, and both need it. */
  #lastLookup: { readonly key: string; readonly found: Stored | null } | null = null
  readonly #merging = new Set<Run>()
  /** The files that merges are writing. */
  readonly #outputs = new Set<FileHandle>()
  #lastNumber = 0
  #waiters: (() => void)[] = []
  /** The error that further calls throw. Set by a failure and by `close`. */
  #terminalError: StreamsError | null = null

  /** Opens the directory and loads its checkpoint, if it has one. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.#directory = directory
    const { fs } = disk
    try {
      fs.mkdir(directory)
      const { place, size, runs } = readCheckpoint(fs, directory)
      for (const { name, ...facts } of runs) this.#runs = [...this.#runs, this.#open(name, facts)]
      this.#saved = { place, size }
      this.#size = size
      this.#lastNumber = maxOf(
        runs.map(({ name }) => parseInt(name)),
        0,
      )
      const kept = [CHECKPOINT, ...runs.map(({ name }) => name)]
      for (const name of ownFiles(fs, directory)) {
        if (!kept.includes(name)) fs.unlink(join(directory, name))
      }
    } catch (error) {
      this.close()
      throw this.#toStreamsError(error)
    }
    this.#merge()
  }

  get size(): number {
    return this.#size
  }

  /** The changelog position of the last `save`, or null if nothing has been saved. */
  get place(): ChangelogPosition | null {
    return this.#saved.place
  }

  /** The estimated memory that `save` and `release` can free. */
  get bufferedBytes(): number {
    return this.#changes.table.usedBytes + this.heapBytes
  }

  /** The part of `bufferedBytes` that consists of objects, such as large values and windows. */
  get heapBytes(): number {
    return this.#changes.heapBytes + (this.#recentEntries?.unsavedBytes ?? 0)
  }

  get(key: string): Stored | null {
    const found = this.#changes.get(key) ?? this.#findSaved(key)
    return exists(found) ? found : null
  }

  set(key: string, stored: Stored | null): void {
    const { table } = this.#changes
    const row = table.find(key)
    const isSaved = (row === NO_ROW || stored === null) && exists(this.#findSaved(key))
    const existed =
      row === NO_ROW ? isSaved : table.copiedLength(row) >= 0 || table.value(row) !== DELETED.value
    if (stored !== null && key < this.#minKey) this.#minKey = key
    this.#size += Number(stored !== null) - Number(existed)
    this.#changes.set(key, stored ?? (isSaved ? DELETED : null))
    this.#hasUnsavedChanges = true
  }

  add(key: string, stored: Stored): void {
    if (key < this.#minKey) this.#minKey = key
    this.#size++
    this.#changes.set(key, stored)
    this.#hasUnsavedChanges = true
  }

  timed(retentionMs: number): RecentEntries {
    return (this.#recentEntries ??= new RecentEntries(
      retentionMs,
      new TimedEntries(this, retentionMs),
    ))
  }

  *range(from: string, before: string | null): IterableIterator<[string, Stored]> {
    if (this.#size === 0 && this.#terminalError === null) return
    let isAtFloor = from <= this.#minKey
    for (let next = isAtFloor ? this.#minKey : from; ;) {
      if (this.#terminalError !== null) throw this.#terminalError
      const runs = this.#runs
      const changed = keysOf(this.#changes.range(next, before))
      const all = mergeSorted([...runs.map((run) => run.from(next)), changed])
      while (runs === this.#runs) {
        const step = this.#wrapErrors(() => all.next())
        if (step.done === true) return
        const [key, found] = step.value
        if (before !== null && key >= before) return
        if (isAtFloor) this.#minKey = key
        next = `${key}\0`
        // The caller may have changed the entry since the iteration began.
        const stored = this.#changes.get(key) ?? found
        if (isDeleted(stored)) continue
        isAtFloor = false
        yield [key, stored]
      }
    }
  }

  /** Writes the changes and their changelog position. Both are durable when it returns. */
  save(place: ChangelogPosition): void {
    this.#wrapErrors(() => {
      this.#recentEntries?.writeBack()
      const rows = this.#changes.table.takeChangedRows()
      if (rows.length > 0) {
        const file = this.#create()
        const writer = new RunWriter(file)
        writeRows(writer, this.#changes.table, rows)
        const facts = writer.finish()
        file.sync()
        this.#runs = [this.#openWrittenRun(file, facts), ...this.#runs]
        this.#lastLookup = null
      }
      this.#hasUnsavedChanges = false
      // A store that is scanned would pay for the saved entries in each scan and insertion.
      if (this.#changes.isSorted || this.#recentEntries !== null) this.release()
      this.#saved = { place, size: this.#size }
      this.#writeCheckpoint()
    })
    this.#merge()
  }

  /** Frees the memory of the saved entries. Does nothing while there are unsaved changes. */
  release(): void {
    if (!this.#hasUnsavedChanges) this.#changes = new MemoryEntries()
  }

  /** Resolves when merging has caught up enough for more writes. */
  async merged(): Promise<void> {
    while (
      this.#runs.length >= MAX_RUNS &&
      this.#merging.size > 0 &&
      this.#terminalError === null
    ) {
      await new Promise<void>((resolve) => this.#waiters.push(resolve))
    }
  }

  /** Closes the files. Changes since the last `save` are lost, and running merges are abandoned. */
  close(): void {
    this.#terminalError ??= new StreamsError(
      'CLOSED',
      'the store is closed and is no longer available on this instance',
    )
    for (const file of [...this.#runs.map((run) => run.file), ...this.#outputs]) closeQuietly(file)
    this.#recentEntries?.close()
    this.#changes = new MemoryEntries()
    this.#runs = []
    this.#outputs.clear()
    this.#wakeWaiters()
  }

  #findSaved(key: string): Stored | null {
    return this.#wrapErrors(() => {
      if (this.#lastLookup?.key !== key) this.#lastLookup = { key, found: find(this.#runs, key) }
      return this.#lastLookup.found
    })
  }

  #merge(): void {
    const inputs = selectRunsToMerge(this.#runs, this.#merging)
    if (inputs === null || this.#terminalError !== null) return
    for (const run of inputs) this.#merging.add(run)
    const file = this.#wrapErrors(() => this.#create())
    const writer = new RunWriter(file)
    const hidesNothing = inputs.at(-1) === this.#runs.at(-1)
    const isOver = () => this.#terminalError !== null
    function* steps(): Generator<void> {
      for (const step of mergeRuns(writer, inputs!, !hidesNothing)) {
        yield step
        if (isOver()) return
      }
    }
    // A background failure is saved and thrown by the next method call.
    const proceed = (error: Error | null | undefined, work: () => void) => {
      if (isOver()) return
      try {
        if (error) throw error
        work()
      } catch (cause) {
        this.#terminalError ??= this.#toStreamsError(cause)
        this.#wakeWaiters()
      }
    }
    inSlices(this.#disk.clock, steps(), (error) =>
      proceed(error, () => {
        const facts = writer.finish()
        // `close` must not close the file while it is being synced.
        this.#outputs.delete(file)
        file.syncLater((unsynced) => {
          if (isOver()) closeQuietly(file)
          else this.#outputs.add(file)
          proceed(unsynced, () => this.#replace(inputs, this.#openWrittenRun(file, facts)))
        })
      }),
    )
  }

  #replace(inputs: readonly Run[], output: Run): void {
    this.#runs = this.#runs.toSpliced(this.#runs.indexOf(inputs[0]!), inputs.length, output)
    for (const run of inputs) {
      this.#merging.delete(run)
      closeQuietly(run.file)
    }
    this.#writeCheckpoint()
    for (const run of inputs) this.#disk.fs.unlink(run.file.path)
    this.#merge()
    this.#wakeWaiters()
  }

  #wakeWaiters(): void {
    for (const wake of this.#waiters.splice(0)) wake()
  }

  #create(): FileHandle {
    const path = join(this.#directory, `${++this.#lastNumber}.run`)
    const file = this.#disk.fs.open(path, 'create-exclusive')
    this.#outputs.add(file)
    return file
  }

  #openWrittenRun(file: FileHandle, facts: RunMetadata): Run {
    const run = new Run(file, facts, this.#disk.cache)
    this.#outputs.delete(file)
    return run
  }

  #open(name: string, facts: RunMetadata): Run {
    const path = join(this.#directory, name)
    // A checkpoint lists deleted runs if the directory was emptied while the store was open.
    if (this.#disk.fs.stat(path) === undefined) throw new RangeError(`the file ${name} is missing`)
    const file = this.#disk.fs.open(path, 'read')
    this.#outputs.add(file)
    return this.#openWrittenRun(file, facts)
  }

  #writeCheckpoint(): void {
    const { fs } = this.#disk
    const runs = this.#runs.map(({ file, facts }) => ({ name: nameOf(file.path), ...facts }))
    const text = JSON.stringify({ ...this.#saved, runs } satisfies Checkpoint)
    // Sync the directory first, so that the run files survive any power loss that the checkpoint
    // survives.
    fs.syncDirectory(this.#directory)
    replaceFile(fs, join(this.#directory, CHECKPOINT), `${headOf(text)}\n${text}\n`)
  }

  #wrapErrors<T>(work: () => T): T {
    if (this.#terminalError !== null) throw this.#terminalError
    try {
      return work()
    } catch (error) {
      throw (this.#terminalError = this.#toStreamsError(error))
    }
  }

  #toStreamsError(error: unknown): StreamsError {
    if (error instanceof StreamsError) return error
    const what = `the state in ${this.#directory}`
    if (!isError(error, RangeError)) {
      return new StreamsError(
        'STATE',
        `cannot read or write ${what}: ${(error as Error).message}`,
        error,
      )
    }
    let next = 'the next start will rebuild it from the changelog'
    try {
      removeFile(this.#disk.fs, join(this.#directory, CHECKPOINT))
    } catch {
      next = 'remove the directory to rebuild it from the changelog'
    }
    return new StreamsError('STATE', `${what} is corrupt: ${error.message}; ${next}`, error)
  }
}

/** Deletes the entries in a directory that is not open. Unrelated files are kept. */
export function removeEntries(fs: FileSystem, directory: string): void {
  if (fs.stat(directory) === undefined) return
  // Sync the deletion. A checkpoint that reappeared after a power loss would refer to run numbers
  // that have been reused.
  if (removeFile(fs, join(directory, CHECKPOINT))) fs.syncDirectory(directory)
  for (const name of ownFiles(fs, directory)) fs.unlink(join(directory, name))
  if (fs.readdir(directory).length === 0) fs.rmdir(directory)
}

/** Returns the newest entry of a key, which may be a tombstone, or null if no run has one. */
function find(runs: readonly Run[], key: string): Stored | null {
  const hashes = hashesOf(key)
  for (const run of runs) {
    const found = run.get(key, hashes)
    if (found !== null) return found
  }
  return null
}

function exists(stored: Stored | null): boolean {
  return stored !== null && !isDeleted(stored)
}

function* keysOf(entries: Iterable<[string, Stored]>): IterableIterator<[string, Stored]> {
  for (const [key] of entries) yield [key, DELETED]
}

function closeQuietly(file: FileHandle): void {
  try {
    file.close()
  } catch {
    // Ignore the error, because the file has been synced or is no longer needed.
  }
}

function ownFiles(fs: FileSystem, directory: string): string[] {
  return fs.readdir(directory).filter((name) => OWN_FILE.test(name))
}

function headOf(text: string): string {
  const bytes = Buffer.from(text)
  return `${FORMAT} ${crc32c(bytes, 0, bytes.length) >>> 0}`
}

function readCheckpoint(fs: FileSystem, directory: string): Checkpoint {
  const bytes = readFile(fs, join(directory, CHECKPOINT))
  if (bytes === undefined) return { place: null, size: 0, runs: [] }
  const [head, text = ''] = bytes.toString().split('\n')
  if (head !== headOf(text))
    throw new RangeError('its checkpoint file has an unknown format or a wrong checksum')
  return JSON.parse(text) as Checkpoint
}

/**
 * Selects adjacent runs to merge, none of which is much larger than the newer ones combined. An
 * entry is thus rewritten only once each time the state grows by a constant factor.
 */
function selectRunsToMerge(runs: readonly Run[], busy: ReadonlySet<Run>): Run[] | null {
  const sizes = runs.map((run) => Math.max(SMALL_RUN_BYTES, run.facts.bytes))
  for (let first = 0; first < runs.length; first++) {
    let end = first
    let sum = 0
    while (end < runs.length && !busy.has(runs[end]!) && (sum === 0 || sizes[end]! <= 1.25 * sum)) {
      sum += sizes[end++]!
    }
    if (end - first >= MERGED_RUNS) return runs.slice(first, end)
  }
  return null
}
