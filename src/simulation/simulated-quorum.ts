// What a run needs whose voters change (KIP-853): who changes them, who watches that, and which
// disks may be lost. In the end it takes nodes away, to see that a majority of the voters is enough
// and that less is not.
import { randomOf, shuffled } from '../../base/random.ts'
import type { SimulatedClient } from './clients/client.ts'
import type { Cluster } from './cluster.ts'
import { VoterAdministrator } from './clients/voter-administrator.ts'
import { VoterWatch } from './checks/voter-watch.ts'
import type { VotingNodes } from './voting-nodes.ts'

/** Until the voters that are left have noticed that the others are gone, and have committed it. */
const MOST_DECIDING_MS = 30_000
/** Until a leader without a majority resigns. */
const MOST_LEADING_MS = 10_000

export interface SimulatedQuorumOptions {
  readonly cluster: Cluster
  readonly seed: number
  readonly nodes: readonly number[]
  readonly voting: VotingNodes
  readonly note: (line: string) => void
}

export class SimulatedQuorum {
  readonly #options: SimulatedQuorumOptions
  readonly #watch: VoterWatch
  #administrator: VoterAdministrator | undefined
  /** A promise that was broken just before a node was killed. */
  #broken: unknown

  constructor(options: SimulatedQuorumOptions) {
    const { cluster, nodes, voting } = options
    this.#options = options
    this.#watch = new VoterWatch(cluster, nodes, voting)
    voting.mayMove = (id) => this.#mayMiss(id)
    cluster.beforeKill = () => {
      try {
        this.#watch.look()
      } catch (error) {
        this.#broken ??= error
      }
    }
  }

  /** Whether kraft.version has to be raised before voters change. */
  get areFixed(): boolean {
    return this.#options.voting.areFixed
  }

  /** The log names the voters. */
  get isReady(): boolean {
    return this.#watch.voters.length > 0
  }

  /** The last voters vote. */
  get isDone(): boolean {
    return this.#administrator?.isDone === true
  }

  /** From now on `client` changes voters. */
  begin(client: SimulatedClient): void {
    const { cluster, ...options } = this.#options
    const now = (): number => cluster.clock.monotonic()
    this.#administrator = new VoterAdministrator(client, { ...options, watch: this.#watch, now })
  }

  finish(): void {
    this.#administrator?.finish()
  }

  /** After an event. Throws where a promise is broken. */
  look(): void {
    if (this.#broken !== undefined) throw this.#broken
    this.#watch.look()
  }

  /** Gives a killed node a new disk; false where its vote is needed. */
  replaceDisk(id: number): boolean {
    if (!this.#mayMiss(id)) return false
    this.#options.voting.replaceDisk(this.#options.cluster, id)
    this.#options.note(`node ${id} has another directory`)
    return true
  }

  /** Ends processes until the voters that are left are just enough, then one more. */
  async takeAway(until: (isTrue: () => boolean, mostMs: number) => Promise<void>): Promise<void> {
    const { cluster, seed, nodes, note } = this.#options
    const voters = this.#watch.voters.map(({ voterId }) => voterId)
    const order = shuffled(randomOf(seed, 'taken away'), voters)
    const staying = order.splice(0, Math.floor(voters.length / 2) + 1)
    const gone = nodes.filter((id) => !staying.includes(id))
    note(`nodes ${staying.join(',')} are left of the voters ${voters.join(',')}`)
    const before = this.#highWatermark(staying)
    for (const id of gone) cluster.killNow(id)
    if (gone.length > 0) await until(() => this.#highWatermark(staying) > before, MOST_DECIDING_MS)
    const [last, ...few] = staying
    note(`node ${last} is gone as well`)
    cluster.killNow(last!)
    const isLed = (): boolean => few.some((id) => cluster.node(id)!.parts!.quorum.raft.isLeader())
    await until(() => !isLed(), MOST_LEADING_MS)
    const end = this.#highWatermark(few)
    const { clock } = cluster
    const later = clock.monotonic() + MOST_LEADING_MS
    await until(() => clock.monotonic() >= later, Infinity)
    if (!isLed() && this.#highWatermark(few) === end) return
    throw new Error(`the metadata: nodes ${few.join(',')} go on without a majority`)
  }

  #highWatermark(ids: readonly number[]): number {
    const { cluster } = this.#options
    return Math.max(-1, ...ids.map((id) => cluster.node(id)!.parts!.quorum.raft.highWatermark()))
  }

  #mayMiss(id: number): boolean {
    return this.#administrator?.isIdle === true && this.#watch.mayMiss(id)
  }
}
