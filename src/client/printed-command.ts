// Builds every printed `samsa` command that connects to a broker. Without its address, a command
// would act on whichever broker has the default port, which may be another project's.
import { quoteForShell } from '../../base/shell-words.ts'
import type { Address } from '../net/network.ts'

export const DEFAULT_ADDRESS = 'localhost:9092'
/** Stands for a client properties file that the user has to write. */
export const SOME_FILE = 'FILE'

/** How a command in the user's terminal reaches a cluster. */
export interface CommandTarget {
  readonly bootstrap: readonly Address[]
  /** The value of --command-config, if the cluster requires TLS or SASL. */
  readonly commandConfig?: string | undefined
  /** Names even the default address, which a command would not use if the project has a broker. */
  readonly isExplicit?: boolean
}

/** Returns a command line with quoted words, such as `samsa topics list`, for this cluster. */
export function printedCommand(target: CommandTarget, ...words: readonly string[]): string {
  const servers = target.bootstrap.map(formatAddress).join(',')
  const options = [
    ...(servers === DEFAULT_ADDRESS && !target.isExplicit ? [] : ['--bootstrap-server', servers]),
    ...(target.commandConfig === undefined ? [] : ['--command-config', target.commandConfig]),
  ]
  // The lab runs the client in a browser, which has no `process`.
  const quote = (word: string): string => quoteForShell(globalThis.process?.platform, word)
  return ['samsa', ...words, ...options].map(quote).join(' ')
}

export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}
