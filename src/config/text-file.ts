// Reads a text file that the user has named.
import { textOf } from '../../base/file-text.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { readFile } from '../../storage/fs/whole-file.ts'

/** Throws StartFailure. */
export function readText({ fs }: { readonly fs: FileSystem }, path: string): string {
  let bytes
  try {
    bytes = readFile(fs, path)
  } catch (error) {
    const code = codeOf(error)
    if (code === '') throw error
    throw usageFailure(`Cannot read ${path}: ${code === 'EACCES' ? 'permission denied' : code}.`)
  }
  if (bytes === undefined)
    throw usageFailure(`Cannot read ${path}: no such file.${layoutHint(path)}`)
  const text = textOf(bytes)
  if (text !== undefined) return text
  throw usageFailure(
    `Cannot read ${path}: its encoding is not UTF-8, Latin-1, or UTF-16 with a byte order mark. ` +
      'Save it as UTF-8.',
  )
}

/** Returns advice for a missing file that is part of Apache Kafka's download. */
function layoutHint(path: string): string {
  const match = /config.(kraft.)?(reconfig-server|broker|controller)\.properties$/.exec(path)
  if (match === null) return ''
  return ` Run 'samsa kafka-home DIR --layout ${match[1] ? 3 : 4}' for a folder with this file.`
}
