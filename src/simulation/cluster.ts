// Several brokers in one process, on one virtual time: each has a view of its own of clock, network
// and files, which end with it when it is killed. Nothing of a killed node runs on. Time stands
// still until `step`, `pass` or `until` moves it, and one seed always plays the same run, in Node
// and in browsers. Each start of a node has random numbers of its own.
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
import { METADATA_DIRECTORY } from '../broker/controller/format.ts'
import type { MetadataImage, PartitionImage } from '../broker/controller/image.ts'
import { createLogger } from '../../base/logger.ts'
import { NodeClock } from './node-clock.ts'
import { NodeNetwork, Wires } from './wires.ts'

/** Promises are at rest when no turn came of so many microtasks in a row. */
const IDLE_MICROTASKS = 30
const MOST_TURNS = 100_000
/** Events at one moment, beyond which something waits for nothing again and again. */
const MOST_EVENTS_AT_ONCE = 50_000

export interface SimulatedNode {
  readonly clock: NodeClock
  readonly network: NodeNetwork
  /** Its files, as this process sees them: they fail when told to. */
  readonly files: FaultyFileSystem
  state: 'starting' | 'running' | 'stopping' | 'failed'
  /** When it last began to run, was resumed, or got a disk that works; Infinity before. */
  wellSince: number
  parts: BrokerInternals | undefined
  broker: RunningBroker | undefined
}

export interface ClusterOptions {
  readonly nodes?: number
  /** Nodes that vote, from 1 on; all of them by default. */
  readonly voters?: number
  readonly set?: readonly string[]
  /** Settings of one node, over all others. */
  readonly setOf?: (id: number) => readonly string[]
  /** The directories are formatted by the nodes themselves: nobody told them a cluster id. */
  readonly findsClusterId?: boolean
  /** For nodes whose listeners ask for a login. */
  readonly security?: NonNullable<HostInterfaces['security']>
  /** Wall time at the start, in milliseconds. */
  readonly epoch?: number
  /** Fills the disk of a node before its first start. */
  readonly prepare?: (disk: MemoryFileSystem, id: number) => void
  /** How long an fsync in the background takes on a node; until the end of the turn by default. */
  readonly syncMs?: (id: number) => number
  readonly seed?: number
  /** Told each line of a log when it is written. */
  readonly said?: (line: string) => void
}

type Settings = Required<Omit<ClusterOptions, 'epoch' | 'security'>> &
  Pick<HostInterfaces, 'security'>

const SMALL = ['log.dirs=/data', 'offsets.topic.num.partitions=3', 'log.index.size.max.bytes=4096']
export const CLUSTER_ID = 'Xb3u5nTGQMK2y4bZfW9gKA'

export class Cluster {
  readonly clock: VirtualClock
  readonly lines: string[] = []
  readonly failures: unknown[] = []
  /** Called when a node is about to be killed: who watches it sees the last of it. */
  beforeKill: (() => void) | undefined
  #options: Settings
  readonly wires: Wires
  readonly #disks = new Map<number, MemoryFileSystem>()
  readonly #nodes = new Map<number, SimulatedNode>()
  /** How often each node was started. */
  readonly #starts = new Map<number, number>()
  /** Nodes whose last process has ended by itself. */
  readonly #stopped = new Set<number>()
  #newest: MetadataImage | undefined
  #events = 0
  #eventsNow = 0

  /** Without nodes: `boot` starts them. */
  constructor(options: ClusterOptions) {
    const { nodes = 3, voters = nodes, set = [], seed = 1, said = () => undefined } = options
    const { setOf = () => [], findsClusterId = false, prepare = () => undefined } = options
    const { syncMs = () => 0, security } = options
    const settings = { nodes, voters, set, setOf, findsClusterId, prepare, syncMs, seed, said }
    this.#options = security === undefined ? settings : { ...settings, security }
    this.clock = new VirtualClock(options.epoch)
    this.wires = new Wires(this.clock)
  }

  /** From the next start of each node on there are so many voters. */
  reconfigure(voters: number): void {
    this.#options = { ...this.#options, nodes: voters, voters }
  }

