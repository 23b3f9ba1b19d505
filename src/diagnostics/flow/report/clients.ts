// Combines the tracked connections and the coordinator's groups into the clients of the reports.
// A client is a group, or a `Source` of traffic that cannot be matched with a group.
import { getOrCreate } from '../../../../base/maps.ts'
import type { FlowService } from '../../../telemetry/flow.ts'
import type { MetadataImage, TopicImage } from '../../../broker/controller/image.ts'
import { isInternalTopic } from '../../../broker/handlers/metadata/internal-topics.ts'
import type { Claimant, Pool } from '../../consumers/attribution.ts'
import { mayBeSameClient, type Peer } from '../../consumers/peer.ts'
import type { Reader } from '../../consumers/reader.ts'
import type { ConsumerTracker } from '../../consumers/tracker.ts'
import { applicationOf } from '../client-ids.ts'
import type { Meter } from '../../consumers/meter.ts'
import type { Source } from '../sources.ts'
import type { Traffic } from '../traffic.ts'
import type { Group, Groups, Member } from './groups.ts'
import { byNames, clientName } from './names.ts'

export interface Client {
  readonly id: string
  name: string
  readonly groupId: string | null
  /** Undefined if the coordinator does not list the group. */
  group?: Group
  service?: FlowService | undefined
  readonly identities: Set<Peer>
  isConnected: boolean
  /** By topic name. */
  readonly writes: Map<string, Meter[]>
  /** By topic name. There is a pool for each claim, which may have other groups' readers too. */
  readonly reads: Map<string, Pool[]>
}

/** The topics of the broker and its add-ons. */
export function isOwnTopic(name: string): boolean {
  return (
    isInternalTopic(name) || /^(__mqtt_sessions|__mqtt_bridges|_schemas|_samsa-seeding)$/.test(name)
  )
}

export class Clients {
  readonly topics: readonly TopicImage[]
  /** Sorted by name. */
  readonly all: readonly Client[]
  readonly #tracker: ConsumerTracker
  readonly #traffic: Traffic
  readonly #image: MetadataImage
  readonly #byGroup = new Map<string, Client>()
  readonly #bySource = new Map<Source, Client>()
  /** The groups that use each client ID, apart from the default IDs of libraries. */
  readonly #groupsByApplication = new Map<string, Set<Client>>()

  constructor(tracker: ConsumerTracker, traffic: Traffic, image: MetadataImage, groups: Groups) {
    this.#tracker = tracker
    this.#traffic = traffic
    this.#image = image
    this.topics = [...image.topicsByName.values()].filter(({ name }) => !isOwnTopic(name))

    // The groups come first, because a source may belong to one of them.
    for (const group of groups.listed) this.#addGroup(group)
    const readers = this.#settleReaders()
    for (const reader of readers) this.#addReadsOfGroups(reader, groups.omitted)
    for (const client of this.#byGroup.values()) client.service = this.#serviceOf(client)

    for (const reader of readers) this.#addReadsWithoutGroup(reader)
    for (const source of traffic.sources.byId.values()) this.#addWrites(source)

    const activeGroups = [...this.#byGroup.values()].filter(isActive)
    const withoutGroup = numberEqualNames(this.#clientsWithoutGroup())
    this.all = [...activeGroups, ...withoutGroup].sort(byNames)
    numberEqualServices(this.all)
  }

  ofSource(source: Source): Client | undefined {
    return this.#bySource.get(source)
  }

  #addGroup(group: Group): void {
    const client = this.#clientOfGroup(group.id)
    client.group = group
    client.isConnected = group.members.length > 0

    for (const member of group.members) {
      this.#registerClientId(client, member.clientId)
      const peer = this.#peerOf(member)
      if (peer === undefined) continue
      client.identities.add(peer)
      if (peer.isOpen && !group.isShare)
        this.#adoptReaders({ group: group.id, memberId: member.memberId, peer }, member)
    }

    const withOffsets = group.positions
      .map(({ topic }) => topic)
      .filter((topic) => this.#image.topicsByName.has(topic))
    for (const topic of [...withOffsets, ...group.members.flatMap(topicsOfMember)]) {
      if (!isOwnTopic(topic)) client.reads.set(topic, [])
    }
  }

  /** Gives a member the readers that were fetching its partitions before it claimed them. */
  #adoptReaders(claimant: Claimant, { assigned }: Member): void {
    for (const { topic: name, partitions } of assigned) {
      const topic = this.#image.topicsByName.get(name)
      if (topic === undefined) continue
      const tracked = this.#tracker.partitions.ofTopic(topic)
      for (const index of partitions)
        tracked.get(index)?.attribution.adopt(claimant, 0, claimant.peer.activeAt)
    }
  }

  /** Splits the pools as far as is possible by now. Returns one reader of each pool. */
  #settleReaders(): Reader[] {
    const partitions = this.topics.flatMap((topic) => [
      ...this.#tracker.partitions.ofTopic(topic).values(),
    ])
    const readers = partitions.flatMap((partition) => partition.readers)
    for (const reader of readers) {
      reader.partition.attribution.settleSurvivor(reader)
      settleByService(reader)
    }
    const byPool = new Map(readers.map((reader) => [reader.pool, reader]))
    return [...byPool.values()]
  }

  #addReadsOfGroups({ pool, partition }: Reader, omitted: ReadonlySet<string>): void {
    for (const { by, isLive } of pool.claims) {
      if (!isLive && omitted.has(by.group)) continue
      const client = this.#clientOfGroup(by.group)
      listIn(client.reads, partition.topic).push(pool)
      if (!client.identities.has(by.peer)) this.#registerClientId(client, by.peer.clientId)
      client.identities.add(by.peer)
      // A consumer with a manual assignment is no member, so the coordinator does not list it.
      const isManual = by.memberId === ''
      if (isManual && pool.openReaders > 0 && by.peer.isOpen) client.isConnected = true
    }
  }

