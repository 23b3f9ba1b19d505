// A byte range of a log file that can be sent without first being read into memory. Reads of old
// records return one (log/log-slice.ts), and the connection decides how to get the bytes to the
// socket.
import { assert } from '../../base/assert.ts'
import type { Region } from '../../protocol/wire/part.ts'
import type { FileHandle } from '../fs/fs.ts'

/** The part of a file through which a region is read. */
export type RegionFile = Pick<FileHandle, 'path' | 'fd' | 'read' | 'readLater'>

/**
 * The lowest position at which the file was truncated after the region was created, or Infinity if
 * it was not truncated. The file may now hold different batches from that position on.
 */
export interface FileTruncation {
  position: number
}

export interface RegionOrigin {
  readonly cut: FileTruncation
  /** True if no truncation can remove these bytes any more. */
  readonly isFinal: boolean
}

const UNCHANGED: RegionOrigin = { cut: { position: Infinity }, isFinal: false }

export class FileRegion implements Region {
  readonly kind = 'region'
  readonly handle: RegionFile
  readonly position: number
  readonly byteLength: number
  readonly #origin: RegionOrigin

  constructor(handle: RegionFile, position: number, byteLength: number, origin = UNCHANGED) {
    this.handle = handle
    this.position = position
    this.byteLength = byteLength
    this.#origin = origin
  }

  /**
   * The file descriptor to use for zero-copy sending, or -1 if the bytes must be copied. A socket
   * references the file's pages until its peer has read them, and a truncation modifies the page at
   * the new end of the file. So only bytes that can no longer be truncated are sent this way.
   * The descriptor is valid only until another log file is used.
   */
  get descriptor(): number {
    return this.#origin.isFinal && !this.#isTruncated() ? this.handle.fd : -1
  }

  /** Returns bytes [from, to) of the region. The result is valid as long as the region is. */
  section(from: number, to: number): FileRegion {
    assert(from >= 0 && from <= to && to <= this.byteLength, 'a section stays inside its region')
    return new FileRegion(this.handle, this.position + from, to - from, this.#origin)
  }

  /** Whether a truncation has removed part of the region, which may now hold other batches. */
  #isTruncated(): boolean {
    return this.position + this.byteLength > this.#origin.cut.position
  }

  /**
   * Reads bytes [from, from + length) of the region into `buffer` at `offset`. Throws EIO if the
   * file was truncated.
   */
  readInto(buffer: Uint8Array, offset: number, from: number, length: number): void {
    assert(from >= 0 && from + length <= this.byteLength, 'a read stays inside its region')
    if (this.#isTruncated()) throw shortFile(this.handle.path, this.#origin.cut.position)
    let done = 0
    while (done < length) {
      const at = this.position + from + done
      const read = this.handle.read(buffer, offset + done, length - done, at)
      if (read === 0) throw shortFile(this.handle.path, at)
      done += read
    }
  }

  /** Whether a read may block on the disk. False for in-memory files. */
  get mayWait(): boolean {
    return this.handle.fd >= 0
  }

  /** Like readInto, but asynchronous, and fills `buffer` from its start. */
  readLater(
    buffer: Uint8Array,
    from: number,
    length: number,
    done: (error: Error | null) => void,
  ): void {
    assert(from >= 0 && from + length <= this.byteLength, 'a read stays inside its region')
    const at = this.position + from
    const more = (got: number): void => {
      this.handle.readLater(buffer, got, length - got, at + got, (error, read) => {
        if (error !== null) done(error)
        else if (this.#isTruncated()) done(shortFile(this.handle.path, this.#origin.cut.position))
        else if (read === 0) done(shortFile(this.handle.path, at + got))
        else if (got + read < length) more(got + read)
        else done(null)
      })
    }
    more(0)
  }
}

function shortFile(path: string, position: number): Error {
  const error = new Error(`EIO: ${path} ends before byte ${position}`)
  return Object.assign(error, { code: 'EIO', path })
}
