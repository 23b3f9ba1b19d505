// A cluster of brokers that run in one process on virtual time. Each node has its own view of the
// clock, network and file system, and none of its code runs after it is killed. Time advances only
// when the caller advances it, with `step` or `pass`. The same seed always produces the same run,
// both in Node and in browsers. Each start of a node gets its own random number generator.
import { randomOf } from '../../base/random.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { META_PROPERTIES } from '../../storage/directory/identity.ts'
import { FaultyFileSystem } from '../../storage/fs/faulty-fs.ts'
import { MemoryFileSystem, type Survival } from '../../storage/fs/memory-fs.ts'
import {
  type BrokerInternals,
  type RunningBroker,
  type HostInterfaces,
  startBrokerOn,
} from '../broker/broker.ts'
import { type BrokerConfig, loadConfig } from '../config/load.ts'
import type { Scope } from '../config/shortcuts.ts'
import { METADATA_DIRECTORY } from '../broker/controller/format.ts'
import type { MetadataImage, PartitionImage } from '../broker/controller/image.ts'
import { createLogger } from '../../base/logger.ts'
import { NodeClock } from './node-clock.ts'
import { NodeNetwork, SimulatedNetwork } from './simulated-network.ts'
import type { BrokerEvent } from '../telemetry/broker-event.ts'

/**
 * The cluster is considered idle after this many consecutive microtasks have scheduled no new tick.
 */
const IDLE_MICROTASKS = 30
const MAX_TICKS = 100_000
/** More events than this at the same virtual time indicate a loop of zero-length waits. */
const MAX_EVENTS_AT_ONCE = 50_000

export interface SimulatedNode {
  readonly clock: NodeClock
  readonly network: NodeNetwork
  /** The node's file system as this process sees it, with support for fault injection. */
  readonly files: FaultyFileSystem
  state: 'starting' | 'running' | 'stopping' | 'failed'
  /**
   * When the node last started running, was resumed or recovered from a disk fault. It is Infinity
   * while the node is not healthy.
   */
  wellSince: number
  parts: BrokerInternals | undefined
  broker: RunningBroker | undefined
}

export interface ClusterOptions {
  readonly nodes?: number
  /** The number of nodes that are quorum voters, starting at node 1. Default: all nodes. */
  readonly voters?: number
  readonly set?: readonly string[]
  /** Returns settings for one node, which override all other settings. */
  readonly setOf?: (id: number) => readonly string[]
  /** Selects the shortcuts of other kinds of cluster, such as that of the test fixture. */
  readonly scopes?: readonly Scope[]
  /** If true, the nodes format their own directories without a configured cluster id. */
  readonly findsClusterId?: boolean
  /** The security implementation, for nodes whose listeners require authentication. */
  readonly security?: NonNullable<HostInterfaces['security']>
  /** The initial wall-clock time, in milliseconds since the epoch. */
  readonly epoch?: number
  /** Populates a node's disk before its first start. */
  readonly prepare?: (disk: MemoryFileSystem, id: number) => void
  /**
   * Returns how long a background fsync takes on a node. By default it completes at the end of the
   * current tick.
   */
  readonly syncMs?: (id: number) => number
  readonly seed?: number
  /** Called with a description of each line that a node logs, and of each node failure. */
  readonly onLogLine?: (line: string) => void
}

type Settings = Required<Omit<ClusterOptions, 'epoch' | 'security' | 'scopes'>> &
  Pick<ClusterOptions, 'security' | 'scopes'>

const SMALL_SETTINGS = [
  'log.dirs=/data',
  'offsets.topic.num.partitions=3',
  'log.index.size.max.bytes=4096',
]
export const CLUSTER_ID = 'Xb3u5nTGQMK2y4bZfW9gKA'

