// What logins need of the machine: its names, and files that only their owner reads.
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, networkInterfaces, tmpdir } from 'node:os'
import path from 'node:path'

export interface Machine {
  /** Names and addresses by which clients reach it; the first is a name. */
  names(): readonly string[]
  /** A path that holds in any working directory. */
  absolute(path: string): string
  /** Writes a file for its owner alone. */
  keepSecret(path: string, text: string): void
  /** A new directory for its owner alone. */
  temporary(): { readonly path: string; remove(): void }
}

export function thisMachine(): Machine {
  return {
    names() {
      const addresses = Object.values(networkInterfaces())
        .flatMap((ones) => ones ?? [])
        // An address of one link only is not reached by its number alone.
        .filter(({ address }) => !address.startsWith('fe80:'))
        .map(({ address }) => address)
      return [...new Set(['localhost', hostname(), ...addresses.sort()])]
    },
    absolute: (name) => path.resolve(name),
    keepSecret(name, text) {
      const temporary = `${name}.tmp`
      writeFileSync(temporary, text, { mode: 0o600 })
      renameSync(temporary, name)
    },
    temporary() {
      const made = mkdtempSync(path.join(tmpdir(), 'samsa-'))
      return { path: made, remove: () => rmSync(made, { recursive: true, force: true }) }
    },
  }
}
