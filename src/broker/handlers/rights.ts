// What handlers ask before they do something for a client. Where no authorizer is configured each
// answer is yes, and costs one comparison. How a right is decided: `src/broker/controller/authorizer.ts`.
//
//   may(context, 'READ', 'GROUP', groupId)
//   mayOnCluster(context, 'ALTER')
//   has(context, 'DESCRIBE', 'GROUP', groupId)             not logged when refused: a filter, or one
//   hasOnCluster(context, 'ALTER')                         of two rights that each would do
//   mayAny(context, 'WRITE', 'TOPIC')                      on some topic: InitProducerId
//   const { allowed, refused } = splitTopics(context, 'READ', request.topics, ({ name }) => name)
//   operationsOn(context, 'TOPIC', name)                   the field `topicAuthorizedOperations`
//
// What a refusal looks like on the wire is the handler's own knowledge: TOPIC_AUTHORIZATION_FAILED,
// GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED, or a topic that is not mentioned.
import { OPERATIONS_ON } from '../../../protocol/acls.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  CLUSTER_NAME,
  nameOf,
  type Operation,
  type ResourceType,
  type Permissions,
  setOf,
} from '../controller/authorizer.ts'
import type { RequestContext } from './handler.ts'

/** A RequestContext, or anything else that knows who asks. */
export interface Asker {
  readonly rights: Permissions | null
}

export function may(
  { rights }: Asker,
  ...[operation, type, name]: [operation: Operation, type: ResourceType, name: string]
): boolean {
  return rights === null || rights.may(operation, type, name)
}

export function mayOnCluster(by: Asker, operation: Operation): boolean {
  return may(by, operation, 'CLUSTER', CLUSTER_NAME)
}

export function has(
  { rights }: Asker,
  ...[operation, type, name]: [operation: Operation, type: ResourceType, name: string]
): boolean {
  return rights === null || rights.has(operation, type, name)
}

export function hasOnCluster(by: Asker, operation: Operation): boolean {
  return has(by, operation, 'CLUSTER', CLUSTER_NAME)
}

/** Nodes ask each other what no client may. One that is refused waits for ever, so the log says
 * why. */
export function isNode(context: RequestContext<never>): boolean {
  if (mayOnCluster(context, 'CLUSTER_ACTION')) return true
  const name = nameOf(context.client.principal)
  context.node.notices.once(
    `${name} may not ask what nodes ask each other: if it is a node, add it to super.users here`,
  )
  return false
}

/** What the quorum tells those who are no node of the cluster. */
export const NODES_ONLY = { errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, topics: [] } as const

/** On at least one resource of that type, whether or not it exists. */
export function mayAny({ rights }: Asker, operation: Operation, type: ResourceType): boolean {
  return rights === null || rights.mayAny(operation, type)
}

export interface Split<Item> {
  readonly allowed: readonly Item[]
  readonly refused: readonly Item[]
}

/** Both in the order of the request. */
export function splitTopics<Item>(
  { rights }: Asker,
  operation: Operation,
  topics: readonly Item[],
  topicName: (topic: Item) => string,
): Split<Item> {
  if (rights === null) return { allowed: topics, refused: [] }
  const allowed: Item[] = []
  const refused: Item[] = []
  for (const topic of topics) {
    const isAllowed = rights.may(operation, 'TOPIC', topicName(topic))
    if (isAllowed) allowed.push(topic)
    else refused.push(topic)
  }
  return { allowed, refused }
}

/** The bits that clients get when they ask for their operations (KIP-430): those that resources of
 * that type know. */
export function operationsOn({ rights }: Asker, type: ResourceType, name: string): number {
  const known = KNOWN[type]
  return rights === null ? known : rights.operationsOn(type, name) & known
}

const KNOWN = Object.fromEntries(
  Object.entries(OPERATIONS_ON).map(([type, operations]) => [type, setOf(operations)]),
) as { readonly [Type in ResourceType]: number }
