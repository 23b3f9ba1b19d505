// Repeats admin requests after the errors of temporary-errors.ts and after lost connections, and
// finds the controller, coordinator or leader again. A refused connection is retried only if an
// earlier attempt has failed, because a failover is then under way.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import type { DraftOf, Read, Shape } from '../../../protocol/schema/field.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import { PeerError } from '../../net/peer.ts'
import type { Client, ClusterMetadata, SendOptions } from '../client.ts'
import { Coordinator, sendToGroupCoordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import { hasUnknownOutcome, isTemporary, temporaryErrorIn } from '../temporary-errors.ts'
import { formatTopicPartition, type TopicPartition } from '../topic-partition.ts'
import { finishAll } from './topic-batches.ts'
import type { AdminResult } from './requests.ts'

export const UNKNOWN_OUTCOME = 'It is unknown whether the change took effect'

export interface RetryRules<Response> {
  /**
   * Marks a write that would act again or fail if it were repeated. It is resent only after an
   * error that proves that it had no effect. Any other failure is reported with UNKNOWN_OUTCOME.
   */
  readonly isOnce?: boolean
  /** Returns the code that decides about a retry. Default: the first temporary one. */
  readonly errorOf?: (response: Response) => number
  /** How long to retry. Default: the client's `patienceMs`. */
  readonly timeoutMs?: number
}

/**
 * Calls `attempt` until its response has no temporary error, and passes it the previous attempt's
 * error code. After the deadline, returns the last response or throws the last error.
 */
export async function persist<Response>(
  client: Client,
  attempt: (previousError: number | undefined) => Promise<Response>,
  { isOnce = false, errorOf = temporaryErrorIn, timeoutMs = Infinity }: RetryRules<Response> = {},
): Promise<Response> {
  const backoff = new Backoff(client.clock, {
    ...client.outageReport,
    timeoutMs: Math.min(timeoutMs, client.patienceMs),
  })
  for (let code: number | undefined; ;) {
    try {
      const response = await attempt(code)
      code = errorOf(response)
      // Only a partition can leave a failed disk, and `sendForPartitions` follows it.
      if (!isTemporary(code) || code === errors.KAFKA_STORAGE_ERROR) return response
      if (isOnce && hasUnknownOutcome(code)) return mapErrors(response, withUnknownOutcome)
      if (!(await backoff.wait(new KafkaError(code, 'A request failed')))) return response
    } catch (error) {
      const isLost = isLostConnection(error)
      if (isOnce && isLost)
        throw new PeerError(error.code, `${error.message}. ${UNKNOWN_OUTCOME}`, error.cause)
      // A request that was not sent leaves the code of the previous attempt in place.
      if (isLost) code = errors.NETWORK_EXCEPTION
      if (error instanceof KafkaError) code = error.errorCode
      const isRetried =
        error instanceof KafkaError
          ? isTemporary(error.errorCode)
          : code !== undefined && !client.hasOwnRetries && client.isTransient(error)
      if (!isRetried || !(await backoff.wait(error))) throw error
    }
  }
}

/** Like `Client.send`, with the retries of `persist`. The caller must check the error codes. */
export function sendAdmin<Q extends Shape, R extends Shape>(
  client: Client,
  api: Api<Q, R>,
  draft: DraftOf<Q>,
  options: SendOptions & RetryRules<Read<R>> = {},
): Promise<Read<R>> {
  let { to = 'any' } = options
  const attempt = async (previousError: number | undefined) => {
    if (previousError === errors.NOT_CONTROLLER && to === 'any') to = 'controller'
    if (previousError !== undefined && to === 'controller') await client.findNodes()
    return client.send(api, draft, { ...options, to })
  }
  return persist(client, attempt, options)
}

/** Like `Client.metadata`, with retries. A partition without a leader is a result. */
export function fetchMetadata(
  client: Client,
  topics: readonly string[] | null,
): Promise<ClusterMetadata> {
  return persist<ClusterMetadata>(client, () => client.metadata(topics), { errorOf: topicError })
}

/** Returns the first temporary error of a response or its topics, but not of their partitions. */
export function topicError(
  response: Partial<Coded> & { readonly topics: readonly Coded[] },
): number {
  const codes = [response, ...response.topics].map(({ errorCode = errors.NONE }) => errorCode)
  return codes.find(isTemporary) ?? errors.NONE
}

/** Throws KafkaError if the response still has a temporary error after its retries. */
export function requireWhole<Response>(response: Response, what: string): Response {
  const errorCode = temporaryErrorIn(response)
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, what)
  return response
}

/**
 * Asks the node `to` about groups that it was last known to coordinate. A group with a temporary
 * error or a lost connection is requested again from its current coordinator. Rejects if that
 * error persists.
 */
