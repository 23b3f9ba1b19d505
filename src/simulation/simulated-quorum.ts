// Drives a simulation with dynamic voters (KIP-853). It sets up the quorum checker and a client
// that changes the voters, and decides which disks may be lost. At the end it kills nodes, to
// verify that a majority of the voters can commit and a minority cannot.
import { randomOf, shuffled } from '../../base/random.ts'
import type { SimulatedClient } from './clients/client.ts'
import type { Cluster } from './cluster.ts'
import { VoterAdministrator } from './clients/voter-administrator.ts'
import { QuorumChecker } from './checks/quorum-checker.ts'
import type { VotingNodes } from './voting-nodes.ts'

/**
 * The time allowed for the remaining voters to notice that the other nodes are gone, and to commit
 * a new metadata record as a result.
 */
const MAX_COMMIT_MS = 30_000
/** The time allowed for a leader without a majority to resign. */
const MAX_RESIGN_MS = 10_000

export interface SimulatedQuorumOptions {
  readonly cluster: Cluster
  readonly seed: number
  readonly nodes: readonly number[]
  readonly voting: VotingNodes
  readonly note: (line: string) => void
}

export class SimulatedQuorum {
  readonly #options: SimulatedQuorumOptions
  readonly #checker: QuorumChecker
  #administrator: VoterAdministrator | undefined
  /** A violation that was detected just before a node was killed. */
  #failure: unknown

  constructor(options: SimulatedQuorumOptions) {
    const { cluster, nodes, voting } = options
    this.#options = options
    this.#checker = new QuorumChecker(cluster, nodes, voting)
    voting.mayMove = (id) => this.#canLoseNode(id)
    cluster.beforeKill = () => {
      try {
        this.#checker.check()
      } catch (error) {
        this.#failure ??= error
      }
    }
  }

  /** Whether kraft.version has to be raised before voters change. */
  get areFixed(): boolean {
    return this.#options.voting.areFixed
  }

  /** Whether the metadata log contains a committed voter set. */
  get isReady(): boolean {
    return this.#checker.voters.length > 0
  }

  /** Whether the final voter set is in place. */
  get isDone(): boolean {
    return this.#administrator?.isDone === true
  }

  /** Starts changing the voters through `client`. */
  begin(client: SimulatedClient): void {
    const { cluster, ...options } = this.#options
    const now = (): number => cluster.clock.monotonic()
    this.#administrator = new VoterAdministrator(client, { ...options, watch: this.#checker, now })
  }

  finish(): void {
    this.#administrator?.finish()
  }

  /** Checks the invariants and throws on a violation. Call it after each event. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure
    this.#checker.check()
  }

  /**
   * Gives a killed node a new disk. Returns false, and keeps the old disk, if the quorum needs the
   * node's vote.
   */
  replaceDisk(id: number): boolean {
    if (!this.#canLoseNode(id)) return false
    this.#options.voting.replaceDisk(this.#options.cluster, id)
    this.#options.note(`node ${id} has a new directory id`)
    return true
  }

  /**
   * Kills nodes until a bare majority of the voters is left, and then one more. Checks that the
   * quorum commits in the first case and not in the second.
   */
  async takeAway(until: (isTrue: () => boolean, maxMs: number) => Promise<void>): Promise<void> {
    const { cluster, seed, nodes, note } = this.#options
    const voters = this.#checker.voters.map(({ voterId }) => voterId)
    const order = shuffled(randomOf(seed, 'taken away'), voters)
    const staying = order.splice(0, Math.floor(voters.length / 2) + 1)
    const gone = nodes.filter((id) => !staying.includes(id))
    note(`only nodes ${staying.join(',')} of the voters ${voters.join(',')} keep running`)
    const before = this.#highWatermark(staying)
    for (const id of gone) cluster.killNow(id)
    if (gone.length > 0) await until(() => this.#highWatermark(staying) > before, MAX_COMMIT_MS)
    const [last, ...few] = staying
    note(`node ${last} is killed too`)
    cluster.killNow(last!)
    const isLed = (): boolean => few.some((id) => cluster.node(id)!.parts!.quorum.raft.isLeader())
    await until(() => !isLed(), MAX_RESIGN_MS)
    const end = this.#highWatermark(few)
    const { clock } = cluster
    const later = clock.monotonic() + MAX_RESIGN_MS
    await until(() => clock.monotonic() >= later, Infinity)
    if (!isLed() && this.#highWatermark(few) === end) return
    throw new Error(
      `metadata quorum: nodes ${few.join(',')} still lead or commit without a majority`,
    )
  }

  #highWatermark(ids: readonly number[]): number {
    const { cluster } = this.#options
    return Math.max(-1, ...ids.map((id) => cluster.node(id)!.parts!.quorum.raft.highWatermark()))
  }

  #canLoseNode(id: number): boolean {
    return this.#administrator?.isIdle === true && this.#checker.hasMajorityWithout(id)
  }
}
