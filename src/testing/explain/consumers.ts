// Combines the subscriptions, members and connections that the journal knows into consumers.
import { maxOf } from '../../../base/arrays.ts'
import { getOrCreate } from '../../../base/maps.ts'
import type { Member } from '../../diagnostics/consumers/members.ts'
import type { Peer } from '../../diagnostics/consumers/peer.ts'
import type { Reader } from '../../diagnostics/consumers/reader.ts'
import { applicationOf } from '../../diagnostics/flow/client-ids.ts'
import { isStreamsConsumer } from '../../net/client-software.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { Journal, Subscription } from '../clients/journal.ts'

/** The words that tell the clients of one service apart. */
const ROLE = /^(consumer|producer|client|server|reader|writer|group|service|svc|in|out|\d+)$/

export type Exit = NonNullable<Subscription['exit']>

/** A group, or a client that reads without one. */
export interface Consumer {
  /** Such as 'group billing'. */
  readonly name: string
  readonly group: string | undefined
  readonly topics: Set<string>
  readonly peers: Set<Peer>
  /** Includes the readers that may belong to another group with the same client ID. */
  readonly readers: Set<Reader>
  /** Includes those that have disconnected without leaving. */
  readonly members: Member[]
  subscription?: Subscription
  /** Set unless the consumer is still running. */
  exit?: Exit | undefined
}

/** Lists only the topics for which `isShown` returns true. */
export function consumersOf(journal: Journal, isShown: (topic: string) => boolean): Consumer[] {
  const byName = new Map<string, Consumer>()
  const register = (group: string | undefined, peer: Peer, topics: readonly string[]): Consumer => {
    const name = group === undefined ? `client ${peer.name}` : `group ${group}`
    const consumer = getOrCreate(byName, name, () => newConsumer(name, group))
    consumer.peers.add(peer)
    for (const topic of topics.filter(isShown)) consumer.topics.add(topic)
    return consumer
  }

  for (const [group, subscription] of journal.subscriptions) {
    const consumer = register(group, subscription.peer, subscription.topics)
    consumer.subscription = subscription
  }
  for (const member of journal.tracker.members.byId.values()) {
    if (isReplaced(journal, member)) continue
    const assigned = member.assignment.map(({ topic }) => topic)
    const consumer = register(member.group, member.peer, [...member.topics, ...assigned])
    consumer.members.push(member)
  }
  for (const reader of applicationReaders(journal)) {
    for (const group of possibleGroupsOf(journal, reader)) {
      const consumer = register(group, reader.peer, [reader.partition.topic])
      consumer.readers.add(reader)
    }
  }

  const consumers = [...byName.values()]
  for (const consumer of consumers) consumer.exit = exitOf(journal, consumer)
  return consumers
}

function newConsumer(name: string, group: string | undefined): Consumer {
  return { name, group, topics: new Set(), peers: new Set(), readers: new Set(), members: [] }
}

/** Whether the member is from an earlier test, and its group has had a new consumer since. */
function isReplaced(journal: Journal, { group, peer }: Pick<Member, 'group' | 'peer'>): boolean {
  const newestJoinAt = journal.subscriptions.get(group)?.firstJoinAt ?? 0
  return peer.closedAt < journal.since && newestJoinAt > peer.closedAt
}

function applicationReaders({ tracker, deliveries }: Journal): Reader[] {
  const served = deliveries.map(({ reader }) => reader)
  const readers = new Set([...tracker.partitions.readers(), ...served])
  return [...readers].filter(({ peer }) => !peer.isUnchecked && !peer.isViewer)
}

/** Returns `[undefined]` for a reader without a group. */
function possibleGroupsOf(journal: Journal, { claims }: Reader): (string | undefined)[] {
  if (claims.length === 0) return [undefined]
  return claims.filter(({ by }) => !isReplaced(journal, by)).map(({ by }) => by.group)
}

function exitOf(journal: Journal, { members, subscription, peers }: Consumer): Exit | undefined {
  const isJoining = subscription?.peer.isOpen === true && journal.joining.has(subscription.peer)
  if (isJoining || members.some(({ peer }) => peer.isOpen)) return undefined
  if (members.length === 0 && subscription?.exit !== undefined) return subscription.exit
  if ([...peers].some(({ isOpen }) => isOpen)) return undefined
  return { at: maxOf(Array.from(peers, ({ closedAt }) => closedAt)), how: 'disconnected' }
}

export function usesLibrary({ peers }: Consumer, library: Peer['library']): boolean {
  return [...peers].some((peer) => peer.library === library)
}

export function isKafkaStreams({ peers }: Consumer): boolean {
  return [...peers].some(({ clientId }) => isStreamsConsumer(clientId))
}

export function isShareGroup({ members }: Consumer): boolean {
  return members.some(({ protocol }) => protocol === 'share')
}

export function hasPartition({ assignment }: Member, topic: string, partition: number): boolean {
  return assignment.some((one) => one.topic === topic && one.partitions.includes(partition))
}

/** Whether the consumer's group ID or one of its client IDs names the service. */
export function isOfService({ group = '', peers }: Consumer, service: string): boolean {
  const ids = [group, ...Array.from(peers, ({ clientId }) => clientId)]
  return ids.some((id) => serviceOf(id) === service)
}

/** Returns billing for billing-consumer-1, and undefined for a library's default ID. */
export function serviceOf(clientId: string): string | undefined {
  if (clientId === FIXTURE_CLIENT_ID) return undefined
  const words = (applicationOf(clientId) ?? '').toLowerCase().split(/[^a-z\d]+/)
  return words.filter((word) => !ROLE.test(word)).join('-') || undefined
}
