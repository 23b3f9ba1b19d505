// The fixture's view of ConsumerTracker: the assignments of each group, and the fetches that belong
// to them. A consumer may have an assignment but no position yet. With auto.offset.reset=latest it
// then misses records that arrive before it looks up the end offset.
import { systemClock } from '../../../base/clock.ts'
import type { Member } from '../../diagnostics/consumers/members.ts'
import type { Library } from '../../net/client-software.ts'
import type { Peer } from '../../diagnostics/consumers/peer.ts'
import { ConsumerTracker } from '../../diagnostics/consumers/tracker.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { DescribedMember } from '../../client/admin/describe-groups.ts'
import type { Connection } from '../../net/connection.ts'
import { readerKey, type ConsumerPositions } from './consumer-positions.ts'
import type { Sweep } from './sweep.ts'

/** A member with one assignment. The next assignment replaces it. */
export interface GroupMember {
  readonly group: string
  readonly memberId: string
  readonly clientId: string
  readonly protocol: 'classic' | 'consumer' | 'streams'
  /** The connection of the member's most recent group request. */
  readonly connection: Connection
  /** The value of `ConsumerPositions.moment` when the member received its assignment. */
  readonly since: number
  /**
   * The assigned partitions. null for a member of a streams group, which is assigned tasks instead.
   */
  readonly partitions: readonly AssignedPartition[] | null
}

interface AssignedPartition {
  readonly topic: string
  readonly partition: number
  readonly reader: string
}

export interface ClientPartition {
  readonly clientId: string
  readonly topic: string
  readonly partition: number
}

interface Read extends ClientPartition {
  /** The groups of the members that have this client ID and this partition. */
  readonly groups: readonly string[]
  readonly source: { readonly connection: Connection }
}

type Fetches = ReturnType<ConsumerPositions['fetchesOf']>

/** Beyond this many groups, the oldest subscriptions without members are forgotten. */
const MAX_GROUPS = 10_000

export class GroupMembers {
  /** It is not the tracker of the findings, which a test may turn off. */
  readonly tracker = new ConsumerTracker(systemClock())
  readonly #connections = new WeakMap<Member['peer'], Connection>()
  readonly #readers: ConsumerPositions
  readonly #members = new Map<string, GroupMember>()
  /**
   * For each group, the topics that its members subscribed to. A classic group's set is replaced
   * with each generation, whereas the other protocols add to the set.
   */
  readonly #subscriptions = new Map<string, ReadonlySet<string>>()

  constructor(readers: ConsumerPositions) {
    this.#readers = readers
    this.tracker.listeners.push({
      joined: (member) => this.#onJoin(member),
      assigned: (member) => this.#onAssignment(member),
      onLeave: ({ memberId }) => void this.#members.delete(memberId),
      evicted: ({ memberId, protocol }) => {
        if (protocol === 'consumer') this.#members.delete(memberId)
      },
    })
  }

  /**
   * Returns the topics that the group's consumers subscribed to, even if those consumers have left.
   */
  topicsOf(group: string): ReadonlySet<string> {
    return this.#subscriptions.get(group) ?? new Set()
  }

  /** Returns the connected members of a group. Some of them may have been removed from it. */
  inGroup(group: string): GroupMember[] {
    return this.#connectedMembers().filter((member) => member.group === group)
  }

  /** Like `inGroup`, but returns the members that have this client ID, in any group. */
  withClientId(clientId: string | null): GroupMember[] {
    return this.#connectedMembers().filter((member) => member.clientId === (clientId ?? ''))
  }

  /** Like `inGroup`, but returns the members of all groups that subscribe to the topic. */
  subscribersOf(topic: string): GroupMember[] {
    return this.#connectedMembers().filter(({ group }) => this.topicsOf(group).has(topic))
  }

  #connectedMembers(): GroupMember[] {
    return Array.from(this.#members.values()).filter(({ connection }) => connection.isServing())
  }

