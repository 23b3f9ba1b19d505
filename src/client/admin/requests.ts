// Routes the admin requests that go to all brokers or to the controller. Errors for individual
// resources are returned as Kafka error codes, and the caller turns them into messages.
import { errors } from '../../../protocol/errors.ts'
import { Client } from '../client.ts'
import { KafkaError } from '../errors.ts'
import type { TopicPartition } from '../topic-partition.ts'
import { persist } from './retries.ts'
import { hasUnknownOutcome, isTemporary, temporaryErrorIn } from '../temporary-errors.ts'

/** The result of an admin request for one topic or group. */
export interface AdminResult {
  readonly errorCode: number
  readonly errorMessage: string | null
}

export interface TopicResult extends AdminResult {
  readonly name: string
}

/**
 * How a cluster-wide listing handles a broker that is down or is still loading its coordinators.
 * 'whole' retries for the request timeout, and 'partial' omits the entries of those brokers. A
 * set works like 'partial', and receives the node ids of those brokers.
 */
export type Completeness = 'whole' | 'partial' | Set<number>

export function sendToAllNodes<Response extends { readonly errorCode: number }>(
  client: Client,
  completeness: Completeness,
  what: string,
  send: (to: number) => Promise<Response>,
): Promise<{ readonly node: number; readonly response: Response }[]> {
  const call = async (node: number) => {
    const response = await (completeness === 'whole'
      ? send(node)
      : send(node).catch(() => undefined))
    if (completeness === 'whole' && response!.errorCode !== errors.NONE)
      throw new KafkaError(response!.errorCode, what)
    if (typeof completeness === 'object' && response?.errorCode !== errors.NONE)
      completeness.add(node)
    return response === undefined ? [] : [{ node, response }]
  }
  const attempt = async () => {
    const { brokers } = await client.metadata([])
    return (await Promise.all(brokers.map(({ nodeId }) => call(nodeId)))).flat()
  }
  return client.retry(attempt, { isRetriable: (error) => client.isTransient(error) })
}

/**
 * Sends a request that the controller must handle. In KRaft mode any broker forwards it. In
 * ZooKeeper mode the broker returns NOT_CONTROLLER, and the request is resent to the controller.
 * Topics that exceed controller_mutation_rate are resent too, until none has succeeded for the
 * request timeout. A request with an unknown outcome is repeated only if it `isRepeatable`.
 */
export async function sendToController<
  Topic extends { readonly name: string },
  Result extends TopicResult,
>(
  client: Client,
  topics: readonly Topic[],
  send: (to: 'any' | 'controller', topics: readonly Topic[]) => Promise<readonly Result[]>,
  isRepeatable: boolean,
): Promise<readonly Result[]> {
  const results = new Map<string, Result>()
  const codeOf = ({ name }: Topic): number => results.get(name)?.errorCode ?? errors.NONE
  const isResent = (code: number): boolean =>
    isTemporary(code) && (isRepeatable || !hasUnknownOutcome(code))
  let to: 'any' | 'controller' = 'any'
  let left = topics
  let count: number
  const attempt = async (): Promise<readonly Result[]> => {
    if (left.some((topic) => codeOf(topic) === errors.NOT_CONTROLLER)) to = 'controller'
    if (to === 'controller') await client.findNodes()
    const response = await send(to, left)
    for (const result of response) results.set(result.name, result)
    left = left.filter((topic) => isResent(codeOf(topic)))
    return response
  }
  // Any progress starts a new deadline.
  const errorOf = (response: readonly Result[]): number =>
    response.find(({ errorCode }) => hasUnknownOutcome(errorCode))?.errorCode ??
    (left.length === count ? temporaryErrorIn(response) : errors.NONE)
  do {
    count = left.length
    const response = await persist(client, attempt, { isOnce: !isRepeatable, errorOf })
    for (const result of response) results.set(result.name, result)
  } while (left.length > 0 && left.length < count)
  for (const { name } of topics) client.invalidateTopic(name)
  return [...results.values()]
}

/** Any broker forwards a request to the active controller, but another controller does not. */
export async function toController(client: Client): Promise<{ to: 'controller' | 'any' }> {
  return { to: (await client.isControllerBootstrap()) ? 'controller' : 'any' }
}

export function firstFailure<Result extends { readonly errorCode: number }>(
  results: readonly Result[],
): Result | undefined {
  return results.find(({ errorCode }) => errorCode !== errors.NONE)
}

/** Lists the partitions of a response's topics, each with its topic and number. */
export function flatPartitions<Partition extends { readonly partitionIndex: number }>(
  topics: readonly { readonly name: string | null; readonly partitions: readonly Partition[] }[],
): (Partition & TopicPartition)[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((one) => ({ ...one, topic: name ?? '', partition: one.partitionIndex })),
  )
}
