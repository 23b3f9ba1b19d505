// The scene of one group that members of the classic and of the consumer protocol share, under any
// migration policy. They come, leave, crash, reconnect and lose their way to the coordinator;
// static ones come back with either protocol; the topic grows. No partition has two owners, no
// member is expelled within its session, and in the calm each partition has a living owner.
import { below, type Random, randomOf } from '../../../base/random.ts'
import { randomUuid } from '../../../base/uuid.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import type { TopicImage } from '../../broker/controller/image.ts'
import { Claims, coordinatorIn } from '../checks/claims.ts'
import { ClassicMember } from '../clients/classic-member.ts'
import { SimulatedClient } from '../clients/client.ts'
import { type ClientProcess, startClient } from '../clients/client-process.ts'
import { ConsumerMember } from '../clients/consumer-member.ts'
import { durationOf } from '../faults/outages.ts'
import type { Cast, Scene, Stage } from './scene.ts'
import { Seat } from '../clients/seat.ts'
import { HEARTBEAT_MS, SESSION_TIMEOUT_MS } from '../simulation-settings.ts'

const GROUP = 'mixed'
const TOPIC = 'orders'
const PARTITIONS = 4
const MOST_MEMBERS = 4
const ADMINISTRATOR = 100
const FIRST_MEMBER = 101
/** What the development profile promises a member without a connection. */
const GHOST_GRACE_MS = 1000
/** Only the default lets a group go both ways, so it is played most. */
const POLICIES = [
  'disabled',
  'downgrade',
  'upgrade',
  'upgrade',
  ...Array<string>(4).fill('bidirectional'),
]

export const mixedGroup: Scene = {
  name: 'mixed',
  sizes: [1, 1, 3],
  settings(seed, size) {
    const random = randomOf(seed, 'settings of the mixed group')
    return [
      `samsa.profile=${evictsGhosts(seed, size) ? 'development' : 'kafka'}`,
      policyOf(random),
      `group.consumer.assignors=${below(random, 2) === 0 ? 'uniform' : 'range'}`,
    ]
  },
  // In some runs a group meets another policy with each coordinator.
  settingsOfStart(seed, start) {
    const changes = below(randomOf(seed, 'changes of the policy'), 4) === 0
    return changes ? [policyOf(randomOf(seed, `policy of start ${start}`))] : []
  },
  async cast(stage) {
    await stage.preparation.createTopic(TOPIC, PARTITIONS)
    return new MixedGroup(stage)
  },
}

function policyOf(random: Random): string {
  return `group.consumer.migration.policy=${POLICIES[below(random, POLICIES.length)]}`
}

/** As the development profile does with one broker. */
function evictsGhosts(seed: number, size: number): boolean {
  return size === 1 && below(randomOf(seed, 'profile'), 2) === 0
}

interface Present {
  readonly name: string
  readonly instanceId: string | null
  readonly member: ClassicMember | ConsumerMember
  readonly process: ClientProcess
}

class MixedGroup implements Cast {
  /** A member that crashed without partitions changes the group when its session ends. */
  readonly steadyMs = SESSION_TIMEOUT_MS + 2 * HEARTBEAT_MS
  readonly #stage: Stage
  readonly #random: Random
  readonly #administrator: SimulatedClient
  readonly #present: Present[] = []
  readonly #seats = new Map<string, Seat>()
  readonly #claims = new Claims((name) => this.#seats.get(name)!.ownsUntil)
  /** Of four members so many are static. */
  readonly #statics: number
  /** One of so many members speaks the consumer protocol: where they are rare, the group is often
   * upgraded and downgraded. */
  readonly #rarity: number

  constructor(stage: Stage) {
    this.#stage = stage
    this.#random = randomOf(stage.seed, 'mixed group')
    this.#administrator = new SimulatedClient(stage.cluster, ADMINISTRATOR, TOPIC, stage.nodes)
    this.#statics = below(this.#random, 4)
    this.#rarity = 2 + below(this.#random, 3)
    this.#come()
  }

