// Admin requests shared by the commands, the console, the test fixture and streams: finding and
// calling coordinators, listing the groups and transactions of all brokers, and changing topics.
// Errors for individual topics and groups are returned as Kafka error codes, and the caller turns
// them into messages.
import { Backoff } from '../../../base/retry.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { ListGroups } from '../../../protocol/api/16-list-groups.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { DeleteGroups } from '../../../protocol/api/42-delete-groups.ts'
import { DescribeTransactions } from '../../../protocol/api/65-describe-transactions.ts'
import { ListTransactions } from '../../../protocol/api/66-list-transactions.ts'
import { COORDINATOR_TYPE } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import { ClientError, KafkaError } from '../errors.ts'

/** The first version of FindCoordinator that accepts a list of keys. */
const FIRST_BATCHED_VERSION = 4
/** The first version of CreateTopics that accepts -1 for the broker's defaults. */
const BROKER_DEFAULTS_VERSION = 4

/** Errors that mean the coordinator has moved, is unavailable or is still loading its partition. */
export const COORDINATOR_ERRORS: ReadonlySet<number> = new Set([
  errors.COORDINATOR_LOAD_IN_PROGRESS,
  errors.COORDINATOR_NOT_AVAILABLE,
  errors.NOT_COORDINATOR,
])

export type CoordinatorKind = keyof typeof COORDINATOR_TYPE

export interface CoordinatorOptions {
  /** How long each call keeps retrying, in milliseconds. Default: the client's request timeout. */
  readonly patienceMs?: number
}

export interface CoordinatorRequest<Response> {
  /** Sends the request to the given broker. It is called again for each attempt. */
  readonly send: (to: number) => Promise<Response>
  /** Extracts the error code that determines whether the request is retried. */
  readonly errorOf: (response: Response) => number | undefined
  /**
   * Additional error codes to retry, such as CONCURRENT_TRANSACTIONS. Coordinator errors are always
   * retried.
   */
  readonly retries?: readonly number[]
}

/**
 * Sends requests to the coordinator of a group, transactional id or share partition. The
 * coordinator's node id is cached between requests.
 */
export class Coordinator {
  readonly #client: Client
  readonly #kind: CoordinatorKind
  readonly #key: string
  readonly #options: CoordinatorOptions
  #nodeId: number | undefined

  constructor(
    client: Client,
    kind: CoordinatorKind,
    key: string,
    options: CoordinatorOptions = {},
  ) {
    this.#client = client
    this.#kind = kind
    this.#key = key
    this.#options = options
  }

  /**
   * Returns the coordinator's node id, retrying while no coordinator is available. Rejects with
   * KafkaError, PeerError or ClientError.
   */
  find(): Promise<number> {
    return this.#find(this.#backoff())
  }

  /** Clears the cached coordinator, so that the next request looks it up again. */
  invalidate(): void {
    this.#nodeId = undefined
  }

