// The layout of a `samsa cluster` directory. cluster.json, the plan, lists the nodes. Each node has
// a data directory (node1/), a log (node1.log) and a properties file (node1.properties), which is
// rewritten whenever the cluster starts. A node can also be started manually with `samsa start
// node1.properties`. A node that was handed over to Apache Kafka additionally has
// node1.apache.properties and node1.apache.sh, which a start never rewrites.
import path from 'node:path'
import { isError } from '../../../base/built-in-types.ts'
import type { Random } from '../../../base/random.ts'
import { randomUuid } from '../../../base/uuid.ts'
import { CLUSTER_FILE } from '../../../storage/directory/background-files.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import { createDataDirectory } from '../../config/data-directory.ts'
import { directoryEntry } from '../../config/directory-list.ts'
import { isWildcard } from '../../config/listeners.ts'
import { effectiveValue, staticLayers } from '../../config/layers.ts'
import { type BrokerConfig, loadConfig } from '../../config/load.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { propertyValue } from '../../../base/properties.ts'
import { rejectUnsupported } from '../../config/supported.ts'
import type { Address } from '../../net/network.ts'
import { bracketIpv6, shellWord } from '../shared/hints.ts'
import { isDataAtUnescapedPath } from './unescaped-paths.ts'
import { shortcutValues } from '../../config/shortcuts.ts'

export const DEFAULT_DIRECTORY = './samsa-cluster'

/** Returns the --data-dir option that selects `directory`, or '' for the default directory. */
export function dataDirOption(directory: string): string {
  return directory === DEFAULT_DIRECTORY ? '' : ` --data-dir ${shellWord(directory)}`
}

/**
 * Adds --data-dir to every `samsa cluster` command in a message, unless `directory` is the default.
 */
export function withDataDirOption(text: string, directory: string): string {
  return text.replace(CLUSTER_COMMAND_PATTERN, (command) => command + dataDirOption(directory))
}

const CLUSTER_COMMAND_PATTERN =
  /\bsamsa cluster (?:start|status|kill|pause|resume|restart|add|stop|hand-over)\b(?: \d+)?/g

/** A node's controller port is its client port plus this offset. */
export const CONTROLLER_PORTS = 100
export const SECURE_LISTENER = 'SECURE'
/** The SECURE listener of every node but the first is this far above its client port. */
const SECURE_PORT_OFFSET = 200
export const MAX_NODES = 50
export const MAX_VOTERS = 9

export interface ClusterPlan {
  readonly clusterId: string
  /** The ID of the first node. The other nodes have consecutive IDs. */
  readonly first: number
  /**
   * The client port of the first node. The other nodes use the following ports, skipping the first
   * node's SECURE port.
   */
  readonly port: number
  /**
   * The number of initial voters. This many nodes, starting with the first, are also controllers.
   */
  readonly voters: number
  /** The total number of nodes, including those added later. */
  readonly nodes: number
  /** The IDs of the nodes that were added with --voter. */
  readonly joined?: readonly number[]
  /** The key=value settings from --set, which override the cluster defaults on every node. */
  readonly set: readonly string[]
  /**
   * The phase of converting a single broker into a cluster. In 'files', its files are moved into
   * the node's directory. In 'topics', its topics get more replicas.
   */
  readonly growing?: 'files' | 'topics'
  /** Name or address on which the nodes listen; localhost by default. */
  readonly host?: string
  /**
   * Overrides of `host`, by node ID. Nodes move to a new host one at a time, so this is set until
   * all nodes have the same host again.
   */
  readonly hosts?: Readonly<Record<number, string>>
  /** The nodes that Apache Kafka runs, by node ID. Samsa runs the others. */
  readonly apache?: Readonly<Record<number, ApacheKafka>>
  /**
   * The listener that `samsa start --secure` added to the former single broker. The first node
   * keeps listening on `port`. The key=value settings in `set` apply to every node, and those from
   * --set override them.
   */
  readonly secure?: { readonly port: number; readonly set: readonly string[] }
  /** log.dirs is written unescaped, as by earlier releases: see unescaped-paths.ts. */
  readonly hasUnescapedPaths?: true
}

