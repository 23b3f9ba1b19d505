// Finds the optional servers of an example, and says how to install one that is missing.
import { existsSync } from 'node:fs'
import path from 'node:path'

/** Homebrew's folders on Apple and Intel processors. */
export const HOMEBREW = [process.env['HOMEBREW_PREFIX'] ?? '/opt/homebrew', '/usr/local']

export interface Packages {
  apt: string
  brew: string
}

/** Returns the path of a program on the PATH, or else in the first of the folders that has it. */
export function findProgram(name: string, folders: readonly string[] = []): string | undefined {
  return findPrograms(name, folders)[0]
}

export function findPrograms(name: string, folders: readonly string[] = []): string[] {
  const file = process.platform === 'win32' ? `${name}.exe` : name
  // Debian and Homebrew install servers in sbin, which is often not on the PATH.
  const sbin = ['/usr', ...HOMEBREW].map((prefix) => path.join(prefix, 'sbin'))
  return [...(process.env['PATH'] ?? '').split(path.delimiter), ...sbin, ...folders]
    .filter((folder) => path.isAbsolute(folder))
    .map((folder) => path.join(folder, file))
    .filter((candidate) => existsSync(candidate))
}

export function installAdvice({ apt, brew }: Packages): string {
  return (
    `To install it on Debian or Ubuntu, run: apt-get install -y ${apt}\n` +
    `On macOS with Homebrew, run: brew install ${brew}`
  )
}