  /** Forgets members that vanished long ago, and empty groups whose topics were deleted. */
  sweep({ image }: Sweep): void {
    const { byId } = this.tracker.members
    for (const [id, { connection }] of this.#members) {
      if (!byId.has(id) && !connection.isServing()) this.#members.delete(id)
    }
    const active = new Set(Array.from(byId.values(), ({ group }) => group))
    for (const [group, topics] of this.#subscriptions) {
      if (active.has(group)) continue
      const hasTopic = [...topics].some((topic) => image.topicsByName.has(topic))
      if (!hasTopic || this.#subscriptions.size > MAX_GROUPS) this.#subscriptions.delete(group)
    }
  }

  /** Forgets groups that were deleted. */
  forget(groups: readonly string[]): void {
    for (const group of groups) this.#subscriptions.delete(group)
    for (const [id, { group }] of this.#members)
      if (groups.includes(group)) this.#members.delete(id)
  }

  /**
   * Returns the partitions that a member has not fetched since their assignment or since the last
   * reset.
   */
  unreadBy({
    memberId,
    clientId,
    assigned: described,
  }: DescribedMember): readonly Omit<AssignedPartition, 'reader'>[] {
    const member = this.#members.get(memberId)
    if (member === undefined) return []
    return (member.partitions ?? partitionsIn(clientId, described)).filter((one) =>
      this.#isUnreadBy(member, { ...one, clientId }),
    )
  }

  /** Whether a member with this client ID has yet to fetch the partition for the group. */
  isUnread(group: string, read: ClientPartition): boolean {
    return this.inGroup(group).some(
      (one) => one.clientId === read.clientId && this.#isUnreadBy(one, read),
    )
  }

  #isUnreadBy({ group, since }: GroupMember, read: ClientPartition): boolean {
    const fetches = this.candidatesOf(group, read).filter(({ at }) => at > since)
    // If several groups cannot be told apart, one connection for each must have fetched.
    return fetches.length < (this.#ownerOf(group, read)?.pool.liveClaims ?? 1)
  }

  /** kafkajs can be recognized only on the connection on which it has joined its group. */
  libraryOf({ library, readers }: Peer): Library {
    if (library !== 'unknown') return library
    const claims = [...readers.values()].flatMap((reader) => reader.claims)
    return claims[0]?.by.peer.library ?? library
  }

  /** Returns the last fetch of each open connection that may read the partition for the group. */
  candidatesOf(group: string, read: ClientPartition): Fetches {
    const fetches = this.#readers.fetchesOf(readerKey(read.clientId, read.topic, read.partition))
    return fetches.filter(({ connection }) => this.mayReadFor(group, read, connection))
  }

  /**
   * Returns the last fetch of each connection among which is that of the group. Returns
   * undefined if the group may not have fetched the partition at all.
   */
  fetchesOf(group: string, read: ClientPartition): Fetches | undefined {
    const { clientId, topic, partition } = read
    const owner = this.#ownerOf(group, read)
    if (owner === undefined) return undefined
    const open = this.candidatesOf(group, read).filter(({ connection }) => {
      const reader = this.tracker.readerOf(connection, topic, partition)
      if (reader === undefined || reader.pool === owner.pool) return true
      // An unrelated reader may have taken the group's claim first.
      return reader.openedAt > owner.at || reader.group === group
    })
    if (open.length >= owner.pool.liveClaims) return open
    // The consumer may have lost its connection.
    const since = this.#members.get(owner.by.memberId)?.since ?? 0
    const closed = this.#readers
      .closedFetchesOf(readerKey(clientId, topic, partition))
      .filter(({ at }) => at > since)
      .filter((one) => this.tracker.readerOf(one.connection, topic, partition)?.group === group)
    return closed.length > 0 ? closed : undefined
  }

  /** Returns the groups for which the connection may be reading. */
  groupsOf(read: Read): readonly string[] {
    if (read.groups.length < 2) return read.groups
    return read.groups.filter((group) => this.mayReadFor(group, read, read.source.connection))
  }

  /** Returns the groups for which the connection of a Fetch request may be reading. */
  groupsOfFetch(arrived: ArrivedRequest): string[] {
    const readers = [...this.tracker.peerOf(arrived).readers.values()]
    return readers.flatMap(({ claims }) => claims.map(({ by }) => by.group))
  }

  /** Returns false only if the connection evidently reads the partition for another group. */
  mayReadFor(group: string, read: ClientPartition, connection: Connection): boolean {
    const claims = this.tracker.readerOf(connection, read.topic, read.partition)?.claims ?? []
    if (claims.some(({ by }) => by.group === group)) return true
    return !claims.some(({ isLive, by }) => isLive && this.#members.has(by.memberId))
  }

  /** Observes a request before it is handled. Returns a callback for its response, if needed. */
  observe(arrived: ArrivedRequest): ((response: unknown) => void) | null {
    const { api, request, connection } = arrived
    if (api.name === 'ApiVersions' || api.name === 'Produce') return null
    this.#connections.set(this.tracker.peerOf(arrived), connection)
    if (!this.tracker.arrived(arrived, api, request)) return null
    return (response) => this.tracker.responded(arrived, api, request, response)
  }

  #ownerOf(group: string, { topic, partition }: ClientPartition) {
    return this.tracker.partitions.find(topic, partition)?.attribution.ownerOf(group)
  }

  #onJoin({ group, protocol, topics }: Member): void {
    if (protocol === 'share') return
    const current = [...this.tracker.members.byId.values()].filter(
      (one) => one.group === group && one.peer.isOpen,
    )
    if (protocol === 'classic' || current.length === 1) this.#subscriptions.delete(group)
    this.#subscribe(group, [...topics, ...current.flatMap((one) => one.topics)])
  }

  #onAssignment(member: Member): void {
    const { group, memberId, protocol, topics, assignment } = member
    if (protocol === 'share') return
    // A subscription by pattern names no topics, so also record the assigned ones.
    if (protocol === 'consumer')
      this.#subscribe(group, [...topics, ...assignment.map(({ topic }) => topic)])
    const connectionOf = (): Connection => this.#connections.get(member.peer)!
    const clientId = connectionOf().clientId ?? ''
    this.#members.set(memberId, {
      group,
      memberId,
      clientId,
      protocol,
      since: this.#readers.moment,
      partitions: protocol === 'streams' ? null : partitionsIn(clientId, assignment),
      get connection() {
        return connectionOf()
      },
    })
  }

  #subscribe(group: string, topics: readonly string[]): void {
    this.#subscriptions.set(group, new Set([...this.topicsOf(group), ...topics]))
  }
}

function partitionsIn(clientId: string, topics: Member['assignment']): AssignedPartition[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({
      topic,
      partition,
      reader: readerKey(clientId, topic, partition),
    })),
  )
}
