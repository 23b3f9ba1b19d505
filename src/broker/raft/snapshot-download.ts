// A snapshot on its way from the leader to this node's disk: written under another name, synced,
// renamed, so that a file with the final name is whole.
import type { FileHandle, FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { snapshotFile, type SnapshotId } from './snapshot.ts'

export class SnapshotDownload {
  readonly id: SnapshotId
  /** Bytes that are here already. */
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

  /** Another leader may have written its snapshot of the same name with other bytes. */
  isFrom(leaderId: number, epoch: number): boolean {
    return this.#source.leaderId === leaderId && this.#source.epoch === epoch
  }

  add(bytes: Buffer): void {
    this.#file.write(bytes, 0, bytes.length, this.position)
    this.position += bytes.length
  }

  finish(): void {
    this.#file.sync()
    this.#close()
    this.#fs.rename(`${this.#path}.part`, this.#path)
    this.#fs.syncDirectory(this.#directory)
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