export class Cluster {
  readonly clock: VirtualClock
  readonly lines: string[] = []
  readonly failures: unknown[] = []
  readonly eventListeners: ((id: number, event: BrokerEvent) => void)[] = []
  /** Watches the requests of the nodes that start from now on. */
  observer: Parameters<typeof startBrokerOn>[1]['observer']
  telemetryOf?: (clock: NodeClock) => Parameters<typeof startBrokerOn>[1]['telemetry']
  /** The nodes that have ever started a graceful shutdown. */
  readonly askedToStop = new Set<number>()
  /** Called just before a node is killed, so that a checker can observe its final state. */
  beforeKill: (() => void) | undefined
  #options: Settings
  readonly wires: SimulatedNetwork
  readonly #disks = new Map<number, MemoryFileSystem>()
  readonly #nodes = new Map<number, SimulatedNode>()
  /** How many times each node has been started. */
  readonly #startCounts = new Map<number, number>()
  /** Nodes whose last process shut down cleanly. */
  readonly #cleanlyStopped = new Set<number>()
  #newestImage: MetadataImage | undefined
  #slowStop: Error | undefined
  #events = 0
  #eventsThisInstant = 0

  /** Creates a cluster with no running nodes. Start them with `boot`. */
  constructor(options: ClusterOptions) {
    const { nodes = 3, voters = nodes, set = [], seed = 1, onLogLine = () => undefined } = options
    const { setOf = () => [], findsClusterId = false, prepare = () => undefined } = options
    const { syncMs = () => 0 } = options
    const settings = { nodes, voters, set, setOf, findsClusterId, prepare, syncMs, seed, onLogLine }
    this.#options = { ...options, ...settings }
    this.clock = new VirtualClock(options.epoch)
    this.wires = new SimulatedNetwork(this.clock)
  }

  /** Changes the number of voters. Each node uses the new number from its next start. */
  reconfigure(voters: number): void {
    this.#options = { ...this.#options, nodes: voters, voters }
  }

