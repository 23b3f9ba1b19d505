// Keeps the outline of a broker's seed for the next start. The file is only a cache: without it, or
// with that of another version, the seed is loaded completely.
import { SEED_OUTLINE } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { exchangeFile, readFile } from '../../../storage/fs/whole-file.ts'
import type { SeedOutline } from '../../addons/seed/outline.ts'
import { version } from '../shared/version.ts'

export function readOutline(fs: FileSystem, directory: string): SeedOutline | undefined {
  try {
    const text = readFile(fs, join(directory, SEED_OUTLINE))?.toString() ?? 'null'
    const stored = JSON.parse(text) as { version?: string; outline?: SeedOutline } | null
    return stored?.version === version() ? stored.outline : undefined
  } catch {
    return undefined
  }
}

export function saveOutline(fs: FileSystem, directory: string, outline: SeedOutline): void {
  try {
    exchangeFile(fs, join(directory, SEED_OUTLINE), JSON.stringify({ version: version(), outline }))
  } catch (error) {
    if (codeOf(error) === '') throw error
  }
}
