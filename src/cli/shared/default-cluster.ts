// Chooses the cluster for a command without --bootstrap-server: the broker of the `samsa run` that
// started the command, or else the project's broker, or else, without samsa.yaml, localhost:9092.
// Only `samsa run` sets the SAMSA_RUN_* variables. KAFKA_BOOTSTRAP_SERVERS and SCHEMA_REGISTRY_URL
// are not used, because they may name production servers.
import { kindOf, withKind } from '../../../base/failure-kind.ts'
import { retry } from '../../../base/retry.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { DEFAULT_ADDRESS } from '../../client/printed-command.ts'
import type { Environment } from '../../config/environment.ts'
import { type CommandDeclaration, parseArguments, splitList } from './arguments.ts'
import { withCommandConfig } from './command-config.ts'
import type { CommandContext } from './context.ts'
import { notice } from './notice.ts'
import { lastAddresses, type ProjectBroker, projectBroker } from './project-broker.ts'
import { projectDirectory } from './project-folder.ts'
import { declaredFolder } from '../../project/folder.ts'

export const RUN_SERVERS = 'SAMSA_RUN_BOOTSTRAP_SERVERS'
export const RUN_COMMAND_CONFIG = 'SAMSA_RUN_COMMAND_CONFIG'
export const RUN_REGISTRY = 'SAMSA_RUN_SCHEMA_REGISTRY_URL'

const LOCAL_HOSTS = ['', 'localhost', '127.0.0.1', '0.0.0.0', '::1', '0:0:0:0:0:0:0:1']

export interface ConnectionOptions {
  readonly 'bootstrap-server'?: string | undefined
  readonly 'command-config'?: string | undefined
}

interface Invocation {
  readonly options: Readonly<Record<string, unknown>>
  readonly operands: readonly string[]
  readonly environment: Environment
}

/**
 * Some commands can select a cluster without --bootstrap-server, for example through a properties
 * file that is passed as an operand. Each function returns whether the invocation does so.
 */
const SELECTS_CLUSTER: Readonly<Record<string, (invocation: Invocation) => boolean>> = {
  console: ({ options }) => valuesOf(options['cluster']).length > 0,
  // Outside `samsa run`, `ready` looks for the project's broker itself, again with each attempt.
  ready: ({ options, operands, environment }) =>
    !environment[RUN_SERVERS] ||
    operands.length > 0 ||
    ['port', 'set', 'override'].some((it) => valuesOf(options[it]).length > 0),
  'rest-proxy': (invocation) => hasServerSetting(invocation, 'KAFKA_REST_'),
  'schema-registry': (invocation) => hasServerSetting(invocation, 'SCHEMA_REGISTRY_KAFKASTORE_'),
}

/** Returns the context and arguments that select the default cluster. Rejects with StartFailure. */
export async function withDefaultCluster(
  context: CommandContext,
  declaration: CommandDeclaration,
  words: readonly string[],
): Promise<[CommandContext, readonly string[]]> {
  // The command has better messages for wrong operands.
  const { options, operands } = parseArguments({ ...declaration, operands: ['[ANY...]'] }, words)
  const { environment } = context
  if (SELECTS_CLUSTER[declaration.name]?.({ options, operands, environment }))
    return [context, words]
  const chosen = await onceStarted(context, () => defaultCluster(context, options))
  if (declaration.deletes?.includes(operands[0]!)) nameGuessedBroker(context, chosen)
  const added = Object.entries(chosen.options).flatMap(([name, value]) =>
    value === undefined || options[name] !== undefined ? [] : `--${name}=${value}`,
  )
  return [chosen.context, [...added, ...words]]
}

export interface ChosenCluster {
  readonly context: CommandContext
  readonly options: ConnectionOptions
  /** Whether neither the command line, nor `samsa run`, nor samsa.yaml has chosen it. */
  readonly isGuess: boolean
}

/** For a command that deletes, since the user may have another broker in mind. */
export function nameGuessedBroker({ error }: CommandContext, { options, isGuess }: ChosenCluster) {
  const address = options['bootstrap-server'] ?? `the default address, ${DEFAULT_ADDRESS}`
  if (isGuess) error(`Using the broker at ${address}.\n`)
}

/**
 * Completes the connection options. The credentials of `samsa run` are never sent to another
 * cluster. Rejects with StartFailure.
 */
export async function defaultCluster(
  context: CommandContext,
  given: ConnectionOptions,
): Promise<ChosenCluster> {
  const { 'bootstrap-server': servers, 'command-config': file } = given
  const { [RUN_SERVERS]: ofRun, [RUN_COMMAND_CONFIG]: fileOfRun } = context.environment
  const using = (chosen: string | undefined, chosenFile = file) => ({
    context,
    options: { 'bootstrap-server': chosen, 'command-config': chosenFile },
    isGuess: chosen === undefined,
  })
  if (ofRun && servers === ofRun) return using(ofRun, file ?? (fileOfRun || undefined))
  if (servers !== undefined) return using(servers)
  const ofFile = withCommandConfig(context, file).clientProperties?.get('bootstrap.servers')
  const isInFile = (addresses: string): boolean => overlaps(context, ofFile ?? '', addresses)
  const checkFile = (used: string): void => {
    if (!ofFile || isInFile(used) || isInFile(DEFAULT_ADDRESS)) return
    throw usageFailure(
      `${file} names other servers than ${used}, which this command would use. To use the ` +
        `servers of the file, pass -b ${splitList(ofFile).join(',')}.`,
    )
  }
  if (ofRun) {
    checkFile(ofRun)
    return using(ofRun, file ?? (fileOfRun || undefined))
  }
  if (isInFile(DEFAULT_ADDRESS)) return using(undefined)
  const broker = await readyProjectBroker(context)
  if (broker === undefined) await rejectStoppedBroker(context)
  const address = broker?.state === 'running' ? broker.servers : undefined
  checkFile(address ?? DEFAULT_ADDRESS)
  const isDeclared =
    declaredFolder(context) !== undefined && broker?.directory === projectDirectory(context)
  return { ...using(address), context: expecting(context, broker), isGuess: !isDeclared }
}

