// Authorization checks for handlers. Compare Apache Kafka's `AuthHelper`. If no authorizer is
// configured, every check passes at the cost of one comparison.
// `src/broker/controller/authorizer.ts` evaluates the ACLs.
//
// `authorize` and `authorizeOnCluster` log a denial. `isAuthorized` and `isAuthorizedOnCluster` do
// not, so use them to filter lists, or when either of two permissions is enough.
// `authorizeByResourceType` checks for permission on at least one resource. `splitTopics` separates
// authorized topics from unauthorized ones. `operationsOn` computes fields such as
// `topicAuthorizedOperations`.
//
// Each handler decides how to report a denial: with an error code such as
// TOPIC_AUTHORIZATION_FAILED, or by omitting the resource from the response.
import { OPERATIONS_ON } from '../../../../protocol/acls.ts'
import { errors } from '../../../../protocol/errors.ts'
import {
  CLUSTER_NAME,
  nameOf,
  type Operation,
  type ResourceType,
  type Permissions,
  setOf,
} from '../../controller/authorizer.ts'
import type { RequestContext } from '../dispatch/handler.ts'

/** A RequestContext, or any other object that has the client's permissions. */
export interface Requester {
  readonly permissions: Permissions | null
}

export function authorize(
  { permissions }: Requester,
  ...[operation, type, name]: [operation: Operation, type: ResourceType, name: string]
): boolean {
  return permissions === null || permissions.authorize(operation, type, name)
}

export function authorizeOnCluster(by: Requester, operation: Operation): boolean {
  return authorize(by, operation, 'CLUSTER', CLUSTER_NAME)
}

export function isAuthorized(
  { permissions }: Requester,
  ...[operation, type, name]: [operation: Operation, type: ResourceType, name: string]
): boolean {
  return permissions === null || permissions.isAuthorized(operation, type, name)
}

export function isAuthorizedOnCluster(by: Requester, operation: Operation): boolean {
  return isAuthorized(by, operation, 'CLUSTER', CLUSTER_NAME)
}

/**
 * Whether the sender has CLUSTER_ACTION permission, which requests between nodes require. A denial
 * is logged, because a node that is denied would otherwise wait forever without explanation.
 */
export function isNode(context: RequestContext<never>): boolean {
  if (authorizeOnCluster(context, 'CLUSTER_ACTION')) return true
  const name = nameOf(context.client.principal)
  context.node.notices.logOnce(
    `denied an inter-node request from ${name}, which lacks the ClusterAction permission. ` +
      'If this principal belongs to a broker or controller, add it to super.users on this ' +
      'node.',
  )
  return false
}

/** The quorum's response to a sender that lacks CLUSTER_ACTION permission. */
export const CLUSTER_ACTION_DENIED = {
  errorCode: errors.CLUSTER_AUTHORIZATION_FAILED,
  topics: [],
} as const

/**
 * Whether the operation is allowed on at least one resource of this type, even one that does not
 * exist.
 */
export function authorizeByResourceType(
  { permissions }: Requester,
  operation: Operation,
  type: ResourceType,
): boolean {
  return permissions === null || permissions.authorizeByResourceType(operation, type)
}

export interface Split<Item> {
  readonly allowed: readonly Item[]
  readonly rejected: readonly Item[]
}

/** Splits topics into authorized and unauthorized ones, both in request order. */
export function splitTopics<Item>(
  { permissions }: Requester,
  operation: Operation,
  topics: readonly Item[],
  topicName: (topic: Item) => string,
): Split<Item> {
  if (permissions === null) return { allowed: topics, rejected: [] }
  const allowed: Item[] = []
  const rejected: Item[] = []
  for (const topic of topics) {
    const isAllowed = permissions.authorize(operation, 'TOPIC', topicName(topic))
    if (isAllowed) allowed.push(topic)
    else rejected.push(topic)
  }
  return { allowed, rejected }
}

/**
 * Returns the bit field of the client's authorized operations, limited to those that apply to the
 * resource type (KIP-430).
 */
export function operationsOn({ permissions }: Requester, type: ResourceType, name: string): number {
  const known = KNOWN[type]
  return permissions === null ? known : permissions.operationsOn(type, name) & known
}

const KNOWN = Object.fromEntries(
  Object.entries(OPERATIONS_ON).map(([type, operations]) => [type, setOf(operations)]),
) as { readonly [Type in ResourceType]: number }

/**
 * Returns the client's authorized operations on the cluster, or none if it lacks DESCRIBE
 * permission.
 */
export function clusterOperations(context: Requester): number {
  return authorizeOnCluster(context, 'DESCRIBE')
    ? operationsOn(context, 'CLUSTER', CLUSTER_NAME)
    : 0
}
