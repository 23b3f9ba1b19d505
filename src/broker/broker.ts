// The broker's composition root, like Apache Kafka's BrokerServer. It creates and connects all
// components, which start in the order of `partsOf` and stop in reverse order. It has no logic of
// its own, and uses the host system only through injected interfaces. `local-broker.ts` supplies
// the real implementations.
import { writeCleanShutdown } from '../../storage/directory/identity.ts'
import { BrokerLinks } from './assembly/broker-links.ts'
import { type ClaimedNode, claimNode, type Server } from './assembly/claimed-node.ts'
import { isBroker, ownHost } from './assembly/cluster.ts'
import { CoordinatorShards } from './assembly/coordinator-shards.ts'
import { type DirectoryWatch, directoryWatch } from './assembly/directory-watch.ts'
import { groupCoordinator, type GroupParts } from './assembly/groups.ts'
import { mendInternalTopics } from './assembly/internal-topics.ts'
import { careForLogs, type LogCare } from './assembly/log-care.ts'
import { logTriggers } from './assembly/log-triggers.ts'
import { nodeOf, type NodeParts } from './assembly/node.ts'
import { layersOf, openMetadata } from './assembly/open-metadata.ts'
import { type Part, Parts } from './assembly/parts.ts'
import { partitionsOf } from './assembly/partitions.ts'
import { type Membership, membership } from './assembly/registration.ts'
import { replicaChanges } from './assembly/replica-changes.ts'
import { replication } from './assembly/replication.ts'
import { requestTrace } from './assembly/request-trace.ts'
import { tellOfMinimum } from './assembly/overridden-minimum.ts'
import type { BrokerOptions, Seams } from './assembly/broker-options.ts'
import type { RunningBroker } from './assembly/running.ts'
import { roomFailure } from './assembly/start-failures.ts'
import { type Surroundings, surroundingsOf } from './assembly/surroundings.ts'
import { topicsChange } from './assembly/topics-change.ts'
import { shareCoordinator } from './assembly/share-coordinator.ts'
import { ShareStateCalls } from './assembly/share-state-calls.ts'
import { transactionCoordinator } from './assembly/transactions.ts'
import type { ConfigLayers } from '../config/layers.ts'
import { METADATA_VERSION } from './controller/features.ts'
import type { Metadata } from './controller/metadata.ts'
import { Dispatch } from './handlers/dispatch.ts'
import {
  GROUP_METADATA_TOPIC,
  SHARE_GROUP_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from './handlers/internal-topics.ts'
import type { Node } from './handlers/node.ts'
import type { ReplicationManager } from './partition/replication-manager.ts'

export type { BrokerOptions, Seams } from './assembly/broker-options.ts'
export type { BoundListener, RunningBroker } from './assembly/running.ts'

/** The broker internals that simulations and tests can inspect. */
export type BrokerParts = Pick<
  Node,
  | 'authorizer'
  | 'certificates'
  | 'clock'
  | 'gateOptions'
  | 'quotas'
  | 'groupConfig'
  | 'id'
  | 'metadata'
  | 'partitions'
  | 'quorum'
  | 'retention'
  | 'shares'
  | 'toBrokers'
  | 'turn'
>

/**
 * Starts a broker. `watch` is called after the components are created and before they start,
 * because starting blocks for as long as required nodes are unavailable.
 */
export async function startBrokerOn(
  seams: Seams,
  options: BrokerOptions,
  watch?: (parts: BrokerParts) => void,
): Promise<RunningBroker> {
  const startedAt = seams.clock.monotonic()
  const on = surroundingsOf(seams, options)
  const parts = new Parts(({ name }, error) => {
    on.log.error(`failed to close ${name} cleanly: ${String(error)}`)
  })
  try {
    const claimed = await claimNode(on, parts)
    const broker = makeBroker(on, claimed, parts, options)
    addStepsOfTurn(broker)
    claimed.serveWith(serverOf(broker, options))
    watch?.(broker.node)
    await parts.start(partsOf(broker))
    parts.run()
    return runningBroker(broker, parts, {
      dataDirectory: options.memory === true ? null : on.directory,
      startedInMs: seams.clock.monotonic() - startedAt,
      firstLevel: claimed.identity.fresh
        ? broker.metadata.image().features.get(METADATA_VERSION)
        : undefined,
    })
  } catch (error) {
    await parts.stop()
    throw roomFailure(seams.fs, on.directory, error)
  }
}

function runningBroker(
  { on, node, listeners, replicas, care }: Broker,
  parts: Parts,
  facts: Pick<RunningBroker, 'dataDirectory' | 'startedInMs' | 'firstLevel'>,
): RunningBroker {
  const { partitions, groups, transactions, shareStates } = node
  const logs = logTriggers({
    partitions,
    care,
    isRunning: () => parts.state === 'running',
    touched: (partition) => on.turn.dirty(partition),
    cleared: (topics) => {
      groups.topicsCleared(topics)
      shareStates.topicsCleared(topics.map(({ id }) => id))
    },
  })
  return {
    ...facts,
    listeners: listeners.bound(),
    nodeId: node.id,
    clusterId: node.clusterId,
    logs,
    async expire() {
      await logs.retain()
      groups.expire()
      transactions.expire()
      shareStates.prune()
      care.upkeep.expireProducers()
      const compacted = [...partitions.opened()].filter(({ settings }) => settings.compacted)
      const topics = new Set(compacted.map(({ topic }) => topic))
      await Promise.all(Array.from(topics, (topic) => logs.compact(topic)))
    },
    report: async (question) => {
      const { telemetry, fs, reports } = on
      if (telemetry === undefined || reports === undefined) return undefined
      return (await reports()).reportOf({ node, fs, telemetry, replicas }, question)
    },
    unref: () => listeners.unref(),
    stop: (ending) => parts.stop(ending?.withAll),
  }
}

interface Broker {
  readonly on: Surroundings
  readonly node: Node
  readonly listeners: ClaimedNode['listeners']
  readonly links: BrokerLinks
  readonly shareCalls: ShareStateCalls
  readonly metadata: Metadata
  readonly member: Membership
  /** Undefined for a standalone node, which has no leaders to follow. */
  readonly replicas: ReplicationManager | undefined
  readonly coordinators: CoordinatorShards
  readonly care: LogCare
  readonly directories: DirectoryWatch
}

/**
 * Creates all components and opens the metadata log. Callbacks may refer to components that are
 * created later, because they are not called until all components exist.
 */
function makeBroker(
  on: Surroundings,
  claimed: ClaimedNode,
  parts: Parts,
  options: BrokerOptions,
): Broker {
  const { listeners, controllers } = claimed
  const { nodeId } = claimed.identity
  const layers = (): ConfigLayers => layersOf(on.config, nodeId, metadata.image())
  const around = { ...on, nodeId, image: () => metadata.image(), layers }
  const partitions = partitionsOf(around, {
    logDirectories: claimed.logDirectories,
    moves: () => directories,
    directoryFailed: (directory) => directories.failed(directory),
    // No requests for a partition can arrive before the listeners are open.
    isStarting: () => parts.state === 'starting',
    wasDeleted: (topicId) => metadata.wasDeleted(topicId),
    isRegistered: () => metadata.self.isKnown,
    fenced(partition) {
      coordinators.fenced(partition)
      if (partition.isReplicated) member.fitnessChanged()
    },
    reopened(partition) {
      coordinators.reopened(partition)
      replicas?.follow([partition.topic])
      if (partition.isReplicated) member.fitnessChanged()
    },
  })
  let failure: unknown = undefined
  const fail = (error: unknown, what = 'the controller'): void => {
    if (parts.state === 'stopping' || parts.state === 'stopped') return
    failure = error
    on.log.error(`stopping the broker because ${what} failed: ${String(error)}`)
    options.failed?.(error)
  }
  const metadata = openMetadata(on, claimed, partitions, fail)
  metadata.onImage((image, delta) => parts.publish(image, delta))
  const member = membership({
    ...on,
    metadata,
    controllers,
    endpoints: listeners.endpoints(false, ownHost(controllers, nodeId, on.network)),
    lacksReplica: () => partitions.hasFencedReplica(),
    controllerFailure: () => failure ?? metadata.failure(),
    replaced: () => fail(new Error(replacedLine(nodeId))),
  })
  const coordinators = new CoordinatorShards(on, partitions)
  const note = (line: string): void => on.notices.once(line)
  const toBrokers = { ...around, network: claimed.toBrokers, note }
  const replicas = replication({ ...toBrokers, metadata, partitions })
  const directories = directoryWatch({
    ...around,
    metadata,
    partitions,
    beatNow: () => member.fitnessChanged(),
    fail: (why) => fail(new Error(why), 'a log directory'),
  })
  const care = careForLogs({ ...around, partitions })
  const links = new BrokerLinks(toBrokers)
  const made = { partitions, metadata, replicas, care, links }
  const { node, shareCalls } = nodeWithCoordinators(around, { claimed, coordinators, made })
  return { ...made, on, node, listeners, shareCalls, member, coordinators, directories }
}

interface NodeContext {
  readonly claimed: ClaimedNode
  readonly coordinators: CoordinatorShards
  readonly made: Pick<NodeParts, 'partitions' | 'metadata' | 'replicas' | 'care' | 'links'>
}

function nodeWithCoordinators(
  around: Surroundings & Pick<GroupParts, 'image' | 'layers'>,
  { claimed, coordinators, made }: NodeContext,
): Pick<Broker, 'node' | 'shareCalls'> {
  const groups = groupCoordinator({
    ...around,
    failed: coordinators.failedIn(GROUP_METADATA_TOPIC),
  })
  const shareStates = shareCoordinator({
    ...around,
    partitions: made.partitions,
    retention: made.care.retention,
    failed: coordinators.failedIn(SHARE_GROUP_STATE_TOPIC),
  })
  const node = nodeOf(around, claimed, {
    ...made,
    groups,
    shareStates,
    transactions: () => transactions,
    shareCalls: () => shareCalls,
  })
  const shareCalls = new ShareStateCalls(node)
  const transactions = transactionCoordinator({
    node,
    codecs: around.codecs,
    failed: coordinators.failedIn(TRANSACTION_STATE_TOPIC),
  })
  coordinators.add(GROUP_METADATA_TOPIC, groups)
  coordinators.add(TRANSACTION_STATE_TOPIC, transactions)
  coordinators.add(SHARE_GROUP_STATE_TOPIC, shareStates)
  return { node, shareCalls }
}

function replacedLine(id: number): string {
  return `node ${id} was unregistered, or another process has registered as node ${id}`
}

function serverOf({ on, node, metadata }: Broker, options: BrokerOptions): Server {
  const { groups } = node
  const dispatch = new Dispatch(node, requestTrace(on.log), options.interceptor)
  return {
    layers: () => node.configLayers(),
    image: () => metadata.image(),
    onRequest: (slot, frame, start, end) => dispatch.start(slot, frame, start, end),
    closed({ socket, heartbeatsOf }) {
      groups.connectionClosed(socket.id)
      if (heartbeatsOf >= 0) metadata.brokerDisconnected(heartbeatsOf)
    },
  }
}

/**
 * Registers the work that runs at the end of each tick. State machines run first, so that their
 * responses are flushed in the same tick.
 */
function addStepsOfTurn({ on, node, metadata, replicas }: Broker): void {
  const { turn, flushQueue } = on
  turn.addStep(() => metadata.flush())
  turn.addStep(() => node.groups.committed())
  turn.addStep(() => node.transactions.committed())
  turn.addStep(() => node.shareStates.committed())
  turn.addStep(() => flushQueue.flush())
  turn.addStep(() => replicas?.endTurn())
}

/** Returns the components in startup order. */
function partsOf(broker: Broker): Part[] {
  const { on, node, listeners, shareCalls, metadata, member } = broker
  const { turn, fs } = on
  const { partitions, groups, transactions, shareStates } = node
  const fromOthers = (waited: Promise<void>): Promise<void> =>
    metadata.isOnlyController() ? waited : on.fromOthers(waited)
  const close = (): Promise<void> => {
    const closing = listeners.close()
    // Each stopped request removes itself from the set.
    for (const waiting of node.parked) waiting.stop()
    groups.stop()
    transactions.stop()
    shareStates.stop()
    shareCalls.stop()
    turn.schedule()
    return closing
  }
  return [
    {
      name: 'the data directory',
      stop({ isClean }) {
        if (!isClean) return
        for (const path of partitions.directories.paths) {
          writeCleanShutdown(fs, path, metadata.brokerEpoch())
        }
      },
    },
    { name: 'the metadata log', stop: () => metadata.close() === undefined },
    {
      name: 'the logs',
      published: (image, delta) => partitions.publish(image, topicsChange(image, delta)),
      stop() {
        turn.run()
        return partitions.closeInSlices()
      },
    },
    certificatesOf(node),
    // Open the controller listeners before registering, because the other voters may need this node
    // for a majority.
    { name: 'the controller', start: () => listeners.open('controller'), stop: close },
    {
      name: 'the registration',
      start: () => fromOthers(member.join()),
      async stop({ wasRunning }) {
        if (wasRunning && !member.leavesFirst) await member.leave()
        member.stop()
      },
    },
    ...(isBroker(on.config) ? partsOfTopics(broker) : []),
    {
      name: 'the client listeners',
      async start() {
        await fromOthers(member.serve())
        await listeners.resolveNames()
        listeners.open('clients')
      },
      published: () => listeners.limitsChanged(),
      async stop({ withAll }) {
        if (member.leavesFirst) await (withAll ? metadata.handOver() : member.leave())
        await close()
      },
    },
  ]
}

/** Returns the components that a broker needs but a controller-only node does not. */
function partsOfTopics({
  on,
  node,
  links,
  replicas,
  coordinators,
  care,
  directories,
}: Broker): Part[] {
  const { partitions, groups, shareStates, metadata } = node
  return [
    { name: 'the connections to other brokers', stop: () => links.stop() },
    {
      name: 'the log directories',
      start() {
        partitions.registered()
        partitions.settleDirectories(metadata.image())
        mendInternalTopics({ ...on, metadata })
        tellOfMinimum(on.config, metadata.image(), (line) => on.log.warn(line))
        return partitions.settled()
      },
    },
    {
      name: 'replication',
      start: () => replicas?.start(),
      published: (_image, { topics, brokers }) =>
        partitions.whenSettled(() => {
          replicas?.follow(topics.map(({ name }) => name))
          if (brokers.length > 0) replicas?.settleWaiting()
        }),
      stop: () => replicas?.stop(),
    },
    directories,
    {
      name: 'the coordinators',
      start: () => coordinators.start(),
      published(image, delta) {
        const { removed } = topicsChange(image, delta)
        partitions.whenSettled(() => coordinators.follow(delta.topics.map(({ name }) => name)))
        for (const { name } of removed) on.notices.topicDeleted(name)
        if (removed.length === 0) return
        groups.topicsDeleted(removed)
        shareStates.topicsDeleted(removed.map(({ id }) => id))
      },
    },
    ...(on.telemetry === undefined ? [] : [replicaChanges(on.telemetry, node.id)]),
    { name: 'log maintenance', start: () => care.start(), stop: () => care.stop() },
  ]
}

/**
 * Updates the certificates from each published image. Until the first image, the node uses the
 * certificates from its local metadata log.
 */
function certificatesOf(node: Node): Part {
  const follow = (): void => {
    if (node.metadata.image().offset >= 0) node.certificates?.follow(node.configLayers())
  }
  return { name: 'the certificates', start: follow, published: follow }
}
