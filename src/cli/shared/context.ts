// Everything outside the program that a command uses: streams, environment, files, time and
// signals. main.ts supplies the real ones, so that tests can run a command without a process.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { Network } from '../../net/network.ts'
import type { ConsolePort, ConsolePortOptions } from '../process/console-port.ts'
import type { Environment } from '../../config/environment.ts'
import { readText } from '../../config/text-file.ts'
import type { Query } from '../../telemetry/report.ts'
import type { ServiceLookup } from '../../telemetry/services.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { serveRequests } from '../process/control-channel.ts'
import type { Machine } from '../process/machine.ts'
import type { Programs } from '../../platform/programs.ts'
import type { LauncherMessage } from '../process/launcher-channel.ts'

export interface CommandContext {
  /**
   * The command that runs this program in the working directory, such as `bin/samsa` or `npx
   * samsa`. It is used in commands that users copy.
   */
  readonly program: string
  /** The command that runs this program in any folder, for generated files and after a `cd`. */
  readonly programAnywhere: string
  readonly environment: Environment
  readonly fs: FileSystem
  /** Loads the network layer on demand, because not every command needs it. */
  readonly network: () => Promise<Network>
  /**
   * The Java client properties from --command-config, which configure TLS and SASL for `network`.
   */
  readonly clientProperties?: ReadonlyMap<string, string>
  /** The path of that file. */
  readonly commandConfig?: string | undefined
  /** The project's broker has no control socket, so its address may lead to another cluster. */
  readonly expectedCluster?: { readonly clusterId: string; readonly directory: string }
  readonly clock: Clock
  readonly random: Random
  /** Resolves after `ms` milliseconds and keeps the process alive until then. */
  readonly pause: (ms: number) => Promise<void>
  /** Returns the uptime of the process in milliseconds. */
  readonly uptime: () => number
  readonly out: (text: string | Uint8Array) => void
  /** Like `out`, but the command keeps running if its output cannot be written. */
  readonly log: (text: string) => void
  /** Resolves when all earlier text has been written to standard output. */
  readonly flushed: () => Promise<void>
  /** Resolves when standard output has lost its reader, if the system can tell without a write. */
  readonly outputClosed: () => Promise<void>
  /** Sets a function to call if standard output loses its reader. By default, the process exits. */
  readonly onBrokenPipe: (handle: () => void) => void
  readonly error: (text: string) => void
  /** Whether standard input and standard output are both terminals. */
  readonly isInteractive: boolean
  /** Whether standard output is a terminal. */
  readonly isOutputTerminal: boolean
  /** Whether standard error is a terminal. */
  readonly isErrorTerminal: boolean
  /** Chunks of standard input. */
  readonly input: () => AsyncIterable<Uint8Array>
  /** Reads standard input without consuming it. Returns undefined unless it is a regular file. */
  readonly inputFile: () => AsyncIterable<Uint8Array> | undefined
  /**
   * Notifies the parent process that this one is ready. `responses` handles the parent's queries.
   */
  readonly ready: (responses?: (query: Query) => Promise<unknown>) => void
  /**
   * Keeps the readers of all output from blocking this process, by dropping what they leave unread.
   * A command that `hasResults` still waits for its reader before it exits.
   */
  readonly limitLog: (options?: { readonly hasResults?: boolean }) => void
  /** Reports to the launcher, if there is one: `samsa cluster start` or `samsa start --detach`. */
  readonly tellLauncher: (message: LauncherMessage) => void
  /** Opens a broker's control socket. Rejects with StartFailure. */
  readonly serveRequests: typeof serveRequests
  /** Returns the current size of the terminal. */
  readonly screen: () => { readonly rows: number; readonly columns: number }
  readonly machine: Machine
  /** Opens the port of the web console. Rejects with StartFailure. */
  readonly openConsole: (options: ConsolePortOptions) => Promise<ConsolePort>
  /**
   * Runs a program on this terminal, forwards signals to it, and resolves with its exit code.
   * Rejects with StartFailure if the program does not exist. Aborting `stop` ends the program and
   * the processes that it has started. `endsWithParent` ends it even if this process is killed.
   */
  readonly run: (
    words: readonly string[],
    environment: Environment,
    stop?: AbortSignal,
    options?: { readonly endsWithParent: boolean },
  ) => Promise<number>
  /** Loads the lookup that finds which local process opened a connection to this one. */
  readonly programs: () => Promise<Programs>
  /** Loads the lookup that names the local services behind connections. */
  readonly services: () => Promise<ServiceLookup>
  /**
   * Resolves on the first SIGTERM or SIGINT, or when the terminal is closed. If the same SIGTERM or
   * SIGINT arrives again, it terminates the process.
   */
  readonly stopSignal: () => Promise<string>
  /** Makes the process ignore Ctrl-C, unless its standard input is a terminal. */
  readonly ignoreInterrupts: () => void
  readonly pid: number
  /** Ends the process once its output is written, without waiting for timers or connections. */
  readonly exit: (exitCode: number) => void
}

/** The identity and the addresses of a broker that is ready. */
export interface BrokerDetails {
  /** The address for clients on this machine. */
  readonly bootstrapServers: string
  /** Each as `host:port (NAME)`. */
  readonly listeners: readonly string[]
  readonly nodeId: number
  readonly clusterId: string
  readonly mqttAddress: string | undefined
  readonly mqttUrl: string | undefined
  readonly schemaRegistryUrl: string | undefined
  readonly registryNeedsLogin: boolean | undefined
  readonly restProxyUrl: string | undefined
  readonly controlUrl: string | undefined
  readonly consoleUrl: string | undefined
}

/**
 * Returns a function that rereads a file which may be replaced while the command runs. If the file
 * is empty or unreadable, that function returns the previous text, which is initially `first`.
 */
export function latestText(context: CommandContext, path: string, first: string): () => string {
  let last = first
  return () => {
    try {
      // Reread only regular files, because reading a pipe again would block.
      if (context.fs.stat(path)?.kind === 'file') last = readText(context, path) || last
    } catch (error) {
      if (!(error instanceof StartFailure) && codeOf(error) === '') throw error
    }
    return last
  }
}
