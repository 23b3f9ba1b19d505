// Packs each data directory COMMIT/NAME into COMMIT/NAME.tar.gz, and unpacks it to the same path.
import { createHash, randomUUID } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { type Entry, readTarGz, writeTarGz } from './tar.ts'

const EXTENSION = '.tar.gz'
const ROOT = path.resolve(import.meta.dirname, '../..')

/** Writes the archive next to the directory, and returns its path. Empty directories are omitted. */
export async function pack(directory: string): Promise<string> {
  const { dir: parent, base } = path.parse(path.resolve(directory))
  const entries = filesIn(parent, base).map((name) => ({
    name,
    bytes: readFileSync(path.join(parent, name)),
    isExecutable: (statSync(path.join(parent, name)).mode & 0o100) !== 0,
  }))
  const archive = path.join(parent, base + EXTENSION)
  writeFileSync(archive, await writeTarGz(entries))
  return archive
}

/**
 * Unpacks the archives that are new or have changed, or whose directory is missing.
 *
 * A stamp with the archive's hash is written last, so the next run completes an interrupted one.
 * Concurrent runs need no lock: a file appears atomically, and a correct file is never deleted.
 */
export async function unpackReleasedData(root = ROOT): Promise<void> {
  const releases = path.join(root, 'test', 'release')
  // The stamps are stored elsewhere, because tests expect only the release's files in a directory.
  const cache = path.join(root, '.cache', 'release-data')
  for (const folder of readdirSync(releases, { withFileTypes: true })) {
    if (!folder.isDirectory()) continue
    const parent = path.join(releases, folder.name)
    for (const file of readdirSync(parent).filter((name) => name.endsWith(EXTENSION))) {
      const name = path.basename(file, EXTENSION)
      const archive = readFileSync(path.join(parent, file))
      const hash = createHash('sha256').update(archive).digest()
      const stamp = path.join(cache, `${folder.name}-${name}`)
      if (hasBytes(stamp, hash) && existsSync(path.join(parent, name))) continue
      mkdirSync(cache, { recursive: true })
      rmSync(stamp, { force: true })
      unpack(await readTarGz(archive), parent, name, cache)
      writeFileSync(stamp, hash)
    }
  }
}

function unpack(entries: readonly Entry[], parent: string, directory: string, cache: string): void {
  for (const { name, bytes, isExecutable } of entries) {
    const file = path.join(parent, name)
    if (!file.startsWith(path.join(parent, directory, path.sep))) {
      throw new Error(`${path.join(parent, directory)}${EXTENSION} has a file outside it: ${name}`)
    }
    const isCorrect = () =>
      hasBytes(file, bytes) &&
      (process.platform === 'win32' || ((statSync(file).mode & 0o100) !== 0) === isExecutable)
    if (isCorrect()) continue
    const temporary = path.join(cache, randomUUID())
    writeFileSync(temporary, bytes, { mode: isExecutable ? 0o777 : 0o666 })
    mkdirSync(path.dirname(file), { recursive: true })
    try {
      renameSync(temporary, file)
    } catch (error) {
      // Windows cannot replace a file that a concurrent run has just written and opened.
      rmSync(temporary)
      if (!isCorrect()) throw error
    }
  }
  const names = entries.map(({ name }) => name)
  removeOthers(parent, directory, names)
}

/** Removes the files and directories that only an earlier version of the archive had. */
function removeOthers(parent: string, directory: string, names: readonly string[]): void {
  for (const entry of readdirSync(path.join(parent, directory))) {
    const name = `${directory}/${entry}`
    if (names.includes(name)) continue
    if (names.some((one) => one.startsWith(`${name}/`))) removeOthers(parent, name, names)
    else rmSync(path.join(parent, name), { recursive: true, force: true })
  }
}

function hasBytes(file: string, bytes: Buffer): boolean {
  try {
    return readFileSync(file).equals(bytes)
  } catch {
    return false
  }
}

/** Returns sorted paths that are relative to `parent` and have forward slashes. */
function filesIn(parent: string, directory: string): string[] {
  return readdirSync(path.join(parent, directory), { withFileTypes: true })
    .flatMap((entry) => {
      const name = `${directory}/${entry.name}`
      return entry.isDirectory() ? filesIn(parent, name) : [name]
    })
    .toSorted()
}
