// The right to read a segment's file later, which a response has until its records are sent. A
// lease holds no descriptor. Each read opens the file through the budget of open files, so neither
// the number of partitions in a response nor a client that stops reading can exceed that budget.
import type { FileTruncation, RegionFile } from './file-region.ts'
import type { LogContext } from './log-context.ts'
import { asError } from './log-failure.ts'
import type { SharedFile } from './open-files.ts'

export interface LeasedFile {
  readonly path: string
  /** Returns the open file, which may be closed by the next open of another file. May throw. */
  openForLease(): SharedFile
  leaseEnded(lease: FileLease): void
}

export class FileLease implements RegionFile {
  readonly cut: FileTruncation = { position: Infinity }
  readonly #file: LeasedFile
  readonly #context: Pick<LogContext, 'files' | 'clock'>

  constructor(file: LeasedFile, context: Pick<LogContext, 'files' | 'clock'>) {
    this.#file = file
    this.#context = context
  }

  get path(): string {
    return this.#file.path
  }

  /**
   * Opens the file if necessary. Use the descriptor at once. It is -1 if the file cannot be opened,
   * and a read then reports the reason.
   */
  get fd(): number {
    try {
      return this.#file.openForLease().handle.fd
    } catch {
      return -1
    }
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    return this.#file.openForLease().handle.read(into, offset, length, position)
  }

  // oxlint-disable-next-line max-params -- the parameters of FileHandle.readLater
  readLater(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead: number) => void,
  ): void {
    const { files, clock } = this.#context
    const finish: typeof done = (error, bytesRead) => {
      files.readEnded()
      done(error, bytesRead)
    }
    files.queueRead(() => {
      let file: SharedFile
      try {
        file = this.#file.openForLease()
      } catch (error) {
        return clock.endOfTurn(() => finish(asError(error), 0))
      }
      file.retain()
      file.handle.readLater(into, offset, length, position, (error, bytesRead) => {
        file.release()
        finish(error, bytesRead)
      })
    })
  }

  release(): void {
    this.#file.leaseEnded(this)
  }
}