  /**
   * Sends a request to the coordinator and retries it while the coordinator is moving or loading,
   * or after a lost connection. The request must therefore be safe to repeat. When `patienceMs` has
   * elapsed, returns the last response or throws the last error. The caller must check the response
   * for other error codes.
   */
  async request<Response>({
    send,
    errorOf,
    retries = [],
  }: CoordinatorRequest<Response>): Promise<Response> {
    const backoff = this.#backoff()
    for (;;) {
      const to = await this.#find(backoff)
      try {
        const response = await send(to)
        const code = errorOf(response) ?? errors.NONE
        if (COORDINATOR_ERRORS.has(code)) this.invalidate()
        const isRetriable = COORDINATOR_ERRORS.has(code) || retries.includes(code)
        if (!isRetriable || !(await backoff.wait())) return response
      } catch (error) {
        this.invalidate()
        if (!this.#client.isTransient(error) || !(await backoff.wait(error))) throw error
      }
    }
  }

  async #find(backoff: Backoff): Promise<number> {
    for (;;) {
      try {
        return this.#nodeId ?? (this.#nodeId = await this.#lookUp())
      } catch (error) {
        if (!this.#client.isTransient(error) || !(await backoff.wait(error))) throw error
      }
    }
  }

  async #lookUp(): Promise<number> {
    const key = this.#key
    const keyType = COORDINATOR_TYPE[this.#kind]
    const link = await this.#client.link()
    const takesMany = (link.version(FindCoordinator) ?? 0) >= FIRST_BATCHED_VERSION
    const draft = takesMany ? { keyType, coordinatorKeys: [key] } : { keyType, key }
    const response = await link.call({ api: FindCoordinator, draft })
    const { errorCode, nodeId, host, port } = response.coordinators[0] ?? response
    if (errorCode === errors.NONE) {
      this.#client.updateAddress(nodeId, { host, port })
      return nodeId
    }
    const what =
      this.#kind === 'group'
        ? `Failed to find the coordinator of group ${key}`
        : `Failed to find the ${this.#kind} coordinator for ${key}`
    throw new KafkaError(errorCode, what)
  }

  #backoff(): Backoff {
    const { patienceMs = this.#client.requestTimeoutMs } = this.#options
    return new Backoff(this.#client.clock, { ...this.#client.outageReport, timeoutMs: patienceMs })
  }
}

/**
 * Returns the node id of the group's coordinator, retrying while none is available. Rejects with
 * KafkaError, PeerError or ClientError.
 */
export function coordinatorOf(client: Client, groupId: string): Promise<number> {
  return new Coordinator(client, 'group', groupId).find()
}

/** Sends one request to a group's coordinator. See `Coordinator.request` for the retry rules. */
export function sendToGroupCoordinator<Response>(
  client: Client,
  groupId: string,
  query: CoordinatorRequest<Response>,
): Promise<Response> {
  return new Coordinator(client, 'group', groupId).request(query)
}

/**
 * How a cluster-wide listing handles a broker that is down or is still loading its coordinators.
 * 'whole' retries for the request timeout, and 'partial' omits the entries of those brokers. A
 * set works like 'partial', and receives the node ids of those brokers.
 */
export type Completeness = 'whole' | 'partial' | Set<number>

/** A group from a ListGroups response, with the node id of its coordinator. */
export type ListedGroup = ResponseOf<typeof ListGroups>['groups'][number] & {
  readonly node: number
}

/** Lists the groups of all brokers, without duplicates. */
export async function listGroups(
  client: Client,
  completeness: Completeness = 'whole',
): Promise<ListedGroup[]> {
  const responses = await sendToAllNodes(client, completeness, 'Failed to list groups', (to) =>
    client.send(ListGroups, { statesFilter: [], typesFilter: [] }, { to }),
  )
  const listedGroups = responses.flatMap(({ node, response }) =>
    response.groups.map((one) => ({ ...one, node })),
  )
  // While a coordinator is moving, both the old and the new broker may list the same group.
  return [...new Map(listedGroups.map((group) => [group.groupId, group])).values()]
}

/** Returns the group as listed by its coordinator, or undefined if the group does not exist. */
export async function findGroup(client: Client, groupId: string): Promise<ListedGroup | undefined> {
  const { node, response } = await sendToGroupCoordinator(client, groupId, {
    send: async (to) => {
      const draft = { statesFilter: [], typesFilter: [] }
      return { node: to, response: await client.send(ListGroups, draft, { to }) }
    },
    errorOf: (result) => result.response.errorCode,
  })
  if (response.errorCode !== errors.NONE)
    throw new KafkaError(response.errorCode, 'Failed to list groups')
  const found = response.groups.find((group) => group.groupId === groupId)
  return found === undefined ? undefined : { ...found, node }
}

function sendToAllNodes<Response extends { readonly errorCode: number }>(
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

/** The result of an admin request for one topic or group. */
export interface AdminResult {
  readonly errorCode: number
  readonly errorMessage: string | null
}

export async function deleteGroup(client: Client, groupId: string): Promise<AdminResult> {
  const { results } = await sendToGroupCoordinator(client, groupId, {
    send: (to) => client.send(DeleteGroups, { groupsNames: [groupId] }, { to }),
    errorOf: (response) => response.results[0]?.errorCode,
  })
  return results[0]!
}

export interface NewTopic {
  readonly name: string
  /** If this or `replicationFactor` is omitted, the broker's default applies. */
  readonly numPartitions?: number
  readonly replicationFactor?: number
  /**
   * Explicit replicas for each partition, used instead of `numPartitions` and `replicationFactor`.
   */
  readonly assignments?: readonly {
    readonly partitionIndex: number
    readonly brokerIds: readonly number[]
  }[]
  readonly configs?: readonly { readonly name: string; readonly value: string }[]
}

export interface TopicResult extends AdminResult {
  readonly name: string
}

/**
 * Creates topics. Resolves when the controller has responded, which may be shortly before the
 * brokers know about the new topics.
 */
export function createTopics(
  client: Client,
  wanted: readonly NewTopic[],
  { validateOnly = false } = {},
): Promise<readonly (TopicResult & { readonly numPartitions: number })[]> {
  const defaults = { numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }
  const all = wanted.map((topic) => ({ ...defaults, ...topic }))
  return sendToController(client, all, async (to, topics) => {
    const draft = { topics, timeoutMs: client.requestTimeoutMs, validateOnly }
    const link = await client.link(to)
    const lacking = topics.find(
      (one) =>
        one.assignments.length === 0 && Math.min(one.numPartitions, one.replicationFactor) < 0,
    )
    if (
      lacking !== undefined &&
      (link.version(CreateTopics) ?? Infinity) < BROKER_DEFAULTS_VERSION
    ) {
      const why =
        `Cannot create topic ${lacking.name} with the broker's default partition count or ` +
        'replication factor, because the broker is older than Apache Kafka 2.4. Create the ' +
        'topic with explicit values'
      throw new ClientError('UNSUPPORTED_VERSION', why)
    }
    return (await link.call({ api: CreateTopics, draft })).topics
  })
}

export function deleteTopics(
  client: Client,
  names: readonly string[],
): Promise<readonly TopicResult[]> {
  const all = names.map((name) => ({ name, topicId: ZERO_UUID }))
  return sendToController(client, all, async (to, topics) => {
    const topicNames = topics.map(({ name }) => name)
    const draft = { topics, topicNames, timeoutMs: client.requestTimeoutMs }
    const { responses } = await client.send(DeleteTopics, draft, { to })
    return responses.map((response) => ({ ...response, name: response.name ?? '' }))
  })
}

/** Increases the number of partitions of each topic to `count`. */
export function increasePartitions(
  client: Client,
  names: readonly string[],
  count: number,
  { assignments = null as { brokerIds: number[] }[] | null, validateOnly = false } = {},
): Promise<readonly TopicResult[]> {
  const all = names.map((name) => ({ name, count, assignments }))
  return sendToController(client, all, async (to, topics) => {
    const draft = { topics, timeoutMs: client.requestTimeoutMs, validateOnly }
    return (await client.send(CreatePartitions, draft, { to })).results
  })
}

/**
 * Sends a request that the controller must handle. In KRaft mode any broker forwards it. In
 * ZooKeeper mode the broker returns NOT_CONTROLLER, and the request is resent to the controller.
 * Topics that exceed controller_mutation_rate are resent too, until none has succeeded for the
 * request timeout.
 */
async function sendToController<
  Topic extends { readonly name: string },
  Result extends TopicResult,
>(
  client: Client,
  topics: readonly Topic[],
  send: (to: 'any' | 'controller', topics: readonly Topic[]) => Promise<readonly Result[]>,
): Promise<readonly Result[]> {
  const newBackoff = () => new Backoff(client.clock, { timeoutMs: client.requestTimeoutMs })
  let backoff = newBackoff()
  const results = new Map<string, Result>()
  const failedWith = (...codes: number[]): Topic[] =>
    topics.filter(({ name }) => codes.includes(results.get(name)?.errorCode ?? errors.NONE))
  let to: 'any' | 'controller' = 'any'
  let left = topics
  do {
    if (to === 'controller') await client.metadata([])
    for (const result of await send(to, left)) results.set(result.name, result)
    if (failedWith(errors.NOT_CONTROLLER).length > 0) to = 'controller'
    const rejected = failedWith(errors.NOT_CONTROLLER, errors.THROTTLING_QUOTA_EXCEEDED)
    if (rejected.length < left.length) backoff = newBackoff()
    left = rejected
  } while (left.length > 0 && (await backoff.wait()))
  for (const { name } of topics) client.invalidateTopic(name)
  return [...results.values()]
}

export type DescribedTransaction = ResponseOf<
  typeof DescribeTransactions
>['transactionStates'][number]

const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort']

/**
 * Describes the open transactions on all brokers. With 'all', also includes transactional ids that
 * have no open transaction.
 */
export async function listTransactions(
  client: Client,
  which: 'open' | 'all',
  completeness: Completeness = 'whole',
): Promise<DescribedTransaction[]> {
  const draft = { stateFilters: which === 'all' ? [] : OPEN_STATES, producerIdFilters: [] }
  const what = 'Failed to list transactions'
  const responses = await sendToAllNodes(client, completeness, what, async (to) => {
    const { errorCode, transactionStates } = await client.send(ListTransactions, draft, { to })
    const transactionalIds = transactionStates.map(({ transactionalId }) => transactionalId)
    if (transactionalIds.length === 0) return { errorCode, transactionStates: [] }
    return { ...(await client.send(DescribeTransactions, { transactionalIds }, { to })), errorCode }
  })
  return responses
    .flatMap(({ response }): readonly DescribedTransaction[] => response.transactionStates)
    .filter(({ errorCode }) => errorCode === errors.NONE)
}

/**
 * Describes the transaction of a transactional id, or returns undefined if the id is unknown.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export async function describeTransaction(
  client: Client,
  transactionalId: string,
): Promise<DescribedTransaction | undefined> {
  const draft = { transactionalIds: [transactionalId] }
  const response = await new Coordinator(client, 'transaction', transactionalId).request({
    send: (to) => client.send(DescribeTransactions, draft, { to }),
    errorOf: ({ transactionStates }) => transactionStates[0]?.errorCode,
  })
  const [found] = response.transactionStates
  if (found?.errorCode === errors.NONE) return found
  if (found?.errorCode === errors.TRANSACTIONAL_ID_NOT_FOUND) return undefined
  throw new KafkaError(found?.errorCode ?? errors.UNKNOWN_SERVER_ERROR, transactionalId)
}

/**
 * Aborts an open transaction by initializing a new producer with the same transactional id, which
 * also fences the old producer. Resolves with the Kafka error code.
 */
export async function abortTransaction(
  client: Client,
  { transactionalId, transactionTimeoutMs }: DescribedTransaction,
): Promise<number> {
  const { errorCode } = await new Coordinator(client, 'transaction', transactionalId).request({
    send: (to) => client.send(InitProducerId, { transactionalId, transactionTimeoutMs }, { to }),
    errorOf: (response) => response.errorCode,
  })
  // Apache Kafka returns CONCURRENT_TRANSACTIONS while it is still writing the abort markers.
  return errorCode === errors.CONCURRENT_TRANSACTIONS ? errors.NONE : errorCode
}
