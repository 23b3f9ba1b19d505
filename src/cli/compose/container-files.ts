// Shows the files of a service's container before it exists: those of Samsa's image, and those that
// the service mounts from this machine.
import path from 'node:path'
import { codeOf, FsError } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { textOf } from '../../../base/file-text.ts'
import { contains, isInImage, PACKAGE_FOLDER, withoutLinks } from './image-paths.ts'
import { type Mount, mountOf } from './project.ts'

/** This machine's files, and the folder from which the image is built. */
export interface Host {
  readonly fs: FileSystem
  readonly packageFolder: string
}

/** A larger file is a program or data, and not a script, a key store or a properties file. */
const MAX_FILE_BYTES = 1 << 20

export class ContainerFiles {
  readonly #host: Host
  readonly #mounts: readonly Mount[]

  constructor(host: Host, mounts: readonly Mount[]) {
    this.#host = host
    this.#mounts = mounts.map((mount) => ({ ...mount, target: withoutLinks(mount.target) }))
  }

  mountOf(file: string): Mount | undefined {
    return mountOf(this.#mounts, withoutLinks(file))
  }

  /** A file in a volume, or in a folder that this user cannot read, counts as present. */
  has(file: string): boolean {
    const resolved = withoutLinks(file)
    if (this.#mounts.some(({ target }) => contains(resolved, target))) return true
    if (this.mountOf(file) === undefined) return isInImage(resolved)
    const source = this.#sourceOf(file)
    return source === undefined || orElse(true, () => this.#host.fs.stat(source) !== undefined)
  }

  /** Whether the file can be read now. */
  isFile(file: string): boolean {
    return this.#bytes(file) !== undefined
  }

  /** Returns undefined unless the file is a text file that can be read now. */
  text(file: string): string | undefined {
    const bytes = this.#bytes(file)
    return bytes && textOf(bytes)
  }

  /** Returns the paths of the mounted entries of a folder. */
  list(folder: string): string[] {
    const source = this.#sourceOf(folder)
    const names = source === undefined ? [] : orElse([], () => this.#host.fs.readdir(source))
    const mounted = this.#mounts.filter(({ target }) => path.posix.dirname(target) === folder)
    return [...names.map((name) => `${folder}/${name}`), ...mounted.map(({ target }) => target)]
  }

  /** Returns a file system that can only read. It reports each path that is asked for. */
  reader(onAccess: (file: string) => void = () => undefined): FileSystem {
    const { fs } = this.#host
    const locate = (file: string): string | undefined => {
      onAccess(file)
      return this.#sourceOf(file)
    }
    const reader: Pick<FileSystem, 'open' | 'stat'> = {
      open(file) {
        const source = locate(file)
        if (source === undefined) throw new FsError('ENOENT', 'open', file)
        return fs.open(source, 'read')
      },
      stat(file) {
        const source = locate(file)
        return source === undefined ? undefined : fs.stat(source)
      },
    }
    return reader as FileSystem
  }

  #bytes(file: string): Buffer | undefined {
    const fs = this.reader()
    return orElse(undefined, () => {
      const found = fs.stat(file)
      return found?.kind === 'file' && found.size <= MAX_FILE_BYTES ? readFile(fs, file) : undefined
    })
  }

  #sourceOf(file: string): string | undefined {
    const resolved = withoutLinks(file)
    const ofPackage = { type: 'bind', source: this.#host.packageFolder, target: PACKAGE_FOLDER }
    const mount =
      this.mountOf(file) ?? (isInImage(resolved) ? mountOf([ofPackage], resolved) : undefined)
    if (mount?.type !== 'bind' || mount.source === undefined) return undefined
    return path.join(mount.source, path.posix.relative(mount.target, resolved))
  }
}

function orElse<Value>(fallback: Value, access: () => Value): Value {
  try {
    return access()
  } catch (error) {
    if (codeOf(error) === '') throw error
    return fallback
  }
}
