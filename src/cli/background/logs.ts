// `samsa logs` prints the log messages of a background broker, also after it has stopped.
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { declaredFolder } from '../../project/folder.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { DIRECTORY_OPTION, selectedDirectory } from './directory.ts'
import { logPath, LogReader } from '../shared/background-log.ts'
import { statusIn } from '../shared/project-broker.ts'

export const logsDeclaration = {
  name: 'logs',
  summary:
    "Print the log messages of the broker that 'samsa start --detach' started. To inspect the " +
    "log files of partitions, use 'samsa log'",
  operands: [],
  options: {
    ...DIRECTORY_OPTION,
    follow: { type: 'boolean', short: 'f', doc: 'Keep printing new lines until Ctrl-C' },
    tail: {
      type: 'string',
      short: 'n',
      value: 'N',
      doc: 'Start with the last N lines (default: all lines)',
    },
  },
  examples: ['samsa logs', 'samsa logs --tail 20 --follow'],
  aliases: {
    options: [
      { typed: '-n|--tail all', means: '' },
      { typed: '-t|--timestamps', means: '' },
      { typed: '--since|--until', advice: 'Limit the output with --tail N.' },
    ],
  },
} as const satisfies CommandDeclaration

const POLL_INTERVAL_MS = 200
const BRIEF_TIMEOUT_MS = 500

export async function logs(context: CommandContext, words: readonly string[]): Promise<number> {
  if (/^(dump|verify|index|repair)$/.test(words[0] ?? '')) {
    throw usageFailure(
      `Unexpected argument '${words[0]}'. To inspect the log files of partitions, run ` +
        `'samsa log ${words[0]}'.`,
    )
  }
  const { options } = parseArguments(logsDeclaration, words)
  if (options.tail !== undefined && !/^\d+$/.test(options.tail)) {
    throw usageFailure(
      `Invalid value '${options.tail}' for --tail: expected a non-negative integer.`,
    )
  }
  const directory = await selectedDirectory(context, options['data-dir'])
  // The log matters most if the broker does not respond.
  const running = await statusIn(context, directory, BRIEF_TIMEOUT_MS).catch(() => undefined)
  if (running?.isForeground) {
    throw new StartFailure(
      `The broker in ${directory} runs in the foreground, so its log is in its terminal.`,
    )
  }
  if (context.fs.stat(logPath(directory)) === undefined) {
    throw new StartFailure(
      `There is no broker log in ${directory}. Only 'samsa start --detach' writes one. Select ` +
        "another directory with --data-dir, or use 'samsa log' for the log files of partitions.",
    )
  }
  // A cloned repository can have a link to any file in place of the log.
  const folder = options['data-dir'] === undefined ? declaredFolder(context) : undefined
  if (folder !== undefined) {
    const { rejectEscapingLinks } = await import('../../project/limits.ts')
    rejectEscapingLinks(context, folder, directory)
  }
  const reader = new LogReader(context.fs, directory)
  try {
    const text = reader.readPrevious() + reader.read()
    context.out(options.tail === undefined ? text : lastLines(text, Number(options.tail)))
    if (options.follow) await follow(context, reader)
  } catch (error) {
    if (codeOf(error) === '') throw error
    throw new StartFailure(`Cannot read ${logPath(directory)}: ${codeOf(error)}.`)
  }
  return 0
}

function lastLines(text: string, count: number): string {
  const lines = text.split(/(?<=\n)/)
  return lines.slice(Math.max(0, lines.length - count)).join('')
}

async function follow(context: CommandContext, reader: LogReader): Promise<void> {
  const closed = context.outputClosed().then(() => 'output closed')
  const stopped = Promise.race([context.stopSignal(), closed])
  while ((await Promise.race([stopped, context.pause(POLL_INTERVAL_MS)])) === undefined) {
    const text = reader.read()
    if (text !== '') context.out(text)
    await context.flushed()
  }
}
