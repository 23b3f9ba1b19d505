// Passes a service's variables and mounted files through the code that reads them in the container.
import { createLogger } from '../../../base/logger.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { topicsInEnvironment } from '../../addons/seed/topic-option.ts'
import { controllersOf } from '../../broker/lifecycle/cluster.ts'
import { checkListeners } from '../../broker/listeners/listener-security.ts'
import { staticLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { rejectUnsupported } from '../../config/supported.ts'
import { proxySettings } from '../rest-proxy/settings.ts'
import { registrySettings } from '../schema-registry/settings.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { loadConfiguration } from '../shared/configuration.ts'
import type { CommandContext } from '../shared/context.ts'
import { listeningTls, loginCluster } from '../shared/servers/server-start.ts'
import { type Container, isLiteral, type Needs } from './command-needs.ts'
import { SERVER_PROPERTIES } from './image-paths.ts'
import type { Replacement } from './replacement.ts'

/**
 * Adds an error if the server would reject its settings, or a warning if a script or another
 * service could still correct them. Returns a node's configuration if it is valid.
 */
export async function checkSettings(
  context: CommandContext,
  node: Replacement,
  { files, variables }: Container,
  scripts: readonly Needs[],
): Promise<BrokerConfig | undefined> {
  const mounted = new Set<string>()
  const fs = files.reader((file) => {
    if (files.mountOf(file)) mounted.add(file)
  })
  const assigned = scripts.reduce((all, script) => ({ ...all, ...script.variables }), variables)
  const inContainer = { ...context, fs, environment: { SAMSA_CONTAINER: 'true', ...assigned } }
  try {
    if (!node.isNode) {
      await loadClient(inContainer, node)
      return undefined
    }
    const [own, ...options] = scripts.find((script) => script.startArguments)?.startArguments ?? []
    const file = (own ? [own] : SERVER_PROPERTIES).find((one) => files.text(one) !== undefined)
    const config = loadNode(inContainer, file, options)
    warnOfOtherUser(
      node,
      [...mounted].filter((one) => files.has(one)),
    )
    return config
  } catch (error) {
    if (!(error instanceof StartFailure) && codeOf(error) === '') throw error
    const reason = (error as Error).message.replaceAll('\n', ' ')
    // A job may create the file before the server starts.
    const isFileUnknown =
      node.service.volumes_from !== undefined || [...mounted].some((file) => !files.isFile(file))
    if (scripts.length > 0)
      node.warnings.push(`It will not start, unless its scripts correct this: ${reason}`)
    else if (isFileUnknown)
      node.warnings.push(`It may not start with the files as they are now: ${reason}`)
    else node.errors.push(reason)
    return undefined
  }
}

/** Takes the steps of `samsa start` that need neither a port nor the data directory. */
function loadNode(
  context: CommandContext,
  file: string | undefined,
  words: readonly string[],
): BrokerConfig {
  const override = words
    .flatMap((word, i) =>
      words[i - 1] === '--override' ? word : (/^--override=(.*)/s.exec(word)?.[1] ?? []),
    )
    .filter(isLiteral)
  const options = { port: undefined, 'data-dir': undefined, set: [], 'strict-config': false }
  const config = loadConfiguration(context, file, { ...options, override })
  rejectUnsupported(config)
  topicsInEnvironment(context.environment)
  checkListeners(context, staticLayers(config))
  controllersOf(config, config.nodeId, 'none')
  return config
}

/** Takes the steps of a registry or proxy that do not need the cluster. */
async function loadClient(context: CommandContext, { role }: Replacement): Promise<void> {
  const words = {
    file: undefined,
    servers: undefined,
    port: undefined,
    registry: undefined,
    set: [],
  }
  const isRegistry = role === 'schema-registry'
  const settings = isRegistry ? registrySettings(context, words) : proxySettings(context, words)
  const network = await withCommandConfig(context, undefined, settings.client).network()
  await loginCluster(
    context,
    { settings, file: undefined, network },
    isRegistry ? 'registry' : 'proxy',
  )
  if (settings.listeners.every(({ scheme }) => scheme === 'http')) return
  listeningTls(context, settings, createLogger({ clock: context.clock, write: () => undefined }))
}

function warnOfOtherUser(
  { family, service, warnings }: Replacement,
  files: readonly string[],
): void {
  const secrets = files.filter((file) => !file.endsWith('.properties'))
  if (family.userId === undefined || service.user || secrets.length === 0) return
  warnings.push(
    `Samsa runs as user 1000. If only the old image's user can read ${secrets.join(', ')}, set ` +
      `'user: "${family.userId}"'.`,
  )
}