/** An Apache Kafka installation. */
export interface ApacheKafka {
  /** The absolute path of the installation directory. */
  readonly folder: string
  /** The version, such as 4.4.0. */
  readonly release: string
}

export const SAMSA = 'Samsa'
export const APACHE_KAFKA = 'Apache Kafka'

/** Returns the display name: `Samsa`, or a name such as `Apache Kafka 4.4.0`. */
export function programName(apache: ApacheKafka | undefined): string {
  return apache === undefined ? SAMSA : `${APACHE_KAFKA} ${apache.release}`
}

/** Whether Apache Kafka runs every node, in which case no launcher is needed. */
export function isHandedOver(plan: ClusterPlan): boolean {
  return nodeIds(plan).every((id) => plan.apache?.[id] !== undefined)
}

/** Returns a plan in which `apache` runs the node, or Samsa if `apache` is undefined. */
export function withProgram(
  { apache: before, ...plan }: ClusterPlan,
  id: number,
  apache: ApacheKafka | undefined,
): ClusterPlan {
  const { [id]: _former, ...others } = before ?? {}
  const all = apache === undefined ? others : { ...others, [id]: apache }
  return Object.keys(all).length === 0 ? plan : { ...plan, apache: all }
}

export function withHost(before: ClusterPlan, id: number, host: string): ClusterPlan {
  const { hosts: _former, ...plan } = before
  const hosts = { ...before.hosts, [id]: host }
  const isOfAll = nodeIds(plan).every((each) => (hosts[each] ?? hostOf(plan, each)) === host)
  return isOfAll ? { ...plan, host } : { ...plan, hosts }
}

/**
 * Reads cluster.json. Returns undefined if it does not exist, and throws StartFailure if it is
 * corrupt.
 */
export function readPlan(fs: FileSystem, directory: string): ClusterPlan | undefined {
  const plan = readClusterFile(fs, directory)
  if (plan === undefined || plan.hasUnescapedPaths === true) return plan
  // Check for unescaped paths on every read, because writing the plan back without
  // hasUnescapedPaths would change the nodes' log.dirs.
  const hasUnescapedPaths = isDataAtUnescapedPath(fs, {
    clusterId: plan.clusterId,
    voters: plan.voters,
    dataDirectory: path.resolve(dataDirectory(directory, plan.first)),
    settingsFile: settingsFile(directory, plan.first),
  })
  return hasUnescapedPaths ? { ...plan, hasUnescapedPaths } : plan
}

function readClusterFile(fs: FileSystem, directory: string): ClusterPlan | undefined {
  const bytes = readFile(fs, join(directory, CLUSTER_FILE))
  if (bytes === undefined) return undefined
  try {
    const plan = JSON.parse(bytes.toString()) as Partial<ClusterPlan>
    const { clusterId, first, port, voters, nodes, set } = plan
    const numbers = [first, port, voters, nodes].every((value) => Number.isSafeInteger(value))
    if (numbers && typeof clusterId === 'string' && Array.isArray(set)) return plan as ClusterPlan
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
  }
  throw new StartFailure(
    `${join(directory, CLUSTER_FILE)} is corrupt, so the cluster's nodes are unknown. ` +
      'Restore the file, or choose another directory with --data-dir.',
  )
}

/**
 * Returns the plan fields for converting the single broker in `directory`, or undefined if its
 * meta.properties is missing or invalid.
 */
export function planOfNode(
  fs: FileSystem,
  directory: string,
): Pick<ClusterPlan, 'clusterId' | 'first' | 'growing'> | undefined {
  const found = readMetaProperties(fs, directory)
  if (found === undefined || found === 'garbled') return undefined
  return { clusterId: found.clusterId, first: found.nodeId, growing: 'files' }
}

export interface PlanOptions {
  /** The number of voters. Defaults to the previous value, or 3. */
  readonly voters: number | undefined
  /** The first node's port. Defaults to the previous value, or 9092. */
  readonly port: number | undefined
  /** The key=value settings from --set and --like. Each replaces the remembered one of its key. */
  readonly set: readonly string[]
  /** The keys of the remembered settings to remove. */
  readonly unset?: readonly string[]
  /** The host to listen on. Defaults to the previous value, or localhost. */
  readonly host?: string | undefined
}