  /** Starts a node on what its disk holds; `running` waits until it serves. */
  boot(id: number): void {
    const disk = this.#disks.get(id) ?? this.#firstDisk(id)
    const clock = new NodeClock(this.clock)
    const network = new NodeNetwork(this.wires, id, clock)
    const files = new FaultyFileSystem(disk)
    const start = (this.#starts.get(id) ?? 0) + 1
    this.#starts.set(id, start)
    const random = randomOf(this.#options.seed, `node ${id}, start ${start}`)
    const log = createLogger({
      level: 'info',
      format: 'text',
      clock: this.clock,
      write: (line) => {
        this.lines.push(`${id} ${line.trimEnd()}`)
        this.#options.said(`node ${id} says ${line.slice('00:00:00.000 '.length).trimEnd()}`)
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
    this.#stopped.delete(id)
    const failed = (error: unknown): void => {
      if (!clock.isAlive) return
      node.state = 'failed'
      this.failures.push(error)
      this.#options.said(`node ${id} fails: ${String(error)}`)
    }
    const { security } = this.#options
    const seams = { clock, random, fs: files, network, ...(security !== undefined && { security }) }
    startBrokerOn(seams, { config: this.#config(id), log, failed }, (parts) => {
      node.parts = parts
    }).then((broker) => {
      node.broker = broker
      if (node.state !== 'starting') return
      node.state = 'running'
      node.wellSince = this.clock.monotonic()
    }, failed)
  }

  /** undefined while it is killed. */
  node(id: number): SimulatedNode | undefined {
    return this.#nodes.get(id)
  }

  /** kill -STOP. */
  pause(id: number): void {
    const node = this.#nodes.get(id)!
    node.clock.pause()
    node.wellSince = Infinity
    this.wires.cut(id, id)
  }

  /** kill -CONT. */
  resume(id: number): void {
    const node = this.#nodes.get(id)!
    node.clock.resume()
    if (node.state === 'running') node.wellSince = this.clock.monotonic()
    this.wires.mend(id, id)
  }

  /** kill -9, or a power loss where `survives` says what is left. The others notice with the next
   * event. */
  killNow(id: number, survives?: (path: string) => Survival): void {
    this.beforeKill?.()
    const { clock, network } = this.#nodes.get(id)!
    clock.kill()
    network.kill()
    this.wires.mend(id, id)
    const disk = this.#disks.get(id)!
    if (survives === undefined) disk.kill()
    else disk.crash(survives)
    this.#nodes.delete(id)
  }

  /** A killed node gets a new disk: its next start knows nothing. */
  replaceDisk(id: number): void {
    this.#disks.set(id, this.#newDisk(id))
  }

  /** The partitions of a killed node had a disk of their own, and there is a new one in its
   * place. */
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

  /** SIGTERM to a node that runs. */
  stopLater(id: number): void {
    const node = this.#nodes.get(id)!
    node.state = 'stopping'
    node.broker!.stop().then(
      () => {
        if (this.#nodes.get(id) !== node) return
        this.#nodes.delete(id)
        this.#stopped.add(id)
      },
      (error: unknown) => this.failures.push(error),
    )
  }

  /** It was not killed: it had time to say more before it ended. */
  hasStopped(id: number): boolean {
    return this.#stopped.has(id)
  }

  /** The names in the data directory of a node. */
  directories(id: number): string[] {
    return this.#disks.get(id)!.readdir('/data')
  }

  /** The disk of a node, whether it runs or not; undefined before its first start. */
  disk(id: number): MemoryFileSystem | undefined {
    return this.#disks.get(id)
  }

  /** The newest committed metadata that any node has known. */
  get metadata(): MetadataImage | undefined {
    return this.#newest
  }

  /** Of all topics in the newest metadata. */
  partitions(): PartitionImage[] {
    return [...(this.#newest?.topicsById.values() ?? [])].flatMap(({ partitions }) => partitions)
  }

  /** Of the newest registration; -1 before the first. */
  brokerEpoch(id: number): number {
    return this.#newest?.brokers.get(id)?.epoch ?? -1
  }

  /** Since when the process of a node has run without a fault of its own; Infinity while it does
   * not. */
  wellSince(id: number): number {
    const node = this.#nodes.get(id)
    return node?.state === 'running' ? node.wellSince : Infinity
  }

  /** Events that were played. */
  get events(): number {
    return this.#events
  }

  /** Plays the next event: a timer that fires or a message that arrives, and all that follows
   * from it at the same time. */
  async step(): Promise<void> {
    this.#events++
    const before = this.clock.monotonic()
    this.clock.fireNext()
    this.#eventsNow = this.clock.monotonic() > before ? 0 : this.#eventsNow + 1
    if (this.#eventsNow > MOST_EVENTS_AT_ONCE)
      throw new Error('the time of the cluster stands still')
    await this.settle()
  }

  /** Plays all events of the next `ms`. */
  async pass(ms: number): Promise<void> {
    const end = this.clock.monotonic() + ms
    await this.settle()
    while ((this.clock.nextAlarm() ?? Infinity) <= end) await this.step()
    this.clock.advance(end - this.clock.monotonic())
  }

  /** Runs turns and promises until neither has more to do; time does not move. */
  async settle(): Promise<void> {
    let idle = 0
    for (let turns = 0; idle < IDLE_MICROTASKS; turns++) {
      if (turns >= MOST_TURNS) throw new Error('the turns of the cluster never come to rest')
      idle = this.clock.runTurn() ? 0 : idle + 1
      await Promise.resolve()
    }
    for (const { parts } of this.#nodes.values()) {
      const image = parts?.metadata.image()
      if (image !== undefined && image.offset > (this.#newest?.offset ?? -1)) this.#newest = image
    }
  }

  #firstDisk(id: number): MemoryFileSystem {
    const disk = this.#newDisk(id)
    this.#disks.set(id, disk)
    this.#options.prepare(disk, id)
    return disk
  }

  /** How long the disk of a node takes for each sync. */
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
    const { voters, set, setOf, findsClusterId } = this.#options
    const ids = Array.from({ length: voters }, (_, i) => i + 1)
    const votes = id <= voters
    const own = `PLAINTEXT://127.0.0.1:${clientPort(id)}`
    const controller = `CONTROLLER://127.0.0.1:${controllerPort(id)}`
    const voterList = ids.map((one) => `${one}@127.0.0.1:${controllerPort(one)}`).join(',')
    return loadConfig({
      set: [
        ...SMALL,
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
