// Copies the files of one node's partitions from its simulated disk into the `files` and `batches`
// tables. It reads a directory again only after the node has changed something in it.
//
// The Disk panel reads the active segment's index from the broker's memory, whereas Apache Kafka
// maps the .index file.
import type { BatchView } from '../../../../protocol/records/batch.ts'
import type { FaultyFileSystem, OperationKind } from '../../../../storage/fs/faulty-fs.ts'
import type { FileSystem } from '../../../../storage/fs/fs.ts'
import { readFile } from '../../../../storage/fs/whole-file.ts'
import { OffsetIndex } from '../../../../storage/segment/offset-index.ts'
import {
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetInName,
} from '../../../../storage/segment/segment-file.ts'
import type { Segment } from '../../../../storage/segment/segment.ts'
import { batchesIn } from '../../../simulation/clients/batches.ts'
import type { Cluster } from '../../../simulation/cluster.ts'
import {
  type BatchRow,
  type FileRow,
  type IndexEntry,
  isInternal,
  type TableStore,
} from '../tables.ts'
import { batchesOf, directoryOf } from './segments.ts'

const MUTATING_OPERATIONS = new Set<OperationKind>([
  'open',
  'write',
  'truncate',
  'rename',
  'unlink',
])
const NO_BYTES = new Uint8Array(0)

/** The state of a partition directory when it was last read. */
interface Directory {
  /** The active segment, if the broker had the log open. */
  readonly active: Segment | undefined
  readonly names: readonly string[]
}

export class DiskObserver {
  readonly #cluster: Cluster
  readonly #tableStore: TableStore
  readonly #id: number
  readonly #directories = new Map<string, Directory>()
  /** The bytes of each `.log` file when it was last read, by its key in the `files` table. */
  readonly #contents = new Map<string, Uint8Array>()
  /** The file system of the node's process, and how many of its operations have been examined. */
  #files: FaultyFileSystem | undefined
  #operations = 0

  constructor(cluster: Cluster, tableStore: TableStore, id: number) {
    this.#cluster = cluster
    this.#tableStore = tableStore
    this.#id = id
  }

  observe(): void {
    const node = this.#cluster.node(this.#id)
    const hasStartedOrExited = node?.files !== this.#files
    const operations = node?.files.operations ?? []
    const changes = operations
      .slice(this.#operations)
      .filter(({ kind }) => MUTATING_OPERATIONS.has(kind))
    this.#files = node?.files
    this.#operations = operations.length
    const opened = node?.state === 'failed' ? [] : [...(node?.parts?.partitions.opened() ?? [])]
    for (const partition of this.#tableStore.view.partitions.keys()) {
      if (isInternal(partition)) continue
      const log = opened.find(({ name }) => name === partition)?.log
      const active = log?.state === 'open' ? log.segments().active() : undefined
      const isChanged =
        hasStartedOrExited ||
        active !== this.#directories.get(partition)?.active ||
        changes.some(({ path }) => path.startsWith(`${directoryOf(partition)}/`))
      if (isChanged) this.#readDirectory(partition, active)
    }
  }

  get #disk(): FileSystem {
    return this.#cluster.disk(this.#id)!
  }

  #readDirectory(partition: string, active: Segment | undefined): void {
    const directory = directoryOf(partition)
    const names = this.#disk.stat(directory) === undefined ? [] : this.#disk.readdir(directory)
    const known = this.#directories.get(partition)?.names ?? []
    this.#directories.set(partition, { active, names })
    for (const name of new Set([...known, ...names])) {
      const key = `${this.#id}/${partition}/${name}`
      const path = `${directory}/${name}`
      const bytes = this.#disk.stat(path)?.size
      const baseOffset = offsetInName(name, LOG_SUFFIX)
      if (bytes === undefined) {
        this.#readBatches(key, NO_BYTES)
        this.#contents.delete(key)
        this.#tableStore.set('files', key, undefined)
      } else if (baseOffset === undefined) this.#tableStore.set('files', key, { bytes })
      else {
        const recovery = this.#readBatches(key, readFile(this.#disk, path)!)
        const isActive = active?.baseOffset === baseOffset
        const index = isActive ? active.indexes().offset : this.#readIndex(path, baseOffset, bytes)
        const segment = { baseOffset, isActive, index: entriesOf(index) }
        this.#tableStore.set('files', key, { bytes, segment, ...(recovery && { recovery }) })
      }
    }
  }

  #readIndex(logPath: string, baseOffset: number, logBytes: number): OffsetIndex | undefined {
    const bytes = readFile(this.#disk, logPath.slice(0, -LOG_SUFFIX.length) + OFFSET_INDEX_SUFFIX)
    return bytes && OffsetIndex.decode(baseOffset, bytes, logBytes)
  }

  /** Updates the batches of a file. Returns the torn batch that was last truncated from it. */
  #readBatches(key: string, content: Uint8Array): FileRow['recovery'] {
    const before = this.#contents.get(key) ?? NO_BYTES
    this.#contents.set(key, content)
    let same = 0
    while (same < before.length && before[same] === content[same]) same++
    let recovery = this.#tableStore.get('files', key)?.recovery
    const outdated = same < before.length ? batchesOf(this.#tableStore.view, key) : []
    for (const { position, bytes, isTorn } of outdated) {
      if (position + bytes <= same) continue
      this.#tableStore.set('batches', `${key}/${position}`, undefined)
      if (isTorn) recovery = { position, bytes }
    }
    for (const batch of same < content.length ? batchesIn(content) : []) {
      if (batch.end <= same) continue
      const row = rowOf(batch)
      this.#tableStore.set('batches', `${key}/${batch.start}`, row)
      if (row.isTorn) recovery = undefined
    }
    return recovery
  }
}

function rowOf(batch: BatchView): BatchRow {
  const { start: position, sizeInBytes: bytes, baseOffset, lastOffset } = batch
  const hex = Buffer.from(batch.buffer.subarray(position, batch.end)).toString('hex')
  const computedCrc = batch.computeCrc()
  return {
    position,
    bytes,
    baseOffset,
    lastOffset,
    hex,
    computedCrc,
    isTorn: computedCrc !== batch.crc,
  }
}

function entriesOf(index: OffsetIndex | undefined): IndexEntry[] | null {
  if (index === undefined) return null
  return Array.from({ length: index.count }, (_, i) => {
    return { offset: index.offsetAt(i), position: index.positionAt(i) }
  })
}
