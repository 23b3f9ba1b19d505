// Creates the internal topics of streams groups during a heartbeat, if the member is authorized to
// create them. Failures are reported in the status of later heartbeats.
import { errors } from '../../../../protocol/errors.ts'
import type { ControllerCallback, Caller } from '../../controller/active-controller.ts'
import type { ResponseTo } from '../../controller/calls.ts'
import { STREAMS_VERSION } from '../../controller/features.ts'
import type { StreamsHeartbeatResponse } from '../../coordinator/group/messages.ts'
import type { NewTopic } from '../../coordinator/group/streams/internal-topics.ts'
import { type GroupStatus, STATUS, status } from '../../coordinator/group/streams/status.ts'
import { creatorOf } from '../controller/send-to-controller.ts'
import type { RequestContext } from '../dispatch/handler.ts'
import type { Node } from '../dispatch/node.ts'
import { offersFeature } from '../dispatch/release-cap.ts'
import { isAuthorizedOnCluster, splitTopics } from '../security/permissions.ts'

export function servesStreamsGroups(node: Node): boolean {
  const isOn = node.config.get('group.coordinator.rebalance.protocols').includes('streams')
  return isOn && offersFeature(node, STREAMS_VERSION)
}

/**
 * Starts creating the topics. Returns the status for the heartbeat response, with any known
 * creation failures added.
 */
export function createStreamsTopics(
  context: RequestContext<never>,
  topics: readonly NewTopic[],
  { status: statuses, heartbeatIntervalMs = 0 }: Partial<StreamsHeartbeatResponse>,
): readonly GroupStatus[] {
  if (topics.length === 0) return statuses ?? []
  const { node } = context
  const rejected = isAuthorizedOnCluster(context, 'CREATE')
    ? []
    : splitTopics(context, 'CREATE', topics, ({ name }) => name).rejected
  if (rejected.length > 0) {
    const names = rejected.map(({ name }) => name).join(', ')
    return withDetail(statuses, `not authorized to create ${names}`)
  }
  const creation = creationOf(node)
  creation.start(topics, 2 * heartbeatIntervalMs, creatorOf(context))
  const failures = creation.failures(topics)
  return failures.length === 0 ? (statuses ?? []) : withDetail(statuses, failures.join('; '))
}

function withDetail(
  statuses: readonly GroupStatus[] | null | undefined,
  detail: string,
): readonly GroupStatus[] {
  return (statuses ?? []).map((current) =>
    current.statusCode === STATUS.MISSING_INTERNAL_TOPICS
      ? status(current.statusCode, `${current.statusDetail}; ${detail}.`)
      : current,
  )
}

const creations = new WeakMap<Node, TopicCreation>()

function creationOf(node: Node): TopicCreation {
  const known = creations.get(node) ?? new TopicCreation(node)
  creations.set(node, known)
  return known
}

/** The maximum number of topics whose failures are remembered. */
const MAX_FAILURES = 1000

/**
 * Deduplicates topic creation, because every member reports the same missing topics with each
 * heartbeat. A failed creation is retried only after a backoff.
 */
class TopicCreation {
  readonly #node: Node
  readonly #running = new Set<string>()
  /** Recent failures by topic name, oldest first. */
  readonly #failures = new Map<string, { readonly message: string; readonly until: number }>()

  constructor(node: Node) {
    this.#node = node
  }

  start(topics: readonly NewTopic[], pauseMs: number, by: Caller): void {
    const { config, metadata, clock } = this.#node
    const now = clock.monotonic()
    const wanted = topics.filter(({ name }) => {
      const failure = this.#failures.get(name)
      return !this.#running.has(name) && (failure === undefined || failure.until <= now)
    })
    if (wanted.length === 0) return
    for (const { name } of wanted) {
      this.#running.add(name)
      this.#failures.delete(name)
    }
    const timeoutMs = config.get('request.timeout.ms')
    const request = { topics: wanted, timeoutMs, validateOnly: false }
    const onResponse: ControllerCallback<ResponseTo<'createTopics'>> = (response) => {
      const until = clock.monotonic() + pauseMs
      const failed = (name: string, message: string): void =>
        this.#recordFailure(name, message, until)
      if ('rejected' in response) {
        for (const { name } of wanted)
          failed(name, `the controller rejected the request with error code ${response.rejected}`)
      } else {
        for (const { name, errorCode, errorMessage } of response.topics) {
          const isThere = errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS
          if (!isThere) failed(name, errorMessage ?? `error ${errorCode}`)
        }
      }
      for (const { name } of wanted) this.#running.delete(name)
    }
    metadata.call('createTopics', request, onResponse, by)
  }

  /** Returns at most three failure messages, to keep the response short. */
  failures(topics: readonly NewTopic[]): string[] {
    const now = this.#node.clock.monotonic()
    return topics
      .flatMap(({ name }) => {
        const failure = this.#failures.get(name)
        const isRecent = failure !== undefined && failure.until > now
        return isRecent ? [`topic ${name} was not created: ${failure.message}`] : []
      })
      .slice(0, 3)
  }

  #recordFailure(name: string, message: string, until: number): void {
    this.#failures.set(name, { message, until })
    if (this.#failures.size <= MAX_FAILURES) return
    const [oldest] = this.#failures.keys()
    this.#failures.delete(oldest!)
  }
}
