// Combines the tracked connections and the coordinator's groups into the clients of the reports.
import type { MetadataImage, TopicImage } from '../../controller/image.ts'
import { isInternalTopic } from '../../handlers/internal-topics.ts'
import type { Claim, Cursor } from '../attribution.ts'
import { applicationOf, type Identity } from '../link.ts'
import type { Meter } from '../meter.ts'
import type { Source } from '../sources.ts'
import type { Traffic } from '../traffic.ts'
import type { Group } from './groups.ts'

export interface Client {
  readonly id: string
  name: string
  readonly groupId: string | null
  /** Undefined if the coordinator does not list the group. */
  group?: Group
  readonly identities: Set<Identity>
  isConnected: boolean
  /** By topic name. */
  readonly writes: Map<string, Meter[]>
  /** By topic name. It includes the cursors that only may belong to the group. */
  readonly reads: Map<string, Cursor[]>
}

const MAX_LISTED_NAMES = 3

export const SHARED_ID_NOTE =
  'Several consumers share a client ID, so some counts of received records are lower bounds. ' +
  'Give each application its own client.id.'

/** The topics of the broker and its add-ons. */
export function isOwnTopic(name: string): boolean {
  return isInternalTopic(name) || /^(__mqtt_sessions|_schemas|_samsa-seeding)$/.test(name)
}

export class Clients {
  readonly topics: readonly TopicImage[]
  /** Sorted by name. */
  readonly all: readonly Client[]
  readonly #traffic: Traffic
  readonly #groups = new Map<string, Client>()
  readonly #sources = new Map<Source, Client>()
  /** The groups that use each chosen client ID. */
  readonly #applications = new Map<string, Set<Client>>()

  constructor(traffic: Traffic, image: MetadataImage, groups: readonly Group[], now: number) {
    this.#traffic = traffic
    this.topics = [...image.topicsByName.values()].filter(({ name }) => !isOwnTopic(name))
    for (const group of groups) this.#addGroup(group, image, now)
    const cursors = this.topics.flatMap((topic) =>
      [...traffic.ofTopic(topic).values()].flatMap(({ readers }) => {
        readers.settleSurvivors()
        return readers.cursors.map((cursor) => ({ topic: topic.name, cursor }))
      }),
    )
    for (const { topic, cursor } of cursors) this.#addToGroups(topic, cursor)
    for (const { topic, cursor } of cursors) {
      if (cursor.candidates.length > 0 || cursor.source === undefined) continue
      listIn(this.#addSource(cursor.source).reads, topic).push(cursor)
    }
    for (const source of traffic.sources.byId.values()) {
      for (const [id, meter] of source.isOwn ? [] : source.writes) {
        const topic = image.topicsById.get(id)?.name
        if (topic === undefined || isOwnTopic(topic)) continue
        listIn(this.#addSource(source).writes, topic).push(meter)
      }
    }
    this.all = this.#named()
  }

  ofSource(source: Source): Client | undefined {
    return this.#sources.get(source)
  }

  #addGroup(group: Group, image: MetadataImage, now: number): void {
    const client = this.#ofGroup(group.id)
    client.group = group
    client.isConnected = group.members.length > 0
    for (const { topic } of group.positions) {
      if (image.topicsByName.has(topic)) listIn(client.reads, topic)
    }
    for (const { memberId, clientId, subscribed, assigned } of group.members) {
      const link = this.#traffic.memberLinks.get(memberId)
      if (link !== undefined) client.identities.add(link)
      this.#uses(client, clientId)
      for (const topic of subscribed) listIn(client.reads, topic)
      for (const { topic: name, partitions } of assigned) {
        listIn(client.reads, name)
        const topic = image.topicsByName.get(name)
        if (topic === undefined || group.isShare) continue
        for (const index of partitions) {
          const readers = this.#traffic.ofTopic(topic).get(index)?.readers
          if (link !== undefined) readers?.adopt({ group: group.id, memberId, link }, 0, now)
        }
      }
    }
    for (const topic of client.reads.keys()) if (isOwnTopic(topic)) client.reads.delete(topic)
  }

  #addToGroups(topic: string, cursor: Cursor): void {
    for (const { by } of cursor.candidates) {
      const client = this.#ofGroup(by.group)
      listIn(client.reads, topic).push(cursor)
      client.identities.add(cursor.link)
      // A consumer with a manual assignment is no member.
      client.isConnected ||= by.memberId === '' && cursor.link.isOpen && by.link.isOpen
      this.#uses(client, cursor.link.clientId)
    }
  }

