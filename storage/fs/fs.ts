// The injected FileSystem interface. It is implemented by `node-fs.ts` for the real file system,
// `memory-fs.ts` for tests and in-memory brokers, and `faulty-fs.ts` for fault injection. Paths are
// absolute or relative to the working directory, in the syntax of `path.ts`. Every implementation
// throws Errors with Node's `code` (ENOENT, EEXIST, ENOSPC, EIO, EROFS, EACCES, ...).

export type OpenMode = 'read' | 'read-write' | 'create' | 'create-exclusive'

export interface FileHandle {
  readonly path: string
  /** File descriptor, or -1 for files in memory. For sendfile only. */
  readonly fd: number
  size(): number
  /**
   * Reads up to `length` bytes at `position`. Returns the number of bytes read, or 0 at the end of
   * the file.
   */
  read(into: Uint8Array, offset: number, length: number, position: number): number
  /** Writes all `length` bytes at `position`, or throws. */
  write(from: Uint8Array, offset: number, length: number, position: number): void
  truncate(length: number): void
  /** Flushes the file's data to disk, like fdatasync. */
  sync(): void
  close(): void
  /**
   * Asynchronous versions of read, write and sync. `done` is called once, never synchronously. Do
   * not touch the buffer until then.
   */
  readLater(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead: number) => void,
  ): void
  writeLater(
    from: Uint8Array,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null) => void,
  ): void
  syncLater(done: (error: Error | null) => void): void
}

export interface FileStat {
  readonly kind: 'file' | 'directory' | 'other'
  readonly size: number
  /** Milliseconds since the epoch. */
  readonly mtimeMs: number
}

export interface DirectoryLock {
  release(): void
}

/**
 * Receives a message if it is unknown whether a directory's earlier owner is alive. The message is
 * a warning if the lock is then granted, and otherwise the reason why it is not.
 */
export type OnDoubt = (message: string) => void

/** Remembers which file a path named. */
export interface PinnedFile {
  /** False once the file has been removed, moved away or replaced. Never throws. */
  isInPlace(): boolean
  release(): void
}

export interface FileSystem {
  /** 'create' opens an existing file or creates one. It never truncates. */
  open(path: string, mode: OpenMode): FileHandle
  readdir(path: string): string[]
  /** Creates the directory and its parents, unless they exist. */
  mkdir(path: string): void
  rename(from: string, to: string): void
  unlink(path: string): void
  rmdir(path: string): void
  /** undefined if the path does not exist. */
  stat(path: string): FileStat | undefined
  /** Sets a file's modification time, if the file system allows it. */
  setModifiedTime?(path: string, mtimeMs: number): void
  /** Resolves the symbolic links in an existing path. Omitted by file systems without links. */
  realPath?(path: string): string
  /** Returns the names of the symbolic links in a directory. Omitted like `realPath`. */
  linksIn?(path: string): string[]
  /** Syncs a directory: names created, renamed or removed in it survive a power loss. */
  syncDirectory(path: string): void
  /**
   * Asynchronous versions of unlink and syncDirectory. `rename` has none, because another file
   * could take the name before it ran.
   */
  unlinkLater(path: string, done: (error: Error | null) => void): void
  syncDirectoryLater(path: string, done: (error: Error | null) => void): void
  /** Size and free bytes of the file system that contains `path`. */
  space(path: string): { readonly totalBytes: number; readonly usableBytes: number }
  /** Number of files and sockets that this process may open; Infinity if unknown. */
  descriptorLimit(): number
  /** Locks the directory. Resolves to undefined if it is already locked, even by this process. */
  lock(directory: string, onDoubt: OnDoubt | undefined): Promise<DirectoryLock | undefined>
  /** This form can be passed to `map`, whose further arguments are ignored. */
  lock(directory: string): Promise<DirectoryLock | undefined>
  /** Whether any process holds the lock of the directory. Changes nothing. */
  isHeld(directory: string): Promise<boolean>
  /** Pins an existing file. Returns undefined if no other program can reach the files. */
  pin?(path: string): PinnedFile | undefined
}
