// Entries in a directory, as a log-structured merge tree without a log: the changelog topic is its
// log. Changes gather in memory until `save` writes them as a run. The file `checkpoint` names the
// runs and their place in the changelog, and is replaced in one step, so after any crash the two
// belong together. Runs of like size are merged in the background.
import { isError } from '../../../../../base/built-in-types.ts'
import { maxOf } from '../../../../../base/arrays.ts'
import type { Clock } from '../../../../../base/clock.ts'
import { inSlices } from '../../../../../base/slices.ts'
import { crc32c } from '../../../../../protocol/records/crc32c.ts'
import type { FileHandle, FileSystem } from '../../../../../storage/fs/fs.ts'
import { join, nameOf } from '../../../../../storage/fs/path.ts'
import { readFile, removeFile, replaceFile } from '../../../../../storage/fs/whole-file.ts'
import { StreamsError } from '../../errors.ts'
import { type Entries, MemoryEntries } from '../entries.ts'
import type { Stored } from '../state-store.ts'
import { DELETED, type PageCache } from './page.ts'
import { hashesOf, merged, Run, type RunFacts, RunWriter } from './run.ts'

export interface Disk {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly cache: PageCache
}

/** Which records of a topic the entries are made of. */
export interface Place {
  readonly topicId: string
  /** [partition, the next offset to read] */
  readonly offsets: readonly (readonly [number, number])[]
  /** Wall time. */
  readonly savedAt: number
}

interface Checkpoint {
  readonly place: Place | null
  readonly size: number
  /** The newest first. */
  readonly runs: readonly (RunFacts & { readonly name: string })[]
}

export const CHECKPOINT = 'checkpoint'
/** The first word of a checkpoint. State in another format is made anew from the changelog. */
const FORMAT = 'samsa-streams-1'
const OWN_FILE = /^(\d+\.run|checkpoint(\.tmp)?)$/
/** What an entry takes in memory besides its bytes. */
const ENTRY_BYTES = 100
const MERGED_RUNS = 4
const STEP_ENTRIES = 64
/** Smaller runs count as this large, so that they are merged whatever their sizes. */
const SMALL_RUN_BYTES = 1024 * 1024
/** With so many runs, writers wait for a merge. */
const MOST_RUNS = 24

/** Methods throw StreamsError: STATE when the disk fails or a file is damaged, CLOSED after `close`.
 * */
export class DiskEntries implements Entries {
  readonly #disk: Disk
  readonly #directory: string
  #changes = new MemoryEntries()
  #unsavedBytes = 0
  #size = 0
  /** All keys below this one are deleted. A store that is emptied from the front would pass over
   * their marks in each iteration, until a merge with the oldest run drops them. */
  #floor = ''
  #saved: Omit<Checkpoint, 'runs'> = { place: null, size: 0 }
  /** The newest first. Replaced, never changed: iterations notice it by that. */
  #runs: readonly Run[] = []
  readonly #merging = new Set<Run>()
  /** The files that merges are writing. */
  readonly #outputs = new Set<FileHandle>()
  #lastNumber = 0
  #waiting: (() => void)[] = []
  /** Set by a failure, and by `close`. */
  #end: StreamsError | null = null

