// FindCoordinator: finds the coordinator of a group, a transactional ID or a share partition. The
// coordinator is the leader of the internal topic's partition that the key hashes to. The first
// request creates that topic.
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { COORDINATOR_TYPE } from '../../../protocol/codes.ts'
import { defaultMessages, errors, defaultMessage } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { partitionFor } from '../coordinator/partition-for.ts'
import { coordinatorKey, parseCoordinatorKey } from '../coordinator/share/share-partition.ts'
import { createInternalTopic } from './metadata/auto-create.ts'
import { nodeEndpoint } from './metadata/endpoints.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import {
  GROUP_METADATA_TOPIC,
  SHARE_GROUP_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from './metadata/internal-topics.ts'
import { authorize, authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof FindCoordinator>
type Response = ResponseDraft<typeof FindCoordinator>
type Context = RequestContext<Response>

const { group: GROUP, transaction: TRANSACTION, share: SHARE } = COORDINATOR_TYPE

const TOPICS: ReadonlyMap<number, string> = new Map([
  [GROUP, GROUP_METADATA_TOPIC],
  [TRANSACTION, TRANSACTION_STATE_TOPIC],
  [SHARE, SHARE_GROUP_STATE_TOPIC],
])

/** The first version that supports the SHARE key type. */
const FIRST_SHARE_VERSION = 6

export const findCoordinator = handle(
  FindCoordinator,
  '0-6',
  (context: Context, request: Request) => {
    const { node, version } = context
    const keys = version < 4 ? [request.key] : request.coordinatorKeys
    const finish = (): Response => {
      const found = keys.map((key) => find(context, request.keyType, key))
      return version < 4
        ? toSingleKeyResponse(found[0]!)
        : { coordinators: found.map(toCoordinatorEntry) }
    }
    const topic = TOPICS.get(request.keyType)
    const isRejected = keys.every((key) => rejection(context, request.keyType, key) !== errors.NONE)
    if (isRejected || topic === undefined || node.metadata.image().topicsByName.has(topic))
      return finish()
    const later = context.defer()
    createInternalTopic(node, topic, () => later.respond(finish()))
    return later
  },
)

interface CoordinatorResult {
  readonly key: string
  readonly errorCode: number
  readonly errorMessage?: string
  readonly nodeId: number
  readonly host: string
  readonly port: number
}

/** Returns the error code for an invalid or unauthorized key, or NONE. */
function rejection(context: Context, keyType: number, key: string): number {
  if (keyType === GROUP && !authorize(context, 'DESCRIBE', 'GROUP', key)) {
    return errors.GROUP_AUTHORIZATION_FAILED
  }
  if (keyType === TRANSACTION && !authorize(context, 'DESCRIBE', 'TRANSACTIONAL_ID', key)) {
    return errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  }
  if (keyType !== SHARE) return errors.NONE
  if (context.version < FIRST_SHARE_VERSION) return errors.INVALID_REQUEST
  if (!authorizeOnCluster(context, 'CLUSTER_ACTION')) return errors.CLUSTER_AUTHORIZATION_FAILED
  return parseCoordinatorKey(key) === undefined ? errors.INVALID_REQUEST : errors.NONE
}

/**
 * Returns the key in canonical form, so that all spellings of a share partition's key hash to the
 * same coordinator.
 */
function canonicalKey(keyType: number, key: string): string {
  const of = keyType === SHARE ? parseCoordinatorKey(key) : undefined
  return of === undefined ? key : coordinatorKey(of)
}

function find(context: Context, keyType: number, key: string): CoordinatorResult {
  const rejected = rejection(context, keyType, key)
  if (rejected !== errors.NONE) return noCoordinator(key, rejected)
  const name = TOPICS.get(keyType)
  if (name === undefined) {
    const errorMessage = `Unknown coordinator type ${keyType}.`
    return { ...noCoordinator(key, errors.INVALID_REQUEST), errorMessage }
  }
  const topic = context.node.metadata.image().topicsByName.get(name)
  if (topic === undefined) return noCoordinator(key, errors.COORDINATOR_NOT_AVAILABLE)
  const partition =
    topic.partitions[partitionFor(canonicalKey(keyType, key), topic.partitions.length)]
  const endpoint = partition === undefined ? undefined : nodeEndpoint(context, partition.leader)
  if (endpoint === undefined) return noCoordinator(key, errors.COORDINATOR_NOT_AVAILABLE)
  const { nodeId, host, port } = endpoint
  return { key, errorCode: errors.NONE, nodeId, host, port }
}

function noCoordinator(key: string, errorCode: number): CoordinatorResult {
  return { key, errorCode, nodeId: -1, host: '', port: -1 }
}

function toSingleKeyResponse({ errorCode, nodeId, host, port }: CoordinatorResult): Response {
  // librdkafka shows this message to users.
  const errorMessage = defaultMessage(errorCode)
  return { errorCode, errorMessage, nodeId, host, port, coordinators: [] }
}

function toCoordinatorEntry(
  found: CoordinatorResult,
): NonNullable<Response['coordinators']>[number] {
  // This is the only authorization error for which Apache Kafka sends a message in v4 and later.
  if (found.errorCode !== errors.CLUSTER_AUTHORIZATION_FAILED) return found
  return { ...found, errorMessage: defaultMessages.CLUSTER_AUTHORIZATION_FAILED }
}
