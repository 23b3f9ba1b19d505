// `samsa storage`, which bin/kafka-storage.sh calls, formats and inspects data directories. A
// broker formats an empty directory automatically, so this is mainly for scripts that expect the
// step.
import { randomUuid } from '../../../base/uuid.ts'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import type { DirectoryLock } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { META_PROPERTIES, readMetaProperties } from '../../../storage/directory/identity.ts'
import { directoryFailure } from '../../config/data-directory.ts'
import { type BrokerConfig, loadConfig } from '../../config/load.ts'
import { parseProperties } from '../../../base/properties.ts'
import { rewrapFailure } from '../../../base/failure-kind.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { textOf } from '../../../base/file-text.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import { METADATA_VERSION, supportsScram } from '../../broker/controller/features.ts'
import {
  bootstrapFeatureLevels,
  formatDirectory,
  formatLogDirectory,
  type FormatOptions,
  identityOf,
  rejectUnknownFiles,
} from '../../broker/controller/format.ts'
import {
  FEATURE_LEVELS,
  levelOfRelease,
  nameOfLevel,
  NEWEST_KNOWN_LEVEL,
  NEWEST_RELEASED_LEVEL,
} from '../../broker/controller/releases.ts'
import { SaslError } from '../../security/sasl-listener.ts'
import { type ScramUser, scramUser } from '../../security/scram-user.ts'
import type { VoterEndpoint } from '../../broker/raft/control-records.ts'
import type { Listener } from '../../config/listeners.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import {
  type Arguments,
  type CommandDeclaration,
  parseArguments,
  splitList,
} from '../shared/arguments.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { featureDependencies, unknownRelease, versionMapping } from '../shared/feature-levels.ts'
import { notice } from '../shared/notice.ts'
import { featureAndLevel, initialFeatures } from './levels.ts'

