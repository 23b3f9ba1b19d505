// File system errors. The simulated file systems throw errors that look like Node's, with `code`,
// `syscall` and `path`. `codeOf` reads the code of an unknown error.
import { isError } from '../../base/built-in-types.ts'

export type FsErrorCode =
  | 'EACCES'
  | 'EBADF'
  | 'EBUSY'
  | 'EDQUOT'
  | 'EEXIST'
  | 'EIO'
  | 'EISDIR'
  | 'EMFILE'
  | 'ENFILE'
  | 'ENOENT'
  | 'ENOLCK'
  | 'ENOSPC'
  | 'ENOTDIR'
  | 'ENOTEMPTY'
  | 'EPERM'
  | 'EROFS'

export class FsError extends Error {
  override readonly name = 'FsError'
  readonly code: FsErrorCode
  readonly syscall: string
  readonly path: string

  constructor(code: FsErrorCode, syscall: string, path: string) {
    // A missing file is a normal result, and its stack trace would cost more than the lookup.
    const { stackTraceLimit } = Error
    if (code === 'ENOENT') Error.stackTraceLimit = 0
    super(`${code}: ${syscall} '${path}'`)
    Error.stackTraceLimit = stackTraceLimit
    this.code = code
    this.syscall = syscall
    this.path = path
  }
}

/** The `code` of a file system error, '' when it has none. */
export function codeOf(error: unknown): string {
  if (typeof error !== 'object' || error === null || !('code' in error)) return ''
  return typeof error.code === 'string' ? error.code : ''
}

/**
 * Thrown when Windows rejects an operation because a file is open. A retry may succeed. It is never
 * thrown on other platforms, where the same error codes mean a permanent failure.
 */
export class FileInUseError extends Error {
  override readonly name = 'FileInUseError'
  readonly code: string
  readonly path: string

  constructor(path: string, cause?: unknown) {
    const code = codeOf(cause) || 'EBUSY'
    super(`${code}: ${path} is in use, or access to it is denied`, { cause })
    this.code = code
    this.path = path
  }
}

/** Whether `error` is a FileInUseError or was caused by one. */
export function isFileInUse(error: unknown): boolean {
  return isError(error) && (error.name === 'FileInUseError' || isFileInUse(error.cause))
}
