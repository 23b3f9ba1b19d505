// Unpacks, in memory, the tar archives that Testcontainers uploads into a container.
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { codeOf } from '../../storage/fs/fs-error.ts'
import { RestError } from '../net/rest/exchange.ts'

export interface ArchivedFile {
  /** An absolute, normalized path in the container. */
  readonly path: string
  readonly bytes: Buffer
}

/** The limit on the unpacked size of the uploads of all existing containers together. */
export const MAX_UPLOADED_BYTES = 64 * 1024 * 1024
const MAX_PATH_LENGTH = 1024
const BLOCK_BYTES = 512

/** Returns the archive without its gzip compression. Throws RestError if it exceeds `maxBytes`. */
export function decompress(upload: Buffer, maxBytes: number): Buffer {
  if (upload.length > maxBytes) throw uploadTooLarge()
  if (upload[0] !== 0x1f || upload[1] !== 0x8b) return upload
  try {
    return gunzipSync(upload, { maxOutputLength: maxBytes })
  } catch (error) {
    if (codeOf(error) === 'ERR_BUFFER_TOO_LARGE') throw uploadTooLarge()
    throw malformedArchive('its gzip compression is corrupt')
  }
}

export function uploadTooLarge(): RestError {
  return new RestError(
    413,
    `Samsa keeps uploaded files in memory, up to ${MAX_UPLOADED_BYTES / 2 ** 20} MiB unpacked ` +
      'for all containers together. Copy fewer or smaller files into the container.',
  )
}

/**
 * Returns the regular files of a ustar, pax or GNU archive, with their paths below `directory`.
 * Throws RestError if the archive is malformed or contains links or devices.
 */
export async function filesIn(tar: Buffer, directory: string): Promise<ArchivedFile[]> {
  const { unpackTar } = await import('../../base/bundled-tar.ts')
  // Testcontainers for Python omits the two empty blocks at the end, which Docker accepts.
  const closed = Buffer.concat([tar, Buffer.alloc(2 * BLOCK_BYTES)])
  const entries = await unpackTar(closed, { strict: true }).catch((error: Error) => {
    throw malformedArchive(error.message.replace(/\.$/, ''))
  })
  return entries.flatMap(({ header, data }) => {
    const file = resolveEntryPath(directory, header.name)
    if (header.type === 'directory') return []
    if (data !== undefined) return { path: file, bytes: Buffer.from(data.buffer) }
    throw new RestError(
      400,
      `Samsa cannot copy ${file}, which is a link or a device. Copy regular files only.`,
    )
  })
}

/** Returns the size of an upload for the limit. A directory counts as if it had its own header. */
export function unpackedBytes(tar: Buffer, files: readonly ArchivedFile[]): number {
  const directories = new Set(files.map((file) => path.posix.dirname(file.path)))
  let size = tar.length
  for (const directory of directories) size += BLOCK_BYTES * directory.split('/').length
  return size
}

function resolveEntryPath(directory: string, name: string): string {
  if (directory.length + name.length > MAX_PATH_LENGTH) {
    throw malformedArchive(`a path is longer than ${MAX_PATH_LENGTH} characters`)
  }
  return path.posix.join('/', directory, name)
}

function malformedArchive(reason: string): RestError {
  return new RestError(
    400,
    `Samsa cannot read the uploaded archive: ${reason}. Upload a tar archive, plain or gzipped.`,
  )
}
