// What a command may touch: streams, environment, files, time and signals, passed in by main.ts, so
// that a test runs a command without a process.
import type { Clock } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { readFile } from '../../storage/fs/whole-file.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { Network } from '../net/network.ts'
import type { ConsoleDoor, DoorOptions } from './console/door.ts'
import type { Environment } from '../config/environment.ts'
import { textOf } from '../config/file-text.ts'
import type { Question } from '../telemetry/report.ts'
import { StartFailure, usageFailure } from '../config/start-failure.ts'
import type { Machine } from './process/machine.ts'
import type { Programs } from './run/programs.ts'

export interface CommandContext {
  /** How this program is called, for commands that people paste: `bin/samsa` or `samsa`. */
  readonly program: string
  readonly environment: Environment
  readonly fs: FileSystem
  /** Loaded when asked for: not every command talks. */
  readonly network: () => Promise<Network>
  /** The Java client properties of --command-config, with which `network` is secured. */
  readonly clientProperties?: ReadonlyMap<string, string>
  readonly clock: Clock
  readonly random: Random
  /** Settles after so many milliseconds, for which it keeps the process alive. */
  readonly pause: (ms: number) => Promise<void>
  /** Milliseconds that the process has run. */
  readonly uptime: () => number
  readonly out: (text: string | Uint8Array) => void
  /** As `out`, for a command that goes on when its output cannot be written. */
  readonly log: (text: string) => void
  /** Settles when what was printed has left. */
  readonly flushed: () => Promise<void>
  readonly error: (text: string) => void
  /** A person types what `input` gives and reads what is printed. */
  readonly isInteractive?: boolean
  /** Chunks of standard input. */
  readonly input: () => AsyncIterable<Uint8Array>
  /** Whoever started this process hears that it is ready, and may ask it questions. */
  readonly ready?: (answers?: (question: Question) => Promise<unknown>) => void
  /** What the terminal shows at once; it may change. */
  readonly screen?: () => { readonly rows: number; readonly columns: number }
  readonly machine?: Machine
  /** Offers the console on a port. Rejects with StartFailure. */
  readonly openConsole?: (options: DoorOptions) => Promise<ConsoleDoor>
  /** Runs a program on this terminal and hands signals on to it. Settles with its exit code;
   * rejects with StartFailure where there is no such program. */
  readonly run: (words: readonly string[], environment: Environment) => Promise<number>
  /** Tells which program has opened a connection to this one. */
  readonly programs?: () => Promise<Programs>
  /** Settles at the first SIGTERM or SIGINT, or when the terminal is closed; a second one ends the
   * process. */
  readonly stopSignal: () => Promise<string>
}

/** Text of a file named on the command line. Throws StartFailure. */
export function readText(context: CommandContext, path: string): string {
  let bytes
  try {
    bytes = readFile(context.fs, path)
  } catch (error) {
    const code = codeOf(error)
    if (code === undefined) throw error
    throw usageFailure(`Cannot read ${path}: ${code === 'EACCES' ? 'no permission' : code}.`)
  }
  if (bytes === undefined) throw usageFailure(`Cannot read ${path}: there is no such file.`)
  const text = textOf(bytes)
  if (text !== undefined) return text
  throw usageFailure(
    `Cannot read ${path}: its encoding is none of UTF-8, UTF-16 and Latin-1: save it as UTF-8.`,
  )
}

/** For a file that may be replaced while a command runs. Where it is empty or cannot be read, the
 * function returns the text from before, in the beginning `first`. */
export function latestText(context: CommandContext, path: string, first: string): () => string {
  let last = first
  return () => {
    try {
      // A pipe would wait for another writer.
      if (context.fs.stat(path)?.kind === 'file') last = readText(context, path) || last
    } catch (error) {
      if (!(error instanceof StartFailure) && codeOf(error) === '') throw error
    }
    return last
  }
}