  #addReadsWithoutGroup({ pool, peer, partition }: Reader): void {
    if (pool.claims.size > 0) return
    const source = this.#traffic.sources.byId.get(peer.sourceId)
    if (source !== undefined) listIn(this.#clientOfSource(source).reads, partition.topic).push(pool)
  }

  #addWrites(source: Source): void {
    if (source.isOwn) return
    for (const [topicId, meter] of source.writes) {
      const topic = this.#image.topicsById.get(topicId)?.name
      if (topic === undefined || isOwnTopic(topic)) continue
      listIn(this.#clientOfSource(source).writes, topic).push(meter)
    }
  }

  #clientOfGroup(id: string): Client {
    return getOrCreate(this.#byGroup, id, () => newClient(`group:${id}`, id, id))
  }

  #clientOfSource(source: Source): Client {
    return getOrCreate(this.#bySource, source, () => {
      const client = this.#groupOfSource(source) ?? newClientWithoutGroup(source)
      client.identities.add(source.identity)
      return client
    })
  }

  /** Finds the only group with the source's client ID and origin, or that of its transactions. */
  #groupOfSource(source: Source): Client | undefined {
    const { clientId } = source.identity
    const withSameId = this.#groupsByApplication.get(applicationOf(clientId) ?? '') ?? []
    const candidates = [...withSameId].filter(({ identities }) =>
      [...identities].some((peer) => hasSameOrigin(peer, source)),
    )
    if (candidates.length > 1) return undefined
    if (candidates.length === 1) return candidates[0]

    const commit = this.#traffic.transactionalGroups.get(clientId)
    if (commit === undefined || !hasSameOrigin(commit.peer, source)) return undefined
    return this.#byGroup.get(commit.group)
  }

  #registerClientId(group: Client, clientId: string): void {
    const application = applicationOf(clientId)
    if (!application) return
    getOrCreate(this.#groupsByApplication, application, () => new Set()).add(group)
  }

  /** Returns the group's only known service. Former members count only if there are no others. */
  #serviceOf({ group, identities }: Client): FlowService | undefined {
    const members = group?.members ?? []
    const peers = members.length > 0 ? members.map((one) => this.#peerOf(one)) : [...identities]
    const services = new Set(peers.flatMap((peer) => peer?.service ?? []))
    return services.size === 1 ? [...services][0] : undefined
  }

  #peerOf({ memberId }: Member): Peer | undefined {
    return this.#tracker.members.byId.get(memberId)?.peer
  }

  /** In the order in which they first connected. */
  #clientsWithoutGroup(): Client[] {
    return [...this.#bySource]
      .sort(([a], [b]) => a.id - b.id)
      .map(([, client]) => client)
      .filter(({ groupId }) => groupId === null)
  }
}

function newClient(id: string, name: string, groupId: string | null): Client {
  const edges = { writes: new Map(), reads: new Map() }
  return { id, name, groupId, identities: new Set(), isConnected: false, ...edges }
}

function newClientWithoutGroup({ id, identity, connections }: Source): Client {
  const client = newClient(`client:${id}`, clientName(identity.clientId), null)
  return { ...client, service: identity.service, isConnected: connections > 0 }
}

function isActive({ isConnected, reads, writes }: Client): boolean {
  return isConnected || reads.size > 0 || writes.size > 0
}

function topicsOfMember({ subscribed, assigned }: Member): string[] {
  return [...subscribed, ...assigned.map(({ topic }) => topic)]
}

/**
 * Returns whether a connection is one of the source's, or is in its process. A shared client ID
 * proves nothing, because frameworks give all their applications the same one.
 */
function hasSameOrigin({ sourceId, service }: Peer, { id, identity }: Source): boolean {
  return sourceId === id || (service !== undefined && service === identity.service)
}

/** Gives a reader to the only one of its candidate groups that can be in its process. */
function settleByService(reader: Reader): void {
  const { peer, pool, partition } = reader
  if (peer.service === undefined || pool.claims.size < 2 || pool.hasRivals) return
  const own = reader.claims.filter(({ by }) => mayBeSameClient(by.peer, peer))
  if (own.length === 1) partition.attribution.settle(reader, own[0]!.by.group)
}

/** Appends #1, #2 and so on to the names that several clients share. Returns the clients. */
function numberEqualNames(clients: readonly Client[]): Client[] {
  const namesakes = [...Map.groupBy(clients, ({ name }) => name).values()]
  for (const same of namesakes.filter(({ length }) => length > 1)) {
    for (const [i, client] of same.entries()) client.name += ` #${i + 1}`
  }
  return namesakes.flat()
}

/** Numbers the services that share a name, in the order of their IDs. */
function numberEqualServices(clients: readonly Client[]): void {
  const services = new Set(clients.flatMap(({ service }) => service ?? []))
  const byName = Map.groupBy(services, ({ name }) => name)
  for (const client of clients) {
    if (client.service === undefined) continue
    const { id, name } = client.service
    const namesakes = byName.get(name)!
    if (namesakes.length === 1) continue
    const earlier = namesakes.filter((service) => service.id < id)
    client.service = { id, name: `${name} #${earlier.length + 1}` }
  }
}

/** Returns the list of a key, and creates it if necessary. */
export function listIn<Key, Value>(lists: Map<Key, Value[]>, key: Key): Value[] {
  return getOrCreate(lists, key, () => [])
}