export async function sendForGroups<Result extends { readonly groupId: string }>(
  client: Client,
  to: number,
  groupIds: readonly string[],
  send: (to: number, groupIds: readonly string[]) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const attempt = async (previousError: number | undefined) =>
    previousError === undefined ? send(to, groupIds) : undefined
  const askCoordinator = async (groupId: string): Promise<Result> => {
    const { patienceMs } = client
    const result = await new Coordinator(client, 'group', groupId, { patienceMs }).request({
      send: async (coordinator) => (await send(coordinator, [groupId]))[0]!,
    })
    return requireWhole(result, `group ${groupId}`)
  }
  const first = await persist(client, attempt, { errorOf: noError })
  const results: Result[] = []
  if (first === undefined) for (const id of groupIds) results.push(await askCoordinator(id))
  for (const result of first ?? []) {
    const isFinal = temporaryErrorIn(result) === errors.NONE
    results.push(isFinal ? result : await askCoordinator(result.groupId))
  }
  return results
}

/**
 * Sends a deletion to a group's coordinator. After an attempt with an unknown outcome, the error
 * `missingCode` counts as success, because that attempt may have deleted the item.
 */
export function deleteAtCoordinator<Response>(
  client: Client,
  groupId: string,
  missingCode: number,
  send: (to: number) => Promise<Response>,
): Promise<Response> {
  let mayBeDeleted = false
  const asDeleted = (result: AdminResult): AdminResult =>
    result.errorCode === missingCode ? { errorCode: errors.NONE, errorMessage: null } : result
  return sendToGroupCoordinator(client, groupId, {
    send: async (to) => {
      const isRepeat = mayBeDeleted
      mayBeDeleted = true
      const response = await send(to)
      mayBeDeleted = isRepeat || hasUnknownOutcome(temporaryErrorIn(response))
      return isRepeat ? mapErrors(response, asDeleted) : response
    },
  })
}

export interface LedPartition extends TopicPartition {
  readonly leaderId: number
}

/**
 * Sends one request to each leader, and repeats it for the partitions with a temporary error, at
 * their current leaders. Returns the last result by `formatTopicPartition`, if there is any.
 */
export async function sendForPartitions<
  Place extends LedPartition,
  Result extends Coded & TopicPartition,
>(
  client: Client,
  places: readonly Place[],
  send: (to: number, places: readonly Place[]) => Promise<readonly Result[]>,
  timeoutMs = Infinity,
): Promise<Map<string, Result>> {
  const results = new Map<string, Result>()
  const isOpen = (place: Place): boolean => {
    const code = results.get(formatTopicPartition(place))?.errorCode
    // The leader of a new topic may learn of it later than the broker that named that leader.
    return code !== undefined && (isTemporary(code) || code === errors.UNKNOWN_TOPIC_OR_PARTITION)
  }
  let open = places.filter(({ leaderId }) => leaderId >= 0)
  const attempt = async (previousError: number | undefined): Promise<void> => {
    if (previousError !== undefined) open = await withCurrentLeaders(client, open)
    const led = open.filter(({ leaderId }) => leaderId >= 0)
    const sent = Array.from(
      Map.groupBy(led, ({ leaderId }) => leaderId),
      async ([to, own]) => {
        for (const result of await send(to, own)) results.set(formatTopicPartition(result), result)
      },
    )
    await finishAll(sent)
    open = open.filter((place) => place.leaderId < 0 || isOpen(place))
  }
  const errorOf = (): number => (open.length > 0 ? errors.LEADER_NOT_AVAILABLE : errors.NONE)
  await persist(client, attempt, { errorOf, timeoutMs })
  return results
}

interface Coded {
  readonly errorCode: number
}

/** Omits the partitions that no longer exist. */
async function withCurrentLeaders<Place extends LedPartition>(
  client: Client,
  places: readonly Place[],
): Promise<Place[]> {
  const { topics } = await client.metadata([...new Set(places.map(({ topic }) => topic))])
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  return places.flatMap((place) => {
    const topic = byName.get(place.topic)
    if (topic !== undefined && isTemporary(topic.errorCode)) return { ...place, leaderId: -1 }
    const found = topic?.partitions.find((one) => one.partitionIndex === place.partition)
    return found === undefined ? [] : { ...place, leaderId: found.leaderId }
  })
}

function noError(): number {
  return errors.NONE
}

/** Returns whether a connection failed after the request may have been sent. */
function isLostConnection(error: unknown): error is PeerError {
  return (
    error instanceof PeerError &&
    ['CONNECTION_LOST', 'REQUEST_TIMED_OUT', 'CLOSED'].includes(error.code)
  )
}

function withUnknownOutcome(result: AdminResult): AdminResult {
  const { errorCode, errorMessage } = result
  if (!hasUnknownOutcome(errorCode)) return result
  const reason = errorMessage ? `${errorMessage.replace(/\.$/, '')}. ` : ''
  return { errorCode, errorMessage: `${reason}${UNKNOWN_OUTCOME}.` }
}

/** Copies a response, and applies `change` to each error code with its message, at any depth. */
function mapErrors<Part>(part: Part, change: (result: AdminResult) => AdminResult): Part {
  if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) return part
  if (Array.isArray(part)) return part.map((one: unknown) => mapErrors(one, change)) as Part
  const fields = Object.entries(part).map(
    ([key, value]) => [key, mapErrors(value, change)] as const,
  )
  const copy = Object.fromEntries(fields)
  return ('errorCode' in copy ? { ...copy, ...change(copy as AdminResult) } : copy) as Part
}
