// Downloads a snapshot from the leader. It is written under a temporary name, synced and then
// renamed, so a file with the final name is always complete.
import { assert } from '../../../base/assert.ts'
import type { FileHandle, FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { readSnapshot, type SnapshotContent, snapshotFile, type SnapshotId } from './snapshot.ts'

export class SnapshotDownload {
  readonly id: SnapshotId
  /** The number of bytes downloaded so far. */
  position = 0
  readonly #fs: FileSystem
  readonly #directory: string
  readonly #path: string
  readonly #file: FileHandle
  readonly #source: { readonly leaderId: number; readonly epoch: number }
  #isOpen = true

  constructor(
    fs: FileSystem,
    directory: string,
    from: { readonly id: SnapshotId; readonly leaderId: number; readonly epoch: number },
  ) {
    this.#fs = fs
    this.#directory = directory
    this.id = from.id
    this.#source = from
    this.#path = join(directory, snapshotFile(from.id))
    this.#file = fs.open(`${this.#path}.part`, 'create')
    this.#file.truncate(0)
  }

  /**
   * Whether the download came from this leader. Another leader's snapshot with the same ID may have
   * different bytes.
   */
  isFrom(leaderId: number, epoch: number): boolean {
    return this.#source.leaderId === leaderId && this.#source.epoch === epoch
  }

  add(bytes: Buffer): void {
    this.#file.write(bytes, 0, bytes.length, this.position)
    this.position += bytes.length
  }

  /** Returns the snapshot. If it is corrupt, throws UnreadableMetadata before the rename. */
  finish(): SnapshotContent {
    const content = readSnapshot(this.#fs, `${this.#path}.part`, this.id)
    assert(content !== undefined, 'a downloaded snapshot must exist on disk')
    this.#file.sync()
    this.#close()
    this.#fs.rename(`${this.#path}.part`, this.#path)
    this.#fs.syncDirectory(this.#directory)
    return content
  }

  abandon(): void {
    if (!this.#isOpen) return
    this.#close()
    removeFile(this.#fs, `${this.#path}.part`)
  }

  #close(): void {
    this.#isOpen = false
    this.#file.close()
  }
}
