// Names the process that holds a port which a command could not open.
import { printable } from '../../../base/printable.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { StartFailure } from '../../../base/start-failure.ts'
import type { TakenPort } from '../process/launcher-channel.ts'
import type { CommandContext } from './context.ts'

const MAX_WORDS_IN_PATH = 20

/** Returns undefined if the failure has another cause. */
export async function takenPortOf(
  context: CommandContext,
  { cause }: StartFailure,
): Promise<TakenPort | undefined> {
  const { code, port } = (cause ?? {}) as { readonly code?: unknown; readonly port?: unknown }
  if (code !== 'EADDRINUSE' || typeof port !== 'number' || port <= 0) return undefined
  const holder = await (await context.programs()).listeningOn?.(port)
  if (holder === undefined) return { port }
  const { command, words = [] } = holder
  // A process that has set its title has its whole command line in one word.
  const [program = '', script = ''] = words.length > 1 ? words : firstPaths(context.fs, command)
  // Only the program and its script are shown, because other arguments may contain passwords.
  const shown = /^[^=-][^=]*$/.test(script) ? `${program} ${script}` : program
  return { port, holder: `process ${holder.pid} (${printable(shown)})` }
}

/** Returns the first two arguments. A space belongs to an argument if the result names a file. */
function firstPaths(fs: FileSystem, command: string): string[] {
  const words = command.split(' ')
  const take = (): string => {
    const last = words
      .slice(0, MAX_WORDS_IN_PATH)
      .findIndex((_, i) => isFile(fs, words.slice(0, i + 1).join(' ')))
    return words.splice(0, Math.max(last, 0) + 1).join(' ')
  }
  return [take(), take()]
}

function isFile(fs: FileSystem, path: string): boolean {
  try {
    return fs.stat(path)?.kind === 'file'
  } catch (error) {
    if (codeOf(error) === '') throw error
    return false
  }
}
