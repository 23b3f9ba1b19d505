// The `uniform` assignor. It gives all members the same number of partitions, as far as their
// subscriptions allow, and moves as few partitions as possible.
import { append } from '../../../../../base/maps.ts'
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from '../modern/assignment.ts'
import type { AssignorInput, MemberSpec } from '../modern/assignor.ts'

export function assignUniformly(input: AssignorInput): ReadonlyMap<string, Assignment> {
  const loads = input.members.map(loadOf)
  const topics = topicsOf(input, loads)
  for (const topic of topics) keepAssigned(topic)
  if (isHomogeneous(input.members)) revokeExcess(topics, loads)
  for (const topic of topics) assignRemaining(topic)
  const shared = topics.filter(({ subscribers }) => subscribers.length > 1)
  for (let round = 0; round < MAX_ROUNDS; round++) {
    // A move in one topic can make room for one in another.
    if (shared.filter(balanceTopic).length === 0) break
  }
  return new Map(loads.map(({ member, assignment }) => [member.memberId, assignment]))
}

/**
 * With overlapping but unequal subscriptions, each round only gets closer to a balance. This many
 * rounds get close enough.
 */
const MAX_ROUNDS = 16

/** A member and the partitions assigned to it so far. */
interface Load {
  readonly member: MemberSpec
  readonly assignment: Map<Uuid, Set<number>>
  size: number
}

interface Topic {
  readonly id: Uuid
  /** The owner of each partition, indexed by partition number. */
  readonly owners: (Load | undefined)[]
  readonly subscribers: Load[]
}

function loadOf(member: MemberSpec): Load {
  return { member, assignment: new Map(), size: 0 }
}

/**
 * Lists the subscribed topics, starting with those that have the most partitions per subscriber.
 * The smaller topics can then even out the imbalance.
 */
function topicsOf({ partitionCount }: AssignorInput, loads: readonly Load[]): Topic[] {
  const topics = new Map<Uuid, Topic>()
  for (const load of loads) {
    for (const id of load.member.topicIds) {
      const known = topics.get(id)
      if (known !== undefined) known.subscribers.push(load)
      else {
        const owners = Array.from({ length: partitionCount(id) }, () => undefined)
        topics.set(id, { id, owners, subscribers: [load] })
      }
    }
  }
  const share = ({ owners, subscribers }: Topic): number => owners.length / subscribers.length
  return [...topics.values()].sort(
    (left, right) =>
      share(right) - share(left) ||
      left.subscribers.length - right.subscribers.length ||
      (left.id < right.id ? -1 : 1),
  )
}

function isHomogeneous(members: readonly MemberSpec[]): boolean {
  const [first, ...others] = members
  return others.every(
    ({ topicIds }) =>
      topicIds.size === first!.topicIds.size &&
      [...topicIds].every((id) => first!.topicIds.has(id)),
  )
}

function keepAssigned({ id, owners, subscribers }: Topic): void {
  for (const load of subscribers) {
    for (const partition of load.member.assignment.get(id)?.keys() ?? []) {
      // Before an upgrade, the leader of the classic group may have assigned partition numbers that
      // do not exist.
      const exists = partition >= 0 && partition < owners.length
      if (exists && owners[partition] === undefined)
        assignPartition({ id, owners }, partition, load)
    }
  }
}

/**
 * Takes away the partitions that exceed each member's quota, which is known in advance when all
 * subscriptions are equal. If the partitions do not divide evenly, the members that own the most
 * keep one extra.
 */
function revokeExcess(topics: readonly Topic[], loads: readonly Load[]): void {
  const count = topics.reduce((sum, { owners }) => sum + owners.length, 0)
  const quota = Math.floor(count / loads.length)
  const byId = new Map(topics.map((topic) => [topic.id, topic]))
  const sorted = loads.toSorted((left, right) => right.size - left.size)
  for (const [i, load] of sorted.entries()) {
    const most = i < count % loads.length ? quota + 1 : quota
    for (const [id, partitions] of [...load.assignment].reverse()) {
      for (const partition of [...partitions].reverse()) {
        if (load.size <= most) break
        unassignPartition(byId.get(id)!, partition)
      }
    }
  }
}

/**
 * Gives the unassigned partitions to the subscribers with the fewest partitions. Consecutive
 * partitions go to the same member.
 */
function assignRemaining(topic: Topic): void {
  const free = [...topic.owners.keys()].filter((partition) => topic.owners[partition] === undefined)
  if (free.length === 0) return
  const waiting = topic.subscribers.toSorted((left, right) => left.size - right.size)
  const sizes = waiting.map(({ size }) => size)
  const takers: number[] = []
  let next = 0
  while (takers.length < free.length) {
    // The members before `next` have each received a partition in this round. Start a new round
    // when the next member has at least as many as they do.
    if (next === sizes.length || sizes[next]! >= sizes[0]!) next = 0
    sizes[next]!++
    takers.push(next++)
  }
  takers.sort((left, right) => left - right)
  for (const [i, partition] of free.entries())
    assignPartition(topic, partition, waiting[takers[i]!]!)
}

/**
 * Moves partitions from the most loaded subscribers to the least loaded. Returns whether it moved
 * any.
 */
function balanceTopic(topic: Topic): boolean {
  const { owners, subscribers } = topic
  const owned = new Map<Load, number[]>()
  for (const [partition, owner] of owners.entries()) {
    append(owned, owner!, partition)
  }
  let hasMoved = false
  for (;;) {
    let most: Load | undefined
    let fewest = subscribers[0]!
    for (const load of subscribers) {
      if (load.size < fewest.size) fewest = load
      const hasSome = (owned.get(load)?.length ?? 0) > 0
      if (hasSome && (most === undefined || load.size > most.size)) most = load
    }
    if (most === undefined || most.size - fewest.size < 2) return hasMoved
    const partition = owned.get(most)!.pop()!
    unassignPartition(topic, partition)
    assignPartition(topic, partition, fewest)
    hasMoved = true
  }
}

function assignPartition(
  { id, owners }: Pick<Topic, 'id' | 'owners'>,
  partition: number,
  to: Load,
): void {
  owners[partition] = to
  to.size++
  const partitions = to.assignment.get(id)
  if (partitions === undefined) to.assignment.set(id, new Set([partition]))
  else partitions.add(partition)
}

function unassignPartition({ id, owners }: Topic, partition: number): void {
  const from = owners[partition]!
  owners[partition] = undefined
  from.size--
  const partitions = from.assignment.get(id)!
  partitions.delete(partition)
  if (partitions.size === 0) from.assignment.delete(id)
}
