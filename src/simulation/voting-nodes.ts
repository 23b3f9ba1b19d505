// Configures the nodes of a simulated cluster with dynamic voters (KIP-853). It formats their disks
// and tracks each node's current directory id and controller port. Some clusters are formatted with
// initial voters, and others start with a static quorum from controller.quorum.voters.
import { randomBelow, type Random, randomOf, shuffled } from '../../base/random.ts'
import { randomUuid, type Uuid } from '../../base/uuid.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import type { MemoryFileSystem } from '../../storage/fs/memory-fs.ts'
import { formatDirectory } from '../broker/controller/format.ts'
import type { Voter } from '../broker/raft/control-records.ts'
import {
  CLUSTER_ID,
  clientPort,
  type Cluster,
  type ClusterOptions,
  controllerPort,
} from './cluster.ts'

/** The distance between a controller's original port and the port that it moves to. */
const MOVED_PORT_OFFSET = 100

export class VotingNodes {
  /** Whether the quorum is static until kraft.version is raised to 1. */
  readonly areFixed: boolean
  /** Whether controllers add themselves as voters (controller.quorum.auto.join.enable). */
  readonly joinsItself: boolean
  /** Returns whether the quorum can work without a node until the others learn its new port. */
  mayMove: (id: number) => boolean = () => false
  readonly #seed: number
  readonly #nodes: readonly number[]
  /** The initial voters. */
  readonly #initialVoters: readonly number[]
  readonly #directories = new Map<number, Uuid>()
  readonly #ports: Map<number, number>
  #disks = 0
  #startCount = 0

  constructor(seed: number, nodes: readonly number[]) {
    const random = randomOf(seed, 'first voters')
    this.#seed = seed
    this.#nodes = nodes
    this.areFixed = randomBelow(random, 3) === 0
    const count = this.areFixed ? nodes.length : 1 + randomBelow(random, nodes.length)
    this.#initialVoters = shuffled(random, nodes).slice(0, count)
    this.joinsItself = randomBelow(random, 3) === 0
    this.#ports = new Map(nodes.map((id) => [id, controllerPort(id)]))
    for (const id of nodes) this.#directories.set(id, this.#newDirectory())
  }

  readonly ofCluster: Pick<ClusterOptions, 'setOf' | 'prepare'> = {
    setOf: (id) => this.#settingsOf(id),
    prepare: (disk, id) => this.#prepare(disk, id),
  }

  /**
   * Returns the settings for one start of a node, which may move its controller listener to another
   * port.
   */
  #settingsOf(id: number): readonly string[] {
    const random = randomOf(this.#seed, `port at start ${++this.#startCount}`)
    if (randomBelow(random, 4) === 0 && !this.#hasMoved(id) && this.#mayMove(id)) {
      this.#ports.set(id, controllerPort(id) + MOVED_PORT_OFFSET)
    }
    const addressOf = (node: number): string => `127.0.0.1:${this.#ports.get(node)}`
    const servers = this.#nodes.map(addressOf)
    const voters = this.#nodes.map((node) => `${node}@${addressOf(node)}`)
    return [
      `controller.quorum.auto.join.enable=${this.joinsItself}`,
      `listeners=PLAINTEXT://127.0.0.1:${clientPort(id)},CONTROLLER://${addressOf(id)}`,
      `controller.quorum.voters=${this.areFixed ? voters.join(',') : ''}`,
      ...(this.areFixed ? [] : [`controller.quorum.bootstrap.servers=${servers.join(',')}`]),
    ]
  }

  /** Formats a node's first disk. */
  #prepare(disk: MemoryFileSystem, id: number): void {
    const initialVoters = this.#initialVoters.map((voterId) => this.voter(voterId))
    this.#format(
      disk,
      id,
      this.#initialVoters.includes(id) ? { initialVoters } : { isObserver: true },
    )
  }

  /** Gives a killed node an empty disk with a new directory id, which is not a voter. */
  replaceDisk(cluster: Cluster, id: number): void {
    cluster.replaceDisk(id)
    this.#directories.set(id, this.#newDirectory())
    this.#format(cluster.disk(id)!, id, { isObserver: true })
  }

  /** Returns the voter entry for a node's current directory and endpoint. */
  voter(voterId: number): Omit<Voter, 'kRaftVersionFeature'> {
    const endpoint = { name: 'CONTROLLER', host: '127.0.0.1', port: this.#ports.get(voterId)! }
    const voterDirectoryId = this.#directories.get(voterId)!
    return { voterId, voterDirectoryId, endpoints: [endpoint] }
  }

  /** Returns whether the voter's directory id is that of the node's current disk. */
  hasDisk({ voterId, voterDirectoryId }: Voter): boolean {
    return this.#directories.get(voterId) === voterDirectoryId
  }

  /** Returns whether both the voter's directory id and its endpoint are current. */
  isThere(voter: Voter): boolean {
    return this.hasDisk(voter) && voter.endpoints[0]?.port === this.#ports.get(voter.voterId)
  }

  #hasMoved(id: number): boolean {
    return this.#ports.get(id) !== controllerPort(id)
  }

  /**
   * Only a minority may change ports, so that a node that was cut off can still reach most of the
   * others.
   */
  #mayMove(id: number): boolean {
    const moved = this.#nodes.filter((node) => this.#hasMoved(node))
    return moved.length + 1 < this.#nodes.length / 2 && this.mayMove(id)
  }

  #newDirectory(): Uuid {
    return randomUuid(this.#randomOfDisk())
  }

  #randomOfDisk(): Random {
    return randomOf(this.#seed, `disk ${++this.#disks}`)
  }

  #format(
    fs: MemoryFileSystem,
    nodeId: number,
    votes: Pick<Parameters<typeof formatDirectory>[0], 'initialVoters' | 'isObserver'>,
  ): void {
    formatDirectory({
      fs,
      clock: new VirtualClock(),
      random: this.#randomOfDisk(),
      directory: '/data',
      clusterId: CLUSTER_ID,
      nodeId,
      directoryId: this.#directories.get(nodeId)!,
      ...(this.areFixed ? {} : votes),
    })
  }
}
