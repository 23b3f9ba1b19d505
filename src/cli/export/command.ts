// `samsa export DIR` writes topics of any Kafka cluster to a seed folder.
import { printableLines } from '../../../base/printable.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { Selection } from '../../addons/mirror/selection.ts'
import type { RegistryClient } from '../../addons/registry/serde/index.ts'
import { type ExportedTopic, exportSeed } from '../../addons/seed/export.ts'
import type { Client } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import {
  type Arguments,
  type CommandDeclaration,
  parseArguments,
  splitList,
} from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { CONNECTION_OPTIONS, listAdvice, withClient } from '../shared/connection.ts'
import { ownRegistryUrl } from '../shared/default-cluster.ts'
import { shellWord, withProgramName } from '../shared/hints.ts'
import { registryOptions } from '../shared/registry-options.ts'
import { exitForSignal } from '../shared/signal-exit.ts'
import { StagingFolder } from './staging-folder.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const exportDeclaration = {
  name: 'export',
  summary:
    'Write the topics, records, schemas, group offsets and ACLs of any Kafka cluster to a new ' +
    'seed folder',
  operands: ['DIR'],
  options: {
    ...CONNECTION_OPTIONS,
    topic: {
      type: 'string',
      short: 't',
      multiple: true,
      value: 'PATTERN',
      doc:
        'Export only matching topics, where * matches any text (repeatable, default: all topics ' +
        'that do not start with _)',
    },
    exclude: {
      type: 'string',
      multiple: true,
      value: 'PATTERN',
      doc: 'Skip matching topics (repeatable)',
    },
    max: {
      type: 'string',
      short: 'n',
      value: 'N',
      doc: 'Export only the newest N records of each partition (default: all records)',
    },
    'schema-registry': {
      type: 'string',
      value: 'URL',
      doc:
        'Export schemas from this registry, and write schema-encoded records as JSON (default: ' +
        "the registry of the project's broker)",
    },
    raw: {
      type: 'boolean',
      doc:
        'Export the bytes of schema-encoded records without their schemas, unless ' +
        '--schema-registry decodes them',
    },
    json: { type: 'boolean', doc: 'Print the summary of each exported topic as one line of JSON' },
  },
  examples: [
    'samsa export snapshot',
    "samsa export snapshot -b staging:9092 --topic 'orders*' --max 100",
    'samsa export snapshot --schema-registry http://localhost:8081',
  ],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof exportDeclaration>['options']

export async function runExport(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(exportDeclaration, words)
  const directory = operands[0]!
  const { max } = options
  if (max !== undefined && !/^\d{1,15}$/.test(max)) {
    throw usageFailure(`Invalid value '${max}' for --max: expected a non-negative integer.`)
  }
  inDirectory(directory, () => checkEmpty(context, directory))
  const connected = withCommandConfig(context, options['command-config'])
  const staging = inDirectory(
    directory,
    () => new StagingFolder(context.fs, directory, context.pid),
  )
  let signal: string | undefined
  const exporting = withClient(connected, options['bootstrap-server'], async (client) =>
    exportSeed(client, {
      topics: await selectTopics(context, client, options),
      maxRecords: Number(max ?? Infinity),
      isRaw: options.raw,
      isRegistryNamed: options['schema-registry'] !== undefined,
      registry: await registryOf(context, options),
      append: (path, text) => {
        if (signal === undefined) inDirectory(directory, () => staging.append(path, text))
      },
      warn: (message) =>
        context.error(`samsa: ${withProgramName(printableLines(message), context.program)}\n`),
      // On a closed pipe, `out` would exit with 0 before the seed is written.
      exported: (topic) =>
        context.log(`${printableLines(options.json ? JSON.stringify(topic) : lineOf(topic))}\n`),
    }),
  ).catch((error: unknown) => {
    const { name, message } = error as Error
    const isOfRegistry = name === 'RegistryError' || name === 'InvalidSchema'
    throw isOfRegistry ? new StartFailure(message, EXIT_FAILURE, error) : error
  })
  try {
    signal = await Promise.race([exporting.then(() => undefined), context.stopSignal()])
    if (signal === undefined)
      inDirectory(directory, () => {
        // Reading the cluster can take minutes, in which another program may have added files.
        checkEmpty(context, directory)
        staging.publish()
      })
  } finally {
    discard(context, staging)
  }
  if (signal !== undefined) return exitForSignal(context, signal)
  if (options.json) return 0
  // With --data-dir, the broker ignores samsa.yaml and cannot collide with the project's broker.
  const own = '--memory --data-dir samsa-export --port 0 --schema-registry-port 0'
  const start = `${context.program} start --seed ${shellWord(directory)} ${own}`
  context.out(`To start a separate broker with the exported data, run:\n  ${start}\n`)
  return 0
}