export const storageDeclaration = {
  name: 'storage',
  summary:
    'Format and inspect data directories, like kafka-storage.sh. Formatting is optional, ' +
    'because a broker formats an empty directory when it starts',
  operands: ['ACTION'],
  actions: {
    'random-uuid': 'Generate a cluster ID',
    info: 'Print the cluster ID and node ID stored in the directories',
    check: 'Check that Samsa can use the data in the directories',
    format: 'Format the directories of a node',
    'version-mapping': 'Print the feature levels of an Apache Kafka release',
    'feature-dependencies':
      'Print the other feature levels that the level given with --feature requires',
  },
  options: {
    config: {
      type: 'string',
      short: 'c',
      value: 'FILE',
      doc: 'Read the directories and node settings from this server.properties file',
    },
    'cluster-id': {
      type: 'string',
      short: 't',
      value: 'ID',
      actions: ['format'],
      doc: 'Use this cluster ID (required)',
    },
    'ignore-formatted': {
      type: 'boolean',
      short: 'g',
      actions: ['format'],
      doc: 'Skip directories that are already formatted',
    },
    'release-version': {
      type: 'string',
      short: 'r',
      value: 'R',
      actions: ['format', 'version-mapping'],
      doc: 'Use the feature levels of this release, such as 3.9',
    },
    feature: {
      type: 'string',
      short: 'f',
      multiple: true,
      value: 'F=N',
      actions: ['format', 'feature-dependencies'],
      doc: 'Specify level N of feature F (repeatable)',
    },
    'add-scram': {
      type: 'string',
      short: 'S',
      multiple: true,
      value: 'USER',
      actions: ['format'],
      doc:
        "Create a SCRAM user, such as 'SCRAM-SHA-256=[name=alice,password=secret]' " +
        '(repeatable)',
    },
    standalone: {
      type: 'boolean',
      short: 's',
      actions: ['format'],
      doc: 'Make this node the only initial controller',
    },
    'no-initial-controllers': {
      type: 'boolean',
      short: 'N',
      actions: ['format'],
      doc: 'Prepare the node to join an existing controller quorum',
    },
    'initial-controllers': {
      type: 'string',
      short: 'I',
      value: 'V',
      actions: ['format'],
      doc: 'List the initial controllers as ID@HOST:PORT:DIRECTORY-ID, separated by commas',
    },
  },
  examples: ['samsa storage random-uuid', 'samsa storage format -t ID -c config/server.properties'],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof storageDeclaration>['options']

export async function storage(context: CommandContext, words: readonly string[]): Promise<number> {
  try {
    const { options, operands } = parseArguments(storageDeclaration, words)
    const action = operands[0]!
    if (Object.hasOwn(storageDeclaration.actions, action)) {
      checkActionOptions(storageDeclaration, action, options)
    }
    return await runAction(context, action, options)
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    // Like kafka-storage.sh, exit with 1 on any error.
    throw rewrapFailure(error, error.message, EXIT_FAILURE)
  }
}

function runAction(
  context: CommandContext,
  action: string,
  options: Options,
): number | Promise<number> {
  switch (action) {
    case 'random-uuid':
      context.out(`${randomUuid(context.random)}\n`)
      return 0
    case 'info':
      return info(context, configOf(context, options))
    case 'check':
      return check(context, configOf(context, options))
    case 'format':
      return format(context, options)
    case 'version-mapping': {
      const release = options['release-version'] ?? nameOfLevel(NEWEST_RELEASED_LEVEL)!
      const level = levelOfRelease(release)
      if (level === undefined) throw usageFailure(unknownRelease(release, NEWEST_KNOWN_LEVEL))
      context.out(versionMapping(release, level))
      return 0
    }
    case 'feature-dependencies':
      return printDependencies(context, options.feature)
    default: {
      const known = Object.keys(storageDeclaration.actions).join(', ')
      throw usageFailure(`Unknown action '${action}' for samsa storage. Expected one of: ${known}.`)
    }
  }
}

function printDependencies(context: CommandContext, features: readonly string[]): number {
  if (features.length === 0)
    throw usageFailure('The feature-dependencies action requires --feature NAME=LEVEL.')
  for (const text of features) {
    const [feature, level] = featureAndLevel(text)
    const found = featureDependencies(feature, level)
    if (found !== undefined) context.out(found)
    else if (feature === METADATA_VERSION) throw usageFailure(`Unknown ${feature} ${level}`)
    else if (!FEATURE_LEVELS.has(feature)) throw usageFailure(`Unknown feature: ${feature}`)
    else throw usageFailure(`Feature level ${level} is not supported for feature ${feature}`)
  }
  return 0
}

function configOf(context: CommandContext, options: Options): BrokerConfig {
  if (options.config === undefined) {
    throw usageFailure("Missing option --config FILE. Pass the broker's server.properties file.")
  }
  const file = { name: options.config, text: readText(context, options.config) }
  return loadConfig({ file, environment: context.environment })
}

function directoriesOf({ metadataDirectory, logDirectories }: BrokerConfig): string[] {
  return [...new Set([metadataDirectory, ...logDirectories])].toSorted()
}

function info(context: CommandContext, config: BrokerConfig): number {
  const problems: string[] = []
  const found: string[] = []
  let first: Map<string, string> | undefined
  for (const directory of directoriesOf(config)) {
    if (context.fs.stat(directory) === undefined) {
      problems.push(`${directory} does not exist`)
      continue
    }
    found.push(directory)
    const bytes = readFile(context.fs, join(directory, META_PROPERTIES))
    if (bytes === undefined) {
      problems.push(`${directory} is not formatted.`)
      continue
    }
    const entries = parseProperties(textOf(bytes) ?? '')
    const facts = new Map(entries.map(({ name, value }) => [name, value]))
    first ??= facts
    if (first.get('cluster.id') !== facts.get('cluster.id')) {
      problems.push('Mismatched cluster IDs between storage directories.')
    } else if (first.get('node.id') !== facts.get('node.id')) {
      problems.push('Mismatched node IDs between storage directories.')
    }
  }
  if (found.length > 0) context.out(formatSection('Found log director', ['y', 'ies'], found))
  if (first !== undefined) {
    const facts = [...first].map(([name, value]) => `${name}=${value}`)
    context.out(`Found metadata: {${facts.sort().join(', ')}}\n\n`)
  }
  if (problems.length > 0) context.out(formatSection('Found problem', ['', 's'], problems))
  return problems.length > 0 ? 1 : 0
}

/**
 * Throws StartFailure if a directory holds unknown files or data that Samsa does not support. It
 * writes nothing, and does not compare the node id or the voters with the configuration.
 */
function check({ fs }: CommandContext, config: BrokerConfig): number {
  const anyLayout = { isObserver: true, hasSeveralDirectories: true }
  for (const directory of directoriesOf(config)) {
    try {
      if (directory === config.metadataDirectory)
        inspectDirectory(fs, directory, undefined, anyLayout)
      else if (identityOf(fs, directory, undefined) === undefined) rejectUnknownFiles(fs, directory)
    } catch (error) {
      throw directoryFailure(directory, error)
    }
  }
  return 0
}

function formatSection(
  title: string,
  [one, many]: readonly string[],
  lines: readonly string[],
): string {
  const end = lines.length === 1 ? one : many
  return `${title}${end}:\n${lines.map((line) => `  ${line}\n`).join('')}\n`
}

async function format(context: CommandContext, options: Options): Promise<number> {
  const config = configOf(context, options)
  const clusterId = options['cluster-id']
  if (clusterId === undefined)
    throw usageFailure(
      "The format action requires --cluster-id ID. Run 'samsa storage random-uuid' to generate " +
        'one.',
    )
  // Any string is accepted as a cluster ID, provided that meta.properties can hold it without
  // escapes.
  if (!/^[ -~]+$/.test(clusterId) || clusterId.includes('\\') || clusterId !== clusterId.trim()) {
    throw usageFailure(
      `Invalid value ${JSON.stringify(clusterId)} for --cluster-id: expected printable ` +
        "ASCII without backslashes or surrounding spaces. Run 'samsa storage random-uuid' to " +
        'generate an ID.',
    )
  }
  const voter = voterOf(config, options)
  const isDynamic = (voter.standalone ?? voter.initialVoters) !== undefined
  const release = options['release-version'] ?? releaseOf(config, options.feature)
  const voters = isDynamic ? 'first' : options['no-initial-controllers'] ? 'unknown' : undefined
  const features = initialFeatures({ release, features: options.feature, voters })
  const metadataVersion = features.get(METADATA_VERSION)!
  const users = usersOf(context, options, metadataVersion)
  const directories = directoriesOf(config).filter((directory) =>
    isUnformatted(context, directory, options['ignore-formatted']),
  )
  checkClusterId(context, config, clusterId, directories.length > 0)
  if (directories.length === 0) {
    context.out('All of the log directories are already formatted.\n')
    return 0
  }
  if (isDynamic && directories.includes(config.metadataDirectory))
    checkStaticVoters(context, config, options)
  if (options.standalone && config.text('process.roles') === 'broker')
    context.error(notice('--standalone has no effect with process.roles=broker.'))
  context.out(bootstrapText(features))
  const { fs, clock, random } = context
  const { nodeId } = config
  const kind = isDynamic ? 'dynamic metadata voter' : 'metadata'
  for (const directory of directories) {
    const name = nameOfLevel(metadataVersion)
    const isOfMetadata = directory === config.metadataDirectory
    const what = isOfMetadata ? kind : 'data'
    context.out(`Formatting ${what} directory ${directory} with metadata.version ${name}.\n`)
    const own = { fs, clock, random, directory, clusterId, nodeId, features, users, ...voter }
    let lock: DirectoryLock | undefined
    try {
      lock = await lockForFormat(context, directory)
      // Another process may have formatted the directory before this one got the lock.
      if (!isUnformatted(context, directory, options['ignore-formatted'])) continue
      if (isOfMetadata) formatDirectory(own)
      else formatLogDirectory(own)
    } catch (error) {
      throw directoryFailure(directory, error)
    } finally {
      lock?.release()
    }
  }
  return 0
}

/** Returns undefined if the directory supports no kind of lock, or its lock cannot be tested. */
async function lockForFormat(
  context: CommandContext,
  directory: string,
): Promise<DirectoryLock | undefined> {
  rejectUnknownFiles(context.fs, directory)
  createDirectory(context.fs, directory)
  let isInDoubt = false
  try {
    const lock = await context.fs.lock(directory, () => (isInDoubt = true))
    if (lock !== undefined) return lock
  } catch (error) {
    if (codeOf(error) === 'ENOLCK') return undefined
    throw error
  }
  const inUse = `Another process is using ${directory}. Stop it before you format the directory.`
  if (!isInDoubt) throw new StartFailure(inUse)
  // A running broker would have formatted the directory.
  context.error(notice(`Cannot test the lock in ${directory}, which is probably left over.`))
  return undefined
}

/** Warns if a directory has another cluster ID. Throws StartFailure if the node would get two. */
function checkClusterId(
  context: CommandContext,
  config: BrokerConfig,
  clusterId: string,
  formatsOthers: boolean,
): void {
  for (const directory of directoriesOf(config)) {
    const found = readMetaProperties(context.fs, directory)
    if (typeof found !== 'object' || (found.clusterId ?? clusterId) === clusterId) continue
    const problem =
      `Invalid cluster.id in: ${join(directory, META_PROPERTIES)}. Expected ${clusterId}, but ` +
      `read ${found.clusterId}.`
    if (formatsOthers) throw new StartFailure(problem)
    context.error(notice(`${problem} The directory keeps its ID.`))
  }
}

/**
 * Warns about other static voters. Throws StartFailure if --standalone would split their quorum.
 */
function checkStaticVoters(context: CommandContext, config: BrokerConfig, options: Options): void {
  const key = 'controller.quorum.voters'
  const voters = config.text(key)
  if (!voters || splitList(voters).every((voter) => voter.startsWith(`${config.nodeId}@`))) return
  const problem =
    `${key} conflicts with --standalone and --initial-controllers, which format a dynamic ` +
    'quorum. Remove the option, or replace the key with controller.quorum.bootstrap.servers.'
  if (options.standalone) throw usageFailure(problem)
  context.error(notice(problem))
}

/** Returns samsa.release.version from the configuration, unless --feature sets metadata.version. */
function releaseOf(config: BrokerConfig, features: readonly string[]): string | undefined {
  const isNamed = features.some((text) => text.trim().startsWith(`${METADATA_VERSION}=`))
  return isNamed ? undefined : (config.get('samsa.release.version') ?? undefined)
}

/**
 * Formats the initial feature levels as Apache Kafka's tool does. The SCRAM records are omitted,
 * because they contain secrets.
 */
function bootstrapText(features: ReadonlyMap<string, number>): string {
  const records = bootstrapFeatureLevels(features).map(
    ([name, level]) =>
      `ApiMessageAndVersion(FeatureLevelRecord(name='${name}', featureLevel=${level}) at version 0)`,
  )
  return (
    `Bootstrap metadata: BootstrapMetadata(records=[${records.join(', ')}], ` +
    `metadataVersionLevel=${features.get(METADATA_VERSION)}, source=format command)\n`
  )
}

function usersOf(context: CommandContext, options: Options, metadataVersion: number): ScramUser[] {
  const texts = options['add-scram']
  if (texts.length > 0 && !supportsScram(metadataVersion)) {
    throw usageFailure('SCRAM is only supported in metadata.version 3.5-IV2 or later.')
  }
  try {
    return texts.map((text) => scramUser(text, context.random))
  } catch (error) {
    throw error instanceof SaslError ? usageFailure(`--add-scram: ${error.message}`) : error
  }
}

/** Throws StartFailure for a formatted directory, unless `mayBeFormatted` is set. */
function isUnformatted(
  context: CommandContext,
  directory: string,
  mayBeFormatted: boolean,
): boolean {
  if (readFile(context.fs, join(directory, META_PROPERTIES)) === undefined) return true
  if (mayBeFormatted) return false
  throw new StartFailure(
    `Log directory ${directory} is already formatted. Use --ignore-formatted to ignore this ` +
      'directory and format the others. To start over, delete the directory with all its records. ' +
      "For the data directories that Kafka's tutorials expect, run 'samsa kafka-home DIR'.",
  )
}

/**
 * Returns the initial voters of a dynamic quorum. With --no-initial-controllers there are none, and
 * a controller follows the quorum in its bootstrap servers as an observer until it is added.
 */
function voterOf(
  config: BrokerConfig,
  options: Options,
): Pick<FormatOptions, 'standalone' | 'initialVoters' | 'directoryId' | 'isObserver'> {
  const named = options['initial-controllers']
  const choices = [named !== undefined, options.standalone, options['no-initial-controllers']]
  if (choices.filter(Boolean).length > 1) {
    throw usageFailure(
      'Use only one of --standalone, --no-initial-controllers and --initial-controllers.',
    )
  }
  const own = config.listeners.filter((listener) => listener.isController)
  if (named === undefined) {
    if (options['no-initial-controllers'] && own.length > 0) return { isObserver: true }
    if (!options.standalone || own.length === 0) return {}
    return { standalone: own.map((listener) => voterEndpoint(listener)) }
  }
  const name = own[0]?.name ?? 'CONTROLLER'
  const initialVoters = splitList(named).map((text) => initialVoter(text, name))
  const ids = new Set(initialVoters.map(({ voterId }) => voterId))
  const self = initialVoters.find(({ voterId }) => voterId === config.nodeId)
  if (self === undefined || ids.size < initialVoters.length) {
    throw usageFailure(
      `Invalid value '${named}' for --initial-controllers: it must list each controller ` +
        `once and include this node, ${config.nodeId}. To format a broker, use ` +
        '--no-initial-controllers.',
    )
  }
  return { initialVoters, directoryId: self.voterDirectoryId }
}

function initialVoter(text: string, listener: string) {
  const match = /^(\d+)@(.+):(\d{1,5}):([A-Za-z0-9_-]{22})$/.exec(text)
  if (match === null) {
    throw usageFailure(
      `Invalid entry '${text}' in --initial-controllers: expected ID@HOST:PORT:DIRECTORY-ID.`,
    )
  }
  const host = match[2]!.replace(/^\[(.*)\]$/, '$1')
  return {
    voterId: Number(match[1]),
    voterDirectoryId: match[4]!,
    endpoints: [{ name: listener, host, port: Number(match[3]) }],
  }
}

function voterEndpoint({ name, host, port, advertised }: Listener): VoterEndpoint {
  const { host: reached, port: at } = advertised ?? { host, port }
  return { name, host: reached === '' ? 'localhost' : reached, port: at }
}
