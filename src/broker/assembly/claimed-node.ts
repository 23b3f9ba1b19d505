// Acquires the resources that a node needs before its components are created: its directories, its
// ports and its identity. A new node may have to ask other nodes for the cluster ID.
import { inspectDirectory, type Inspection } from '../lifecycle/inspect-directory.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { claimDataDirectory } from '../../config/data-directory.ts'
import { type ConfigLayers, staticLayers } from '../../config/layers.ts'
import { needsSecurity } from '../../config/inter-broker.ts'
import { usesStandIn } from '../../config/kafka-layout.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { connectionLimits } from '../../config/connections.ts'
import { openIdentity, type OpenedIdentity } from '../controller/format.ts'
import type { MetadataImage } from '../controller/image.ts'
import { type ExpectedQuorum, loadDirectory, type LoadedDirectory } from '../controller/load.ts'
import type { ConfiguredDirectory } from '../partition/log-directories.ts'
import type { Connection, OnRequest } from '../../net/connection.ts'
import type { Network } from '../../net/network.ts'
import { ConnectionLimiter } from '../../net/connection-limiter.ts'
import { HostNames } from '../../net/host-names.ts'
import type { ScramUser } from '../../security/scram-user.ts'
import { BoundListeners } from '../listeners/bound-listeners.ts'
import {
  configuredVoters,
  type Controllers,
  controllersOf,
  isController,
  separateClusterWarning,
  startedAsSoleVoter,
} from '../lifecycle/cluster.ts'
import { discoverClusterId } from '../lifecycle/cluster-id.ts'
import { connectionContext } from './connection-context.ts'
import { OtherDirectories } from '../lifecycle/other-directories.ts'
import type { Components } from '../lifecycle/components.ts'
import { connectionRates } from './quotas.ts'
import type { ListenerSecurity, NodeCertificates } from '../listeners/listener-security.ts'
import { configuredFeatures } from '../lifecycle/initial-features.ts'
import { storedLayers } from '../lifecycle/stored-layers.ts'
import type { BrokerEnvironment } from '../lifecycle/environment.ts'

/**
 * Handles the requests that the listeners receive. It is set before the first listener is opened.
 */
export interface RequestServer {
  readonly onRequest: OnRequest
  readonly closed: (connection: Connection) => void
  readonly image: () => MetadataImage
  /** Returns the broker's current configuration, including dynamic changes. */
  readonly layers: () => ConfigLayers
}

export interface ClaimedNode {
  readonly identity: OpenedIdentity
  readonly logDirectories: readonly ConfiguredDirectory[]
  readonly controllers: Controllers
  readonly listeners: BoundListeners
  /** Undefined if no listener or outgoing connection uses TLS or SASL. */
  readonly certificates: NodeCertificates | undefined
  /**
   * The networks for connecting to other nodes, with the TLS and SASL that their listeners require.
   */
  readonly toControllers: Network
  readonly toBrokers: Network
  /**
   * Returns the loaded metadata log on the first call and undefined afterwards, so that its records
   * can be garbage collected.
   */
  readonly takeLoaded: () => LoadedDirectory | undefined
  /** Sets the request handler. Call it once, before any listener is opened. */
  serveWith(server: RequestServer): void
}

/**
 * Locks the directories, binds the ports and determines the node's identity. Each resource is added
 * to `components` and released when they stop. Throws StartFailure.
 */
export async function claimNode(
  env: BrokerEnvironment,
  components: Components,
): Promise<ClaimedNode> {
  const { config, fs, directory, deadlines } = env
  await components.start([
    { name: 'timers', stop: () => deadlines.stop() },
    { name: 'the probes', stop: () => env.probes.forEach((close) => close()) },
    { name: 'the directory checks', stop: () => env.guardedFs.release() },
  ])
  const found = await claimDirectories(env, components)
  const { inspection, expected } = found

  let server: RequestServer | undefined
  const secured = await securityOf(env, found, () => server?.image())
  const { securityByListener, certificates, toControllers, toBrokers, users } = secured
  const names = new HostNames({ ...env, warn: (line) => env.log.warn(line) })
  const listeners = new BoundListeners(names)
  const layers = (): ConfigLayers => server?.layers() ?? staticLayers(config)
  const bind = (): Promise<void> =>
    listeners.bind(config.listeners, {
      config,
      securityByListener,
      network: env.network,
      count: new ConnectionLimiter(
        () => connectionLimits(layers()),
        env.budgets.connections,
        names,
      ),
      rates: connectionRates(env, () => server?.image(), layers, names),
      context: connectionContext(config, {
        ...env,
        onRequest: (slot, frame, start, end) => server!.onRequest(slot, frame, start, end),
      }),
      handshakeMs: config.get('samsa.login.timeout.ms'),
      closed: (connection) => server?.closed(connection),
    })
  // Register the cleanup first, because binding can fail after some listeners are already bound.
  await components.start([{ name: 'listeners', stop: () => listeners.close() }])
  await names.prepare(connectionLimits(layers()).exceptions)
  await bind()
  for (const { name } of config.listeners) {
    certificates?.watch(name, (tls) => listeners.replaceCertificate(name, tls))
  }

  const { controllers, others } = found
  const clientOptions = { ...env, toControllers }
  const clusterId = await env.abortable(chooseClusterId(clientOptions, inspection, controllers))
  const { identity, logDirectories } = openDirectories(env, others, { clusterId, users })
  let loaded: LoadedDirectory | undefined =
    inspection.loadedIfUnchanged() ?? loadDirectory(fs, directory, identity, expected)
  const serveWith = (given: RequestServer): void => {
    server = given
  }
  const takeLoaded = (): LoadedDirectory | undefined => {
    const taken = loaded
    loaded = undefined
    return taken
  }
  const networks = { certificates, toControllers, toBrokers }
  return { identity, logDirectories, controllers, listeners, ...networks, takeLoaded, serveWith }
}

