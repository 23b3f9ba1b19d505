// Creates a directory that survives a power loss, by syncing its name and those of any new parents.
import { codeOf } from './fs-error.ts'
import type { FileSystem } from './fs.ts'
import { parentOf } from './path.ts'

export function createDirectory(fs: FileSystem, directory: string): void {
  const created: string[] = []
  for (let path = directory; fs.stat(path) === undefined; path = parentOf(path)) {
    created.push(parentOf(path))
    if (parentOf(path) === path) break
  }
  fs.mkdir(directory)
  for (const parent of created) {
    try {
      fs.syncDirectory(parent)
    } catch (error) {
      // A parent may be writable but not readable, and syncing it requires opening it for reading.
      if (codeOf(error) !== 'EACCES') throw error
    }
  }
}
