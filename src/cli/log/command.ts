// `samsa log dump|verify|index|repair PATH` prints, checks or truncates the files of a partition or
// a data directory. Only `repair --cut` writes, so the other actions also work while a broker is
// running. In that case a notice is printed, because the newest files are still being written.
import { ownValue } from '../../../base/own-value.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import type { CommandContext } from '../shared/context.ts'
import { integerOption } from '../shared/option-values.ts'
import { dump } from './dump.ts'
import { printIndex } from './indexes.ts'
import { type LogPath, resolveLogPath } from './place.ts'
import { repair } from './repair.ts'
import { verify } from './verify.ts'
import { usageFailure } from '../../../base/start-failure.ts'

export const logDeclaration = {
  name: 'log',
  summary:
    'Inspect, verify and repair log files. PATH is a data directory, a partition directory ' +
    "or, for dump and index, a single file. Only 'repair --cut' changes files. To read the " +
    "log messages of a background broker, use 'samsa logs'",
  operands: ['dump|verify|index|repair', 'PATH'],
  options: {
    topic: {
      type: 'string',
      short: 't',
      value: 'NAME',
      doc: 'Use only this topic, if PATH is a data directory',
    },
    partition: {
      type: 'string',
      short: 'p',
      value: 'N',
      doc: 'If PATH is a data directory, use only partition N of each topic',
    },
    records: {
      type: 'boolean',
      short: 'r',
      actions: ['dump'],
      doc: 'Also print the records of each batch',
    },
    from: {
      type: 'string',
      value: 'OFFSET',
      actions: ['dump'],
      doc: 'Start at the batch that contains OFFSET',
    },
    max: {
      type: 'string',
      short: 'n',
      value: 'N',
      actions: ['dump', 'index'],
      doc: 'Stop after N lines (default: no limit)',
    },
    deep: {
      type: 'boolean',
      actions: ['verify'],
      doc: 'Decompress every batch and check its records',
    },
    'segments-only': {
      type: 'boolean',
      actions: ['verify'],
      doc: 'Check only the .log and .index files, such as those of a broker that you wrote',
    },
    notes: {
      type: 'boolean',
      actions: ['verify'],
      doc: 'Also print findings that are only informational',
    },
    cut: {
      type: 'boolean',
      actions: ['repair'],
      doc: 'Truncate corrupt logs. Without this option, only report what would be lost',
    },
    json: { type: 'boolean', doc: 'Print one JSON object per line' },
  },
  examples: [
    'samsa log verify samsa-data',
    'samsa log dump samsa-data --topic orders --records --max 20',
    'samsa log dump samsa-data/orders-0/00000000000000000000.snapshot',
    'samsa log index samsa-data/orders-0',
    'samsa log repair samsa-data/orders-0',
  ],
} as const satisfies CommandDeclaration

type LogOptions = Arguments<typeof logDeclaration>['options']

export interface LogRequest {
  readonly context: CommandContext
  readonly place: LogPath
  readonly options: LogOptions
  /** Whether a running broker has the directory open. */
  readonly isLive: boolean
  readonly max: number
  readonly from: number
}

const ACTIONS: Readonly<Record<string, (request: LogRequest) => Promise<number>>> = {
  dump,
  verify,
  index: printIndex,
  repair,
}

/**
 * Resolves with exit code 1 if the action found a problem and did not repair it, and with 0
 * otherwise.
 */
export async function log(context: CommandContext, words: readonly string[]): Promise<number> {
  if (words.length === 0 || /^(-f|-d|--follow|--tail|--data-dir)(=|$)/.test(words[0]!)) {
    throw usageFailure(
      "Missing action for 'samsa log': expected dump, verify, index or repair. Run 'samsa " +
        "log --help' for usage. To print the log messages of a background broker, run 'samsa " +
        "logs' instead.",
    )
  }
  const { options, operands } = parseArguments(logDeclaration, words)
  const [action, path] = operands as [string, string]
  const act = ownValue(ACTIONS, action)
  if (act === undefined) {
    throw usageFailure(
      `Unknown action '${action}' for samsa log. Expected dump, verify, index or repair.`,
    )
  }
  const max = integerOption('--max', options.max) ?? Infinity
  const from = integerOption('--from', options.from) ?? 0
  const partition = integerOption('--partition', options.partition)
  checkActionOptions(logDeclaration, action, options)
  const place = resolveLogPath(context, path, { topic: options.topic, partition })
  const isLive = await isLocked(context, place.dataDirectory)
  if (isLive) {
    context.error(
      `samsa: A running broker is using ${place.dataDirectory}. Data that it is still ` +
        'writing is not checked.\n',
    )
  }
  return act({ context, place, options, isLive, max, from })
}

/**
 * Whether a broker holds the directory's lock. If the lock cannot be checked, the directory is read
 * anyway.
 */
function isLocked(context: CommandContext, directory: string): Promise<boolean> {
  return context.fs.isHeld(directory).catch(() => false)
}
