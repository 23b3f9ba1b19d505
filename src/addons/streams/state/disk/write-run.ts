// Fills a new run, either from the changes in memory or by merging other runs. Entries are copied
// as bytes, because creating a string and an object for each one would take most of the time.
import type { Binary } from '../../../../../protocol/records/binary.ts'
import type { EntryTable } from '../entry-table.ts'
import { emptyRawEntry, type Page, type RawEntry } from './page.ts'
import type { Run, RunWriter } from './run.ts'
import { sortRows } from './sort-rows.ts'

const STEP_ENTRIES = 64

/** Writes these rows of a table in the order of their keys. */
export function writeRows(writer: RunWriter, table: EntryTable<Binary>, rows: Int32Array): void {
  sortRows(table, rows)
  const entry = emptyRawEntry()
  entry.bytes = table.bytes
  for (const row of rows) {
    entry.keyStart = table.keyStart(row)
    entry.keyLength = table.keyLength(row)
    entry.valueLength = table.copiedLength(row)
    entry.timestamp = table.timestamp(row)
    if (entry.valueLength >= 0) writer.addRaw(entry)
    else writer.add(table.key(row), { value: table.value(row), timestamp: entry.timestamp })
  }
}

/** Merges runs, of which the first is the newest, in short steps. */
export function* mergeRuns(
  writer: RunWriter,
  runs: readonly Run[],
  keepsTombstones: boolean,
): Generator<void> {
  // The cursors are sorted by their current keys, and for equal keys by age.
  const cursors: Cursor[] = []
  for (const [age, run] of runs.entries()) {
    cursors.unshift(new Cursor(run, age))
    advanceFirst(cursors)
  }
  while (cursors.length > 0) {
    mergeStep(writer, cursors, keepsTombstones)
    yield
  }
}

function mergeStep(writer: RunWriter, cursors: Cursor[], keepsTombstones: boolean): void {
  for (let count = 0; count < STEP_ENTRIES && cursors.length > 0; count++) {
    const first = cursors[0]!
    if (keepsTombstones || first.entry.valueLength >= 0) writer.addRaw(first.entry)
    // Skip the older entries of the same key, which come next.
    let same = 1
    while (same < cursors.length && compareKeys(cursors[same]!.entry, first.entry) === 0) same++
    for (; same > 0; same--) advanceFirst(cursors)
  }
}

/** Moves the first cursor to its next entry, and restores the order of the cursors. */
function advanceFirst(cursors: Cursor[]): void {
  const first = cursors[0]!
  if (!first.next()) return void cursors.shift()
  let at = 0
  for (; at + 1 < cursors.length; at++) {
    const other = cursors[at + 1]!
    if ((compareKeys(first.entry, other.entry) || first.age - other.age) < 0) break
    cursors[at] = other
  }
  cursors[at] = first
}

function compareKeys(one: RawEntry, other: RawEntry): number {
  const length = Math.min(one.keyLength, other.keyLength)
  for (let i = 0; i < length; i++) {
    const difference = one.bytes[one.keyStart + i]! - other.bytes[other.keyStart + i]!
    if (difference !== 0) return difference
  }
  return one.keyLength - other.keyLength
}

class Cursor {
  readonly entry = emptyRawEntry()
  readonly age: number
  readonly #blocks: Iterator<Page, undefined>
  #block: Page | undefined
  #index = 0

  constructor(run: Run, age: number) {
    this.age = age
    this.#blocks = run.blocks('')
  }

  /** Moves to the next entry. Returns false at the end of the run. */
  next(): boolean {
    if (this.#block === undefined || this.#index === this.#block.count) {
      this.#block = this.#blocks.next().value
      this.#index = 0
    }
    this.#block?.read(this.#index++, this.entry)
    return this.#block !== undefined
  }
}
