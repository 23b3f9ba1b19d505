// Reads and writes gzipped tar archives of regular files.
import { gunzipSync, gzipSync } from 'node:zlib'
import { packTar, unpackTar } from 'modern-tar'

export interface Entry {
  /** A relative path with forward slashes. */
  readonly name: string
  readonly bytes: Buffer
  readonly isExecutable: boolean
}

const GZIP_OS_OFFSET = 9
const GZIP_OS_UNIX = 3

/** The archive records no times, owners or operating system, so it depends only on the entries. */
export async function writeTarGz(entries: readonly Entry[]): Promise<Buffer> {
  const files = entries.map(({ name, bytes, isExecutable }) => ({
    header: { name, size: bytes.length, mode: isExecutable ? 0o755 : 0o644, mtime: new Date(0) },
    body: bytes,
  }))
  const archive = gzipSync(await packTar(files), { level: 9 })
  archive[GZIP_OS_OFFSET] = GZIP_OS_UNIX
  return archive
}

export async function readTarGz(archive: Buffer): Promise<Entry[]> {
  const entries = await unpackTar(gunzipSync(archive), { strict: true })
  return entries.map(({ header: { name, mode = 0 }, data }) => {
    if (data === undefined) {
      throw new Error(`${name} is not a regular file. Create archives with test/release/pack.ts.`)
    }
    return { name, bytes: Buffer.from(data.buffer), isExecutable: (mode & 0o100) !== 0 }
  })
}