/**
 * Returns the project's broker. Rejects with StartFailure if it is starting, or if the project has
 * samsa.yaml and no broker is running.
 */
export async function readyProjectBroker(context: CommandContext) {
  const broker = await projectBroker(context)
  if (broker?.state === 'starting') {
    const failure = new StartFailure(`The broker in ${broker.directory} is still starting.`)
    throw withKind({ name: 'broker-starting' }, failure)
  }
  if (broker !== undefined || declaredFolder(context) === undefined) return broker
  throw new StartFailure("This project's broker is not running. Run 'samsa start --detach' first.")
}

/**
 * Repeats `find` while the project's broker is starting, which takes as long as its data requires.
 */
export function onceStarted<Found>(
  context: CommandContext,
  find: () => Promise<Found>,
): Promise<Found> {
  return retry(context.clock, find, {
    isRetriable: (error): error is Error => kindOf(error)?.name === 'broker-starting',
    maxMs: 100,
    onOutage: ({ message }) =>
      context.error(`${message} Waiting for it; press Ctrl-C to cancel.\n`),
  })
}

/** Makes a client check that it has reached this broker, if the broker has not said so itself. */
export function expecting(
  context: CommandContext,
  broker: ProjectBroker | undefined,
): CommandContext {
  if (broker === undefined || !('clusterId' in broker) || broker.clusterId === undefined)
    return context
  return {
    ...context,
    expectedCluster: { clusterId: broker.clusterId, directory: broker.directory },
  }
}

/** If the project's broker had another address, the default one may lead to another project. */
async function rejectStoppedBroker(context: CommandContext): Promise<void> {
  const stopped = await lastAddresses(context)
  const [first] = stopped
  if (
    first === undefined ||
    stopped.some(({ servers }) => overlaps(context, servers, DEFAULT_ADDRESS))
  )
    return
  throw new StartFailure(
    `This project's broker in ${first.directory} is stopped. It listened at ${first.servers}. ` +
      `Start it again, or pass -b ${DEFAULT_ADDRESS} to use the broker at that address.`,
  )
}

/**
 * Returns the URL of the schema registry that the chosen broker serves itself. It is known for the
 * broker of `samsa run`, and for the project's broker or cluster unless the connection uses
 * TLS or SASL. Pass the options that the command has parsed.
 */
export async function ownRegistryUrl(
  context: CommandContext,
  options: ConnectionOptions,
): Promise<string | undefined> {
  const { 'bootstrap-server': servers = DEFAULT_ADDRESS, 'command-config': file } = options
  const { [RUN_SERVERS]: ofRun, [RUN_REGISTRY]: registryOfRun } = context.environment
  if (servers === ofRun) return registryOfRun || undefined
  const protocol = withCommandConfig(context, file).clientProperties?.get('security.protocol')
  // The registry then has the same protection, for which the file has no settings.
  if ((protocol?.toUpperCase() ?? 'PLAINTEXT') !== 'PLAINTEXT') return undefined
  const broker = await projectBroker(context).catch((error: unknown) => {
    // The user has named a broker, because otherwise the command would have failed already.
    if (error instanceof StartFailure) return undefined
    throw error
  })
  const isChosen = broker?.state === 'running' && overlaps(context, servers, broker.servers)
  if (!isChosen) return undefined
  explainRegistryLogin(context, broker, (url) => `pass --schema-registry ${url}`)
  return broker.registryUrl
}

/** A registry is as protected as the broker's SASL listener, even if clients use another one. */
export function explainRegistryLogin(
  { error }: CommandContext,
  { registryUrl, registryNeedsLogin }: ProjectBroker & { readonly state: 'running' },
  remedy: (url: string) => string,
): void {
  if (registryUrl === undefined || !registryNeedsLogin) return
  const url = registryUrl.replace('://', '://USER:PASSWORD@')
  const reason = 'The schema registry needs a Kafka user, because the broker has a SASL listener.'
  error(notice(`${reason} To log in, ${remedy(url)}`))
}

/** Whether two lists of servers share an address. All names of this machine count as one. */
function overlaps(context: CommandContext, one: string, other: string): boolean {
  if (one === '') return false
  const ownNames = [...LOCAL_HOSTS, ...context.machine.names()].map((name) => name.toLowerCase())
  const normalized = (address: string): string => {
    const [, host = '', port = '9092'] =
      /^(?:\w+:\/\/)?\[?(.*?)\]?(?::(\d+))?$/.exec(address.toLowerCase()) ?? []
    return `${ownNames.includes(host) ? 'localhost' : host}:${Number(port)}`
  }
  const addressesIn = (list: string) => splitList(list).filter(Boolean).map(normalized)
  return addressesIn(one).some((address) => addressesIn(other).includes(address))
}

function hasServerSetting({ options, operands, environment }: Invocation, prefix: string): boolean {
  return (
    operands.length > 0 ||
    environment[`${prefix}BOOTSTRAP_SERVERS`] !== undefined ||
    valuesOf(options['set']).some((text) => /^(kafkastore\.)?bootstrap\.servers=/.test(text))
  )
}

function valuesOf(option: unknown): string[] {
  return [option].flat().filter((value) => typeof value === 'string')
}