/**
 * Returns the plan for the next start. Throws StartFailure if the options conflict with the
 * existing cluster.
 */
export function planFor(
  before: ClusterPlan | undefined,
  requested: PlanOptions,
  random: Random,
): ClusterPlan {
  const { voters = before?.voters ?? 3, port = before?.port ?? 9092 } = requested
  if (before !== undefined && voters !== before.voters) {
    throw usageFailure(
      `This cluster was created with --nodes ${before.voters} and cannot be started with ` +
        "another value. Start it without --nodes, then use 'samsa cluster add' to add nodes.",
    )
  }
  if (before !== undefined) rejectAddressChange(before, port, requested.host)
  const nodes = before?.nodes ?? voters
  if (port < 1 || port + CONTROLLER_PORTS + MAX_NODES > 65_536) {
    throw usageFailure(
      `Invalid value '${port}' for --port: expected a number from 1 to ` +
        `${65_536 - CONTROLLER_PORTS - MAX_NODES}, because the other nodes and the ` +
        'controllers use higher ports.',
    )
  }
  return {
    ...before,
    clusterId: before?.clusterId ?? randomUuid(random),
    first: before?.first ?? 1,
    port,
    voters,
    nodes,
    set: settingsFor(before, requested),
    ...(before === undefined && requested.host !== undefined && { host: requested.host }),
  }
}

const LIKE_SETTING = /^\s*samsa\.like\s*=/

/** Returns the value of samsa.like in the remembered settings, or null if it is not set. */
export function likeOf({ set }: ClusterPlan): string | null {
  const setting = set.findLast((each) => LIKE_SETTING.test(each))
  return setting?.replace(LIKE_SETTING, '').trim() ?? null
}

/** Returns the remembered settings with the requested changes. */
export function settingsFor(
  before: ClusterPlan | undefined,
  requested: Pick<PlanOptions, 'set' | 'unset'>,
): readonly string[] {
  const changed = changedKeys(requested)
  const kept = (before?.set ?? []).filter((setting) => !changed.has(keyOf(setting)))
  return [...kept, ...requested.set]
}

export function changedKeys({ set, unset = [] }: Pick<PlanOptions, 'set' | 'unset'>): Set<string> {
  return new Set([...set.map(keyOf), ...unset])
}

export function keyOf(setting: string): string {
  return setting.split('=', 1)[0]!.trim()
}

/**
 * Rejects a change of host, because a dynamic quorum stores the old one in the metadata log. Also
 * rejects a change of port while Apache Kafka runs a node, because its properties file has the old
 * ports.
 */
function rejectAddressChange(before: ClusterPlan, port: number, host: string | undefined): void {
  if (host !== undefined && nodeIds(before).some((id) => hostOf(before, id) !== host)) {
    throw usageFailure(
      'Cannot use --host to change the host of an existing cluster (currently ' +
        `${hostOf(before, before.first)}). Start the cluster without --host, then move its ` +
        `nodes to the new host with 'samsa cluster hand-over --host ${host}'.`,
    )
  }
  if (port !== before.port && before.apache !== undefined) {
    throw usageFailure(
      'Cannot change the port, because some nodes of this cluster run on Apache Kafka and ' +
        `are configured for the ports starting at ${before.port}. Start the cluster without ` +
        '--port.',
    )
  }
}

/**
 * Validates the nodes' settings and returns warnings. Throws StartFailure if no node could start
 * with them. Call it before writing the plan, because later starts reuse a written plan.
 */
