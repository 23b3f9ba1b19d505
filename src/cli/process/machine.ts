// The access to the local machine that commands need: its host names, the working directory, and
// files that only their owner can read.
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, networkInterfaces, tmpdir } from 'node:os'
import path from 'node:path'

export interface Machine {
  /** Returns the host names and addresses of this machine. The first is always a name. */
  names(): readonly string[]
  /** Resolves a path against a folder, by default the working directory. */
  absolute(path: string, folder?: string): string
  /** Changes the working directory of this process. */
  changeDirectory(path: string): void
  /** Writes a file that only its owner can read. */
  writePrivateFile(path: string, text: string): void
  /** Appends to a file. If the file is new, only its owner can read it. */
  appendPrivateFile(path: string, text: string): void
  /** Creates a temporary directory that only its owner can access. */
  temporary(): { readonly path: string; remove(): void }
}

export function thisMachine(): Machine {
  return {
    names() {
      const addresses = Object.values(networkInterfaces())
        .flatMap((ones) => ones ?? [])
        // Skip link-local addresses, which cannot be reached without a zone ID.
        .filter(({ address }) => !address.startsWith('fe80:'))
        .map(({ address }) => address)
      return [...new Set(['localhost', hostname(), ...addresses.sort()])]
    },
    absolute: (name, folder = '.') => path.resolve(folder, name),
    changeDirectory: (name) => process.chdir(name),
    writePrivateFile(name, text) {
      const temporary = `${name}.tmp`
      writeFileSync(temporary, text, { mode: 0o600 })
      renameSync(temporary, name)
    },
    appendPrivateFile: (name, text) => appendFileSync(name, text, { mode: 0o600 }),
    temporary() {
      const created = mkdtempSync(path.join(tmpdir(), 'samsa-'))
      return { path: created, remove: () => rmSync(created, { recursive: true, force: true }) }
    },
  }
}