  /** Starts a node from the contents of its disk. Its state becomes 'running' when it is ready. */
  boot(id: number): void {
    const disk = this.#disks.get(id) ?? this.#firstDisk(id)
    // As in a real process, monotonic time starts at zero.
    const clock = new NodeClock(this.clock, this.clock.monotonic())
    const network = new NodeNetwork(this.wires, id, clock)
    const files = new FaultyFileSystem(disk)
    const start = (this.#startCounts.get(id) ?? 0) + 1
    this.#startCounts.set(id, start)
    const random = randomOf(this.#options.seed, `node ${id}, start ${start}`)
    const log = createLogger({
      level: 'info',
      format: 'text',
      clock: this.clock,
      write: (line) => {
        this.lines.push(`${id} ${line.trimEnd()}`)
        this.#options.onLogLine(`node ${id} logs ${line.slice('00:00:00.000 '.length).trimEnd()}`)
      },
    })
    const node: SimulatedNode = {
      clock,
      network,
      files,
      state: 'starting',
      wellSince: Infinity,
      parts: undefined,
      broker: undefined,
    }
    this.#nodes.set(id, node)
    this.#cleanlyStopped.delete(id)
    const failed = (error: unknown): void => {
      if (!clock.isAlive) return
      node.state = 'failed'
      this.failures.push(error)
      this.#options.onLogLine(`node ${id} fails: ${String(error)}`)
    }
    const onEvent = (event: BrokerEvent): void => {
      if (clock.isAlive) for (const listener of this.eventListeners) listener(id, event)
    }
    const { security } = this.#options
    const environment = {
      clock,
      random,
      fs: files,
      network,
      ...(security !== undefined && { security }),
    }
    const options = { config: this.#config(id), log, failed, onEvent, observer: this.observer }
    startBrokerOn(environment, { ...options, telemetry: this.telemetryOf?.(clock) }, (parts) => {
      node.parts = parts
    }).then((broker) => {
      node.broker = broker
      if (node.state !== 'starting') return
      node.state = 'running'
      node.wellSince = this.clock.monotonic()
    }, failed)
  }

  /** Returns the node's current process, or undefined if the node is down. */
  node(id: number): SimulatedNode | undefined {
    return this.#nodes.get(id)
  }

  /** Pauses a node, like kill -STOP. */
  pause(id: number): void {
    const node = this.#nodes.get(id)!
    node.clock.pause()
    node.wellSince = Infinity
    this.wires.cut(id, id)
  }

  /** Resumes a paused node, like kill -CONT. */
  resume(id: number): void {
    const node = this.#nodes.get(id)!
    node.clock.resume()
    if (node.state === 'running') node.wellSince = this.clock.monotonic()
    this.wires.restore(id, id)
  }

  /**
   * Kills a node, like kill -9. If `survives` is given, simulates a power loss and lets it decide
   * what remains of each file. Other nodes notice at the next event.
   */
  killNow(id: number, survives?: (path: string) => Survival): void {
    this.beforeKill?.()
    const { clock, network } = this.#nodes.get(id)!
    clock.kill()
    network.kill()
    this.wires.restore(id, id)
    const disk = this.#disks.get(id)!
    if (survives === undefined) disk.kill()
    else disk.crash(survives)
    this.#nodes.delete(id)
  }

  /** Gives a killed node a new, empty disk. */
  replaceDisk(id: number): void {
    this.#disks.set(id, this.#newDisk(id))
  }

  /**
   * Deletes a killed node's partition data but keeps its metadata log and meta.properties, as if a
   * separate data disk had been replaced.
   */
  emptyDisk(id: number): void {
    const disk = this.#disks.get(id)!
    const directories = this.#config(id).logDirectories.filter(
      (path) => disk.stat(path) !== undefined,
    )
    for (const directory of directories) {
      for (const name of disk.readdir(directory)) {
        if (name === METADATA_DIRECTORY || name === META_PROPERTIES) continue
        const path = `${directory}/${name}`
        const isDirectory = disk.stat(path)!.kind === 'directory'
        if (isDirectory) for (const file of disk.readdir(path)) disk.unlink(`${path}/${file}`)
        if (isDirectory) disk.rmdir(path)
        else disk.unlink(path)
      }
      disk.syncDirectory(directory)
    }
  }

  /**
   * Starts a graceful shutdown of a running node, like SIGTERM. `step` throws if the node needs the
   * grace period of a listener for a client that reads its responses.
   */
  stopLater(id: number, ending?: Parameters<RunningBroker['stop']>[0]): void {
    const node = this.#nodes.get(id)!
    node.state = 'stopping'
    this.askedToStop.add(id)
    node.network.onGraceEnded = ({ unsent, remote }) => {
      const isHealthy = node.wellSince !== Infinity
      if (unsent > 0 || !isHealthy) return
      const client = this.wires.owners.get(remote.port)
      // A client cannot close its end of the connection while its link is cut.
      if (client !== undefined && this.wires.isCut(client, id)) return
      const host = client ?? 'unknown'
      this.#slowStop = new Error(`stopping node ${id} left a request of host ${host} waiting`)
    }
    node.broker!.stop(ending).then(
      () => {
        if (this.#nodes.get(id) !== node) return
        this.#nodes.delete(id)
        this.#cleanlyStopped.add(id)
      },
      (error: unknown) => this.failures.push(error),
    )
  }

  /**
   * Returns whether the node shut down cleanly. Unlike a killed node, it may have sent more
   * messages while stopping.
   */
  hasStopped(id: number): boolean {
    return this.#cleanlyStopped.has(id)
  }

  /** Lists the entries in a node's data directory. */
  directories(id: number): string[] {
    return this.#disks.get(id)!.readdir('/data')
  }

  /**
   * Returns a node's disk, whether or not the node is running. Returns undefined before its first
   * start.
   */
  disk(id: number): MemoryFileSystem | undefined {
    return this.#disks.get(id)
  }

  /** The latest committed metadata that any node has seen. */
  get metadata(): MetadataImage | undefined {
    return this.#newestImage
  }

  /** Returns the partitions of all topics in the latest metadata. */
  partitions(): PartitionImage[] {
    return [...(this.#newestImage?.topicsById.values() ?? [])].flatMap(
      ({ partitions }) => partitions,
    )
  }

  /** Returns one partition from the latest metadata. */
  partition(topic: string, index = 0): PartitionImage | undefined {
    return this.#newestImage?.topicsByName.get(topic)?.partitions[index]
  }

  /** Returns the epoch of the broker's latest registration, or -1 if it has never registered. */
  brokerEpoch(id: number): number {
    return this.#newestImage?.brokers.get(id)?.epoch ?? -1
  }

  /**
   * Returns the time since which the node has been running without a fault, or Infinity if it is
   * not healthy now.
   */
  wellSince(id: number): number {
    const node = this.#nodes.get(id)
    return node?.state === 'running' ? node.wellSince : Infinity
  }

  /** Like `wellSince`, for two nodes and both directions of the link between them. */
  linkedSince(a: number, b: number): number {
    const link = Math.max(this.wires.upSince(a, b), this.wires.upSince(b, a))
    return Math.max(this.wellSince(a), this.wellSince(b), link)
  }

  /** Prefixes a line of a timeline with the virtual time in seconds. */
  withTime(line: string): string {
    return `${(this.clock.monotonic() / 1000).toFixed(3).padStart(8)} ${line}`
  }

  /** The number of events processed so far. */
  get events(): number {
    return this.#events
  }

  /**
   * Processes the next event (a timer or an arriving message) and all the work that it triggers at
   * the same virtual time.
   */
  async step(): Promise<void> {
    this.#events++
    const before = this.clock.monotonic()
    this.clock.fireNext()
    this.#eventsThisInstant = this.clock.monotonic() > before ? 0 : this.#eventsThisInstant + 1
    if (this.#eventsThisInstant > MAX_EVENTS_AT_ONCE)
      throw new Error('virtual time is not advancing: too many events at the same instant')
    if (this.#slowStop !== undefined) throw this.#slowStop
    await this.settle()
  }

  /** Advances virtual time by `ms` and processes all events that become due. */
  async pass(ms: number): Promise<void> {
    const end = this.clock.monotonic() + ms
    await this.settle()
    while ((this.clock.nextAlarm() ?? Infinity) <= end) await this.step()
    this.clock.advance(end - this.clock.monotonic())
  }

  /** Runs ticks and promise callbacks until none are left, without advancing time. */
  async settle(): Promise<void> {
    let idle = 0
    for (let ticks = 0; idle < IDLE_MICROTASKS; ticks++) {
      if (ticks >= MAX_TICKS)
        throw new Error('the cluster keeps scheduling ticks and never becomes idle')
      idle = this.clock.runTick() ? 0 : idle + 1
      await Promise.resolve()
    }
    for (const { parts } of this.#nodes.values()) {
      const image = parts?.metadata.image()
      if (image !== undefined && image.offset > (this.#newestImage?.offset ?? -1))
        this.#newestImage = image
    }
  }

  #firstDisk(id: number): MemoryFileSystem {
    const disk = this.#newDisk(id)
    this.#disks.set(id, disk)
    this.#options.prepare(disk, id)
    return disk
  }

  /** Returns how long each fsync takes on a node's disk. */
  syncMs(id: number): number {
    return this.#options.syncMs(id)
  }

  #newDisk(id: number): MemoryFileSystem {
    return new MemoryFileSystem({
      defer: (run) => {
        const clock = this.#nodes.get(id)?.clock
        const ms = this.syncMs(id)
        if (ms === 0) clock?.endOfTurn(run)
        else clock?.at(clock.monotonic() + ms, run)
      },
      now: () => this.clock.now(),
      crashable: true,
    })
  }

  #config(id: number): BrokerConfig {
    const { voters, set, setOf, findsClusterId, scopes } = this.#options
    const ids = Array.from({ length: voters }, (_, i) => i + 1)
    const votes = id <= voters
    const own = `PLAINTEXT://127.0.0.1:${clientPort(id)}`
    const controller = `CONTROLLER://127.0.0.1:${controllerPort(id)}`
    const voterList = ids.map((one) => `${one}@127.0.0.1:${controllerPort(one)}`).join(',')
    return loadConfig({
      scopes,
      set: [
        ...SMALL_SETTINGS,
        ...(findsClusterId ? [] : [`samsa.cluster.id=${CLUSTER_ID}`]),
        `node.id=${id}`,
        `process.roles=${votes ? 'broker,controller' : 'broker'}`,
        `listeners=${votes ? `${own},${controller}` : own}`,
        'controller.listener.names=CONTROLLER',
        `controller.quorum.voters=${voterList}`,
        ...set,
        ...setOf(id),
      ],
    })
  }
}

export function clientPort(id: number): number {
  return 9000 + id
}

export function controllerPort(id: number): number {
  return 9500 + id
}
