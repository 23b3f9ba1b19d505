// `samsa seed DIR` applies a seed folder to a running cluster. It deletes topics only with
// --reload, after the whole folder has been validated and the user has agreed.
import { type Logger, silentLogger } from '../../../base/logger.ts'
import { printableLines } from '../../../base/printable.ts'
import { isSamePath } from '../../../storage/fs/path.ts'
import { applySeed } from '../../addons/seed/apply.ts'
import { brokerConfigOf } from '../../addons/seed/broker-config.ts'
import { loadSeed } from '../../addons/seed/load.ts'
import { checkReload, recreateTopics, waitForTopics } from '../../addons/seed/reload.ts'
import { changeLines } from '../../addons/seed/report.ts'
import type { Seed } from '../../addons/seed/seed.ts'
import type { Client } from '../../client/index.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { printedCommand } from '../../client/printed-command.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { CONNECTION_OPTIONS, withClient } from '../shared/connection.ts'
import { ownRegistryUrl } from '../shared/default-cluster.ts'
import { withProgramName } from '../shared/hints.ts'
import { confirm } from '../shared/confirm.ts'
import { brokerIn } from '../shared/project-broker.ts'
import { resolveProject } from '../../project/resolve.ts'
import { findProject } from '../shared/project-folder.ts'
import { registryHandler } from '../shared/registry-handler.ts'
import { table } from '../shared/table.ts'
import { checkRetention, type ExistingTopic, existingTopics } from './plan.ts'
import { exitForSignal } from '../shared/signal-exit.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const seedDeclaration = {
  name: 'seed',
  summary:
    'Apply a seed folder to a running cluster: add what is missing, and report each change. ' +
    'Topics that have had records stay as they are, unless --reload is given. DIR defaults to ' +
    'the seed in samsa.yaml',
  operands: ['[DIR]'],
  options: {
    ...CONNECTION_OPTIONS,
    'dry-run': {
      type: 'boolean',
      doc: 'Print the changes without making them. Exit with code 1 if a schema is incompatible',
    },
    reload: {
      type: 'boolean',
      doc: "Delete the seed's topics with their records and group offsets, and load them again",
    },
    yes: { type: 'boolean', short: 'y', doc: 'With --reload, do not ask before deleting' },
    'schema-registry': {
      type: 'string',
      value: 'URL',
      doc: "Register the seed's schemas with this registry (default: the registry of the project's broker)",
    },
    json: { type: 'boolean', doc: 'Print the result as a JSON object' },
  },
  examples: [
    'samsa seed --dry-run',
    'samsa seed seed',
    'samsa seed seed --reload --schema-registry localhost:8081',
  ],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof seedDeclaration>['options']

export async function runSeed(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(seedDeclaration, words)
  if (options['dry-run'] && options.reload)
    throw usageFailure('--dry-run and --reload cannot be used together.')
  const connected = withCommandConfig(context, options['command-config'])
  const directory = operands[0] ?? (await projectSeed(context))
  const use = (client: Client) => seedWith(context, client, directory, options)
  const settings = { clientId: 'samsa-seed' }
  return withClient(connected, options['bootstrap-server'], use, settings)
}

/** Rejects with StartFailure. */
async function projectSeed(context: CommandContext): Promise<string> {
  const seed = (await resolveProject(context))?.options.seed
  if (seed) return seed
  throw usageFailure(
    "Missing argument DIR. Pass a seed folder, or name one in the project's samsa.yaml.",
  )
}

/** Returns `samsa reset` if that command would load this seed into this broker. */
async function resetCommandFor(context: CommandContext, directory: string, options: Options) {
  const absolute = (path: string): string => context.machine.absolute(path)
  // A mistake in samsa.yaml does not keep the user from loading another folder.
  const declared = await projectSeed(context).catch(() => undefined)
  if (declared === undefined || !isSamePath(absolute(declared), absolute(directory)))
    return undefined
  const project = await findProject(context)
  const broker = await brokerIn(context, project.directory).catch(() => undefined)
  const isOwn = broker?.state === 'running' && broker.servers === options['bootstrap-server']
  return isOwn ? 'samsa reset' : undefined
}