export function checkPlan(plan: ClusterPlan, directory: string): readonly string[] {
  if (plan.nodes > 1 && plan.set.some((setting) => /^\s*log\.dirs\s*=/.test(setting)))
    throw usageFailure('Cannot use --set log.dirs, because all nodes would share the directories.')
  const name = settingsFile(directory, plan.first)
  const withFile = (text: string, set: readonly string[]): readonly string[] => {
    const config = loadConfig({ file: { name, text }, set })
    rejectUnsupported(config)
    return config.warnings
  }
  try {
    return withFile(settingsOf({ ...plan, set: [] }, directory, plan.first), plan.set)
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    // The nodes read these settings from a file, where an unknown key is only a warning.
    try {
      withFile(settingsOf(plan, directory, plan.first), [])
    } catch {
      throw error
    }
    return [error.message]
  }
}

/** The configuration that node `id` would start with. Throws StartFailure. */
export function configOf(plan: ClusterPlan, directory: string, id: number): BrokerConfig {
  const text = settingsOf(plan, directory, id)
  return loadConfig({ file: { name: settingsFile(directory, id), text } })
}

/** Returns min.insync.replicas from the nodes' settings. */
export function minIsrOf(plan: ClusterPlan, directory: string): string {
  return configOf(plan, directory, plan.first).text('min.insync.replicas') ?? '1'
}

/**
 * Writes cluster.json and the changed properties files of the nodes `ids`. With `rewritesAll`,
 * unchanged files are replaced too, because earlier releases left them readable by everyone.
 */
export function writePlan(
  fs: FileSystem,
  directory: string,
  plan: ClusterPlan,
  { rewritesAll = false, ids = nodeIds(plan) } = {},
): void {
  createDataDirectory(fs, directory)
  replaceFile(fs, join(directory, CLUSTER_FILE), `${JSON.stringify(plan, null, 2)}\n`)
  for (const id of ids) {
    if (rewritesAll || hasOtherSettings(fs, directory, plan, id)) {
      replaceFile(fs, settingsFile(directory, id), settingsOf(plan, directory, id))
    }
  }
}

/** Whether the node's properties file differs from what the plan would write. */
export function hasOtherSettings(
  fs: FileSystem,
  directory: string,
  plan: ClusterPlan,
  id: number,
): boolean {
  return readFile(fs, settingsFile(directory, id))?.toString() !== settingsOf(plan, directory, id)
}

export function nodeIds({ first, nodes }: ClusterPlan): number[] {
  return Array.from({ length: nodes }, (_, i) => first + i)
}

/** Nodes have consecutive ports, except that they skip the first node's SECURE port. */
function clientPort({ first, port, secure }: ClusterPlan, id: number): number {
  const next = port + id - first
  return secure !== undefined && port < secure.port && secure.port <= next ? next + 1 : next
}

/**
 * Parses a host name or address. `option` is the option's name for the error message. Throws
 * StartFailure.
 */
export function hostIn(option: string, text: string): string {
  const host = text.replace(/^\[(.*)\]$/, '$1')
  const isName = /^\w[\w.-]*$/.test(host) || /^[\da-f]*(:[\da-f.]*){2,}$/i.test(host)
  if (isName && !isWildcard(host)) return host
  throw usageFailure(
    `Invalid value '${text}' for ${option}: expected a single host name or IP address that ` +
      'clients can connect to.',
  )
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.\d+){3}$/.test(host)
}

/** Returns a warning if other machines could connect to nodes on `host` without authentication. */
export function exposureWarning(
  plan: ClusterPlan,
  directory: string,
  host: string,
): string | undefined {
  if (isLoopback(host)) return undefined
  const config = configOf(plan, directory, plan.first)
  const authenticatesAll = config.listeners.every(({ protocol }) => {
    if (protocol === 'SSL')
      return effectiveValue(staticLayers(config), 'ssl.client.auth') === 'required'
    return protocol !== 'PLAINTEXT'
  })
  if (authenticatesAll) return undefined
  return (
    `The nodes do not require authentication. Anyone who can reach ${host} can read, write ` +
    'and delete all topics.'
  )
}

export function hostOf({ host = 'localhost', hosts }: ClusterPlan, id: number): string {
  return hosts?.[id] ?? host
}

export function clientAddress(plan: ClusterPlan, id: number): Address {
  return { host: hostOf(plan, id), port: clientPort(plan, id) }
}

