// Keeps the outline of a broker's seed for the next start. The file is only a cache: without it, or
// with that of another version, the seed is loaded completely. A smaller heap has the same effect,
// because a reset has to know that the records still fit before it deletes anything.
import { getHeapStatistics } from 'node:v8'
import { SEED_OUTLINE } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { exchangeFile, readFile } from '../../../storage/fs/whole-file.ts'
import type { SeedOutline } from '../../addons/seed/outline.ts'
import { version } from '../shared/version.ts'

interface StoredOutline {
  readonly version: string
  readonly heapBytes: number
  readonly outline: SeedOutline
}

export function readOutline(fs: FileSystem, directory: string): SeedOutline | undefined {
  try {
    const text = readFile(fs, join(directory, SEED_OUTLINE))?.toString() ?? 'null'
    const stored = JSON.parse(text) as StoredOutline | null
    if (stored?.version !== version()) return undefined
    return stored.heapBytes <= getHeapStatistics().heap_size_limit ? stored.outline : undefined
  } catch {
    return undefined
  }
}

export function saveOutline(fs: FileSystem, directory: string, outline: SeedOutline): void {
  const heapBytes = getHeapStatistics().heap_size_limit
  const stored: StoredOutline = { version: version(), heapBytes, outline }
  try {
    exchangeFile(fs, join(directory, SEED_OUTLINE), JSON.stringify(stored))
  } catch (error) {
    if (codeOf(error) === '') throw error
  }
}
