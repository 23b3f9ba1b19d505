// The members of one group in the simulation: each a process of its own that comes, and leaves or
// crashes later, by chance. What members do in their group is the affair of the group.
import { below, type Random } from '../../../base/random.ts'
import { type ClientProcess, startClient } from './client-process.ts'
import type { Cluster } from '../cluster.ts'

const MOST_MEMBERS = 3

/** What all groups of a simulation need. */
export interface GroupSurroundings {
  readonly cluster: Cluster
  readonly nodes: readonly number[]
  readonly random: Random
  /** Of the first member; the next ones count on. None of a node. */
  readonly firstId: number
  readonly note: (line: string) => void
  /** Told what members may hold against the cluster. */
  readonly broken: (what: string) => void
}

export interface CrowdMember {
  leave(): Promise<void>
  /** Its process has ended. */
  crashed?(): void
}

export interface CrowdOptions<Member extends CrowdMember> extends GroupSurroundings {
  /** Such as `reader`. */
  readonly kind: string
  readonly join: (name: string, process: ClientProcess) => Member
}

interface Present<Member> {
  readonly name: string
  readonly member: Member
  readonly process: ClientProcess
}

export class Crowd<Member extends CrowdMember> {
  readonly #options: CrowdOptions<Member>
  #present: Present<Member>[] = []
  #count = 0

  constructor(options: CrowdOptions<Member>) {
    this.#options = options
  }

  get members(): readonly Member[] {
    return this.#present.map(({ member }) => member)
  }

  /** One comes, leaves or crashes. */
  act(): void {
    const { random, note } = this.#options
    const isFull = this.#present.length === MOST_MEMBERS
    if (this.#present.length === 0 || (!isFull && below(random, 2) === 0)) return this.#join()
    const [gone] = this.#present.splice(below(random, this.#present.length), 1)
    const { name, member, process } = gone!
    if (below(random, 2) === 0) {
      note(`${name} leaves its group`)
      void member.leave()
    } else {
      note(`${name} crashes`)
      process.kill()
      member.crashed?.()
    }
  }

  /** Somebody is there from now on. */
  finish(): void {
    if (this.#present.length === 0) this.#join()
  }

  #join(): void {
    const { cluster, nodes, firstId, kind, note, join } = this.#options
    const id = firstId + this.#count++
    const name = `${kind} ${id}`
    const process = startClient(cluster, { id, name, nodes })
    this.#present.push({ name, member: join(name, process), process })
    note(`${name} joins its group`)
  }
}
