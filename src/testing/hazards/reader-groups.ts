// Works out to which group a fetching connection belongs. A Fetch request names no group, and
// unrelated consumers often share a client ID, such as `kafkajs` or `rdkafka`. But a connection can
// belong only to a group that was assigned the partition when the connection first fetched it.
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import type { Connection } from '../../net/connection.ts'
import { type ConsumerPositions, readerKey } from '../groups/consumer-positions.ts'
import type { GroupMembers } from '../groups/group-members.ts'
import type { PartitionRead } from './partition-read.ts'

export interface ClientPartition {
  readonly clientId: string
  readonly topic: string
  readonly partition: number
}

type Fetches = ReturnType<ConsumerPositions['fetchesOf']>

export class ReaderGroups {
  readonly #members: GroupMembers
  readonly #readers: ConsumerPositions
  /** For each connection and `readerKey`, the groups that had the partition at the first Fetch. */
  readonly #firstOwners = new WeakMap<Connection, Map<string, readonly string[]>>()

  constructor(members: GroupMembers, readers: ConsumerPositions) {
    this.#members = members
    this.#readers = readers
  }

  /** Observes a Fetch request, also while no hazard is active. */
  fetches({ request, connection, clientId, topicName }: ArrivedRequest): void {
    const known = this.#firstOwners.get(connection) ?? new Map<string, readonly string[]>()
    this.#firstOwners.set(connection, known)
    for (const { topic, topicId, partitions } of (request as RequestOf<typeof Fetch>).topics) {
      const name = topic || (topicName(topicId) ?? '')
      for (const { partition } of partitions) {
        const key = readerKey(clientId, name, partition)
        if (!known.has(key)) known.set(key, this.#ownersOf(clientId, key))
      }
    }
  }

  /**
   * Returns the last fetch of each connection among which is that of the group. Returns
   * undefined if the group may not have fetched the partition at all.
   */
  fetchesOf(group: string, { clientId, topic, partition }: ClientPartition): Fetches | undefined {
    const key = readerKey(clientId, topic, partition)
    const owners = new Set([group, ...this.#ownersOf(clientId, key)])
    const all = this.#readers.fetchesOf(key).map((fetch) => {
      const groups = this.#firstOwnersOf(fetch.connection, key)
      return { fetch, groups: groups.filter((one) => owners.has(one)) }
    })
    // If N connections can belong only to the same N groups, each of these groups has one of them.
    const candidates = all.filter(({ groups }) => groups.includes(group))
    for (const { groups: set } of candidates.toSorted(
      (a, b) => a.groups.length - b.groups.length,
    )) {
      const within = all.filter(
        ({ groups }) => groups.length > 0 && groups.every((one) => set.includes(one)),
      )
      if (within.length < set.length) continue
      return within.filter(({ groups }) => groups.includes(group)).map(({ fetch }) => fetch)
    }
    return this.#beforeReconnect(group, clientId, key)
  }

  /** Returns the groups for which the connection may be reading. */
  groupsOf(read: PartitionRead): readonly string[] {
    if (read.groups.length < 2) return read.groups
    return read.groups.filter((group) => this.mayReadFor(group, read, read.source.connection))
  }

  /** Returns false only if the connection evidently reads the partition for another group. */
  mayReadFor(group: string, read: ClientPartition, connection: Connection): boolean {
    const key = readerKey(read.clientId, read.topic, read.partition)
    const others = this.#ownersOf(read.clientId, key).filter((one) => one !== group)
    const first = this.#firstOwnersOf(connection, key)
    if (!others.some((other) => first.includes(other))) return true
    if (!first.includes(group)) return false
    return this.fetchesOf(group, read)?.some((one) => one.connection === connection) ?? true
  }

  /** Returns the last fetch of a consumer of the group that has lost its connection, if any. */
  #beforeReconnect(group: string, clientId: string, key: string): Fetches | undefined {
    const members = this.#members.withClientId(clientId).filter((one) => one.group === group)
    const fetches = this.#readers.closedFetchesOf(key).filter(({ connection, at }) => {
      const [only, ...others] = this.#firstOwnersOf(connection, key)
      return only === group && others.length === 0 && members.every(({ since }) => at > since)
    })
    return fetches.length > 0 ? fetches : undefined
  }

  #firstOwnersOf(connection: Connection, key: string): readonly string[] {
    return this.#firstOwners.get(connection)?.get(key) ?? []
  }

  #ownersOf(clientId: string | null, key: string): string[] {
    const owners = this.#members
      .withClientId(clientId)
      .filter(({ partitions }) => partitions?.some(({ reader }) => reader === key))
    return [...new Set(owners.map(({ group }) => group))]
  }
}
