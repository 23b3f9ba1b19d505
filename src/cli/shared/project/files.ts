// Reads and writes trees of files. This uses node:fs, because `FileSystem` knows neither the
// executable bit nor symbolic links.
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { codeOf } from '../../../../storage/fs/fs-error.ts'
import { EXIT_FAILURE, StartFailure } from '../../../../base/start-failure.ts'

/** The contents of files, by relative path with forward slashes. */
export type Files = Map<string, Buffer>

/** Running an example in place can leave these behind. */
const GENERATED = /^(node_modules|package-lock\.json|target|__pycache__|samsa-data|\.venv)$/

/** Reads the named files and folders in `root`, and skips those that do not exist. */
export function readFiles(root: string, names: readonly string[] = readdirSync(root)): Files {
  const files: Files = new Map()
  const add = (name: string): void => {
    if (GENERATED.test(path.posix.basename(name))) return
    const file = path.join(root, name)
    const stats = statSync(file, { throwIfNoEntry: false })
    if (stats?.isFile()) files.set(name, readFileSync(file))
    if (stats?.isDirectory()) for (const child of readdirSync(file)) add(`${name}/${child}`)
  }
  for (const name of names) add(name)
  return files
}

export function rewrite(
  files: Files,
  names: RegExp,
  edit: (text: string, name: string) => string,
): void {
  for (const [name, content] of files) {
    if (names.test(name)) files.set(name, Buffer.from(edit(content.toString(), name)))
  }
}

/** Windows has no executable bit to copy, so the mode follows from the content. */
export function modeOf(content: Buffer): number {
  return content.toString('latin1', 0, 2) === '#!' ? 0o755 : 0o644
}

/** Writes all files or none, and never replaces one. Throws StartFailure. */
export function writeNewFiles(
  folder: string,
  files: Files,
  advice = 'Choose another folder.',
): void {
  const written: string[] = []
  try {
    const existing = [...files.keys()]
      .map((name) => path.join(folder, name))
      .find((file) => lstatSync(file, { throwIfNoEntry: false }))
    if (existing !== undefined) {
      const message = `${existing} already exists, so nothing was written. ${advice}`
      throw new StartFailure(message, EXIT_FAILURE)
    }
    for (const [name, content] of files) {
      const file = path.join(folder, name)
      mkdirSync(path.dirname(file), { recursive: true })
      // Create the file first, so that it is also removed if the disk fills up.
      writeFileSync(file, '', { flag: 'wx', mode: modeOf(content) })
      written.push(file)
      writeFileSync(file, content)
    }
  } catch (error) {
    for (const file of written) rmSync(file, { force: true })
    if (error instanceof StartFailure || !codeOf(error)) throw error
    const message = `Cannot write to ${folder}: ${codeOf(error)}. ${advice}`
    throw new StartFailure(message, EXIT_FAILURE)
  }
}
