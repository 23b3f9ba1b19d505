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
export function filesIn(tar: Buffer, directory: string): ArchivedFile[] {
  const files: ArchivedFile[] = []
  let longName: string | undefined
  for (let at = 0; at < tar.length;) {
    const header = tar.subarray(at, at + BLOCK_BYTES)
    if (header.every((byte) => byte === 0)) break
    if (header.length < BLOCK_BYTES) throw malformedArchive('it is truncated')
    if (octal(header, 148, 8) !== checksumOf(header))
      throw malformedArchive('a header checksum is wrong')
    const size = octal(header, 124, 12)
    const bytes = tar.subarray(at + BLOCK_BYTES, at + BLOCK_BYTES + size)
    if (bytes.length < size) throw malformedArchive('it is truncated')
    at += BLOCK_BYTES * (1 + Math.ceil(size / BLOCK_BYTES))
    const type = textAt(header, 156, 1) || '0'
    if (type === 'x') longName = paxPath(bytes) ?? longName
    else if (type === 'L') longName = textAt(bytes, 0, size)
    else if (type !== 'g') {
      const file = resolveEntryPath(directory, longName ?? nameIn(header))
      longName = undefined
      if (type === '0') files.push({ path: file, bytes })
      else if (type !== '5') {
        throw new RestError(
          400,
          `Samsa cannot copy ${file}, which is a link or a device. Copy regular files only.`,
        )
      }
    }
  }
  return files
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

function nameIn(header: Buffer): string {
  // GNU archives have the magic "ustar  ", and use the prefix field for other data.
  const prefix = textAt(header, 257, 6) === 'ustar' ? textAt(header, 345, 155) : ''
  return `${prefix}/${textAt(header, 0, 100)}`
}

/** Returns the path among pax records, each of which has the form "LENGTH KEY=VALUE\n". */
function paxPath(records: Buffer): string | undefined {
  let found: string | undefined
  for (let at = 0; at < records.length;) {
    const prefix = /^\d{1,9} /.exec(records.toString('latin1', at, at + 10))?.[0] ?? ''
    const length = Number(prefix)
    if (length <= prefix.length || at + length > records.length) {
      throw malformedArchive('a pax header is invalid')
    }
    const record = records.toString('utf8', at + prefix.length, at + length - 1)
    if (record.startsWith('path=')) found = record.slice('path='.length)
    at += length
  }
  return found
}

/** The checksum field itself counts as spaces. */
function checksumOf(header: Buffer): number {
  return header.reduce((sum, byte, i) => sum + (i >= 148 && i < 156 ? 0x20 : byte), 0)
}

function octal(header: Buffer, at: number, length: number): number {
  const digits = textAt(header, at, length).trim()
  if (!/^[0-7]+$/.test(digits)) throw malformedArchive('a header is invalid')
  return Number.parseInt(digits, 8)
}

function textAt(bytes: Buffer, at: number, length: number): string {
  const field = bytes.subarray(at, at + length)
  const end = field.indexOf(0)
  return field.toString('utf8', 0, end === -1 ? length : end)
}

function malformedArchive(reason: string): RestError {
  return new RestError(
    400,
    `Samsa cannot read the uploaded archive: ${reason}. Upload a tar archive, plain or gzipped.`,
  )
}