  #addSource(source: Source): Client {
    const known = this.#sources.get(source)
    if (known !== undefined) return known
    const { clientId } = source.identity
    const users = [...(this.#applications.get(applicationOf(clientId) ?? '') ?? [])]
    const client =
      (users.length === 1 ? users[0] : undefined) ??
      (users.length === 0 ? this.#transactionalGroup(clientId) : undefined) ??
      newClient(`client:${source.id}`, clientName(clientId), null)
    client.identities.add(source.identity)
    if (client.groupId === null) client.isConnected = source.connections > 0
    this.#sources.set(source, client)
    return client
  }

  #transactionalGroup(clientId: string): Client | undefined {
    return this.#groups.get(this.#traffic.transactionalGroups.get(clientId) ?? '')
  }

  #ofGroup(id: string): Client {
    const client = this.#groups.get(id) ?? newClient(`group:${id}`, id, id)
    this.#groups.set(id, client)
    return client
  }

  #uses(client: Client, clientId: string): void {
    const name = applicationOf(clientId)
    if (!name) return
    this.#applications.set(name, (this.#applications.get(name) ?? new Set<Client>()).add(client))
  }

  /** Numbers the clients that share an ID, in the order in which they first connected. */
  #named(): Client[] {
    const byName = new Map<string, Client[]>()
    for (const [, client] of [...this.#sources].toSorted(([one], [other]) => one.id - other.id)) {
      if (client.groupId === null) listIn(byName, client.name).push(client)
    }
    for (const same of byName.values()) {
      if (same.length > 1) for (const [i, client] of same.entries()) client.name += ` #${i + 1}`
    }
    const groups = [...this.#groups.values()].filter(
      ({ isConnected, reads, writes }) => isConnected || reads.size + writes.size > 0,
    )
    return [...groups, ...[...byName.values()].flat()].toSorted(byNames)
  }
}

export function clientName(clientId: string): string {
  return clientId === '' ? '(no client ID)' : clientId
}

export function listed(names: readonly string[]): string {
  const more = names.length - MAX_LISTED_NAMES
  return names.slice(0, MAX_LISTED_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '')
}

export function namesOf(clients: readonly Client[]): string {
  return listed(clients.map(({ name }) => name))
}

export function byNames(one: { readonly name: string }, other: { readonly name: string }): number {
  return one.name < other.name ? -1 : Number(one.name > other.name)
}

/**
 * Returns the bounds of a sum over a client's cursors. They differ if it is undecided which of
 * several connections belongs to the group, and those connections have received different records.
 */
export function sumOver(
  { groupId }: Client,
  cursors: readonly Cursor[],
  valueOf: (cursor: Cursor) => number,
): { readonly min: number; readonly max: number } {
  let certain = 0
  const undecided = new Map<Claim, Cursor[]>()
  for (const cursor of cursors) {
    const claim = cursor.candidates.find(({ by }) => by.group === groupId)
    if (claim === undefined || cursor.group !== undefined) certain += valueOf(cursor)
    else listIn(undecided, claim).push(cursor)
  }
  const sum = { min: certain, max: certain }
  for (const pool of undecided.values()) {
    const values = pool.map(valueOf).toSorted((one, other) => one - other)
    const groups = new Set(pool.flatMap(({ candidates }) => candidates)).size
    // With fewer connections than groups, this group may not have fetched at all. With more, it
    // may have reconnected.
    if (pool.length >= groups + Number(pool[0]!.hasRivals)) sum.min += values[0]!
    const own = pool[0]!.hasRivals ? 1 : Math.max(1, pool.length - groups + 1)
    for (const value of values.slice(-own)) sum.max += value
  }
  return sum
}

export function listIn<Key, Value>(lists: Map<Key, Value[]>, key: Key): Value[] {
  const list = lists.get(key) ?? []
  lists.set(key, list)
  return list
}

function newClient(id: string, name: string, groupId: string | null): Client {
  const edges = { writes: new Map(), reads: new Map() }
  return { id, name, groupId, identities: new Set(), isConnected: false, ...edges }
}
