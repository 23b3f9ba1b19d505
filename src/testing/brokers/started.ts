// The fixture's handle on its running brokers. No public declaration may name this type, because
// that would pull half of the broker into the package's type declarations.
import type { RunningMqttPort } from '../../addons/mqtt/port/port.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import type { RunningBroker } from '../../broker/lifecycle/running.ts'
import type { FixtureControls } from '../../broker/lifecycle/fixture-hooks.ts'
import type { MetadataImage } from '../../broker/controller/image.ts'
import type { Accept } from '../../net/shared-port.ts'
import type { SeedTopic } from '../../addons/seed/seed.ts'
import type { Inheritance } from '../../project/temporary.ts'
import type { Access } from './access.ts'
import type { TestEnvironment } from './environment.ts'
import type { Nodes } from './nodes.ts'
import type { FixtureSeed } from './seed.ts'
import type { SingleBroker } from './single-broker.ts'

export interface StartedCluster {
  /** The broker from the first start. `runningBrokers` returns the current ones. */
  readonly broker: RunningBroker
  /** Present if there is one broker and the fixture has started it. */
  readonly single?: SingleBroker
  /** Present for a cluster of several brokers, of which `broker` is the first. */
  readonly nodes?: Nodes
  readonly instruments: TestEnvironment
  /** The TLS and SASL settings, or undefined for a plaintext listener. */
  readonly access?: Access | undefined
  /** The port for clients. */
  readonly port: number
  readonly registry?: StartedRegistry | undefined
  readonly mqtt?: StartedMqtt | undefined
  readonly restProxy?: StartedRestProxy | undefined
  readonly project?: Inheritance | undefined
  readonly projectTopics?: readonly SeedTopic[]
  readonly seed?: FixtureSeed | undefined
  /** Whether the seed has been applied already, so that only a reset needs to apply it. */
  readonly isSeeded?: boolean
  /** The fixture's `trace` option. */
  readonly trace?: string | boolean
  /** Called once the fixture has stopped its brokers. */
  readonly onStopped?: () => void
}

export interface StartedRestProxy {
  readonly url: string
  readonly port: number
  /** Takes over a connection that arrived at another cluster's REST proxy. */
  readonly accept: Accept
  stop(): Promise<void>
}

export interface StartedMqtt {
  readonly url: string
  readonly server: RunningMqttPort
  /** Takes over a connection that arrived at another cluster's MQTT port. */
  readonly accept: Accept
}

/** Runs `restore`, which replaces the topics' records, and resets the MQTT port if there is one. */
export function withMqttReset<Result>(
  { mqtt, nodes }: StartedCluster,
  restore: () => Promise<Result>,
): Promise<Result> {
  if (mqtt === undefined) return restore()
  return mqtt.server.reset(async () => {
    await nodes?.syncMetadata()
    const result = await restore()
    await nodes?.syncMetadata()
    return result
  })
}

/** Makes the clients' requests wait until `run` has ended. */
export function whileFrozen<Result>(
  started: StartedCluster,
  run: () => Promise<Result>,
): Promise<Result> {
  return started.instruments.traffic.gate.whileClosed(run, hasOtherNodes(started))
}

/** Whether `samsa start --control-port` runs one node of a cluster, whose topics are recreated. */
export function hasOtherNodes(started: StartedCluster): boolean {
  if (started.nodes !== undefined || started.single !== undefined) return false
  const { metadata } = runningInternals(started)[0]!
  return !metadata.isActive() || metadata.image().brokers.size > 1
}

export function runningBrokers({
  broker,
  nodes,
  single,
}: StartedCluster): readonly RunningBroker[] {
  return (nodes ?? single)?.running() ?? [broker]
}

export function runningInternals(started: StartedCluster): FixtureControls[] {
  return runningBrokers(started).map(({ nodeId }) => started.instruments.internals.get(nodeId)!)
}

/** Returns the newest metadata of any broker. At least one broker must be running. */
export function imageOf(started: StartedCluster): MetadataImage {
  const images = runningInternals(started).map(({ metadata }) => metadata.image())
  return images.reduce((newest, image) => (image.offset > newest.offset ? image : newest))
}

export function stopBrokers({ broker, nodes, single, instruments }: StartedCluster): Promise<void> {
  return ((nodes ?? single)?.stopAll() ?? broker.stop()).finally(instruments.stop)
}
