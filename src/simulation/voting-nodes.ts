// Nodes of a simulated cluster whose voters change (KIP-853): how their disks are formatted, which
// directory each has by now, and where its controller listens. Some clusters are formatted with
// their first voters. Others have fixed ones at first, as their settings name them.
import { below, type Random, randomOf, shuffled } from '../../base/random.ts'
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

/** Between the ports of a controller before and after it has moved. */
const PORTS_APART = 100

export class VotingNodes {
  /** Whether the voters are fixed until kraft.version is raised to 1. */
  readonly areFixed: boolean
  /** Whether controllers ask for their votes themselves. */
  readonly joinsItself: boolean
  /** Whether the quorum can do without a node until others know where it listens. */
  mayMove: (id: number) => boolean = () => false
  readonly #seed: number
  readonly #nodes: readonly number[]
  /** Those that vote from the first start on. */
  readonly #first: readonly number[]
  readonly #directories = new Map<number, Uuid>()
  readonly #ports: Map<number, number>
  #disks = 0
  #starts = 0

  constructor(seed: number, nodes: readonly number[]) {
    const random = randomOf(seed, 'first voters')
    this.#seed = seed
    this.#nodes = nodes
    this.areFixed = below(random, 3) === 0
    const count = this.areFixed ? nodes.length : 1 + below(random, nodes.length)
    this.#first = shuffled(random, nodes).slice(0, count)
    this.joinsItself = below(random, 3) === 0
    this.#ports = new Map(nodes.map((id) => [id, controllerPort(id)]))
    for (const id of nodes) this.#directories.set(id, this.#newDirectory())
  }

  readonly ofCluster: Pick<ClusterOptions, 'setOf' | 'prepare'> = {
    setOf: (id) => this.#settingsOf(id),
    prepare: (disk, id) => this.#prepare(disk, id),
  }

  /** Of one start of a node: it may listen elsewhere than before. */
  #settingsOf(id: number): readonly string[] {
    const random = randomOf(this.#seed, `port at start ${++this.#starts}`)
    if (below(random, 4) === 0 && !this.#hasMoved(id) && this.#mayMove(id)) {
      this.#ports.set(id, controllerPort(id) + PORTS_APART)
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

  /** Fills the first disk of a node. */
  #prepare(disk: MemoryFileSystem, id: number): void {
    const initialVoters = this.#first.map((voterId) => this.voter(voterId))
    this.#format(disk, id, this.#first.includes(id) ? { initialVoters } : { isObserver: true })
  }

  /** A killed node gets an empty disk, and with it another directory: that has no vote. */
  replaceDisk(cluster: Cluster, id: number): void {
    cluster.replaceDisk(id)
    this.#directories.set(id, this.#newDirectory())
    this.#format(cluster.disk(id)!, id, { isObserver: true })
  }

  /** How the node would vote now. */
  voter(voterId: number): Omit<Voter, 'kRaftVersionFeature'> {
    const endpoint = { name: 'CONTROLLER', host: '127.0.0.1', port: this.#ports.get(voterId)! }
    const voterDirectoryId = this.#directories.get(voterId)!
    return { voterId, voterDirectoryId, endpoints: [endpoint] }
  }

  /** That vote belongs to the disk that the node has now. */
  hasDisk({ voterId, voterDirectoryId }: Voter): boolean {
    return this.#directories.get(voterId) === voterDirectoryId
  }

  /** Others find the voter, and it has the disk to which its vote belongs. */
  isThere(voter: Voter): boolean {
    return this.hasDisk(voter) && voter.endpoints[0]?.port === this.#ports.get(voter.voterId)
  }

  #hasMoved(id: number): boolean {
    return this.#ports.get(id) !== controllerPort(id)
  }

  /** Who was cut off meanwhile still knows where most of them are. */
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
