// A shell does not expand the ~ in `--data-dir=~/kafka`, and cmd.exe expands none.
import { usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'

/** Throws StartFailure if the path starts with ~, unless a folder of that name exists. */
export function rejectUnexpandedHome({ fs }: CommandContext, name: string, path: string): void {
  if (!/^~(?:[/\\]|$)/.test(path) || fs.stat(path) !== undefined) return
  throw usageFailure(
    `Invalid value '${path}' for ${name}: the ~ was not replaced with your home folder. Write ` +
      'the full path.',
  )
}