/** Inspects all directories before locking any, so that a rejected directory is left unchanged. */
async function claimDirectories(env: BrokerEnvironment, components: Components) {
  const { config, fs, directory } = env
  const others = new OtherDirectories(env)
  const expected = { ...expectedQuorum(config), hasSeveralDirectories: others.areConfigured }
  const inspection = inspectDirectory(fs, directory, configuredNodeId(config), expected)
  const nodeId = inspection.owner?.nodeId ?? config.nodeId
  others.check({ ...inspection.owner, nodeId })
  const lock = await claimDataDirectory(fs, directory, (line) => env.log.warn(line))
  await components.start([{ name: 'the data directory lock', stop: () => lock.release() }])
  const controllers = controllersOf(config, nodeId, inspection.voters)
  const isSoleVoter = startedAsSoleVoter(controllers, nodeId)
  if (inspection.owner === undefined && isSoleVoter) others.rejectOrphanedPartitions()
  const warning = isSoleVoter ? separateClusterWarning(config) : undefined
  if (warning !== undefined) env.log.warn(warning)
  await others.lock(components)
  return { others, expected, inspection, controllers, isSoleVoter }
}

/** Opens the data directories and formats any that are new. */
function openDirectories(
  env: BrokerEnvironment,
  others: OtherDirectories,
  { clusterId, users }: { readonly clusterId: string | undefined } & Pick<Security, 'users'>,
): Pick<ClaimedNode, 'identity' | 'logDirectories'> {
  const own = openIdentity({
    ...env,
    clusterId: clusterId ?? others.owner?.clusterId,
    nodeId: configuredNodeId(env.config),
    features: configuredFeatures(env.config, users.length > 0),
    users,
    warn: (message) => env.log.warn(message),
  })
  others.check(own)
  const { logDirectories, cleanShutdownEpoch } = others.open(own)
  return { identity: { ...own, cleanShutdownEpoch }, logDirectories }
}

interface Security extends Pick<ClaimedNode, 'certificates' | 'toBrokers' | 'toControllers'> {
  readonly securityByListener: ReadonlyMap<string, ListenerSecurity>
  /** The SCRAM users to create when the directory is formatted. */
  readonly users: readonly ScramUser[]
}

async function securityOf(
  env: BrokerEnvironment,
  { inspection, isSoleVoter }: { readonly inspection: Inspection; readonly isSoleVoter: boolean },
  image: () => MetadataImage | undefined,
): Promise<Security> {
  if (!needsSecurity(env.config)) {
    // A secure listener may be added later, when it is too late to create the users.
    const security = env.config.get('samsa.scram.users') ? await loadSecurity(env) : undefined
    const users = security?.initialScramUsers(env, inspection) ?? []
    const networks = { toControllers: env.network, toBrokers: env.network }
    return { securityByListener: new Map(), certificates: undefined, ...networks, users }
  }
  const security = await loadSecurity(env)
  const certificates = new security.NodeCertificates(env, storedLayers(env.config, inspection))
  const securityByListener = security.createListenerSecurity(env, certificates, image)
  const networks = security.createOutgoingNetworks({ ...env, isSoleVoter }, certificates)
  return {
    securityByListener,
    certificates,
    ...networks,
    users: security.initialScramUsers(env, inspection),
  }
}

async function loadSecurity(env: BrokerEnvironment) {
  const security = await env.security?.()
  if (security === undefined) {
    throw usageFailure(
      'TLS and SASL are not available in this environment. Remove their settings and use ' +
        'plaintext listeners.',
    )
  }
  return security
}

/**
 * Returns the configured cluster ID or, for an unformatted directory, the ID that the controllers
 * report. If the result is undefined, the ID stored on disk is used, or a new one is generated.
 */
async function chooseClusterId(
  env: BrokerEnvironment & Pick<ClaimedNode, 'toControllers'>,
  { owner: known }: Inspection,
  controllers: Controllers,
): Promise<string | undefined> {
  const { config } = env
  const configured = config.get('samsa.cluster.id') ?? undefined
  if (!usesStandIn(config) && (known !== undefined || configured !== undefined)) return configured
  const { nodeId } = config
  const note = (line: string): void => env.log.info(line)
  const reported = await discoverClusterId({ ...env, controllers, nodeId, note })
  if (!known || !reported || reported === known.clusterId) return reported
  throw new StartFailure(
    `The data directory ${env.directory} belongs to cluster ${known.clusterId}, but the ` +
      `controller at zookeeper.connect runs cluster ${reported}. If ZooKeeper's dataDir was ` +
      `deleted or changed, restore it, or delete ${env.directory} too, with all its records.`,
  )
}

function expectedQuorum(config: BrokerConfig): ExpectedQuorum {
  const voters = configuredVoters(config)
  return { voters: voters && [...voters.keys()], isObserver: !isController(config) }
}

/**
 * Returns node.id, or undefined if it is not set and the ID stored in the directory should be used.
 */
function configuredNodeId(config: BrokerConfig): number | undefined {
  return config.sourceOf('node.id') === 'default' ? undefined : config.nodeId
}
