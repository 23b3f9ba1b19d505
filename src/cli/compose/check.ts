// Checks that the replaced services can start, before Compose removes their old containers.
//
// Problems that a script could still correct, and programs that the image lacks, cause warnings. A
// health check that needs such a program or ZooKeeper, or calls curl on a broker, is replaced by
// the image's own.
import { wrapText } from '../../../base/wrap.ts'
import { configuredVoters } from '../../broker/lifecycle/cluster.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { zooKeeperNotice } from '../../config/zookeeper.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { checkCommands } from './check-commands.ts'
import { checkSettings } from './check-settings.ts'
import { hostOf, votersOf } from './cluster-members.ts'
import { ContainerFiles, type Host } from './container-files.ts'
import { isEnabled, mountOf, type Project, serviceNameOf } from './project.ts'
import type { Replacement } from './replacement.ts'

/** Adds errors and warnings to the replacements, and replaces health checks that cannot work. */
export async function checkReplacements(
  context: CommandContext,
  host: Host,
  project: Project,
  replacements: readonly Replacement[],
): Promise<void> {
  const configs = new Map<Replacement, BrokerConfig>()
  for (const node of replacements) {
    // A new volume has the image's files.
    const added = node.mounts.filter(({ type }) => type === 'bind')
    const files = new ContainerFiles(host, [
      ...node.keptMounts,
      ...added,
      ...(node.service.files ?? []),
    ])
    const container = { files, variables: node.variables, workingDirectory: node.workingDirectory }
    const scripts = checkCommands(node, container)
    const config =
      node.errors.length > 0 ? undefined : await checkSettings(context, node, container, scripts)
    if (config !== undefined) configs.set(node, config)
  }
  for (const [node, config] of configs) {
    checkDirectories(node, config)
    if (zooKeeperNotice(config)?.needsOthers === true) {
      node.errors.push(
        'Its replication factor is above 1, but no other broker service shares its ZooKeeper. Set ' +
          'the factor to 1, or declare a service for each broker.',
      )
    }
    if (configs.size === replacements.filter(({ isNode }) => isNode).length)
      checkVoters(project, node, configs)
  }
}

/** Throws StartFailure. The errors of a service in a disabled profile become warnings. */
export function rejectErrors(
  replacements: readonly Replacement[],
  profiles: readonly string[],
): void {
  const paragraphs: string[] = []
  for (const { name, service, errors, exposures, warnings } of replacements) {
    for (const reason of exposures) paragraphs.push(`${name} would lose its protection. ${reason}`)
    for (const error of errors) {
      if (isEnabled(service, profiles)) paragraphs.push(`${name} cannot start on Samsa. ${error}`)
      else warnings.push(`It cannot start on Samsa. ${error}`)
    }
  }
  if (paragraphs.length === 0) return
  const advice =
    'Nothing was written. Correct the service, or leave it unchanged with --keep SERVICE.'
  const texts = [...paragraphs, advice].map((text) => wrapText(text).join('\n'))
  throw new StartFailure(texts.join('\n\n'), EXIT_FAILURE)
}

/** A mounted script can take precedence over the override's variables. */
function checkDirectories(node: Replacement, config: BrokerConfig): void {
  for (const directory of new Set([...config.logDirectories, config.metadataDirectory])) {
    const mount = mountOf([...node.mounts, ...node.keptMounts], directory)
    if (!mount?.source || !node.keptMounts.includes(mount)) continue
    node.errors.push(
      `Its script sets the directory ${directory}, so Samsa would write to the old broker's ` +
        "data. Set it with KAFKA_LOG_DIRS in the service's environment instead.",
    )
  }
}

/** Apache Kafka starts with a majority of the voters, so a wrong entry may have gone unnoticed. */
function checkVoters(
  project: Project,
  node: Replacement,
  configs: ReadonlyMap<Replacement, BrokerConfig>,
): void {
  const voters = configuredVoters(configs.get(node)!)
  if (voters === undefined || voters.size < 2) return
  const found = [...voters].map(([id, { host, port }]) => {
    const name = /^(localhost|127\..*)$/.test(host)
      ? hostOf(node.service)
      : serviceNameOf(project, host)
    const isKnown = name === 'localhost' || project.services.some((one) => one.name === name)
    const [voter] =
      [...configs].find(
        ([{ service }, { nodeId, listeners }]) =>
          nodeId === id &&
          // An IP address or a full domain name may lead to any service, through any port.
          (isKnown || !host.includes('.')
            ? hostOf(service) === name &&
              listeners.some((one) => one.isController && one.port === port)
            : true),
      ) ?? []
    return { entry: `${id}@${host}:${port}`, voter }
  })
  const starting = votersOf(
    project,
    found.flatMap(({ voter }) => voter ?? []),
  )
  for (const { entry, voter } of found) {
    if (voter !== undefined && starting.includes(voter)) continue
    const problem = voter
      ? `${voter.name} starts later or is in an optional profile. Start it with the others.`
      : `no replaced controller matches ${entry}. Correct controller.quorum.voters.`
    node.warnings.push(`A new Samsa cluster needs all of its voters, but ${problem}`)
  }
}