  act(): void {
    const random = this.#random
    const present = this.#present
    const kind = below(random, 16)
    const chosen = present[below(random, present.length)]
    if (chosen === undefined || (kind < 6 && present.length < MOST_MEMBERS)) this.#come()
    else if (kind < 9 && this.#isMixed()) this.#rollBack()
    else if (kind < 10) this.#go(chosen)
    else if (kind < 12) this.#restart(chosen)
    else if (kind < 14) this.#reconnect(chosen)
    else if (kind < 15) this.#cutOff(chosen)
    else this.#grow()
  }

  needed(): number | undefined {
    return coordinatorIn(this.#stage.cluster, GROUP)
  }

  calm(): void {
    if (this.#present.length === 0) this.#come()
  }

  missing(): string | undefined {
    const now = this.#stage.cluster.clock.monotonic()
    const seats = this.#present.map(({ member }) => member.seat)
    const read = seats.flatMap(({ owned, ownsUntil }) => (ownsUntil > now ? owned : []))
    const unread = this.#topic().partitions.find(({ index }) => !read.includes(index))
    return unread === undefined ? undefined : `nobody reads ${TOPIC}-${unread.index}`
  }

  #come(instanceId = this.#instanceId()): void {
    const { cluster, nodes, note } = this.#stage
    const random = this.#random
    const id = FIRST_MEMBER + this.#seats.size
    const classic = below(random, 3) === 0 ? 'eager' : 'cooperative'
    const kind = below(random, this.#rarity) === 0 ? 'consumer' : classic
    const name = `${kind} ${id}`
    const process = startClient(cluster, { id, name, nodes })
    const seat = this.#seat(name, process)
    const revokeMs = durationOf(random, HEARTBEAT_MS)
    const common = { groupId: GROUP, topic: TOPIC, instanceId, revokeMs }
    const partitionCount = (): number => this.#topic().partitions.length
    note(`${name} comes${instanceId === null ? '' : ` as ${instanceId}`}`)
    const member =
      kind === 'consumer'
        ? new ConsumerMember(seat, {
            ...common,
            topicId: this.#topic().id,
            memberId: randomUuid(random),
          })
        : new ClassicMember(seat, { ...common, isEager: kind === 'eager', partitionCount })
    this.#present.push({ name, instanceId, member, process })
  }

  /** One that no living member has; a member that has gone may have had it. */
  #instanceId(): string | null {
    if (below(this.#random, 4) >= this.#statics) return null
    const names = Array.from({ length: MOST_MEMBERS }, (_, i) => `instance-${i}`)
    return names.find((name) => this.#present.every(({ instanceId }) => instanceId !== name))!
  }

  #seat(name: string, { client }: ClientProcess): Seat {
    const { cluster, nodes, seed, note, broken } = this.#stage
    const seat: Seat = new Seat({
      name,
      client,
      groupId: GROUP,
      unconnectedMs: evictsGhosts(seed, nodes.length) ? GHOST_GRACE_MS : Infinity,
      coordinator: () => this.needed(),
      changed: () => {
        const now = cluster.clock.monotonic()
        // A renewed session claims all partitions anew: others may have got them in between.
        this.#claims.change(name, [], now)
        if (seat.ownsUntil <= now) return
        const places = seat.owned.map((partition) => `${TOPIC}-${partition}`)
        const complaint = this.#claims.change(name, places, now)
        if (complaint !== undefined) broken(complaint)
      },
      note,
      broken,
    })
    this.#seats.set(name, seat)
    return seat
  }

  #go(gone: Present): void {
    const { name, member, process } = gone
    const crashes = below(this.#random, 2) === 0
    this.#present.splice(this.#present.indexOf(gone), 1)
    this.#stage.note(`${name} ${crashes ? 'crashes' : 'leaves'}`)
    if (!crashes) return void member.leave()
    member.seat.vacate()
    process.kill()
  }

  #isMixed(): boolean {
    const classic = this.#present.filter(({ member }) => member instanceof ClassicMember)
    return classic.length > 0 && classic.length < this.#present.length
  }

  /** The consumer protocol was only tried: all its members go. */
  #rollBack(): void {
    const tried = this.#present.filter(({ member }) => member instanceof ConsumerMember)
    for (const member of tried) this.#go(member)
  }

  /** As in a rolling change of the protocol, in either direction. */
  #restart(member: Present): void {
    this.#go(member)
    this.#come(member.instanceId)
  }

  #reconnect({ name, member }: Present): void {
    this.#stage.note(`${name} changes its connection`)
    member.seat.reconnect()
  }

  #cutOff({ process }: Present): void {
    const { nodes, outages } = this.#stage
    const isOut = below(this.#random, 2) === 0
    const links = nodes.map((id) =>
      isOut ? ([process.id, id] as const) : ([id, process.id] as const),
    )
    outages.cut(links, this.#random)
  }

  /** Asked once: whether it happens is left to the faults. */
  #grow(): void {
    const count = this.#topic().partitions.length + 1
    const topics = [{ name: TOPIC, count, assignments: null }]
    const draft = () => ({ topics, timeoutMs: 1000, validateOnly: false })
    const client = this.#administrator
    this.#stage.note(`${TOPIC} is to have ${count} partitions`)
    client.call(client.anyNode(), { api: CreatePartitions, draft }, () => undefined)
  }

  #topic(): TopicImage {
    return this.#stage.cluster.metadata!.topicsByName.get(TOPIC)!
  }
}
