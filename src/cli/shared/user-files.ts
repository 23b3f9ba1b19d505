// Protects a user's files from a command that generates files with the same names.
import { printable } from '../../../base/printable.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { CommandContext } from './context.ts'
import { notice } from './notice.ts'

export type FileOutput = Pick<CommandContext, 'fs' | 'error'>

/** Renames the files that do not match `own`, the mark of Samsa's output, and says so. */
export function keepUserFiles(context: FileOutput, paths: readonly string[], own?: RegExp): void {
  const { fs, error } = context
  for (const path of paths) {
    const found = fs.stat(path)
    if (found?.kind !== 'file' || found.size === 0 || (own && hasMark(context, path, own))) continue
    let backup = `${path}.bak`
    for (let n = 2; fs.stat(backup) !== undefined; n++) backup = `${path}.${n}.bak`
    fs.rename(path, backup)
    const move = printable(`${path} to ${backup}`)
    error(notice(`Moved ${move}, because it does not look like Samsa's own file.`))
  }
}

export function hasMark({ fs }: FileOutput, path: string, mark: RegExp): boolean {
  return mark.test(readFile(fs, path)?.toString() ?? '')
}
