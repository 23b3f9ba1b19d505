// Manages the members of one simulated group. Each member is a separate process that joins, and
// later leaves or crashes, at random. The caller defines what the members do in the group.
import { randomBelow, type Random } from '../../../base/random.ts'
import { type ClientProcess, startClient } from './client-process.ts'
import type { Cluster } from '../cluster.ts'

const MAX_MEMBERS = 3

/** The options that all simulated groups share. */
export interface GroupEnvironment {
  readonly cluster: Cluster
  readonly nodes: readonly number[]
  readonly random: Random
  /**
   * The process id of the first member. Later members count up from it, and no id may equal a node
   * id.
   */
  readonly firstId: number
  readonly note: (line: string) => void
  /** Called when a member detects that the cluster has violated a guarantee. */
  readonly broken: (what: string) => void
}

export interface PoolMember {
  leave(): Promise<void>
  /** Called after the member's process has been killed. */
  crashed?(): void
}

export interface MemberPoolOptions<Member extends PoolMember> extends GroupEnvironment {
  /** The prefix of the members' names, such as `reader`. */
  readonly kind: string
  readonly join: (name: string, process: ClientProcess) => Member
}

interface ActiveMember<Member> {
  readonly name: string
  readonly member: Member
  readonly process: ClientProcess
}

export class MemberPool<Member extends PoolMember> {
  readonly #options: MemberPoolOptions<Member>
  #activeMembers: ActiveMember<Member>[] = []
  #count = 0

  constructor(options: MemberPoolOptions<Member>) {
    this.#options = options
  }

  get members(): readonly Member[] {
    return this.#activeMembers.map(({ member }) => member)
  }

  /** Makes one member join, leave or crash. */
  act(): void {
    const { random, note } = this.#options
    const isFull = this.#activeMembers.length >= MAX_MEMBERS
    if (this.#activeMembers.length === 0 || (!isFull && randomBelow(random, 2) === 0))
      return this.add()
    const [gone] = this.#activeMembers.splice(randomBelow(random, this.#activeMembers.length), 1)
    const { name, member, process } = gone!
    if (randomBelow(random, 2) === 0) {
      note(`${name} leaves its group`)
      void member.leave()
    } else {
      note(`${name} crashes`)
      process.kill()
      member.crashed?.()
    }
  }

  /** Ensures that the group has at least one member. */
  finish(): void {
    if (this.#activeMembers.length === 0) this.add()
  }

  /** Makes another member join. */
  add(): void {
    const { cluster, nodes, firstId, kind, note, join } = this.#options
    const id = firstId + this.#count++
    const name = `${kind} ${id}`
    const process = startClient(cluster, { id, name, nodes })
    this.#activeMembers.push({ name, member: join(name, process), process })
    note(`${name} joins its group`)
  }
}
