// Builds a request for any API that refers to one topic and partition. Fields are filled in by name
// from the API's schema, so a new API or version needs no change here.
import type { Kind, Member } from '../../protocol/schema/kind.ts'
import type { Api } from '../../protocol/schema/message.ts'
import { batchOf } from './batches.ts'

export interface Place {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
}

export type Fields = Readonly<Record<string, unknown>>

const TOPIC_NAMES = /^(topic|topicName|resourceName|topicNames|subscribedTopicNames|sourceTopics)$/
const PARTITIONS = /^(index|partition|partitionIndex|partitions|partitionIndexes)$/
const TOPIC_RESOURCE = 2

/**
 * Typical client values. Timeouts are long, so that a request that waits instead of failing is
 * noticed.
 */
const DEFAULTS: Fields = {
  timeoutMs: 30_000,
  maxWaitMs: 30_000,
  minBytes: 1,
  maxBytes: 1 << 20,
  partitionMaxBytes: 1 << 20,
  maxRecords: 10,
  batchSize: 10,
  acks: -1,
  replicaId: -1,
  timestamp: -1,
  resourceType: TOPIC_RESOURCE,
  count: 5,
  replicas: [1],
  brokerIds: [1],
  acknowledgeTypes: [1],
  allowAutoTopicCreation: false,
  configs: [],
  cursor: null,
  forgottenTopicsData: [],
}

/** Returns whether the API's requests can refer to a topic and to a partition. */
export function whatItNames({ request }: Api): { topic: boolean; partition: boolean } {
  const roles = rolesIn(request.kind, '')
  return { topic: roles.has('topic') || roles.has('topicId'), partition: roles.has('partition') }
}

/** Builds the request. A value in `fields` is used for every field of that name, at any depth. */
export function requestAbout(api: Api, version: number, place: Place, fields: Fields): Fields {
  const given = { ...DEFAULTS, records: batchOf(['v']), ...fields }
  const fill = (kind: Kind, parent: string): Fields => {
    const present = kind
      .members()!
      .filter(({ since, until }) => since <= version && version <= until)
    return Object.fromEntries(present.map((member) => [member.name, valueOf(member, parent)]))
  }
  const valueOf = (member: Member, parent: string): unknown => {
    const { name, kind } = member
    if (name in given) return given[name]
    const role = roleOf(member, parent)
    const hasMembers = kind.members() !== undefined
    if (role === undefined && !hasMembers) {
      return member.default === undefined ? kind.zero() : member.default
    }
    const one = role === undefined ? fill(kind, name) : place[role]
    return kind.type.startsWith('[]') ? [one] : one
  }
  return fill(api.request.kind, '')
}

function roleOf({ name, kind }: Member, parent: string): keyof Place | undefined {
  if (kind.members() !== undefined) return undefined
  if (name === 'topicId') return 'topicId'
  if (kind.type.endsWith('int32')) return PARTITIONS.test(name) ? 'partition' : undefined
  const isNamed = TOPIC_NAMES.test(name) || (name === 'name' && /topic/i.test(parent))
  return isNamed && kind.type.endsWith('string') ? 'topic' : undefined
}

function rolesIn(kind: Kind, parent: string): Set<string | undefined> {
  const roles = (kind.members() ?? []).flatMap((member) => [
    roleOf(member, parent),
    ...rolesIn(member.kind, member.name),
  ])
  return new Set(roles)
}