  /** Finds what was saved. */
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
      throw this.#failed(error)
    }
    this.#merge()
  }

  get size(): number {
    return this.#size
  }

  /** Of the last `save`; null before the first. */
  get place(): Place | null {
    return this.#saved.place
  }

  get unsavedBytes(): number {
    return this.#unsavedBytes
  }

  get(key: string): Stored | null {
    const found = this.#changes.get(key) ?? this.#findSaved(key)
    return found === DELETED ? null : found
  }

  set(key: string, stored: Stored | null): void {
    const changed = this.#changes.get(key)
    const saved = changed === null || stored === null ? this.#findSaved(key) : null
    const before = changed ?? saved
    if (stored !== null && key < this.#floor) this.#floor = key
    this.#size += Number(stored !== null) - Number(before !== null && before !== DELETED)
    this.#changes.set(key, stored ?? (saved === null || saved === DELETED ? null : DELETED))
    this.#unsavedBytes += key.length + (stored?.value.length ?? 0) + ENTRY_BYTES
  }

  *range(from: string, before: string | null): IterableIterator<[string, Stored]> {
    if (this.#size === 0 && this.#end === null) return
    let isAtFloor = from <= this.#floor
    for (let next = isAtFloor ? this.#floor : from; ;) {
      if (this.#end !== null) throw this.#end
      const runs = this.#runs
      const changed = keysOf(this.#changes.range(next, before))
      const all = merged([...runs.map((run) => run.from(next)), changed])
      while (runs === this.#runs) {
        const step = this.#guarded(() => all.next())
        if (step.done === true) return
        const [key, found] = step.value
        if (before !== null && key >= before) return
        if (isAtFloor) this.#floor = key
        next = `${key}\0`
        // The caller may have changed the entry since the iteration began.
        const stored = this.#changes.get(key) ?? found
        if (stored === DELETED) continue
        isAtFloor = false
        yield [key, stored]
      }
    }
  }

  /** Writes the changes and their place. Both are on the disk when it returns. */
  save(place: Place): void {
    this.#guarded(() => {
      if (this.#changes.size > 0) {
        const file = this.#create()
        const writer = new RunWriter(file)
        for (const [key, stored] of this.#changes.range('', null)) writer.add(key, stored)
        const facts = writer.finish()
        file.sync()
        this.#runs = [this.#adopt(file, facts), ...this.#runs]
      }
      this.#changes = new MemoryEntries()
      this.#unsavedBytes = 0
      this.#saved = { place, size: this.#size }
      this.#writeCheckpoint()
    })
    this.#merge()
  }

  /** Resolves when merges have kept up with the writer. */
  async merged(): Promise<void> {
    while (this.#runs.length >= MOST_RUNS && this.#merging.size > 0 && this.#end === null) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
  }

  /** Changes since the last `save` are lost, and merges are given up. */
  close(): void {
    this.#end ??= new StreamsError('CLOSED', 'the store has left this instance')
    for (const file of [...this.#runs.map((run) => run.file), ...this.#outputs]) letGo(file)
    this.#runs = []
    this.#outputs.clear()
    this.#wake()
  }

  #findSaved(key: string): Stored | null {
    return this.#guarded(() => {
      const hashes = hashesOf(key)
      for (const run of this.#runs) {
        const found = run.get(key, hashes)
        if (found !== null) return found
      }
      return null
    })
  }

  #merge(): void {
    const inputs = mergeable(this.#runs, this.#merging)
    if (inputs === null || this.#end !== null) return
    for (const run of inputs) this.#merging.add(run)
    const file = this.#guarded(() => this.#create())
    const writer = new RunWriter(file)
    const hidesNothing = inputs.at(-1) === this.#runs.at(-1)
    const isOver = () => this.#end !== null
    function* steps(): Generator<void> {
      let count = 0
      for (const [key, stored] of merged(inputs!.map((run) => run.from('')))) {
        if (stored !== DELETED || !hidesNothing) writer.add(key, stored)
        if (++count % STEP_ENTRIES !== 0) continue
        yield
        if (isOver()) return
      }
    }
    // The next call of a method throws what has failed in the background.
    const proceed = (error: Error | null | undefined, work: () => void) => {
      if (isOver()) return
      try {
        if (error) throw error
        work()
      } catch (cause) {
        this.#end ??= this.#failed(cause)
        this.#wake()
      }
    }
    inSlices(this.#disk.clock, steps(), (error) =>
      proceed(error, () => {
        const facts = writer.finish()
        // The file must not be closed while it is synced.
        this.#outputs.delete(file)
        file.syncLater((unsynced) => {
          if (isOver()) letGo(file)
          else this.#outputs.add(file)
          proceed(unsynced, () => this.#replace(inputs, this.#adopt(file, facts)))
        })
      }),
    )
  }

  #replace(inputs: readonly Run[], output: Run): void {
    this.#runs = this.#runs.toSpliced(this.#runs.indexOf(inputs[0]!), inputs.length, output)
    for (const run of inputs) {
      this.#merging.delete(run)
      letGo(run.file)
    }
    this.#writeCheckpoint()
    for (const run of inputs) this.#disk.fs.unlink(run.file.path)
    this.#merge()
    this.#wake()
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake()
  }

  #create(): FileHandle {
    const path = join(this.#directory, `${++this.#lastNumber}.run`)
    const file = this.#disk.fs.open(path, 'create-exclusive')
    this.#outputs.add(file)
    return file
  }

  #adopt(file: FileHandle, facts: RunFacts): Run {
    const run = new Run(file, facts, this.#disk.cache)
    this.#outputs.delete(file)
    return run
  }

  #open(name: string, facts: RunFacts): Run {
    const file = this.#disk.fs.open(join(this.#directory, name), 'read')
    this.#outputs.add(file)
    return this.#adopt(file, facts)
  }

  #writeCheckpoint(): void {
    const { fs } = this.#disk
    const runs = this.#runs.map(({ file, facts }) => ({ name: nameOf(file.path), ...facts }))
    const text = JSON.stringify({ ...this.#saved, runs } satisfies Checkpoint)
    // The names of the runs have to outlast a power loss that the checkpoint outlasts.
    fs.syncDirectory(this.#directory)
    replaceFile(fs, join(this.#directory, CHECKPOINT), `${headOf(text)}\n${text}\n`)
  }

  #guarded<T>(work: () => T): T {
    if (this.#end !== null) throw this.#end
    try {
      return work()
    } catch (error) {
      throw (this.#end = this.#failed(error))
    }
  }

  #failed(error: unknown): StreamsError {
    if (error instanceof StreamsError) return error
    const what = `the state in ${this.#directory}`
    if (!isError(error, RangeError)) {
      return new StreamsError('STATE', `${what} failed: ${(error as Error).message}`, error)
    }
    let next = 'the next start makes it anew from the changelog'
    try {
      removeFile(this.#disk.fs, join(this.#directory, CHECKPOINT))
    } catch {
      next = 'remove the directory, and it is made anew from the changelog'
    }
    return new StreamsError('STATE', `${what} is damaged: ${error.message}; ${next}`, error)
  }
}

/** Removes the entries of a directory that is not open. Files of others stay. */
export function removeEntries(fs: FileSystem, directory: string): void {
  if (fs.stat(directory) === undefined) return
  // A checkpoint that came back after a power loss would name runs whose numbers are used again.
  if (removeFile(fs, join(directory, CHECKPOINT))) fs.syncDirectory(directory)
  for (const name of ownFiles(fs, directory)) fs.unlink(join(directory, name))
  if (fs.readdir(directory).length === 0) fs.rmdir(directory)
}

function* keysOf(entries: Iterable<[string, Stored]>): IterableIterator<[string, Stored]> {
  for (const [key] of entries) yield [key, DELETED]
}

function letGo(file: FileHandle): void {
  try {
    file.close()
  } catch {
    // The file was synced, or is of no use any more.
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
  if (head !== headOf(text)) throw new RangeError('its checkpoint has another format or checksum')
  return JSON.parse(text) as Checkpoint
}

/** Neighbours of which none is much larger than the newer ones together, so that an entry is
 * written once more each time the state has grown by a factor. */
function mergeable(runs: readonly Run[], busy: ReadonlySet<Run>): Run[] | null {
  const sizes = runs.map((run) => Math.max(SMALL_RUN_BYTES, run.facts.bytes))
  for (let first = 0; first < runs.length; first++) {
    let [end, sum] = [first, 0]
    while (end < runs.length && !busy.has(runs[end]!) && (sum === 0 || sizes[end]! <= 1.25 * sum)) {
      sum += sizes[end++]!
    }
    if (end - first >= MERGED_RUNS) return runs.slice(first, end)
  }
  return null
}
