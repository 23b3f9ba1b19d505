// A `Machine` for tests. It uses the given file system, and leaves relative paths as they are.
import { randomUUID } from 'node:crypto'
import { tmpdir } from 'node:os'
import type { Machine } from '../../src/cli/process/machine.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { absolutePath, join } from '../../storage/fs/path.ts'
import { readFile, writeFile } from '../../storage/fs/whole-file.ts'

export function fakeMachine(fs: FileSystem): Machine {
  const remove = (path: string): void => {
    const kind = fs.stat(path)?.kind
    if (kind === undefined) return
    if (kind !== 'directory') return fs.unlink(path)
    for (const name of fs.readdir(path)) remove(join(path, name))
    fs.rmdir(path)
  }
  return {
    names: () => ['localhost'],
    absolute: (path, folder = '.') => (folder === '.' ? path : absolutePath(path, folder)),
    changeDirectory: () => undefined,
    writePrivateFile: (path, text) => writeFile(fs, path, Buffer.from(text)),
    appendPrivateFile: (path, text) =>
      writeFile(fs, path, Buffer.from(`${readFile(fs, path)?.toString() ?? ''}${text}`)),
    temporary() {
      // Some tests pass the real file system.
      const path = join(tmpdir(), `samsa-${randomUUID()}`)
      fs.mkdir(path)
      return { path, remove: () => remove(path) }
    },
  }
}