export function controllerAddress(plan: ClusterPlan, id: number): Address {
  return { host: hostOf(plan, id), port: clientPort(plan, id) + CONTROLLER_PORTS }
}

export function addressText({ host, port }: Address): string {
  return `${bracketIpv6(host)}:${port}`
}

export function dataDirectory(directory: string, id: number): string {
  return join(directory, `node${id}`)
}

export function settingsFile(directory: string, id: number): string {
  return `${dataDirectory(directory, id)}.properties`
}

export function apacheSettingsFile(directory: string, id: number): string {
  return `${dataDirectory(directory, id)}.apache.properties`
}

/**
 * Returns the path of the script that starts Apache Kafka for the node. Both the launcher and the
 * user can run it.
 */
export function apacheScript(directory: string, id: number): string {
  return `${dataDirectory(directory, id)}.apache.sh`
}

export function logFile(directory: string, id: number): string {
  return `${dataDirectory(directory, id)}.log`
}

/**
 * Returns the path of a node's pid file. The file holds the node's process ID and the path of the
 * properties file that the node was started with.
 */
export function pidFile(directory: string, id: number): string {
  return `${dataDirectory(directory, id)}.pid`
}

export function isVotingNode({ first, voters, joined = [] }: ClusterPlan, id: number): boolean {
  return id < first + voters || joined.includes(id)
}

/** The start of a properties file that `settingsOf` of any release has generated. */
export const GENERATED_SETTINGS = /^# Written by samsa cluster start/m

export function settingsOf(plan: ClusterPlan, directory: string, id: number): string {
  const isVoter = isVotingNode(plan, id)
  const controller = (of: number): string => addressText(controllerAddress(plan, of))
  const first = nodeIds(plan).slice(0, plan.voters)
  const voters = first.map((voter) => `${voter}@${controller(voter)}`)
  const servers = first.map(controller)
  // The initial voters are listed in the settings. Voters that were added later are recorded only
  // in the metadata log.
  const quorum =
    plan.joined?.includes(id) === true
      ? `controller.quorum.bootstrap.servers=${servers.join(',')}`
      : `controller.quorum.voters=${voters.join(',')}`
  const listeners = [`PLAINTEXT://${addressText(clientAddress(plan, id))}`]
  if (isVoter) listeners.push(`CONTROLLER://${controller(id)}`)
  if (plan.secure !== undefined) {
    const port = id === plan.first ? plan.secure.port : clientPort(plan, id) + SECURE_PORT_OFFSET
    listeners.push(`${SECURE_LISTENER}://:${port}`)
  }
  const data = path.resolve(dataDirectory(directory, id))
  const copies = Math.min(3, plan.voters)
  const inSync = Math.max(1, copies - 1)
  const hasShortcuts = !/false/i.test(
    plan.set.findLast((one) => one.startsWith('samsa.shortcuts')) ?? '',
  )
  const settings = [
    `process.roles=${isVoter ? 'broker,controller' : 'broker'}`,
    `node.id=${id}`,
    `listeners=${listeners.join(',')}`,
    'controller.listener.names=CONTROLLER',
    quorum,
    `samsa.cluster.id=${plan.clusterId}`,
    // The path is absolute, because a node may be started manually from any directory.
    `log.dirs=${plan.hasUnescapedPaths === true ? data : propertyValue(directoryEntry(data))}`,
    'samsa.profile=development',
    ...Object.entries(shortcutValues(['cluster'], hasShortcuts)).map((entry) => entry.join('=')),
    `default.replication.factor=${copies}`,
    `min.insync.replicas=${inSync}`,
    `offsets.topic.replication.factor=${copies}`,
    `transaction.state.log.replication.factor=${copies}`,
    `transaction.state.log.min.isr=${inSync}`,
    `share.coordinator.state.topic.replication.factor=${copies}`,
    `share.coordinator.state.topic.min.isr=${inSync}`,
    ...[...(plan.secure?.set ?? []), ...plan.set].map((one) => propertyValue(one.trimStart())),
  ]
  return `# Written by samsa cluster start: change it with --set there.\n${settings.join('\n')}\n`
}