async function seedWith(
  context: CommandContext,
  client: Client,
  directory: string,
  options: Options,
): Promise<number> {
  const { fs, clock, random } = context
  const print = (message: string): void => {
    context.error(`${withProgramName(printableLines(message), context.program)}\n`)
  }
  const log: Logger = { ...silentLogger, info: print, warn: (text) => print(`samsa: ${text}`) }
  const broker = await brokerConfigOf(client, null)
  const seed = await loadSeed({
    fs,
    directory,
    clock,
    brokerSetting: (name) => broker.get(name) ?? undefined,
    warn: (message) => log.warn(message),
    progress: print,
  })
  const registryUrl = await registryUrlFor(context, seed, options)
  const registry = await registryFor(context, client, seed, registryUrl)
  const existing = await existingTopics(client, seed)
  const [deleted, kept] = options.reload ? [existing, []] : [[], existing]
  await checkRetention(client, seed, { broker, kept })
  if (deleted.length > 0) {
    await checkReload(client, seed.topics)
    print(await deletionText(client, deleted))
    if (!options.yes) await confirm(context, '--reload')
    void context.stopSignal().then((signal) => {
      log.warn('The reload was interrupted. Run the same command again to complete it.')
      return exitForSignal(context, signal)
    })
  }
  const deletedIds = new Set(deleted.flatMap(({ topicId }) => topicId ?? []))
  const replaced = deleted.map(({ topic }) => topic)
  const deletedTopics = replaced.map(({ name }) => name)
  const names = seed.topics.map(({ name }) => name)
  const applied = await applySeed(client, seed, {
    log,
    random,
    nowMs: clock.now(),
    registry,
    registryUrl,
    resetCommand: await resetCommandFor(context, directory, options),
    isReload: options.reload,
    isDryRun: options['dry-run'],
    isDurable: true,
    keepsRecords: true,
    beforeTopics: async () => {
      await recreateTopics(client, replaced, { log })
      await waitForTopics(client, deletedTopics, deletedIds)
    },
    syncMetadata: () => waitForTopics(client, names, deletedIds),
  })
  const result = { ...applied, createdTopics: applied.createdTopics + deleted.length }
  const lines = changeLines(result)
  if (options['dry-run'] && lines.length > 0)
    print('This is a dry run. The seed would make these changes:')
  const report = lines.length === 0 ? 'The seed adds nothing.' : lines.join('\n')
  context.out(`${options.json ? JSON.stringify({ ...result, deletedTopics }) : report}\n`)
  if (!options.reload || result.keptTopics.length === 0) return 0
  throw new StartFailure(
    `A client wrote to ${result.keptTopics.join(', ')} before the seed's records, so those were ` +
      'skipped. Stop the producers, and run the command again.',
  )
}

async function registryUrlFor(context: CommandContext, seed: Seed, options: Options) {
  if (seed.schemas.length === 0) return undefined
  return options['schema-registry'] ?? (await ownRegistryUrl(context, options))
}

async function registryFor(
  context: CommandContext,
  { target }: Client,
  seed: Seed,
  url: string | undefined,
): Promise<RestHandler | undefined> {
  if (seed.schemas.length === 0) return undefined
  if (url === undefined) {
    throw usageFailure(
      'The seed has schemas. Pass --schema-registry with the URL of the registry of this cluster. ' +
        `To run one, use '${printedCommand(target, 'schema-registry')}'.`,
    )
  }
  return registryHandler(context, url)
}

async function deletionText(client: Client, topics: readonly ExistingTopic[]): Promise<string> {
  const { clusterId, brokers } = await fetchMetadata(client, [])
  const addresses = brokers.slice(0, 3).map(({ host, port }) => `${host}:${port}`)
  const rows = topics.map(({ topic, partitions, records }) => [
    topic.name,
    `${partitions}`,
    `${records}`,
  ])
  return [
    `Cluster ${clusterId ?? '(no ID)'} at ${addresses.join(', ')}`,
    'Reloading deletes these topics, with their records and group offsets:',
    ...table([['TOPIC', 'PARTITIONS', 'RECORDS'], ...rows]).map((line) => `  ${line}`),
  ].join('\n')
}