/** A failure is only a warning, so that it does not hide the result of the export. */
function discard(context: CommandContext, staging: StagingFolder): void {
  try {
    staging.discard()
  } catch (error) {
    if (codeOf(error) === '') throw error
    context.error(`samsa: Cannot clean up after the export: ${(error as Error).message}\n`)
  }
}

function checkEmpty({ fs }: CommandContext, directory: string): void {
  const kind = fs.stat(directory)?.kind
  if (directory !== '' && kind === undefined) return
  // Hidden files, such as .git or .gitkeep, never collide with those of an export.
  if (kind === 'directory' && fs.readdir(directory).every((name) => name.startsWith('.'))) return
  throw usageFailure(`Cannot export to '${directory}': expected a new or empty folder.`)
}

function inDirectory<Result>(directory: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    const code = codeOf(error)
    if (code === '') throw error
    throw new StartFailure(`Cannot write to ${directory}: ${code}.`, EXIT_FAILURE, error)
  }
}

async function selectTopics(
  context: CommandContext,
  client: Client,
  options: Options,
): Promise<string[]> {
  // Topic names cannot contain commas, so a comma separates patterns.
  const topic = options.topic.flatMap(splitList)
  const exclude = options.exclude.flatMap(splitList)
  const { topics } = await fetchMetadata(client, null)
  const all = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name!)
  // Topics such as _schemas belong to tools, so only a pattern that starts with _ selects them.
  const matches = (pattern: string): string[] => {
    const selection = new Selection([pattern], [])
    return all.filter((name) => selection.has(name) && (name[0] !== '_' || pattern[0] === '_'))
  }
  const unmatched = topic.find((pattern) => matches(pattern).length === 0)
  for (const pattern of exclude) {
    const selection = new Selection([pattern], [])
    if (topics.some(({ name }) => selection.has(name!))) continue
    context.error(
      notice(
        `--exclude '${pattern}' matches no topic. Use names or * wildcards, not regular expressions.`,
      ),
    )
  }
  const kept = new Selection([], exclude)
  const selected = new Set((topic.length > 0 ? topic : ['*']).flatMap(matches))
  const names = [...selected].filter((name) => kept.has(name))
  if (unmatched === undefined && names.length > 0) return names
  const problem = unmatched === undefined ? 'No topic to export' : `No topic matches '${unmatched}'`
  throw new StartFailure(`${problem}. ${listAdvice(client, 'topics')}.`)
}

async function registryOf(
  context: CommandContext,
  options: Options,
): Promise<RegistryClient | undefined> {
  if (options.raw && options['schema-registry'] === undefined) return undefined
  const url = options['schema-registry'] ?? (await ownRegistryUrl(context, options))
  if (url === undefined) return undefined
  const formats = await import('../../addons/registry/bundled-formats.ts')
  return new formats.RegistryClient(await registryOptions(context, url))
}

function lineOf({ name, records, isTruncated }: ExportedTopic): string {
  const count = `${name}: ${records} ${records === 1 ? 'record' : 'records'}`
  return isTruncated ? `${count} (raise --max to include older ones)` : count
}
