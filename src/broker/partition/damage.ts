// Formats log messages about files that were repaired and about damage that needs an operator.
import { isError } from '../../../base/built-in-types.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join, nameOf } from '../../../storage/fs/path.ts'
import { type LogDamage, LogFailure, type LogReport } from '../../../storage/segment/log-failure.ts'
import { LOG_SUFFIX } from '../../../storage/segment/segment-file.ts'

/** Log wording for the kinds of report whose public names do not explain themselves. */
const DESCRIPTIONS: Partial<Record<LogReport['what'], string>> = {
  'zeros cut off': 'trailing zeros truncated',
  'clean marker disproved': 'corruption found after a clean shutdown',
  'end before the recovery point': 'log ends before its recovery point',
}

/** Describes a repair in one line. */
export function reportLine({ file, what, position, lostBytes, cause }: LogReport): string {
  const where = position === undefined ? file : `${file} at byte ${position}`
  const lost = lostBytes === undefined ? '' : `, ${lostBytes} bytes truncated`
  const reason = isError(cause) ? cause.message : cause
  const why = typeof reason === 'string' ? ` (${reason})` : ''
  return `${DESCRIPTIONS[what] ?? what}: ${where}${lost}${why}`
}

export function missingRecordsLine(found: string, endOffset: number): string {
  return (
    `${found}, although its log had reached offset ${endOffset}. Unless this replica copies the ` +
    'missing records from a leader on another broker, they are lost, and groups ' +
    'with committed offsets can skip new records'
  )
}

export function lostLeaderLine(directory: string, endOffset: number): string {
  return (
    `${directory} is missing, although its log had reached offset ${endOffset}. It stays offline ` +
    'until another replica leads. If none does, stop this broker and copy the directory from ' +
    'another replica, or create an empty one to discard the records of all replicas'
  )
}

export function isDamage(failure: unknown): failure is LogFailure & { damage: LogDamage } {
  return failure instanceof LogFailure && failure.damage !== undefined
}

/** Returns repair advice to append to the message about a damaged partition, or an empty string. */
export function repairAdvice(failure: unknown, fs: FileSystem): string {
  if (!isDamage(failure)) return ''
  const { damage, directory } = failure
  const bytes = bytesAfterDamage(damage, directory, fs)
  const loss = bytes === 0 ? 'no further data will be lost' : `${bytes} bytes will be lost`
  return (
    '; no files were changed. Restore the files from a backup, or stop the broker and run ' +
    `'samsa log repair ${directory}' to truncate the log at the damage (${loss})`
  )
}

/** Returns the number of bytes from the damaged position to the end of the log. */
function bytesAfterDamage(
  { file, position }: LogDamage,
  directory: string,
  fs: FileSystem,
): number {
  const from = nameOf(file)
  const names = fs.readdir(directory).filter((name) => name.endsWith(LOG_SUFFIX) && name >= from)
  const sizes = names.map((name) => fs.stat(join(directory, name))?.size ?? 0)
  return sizes.reduce((sum, size) => sum + size, -position)
}
