// Builds the problems about topics that a client looks up or subscribes to, but that do not exist.
import type { Problem, Subscription } from './problem.ts'
import { clientName } from './problem-wording.ts'
import type { Rejection } from './report.ts'
import type { Telemetry } from './telemetry.ts'

/** A client may wait this long for a topic that another service creates when it starts. */
export const MISSING_TOPIC_GRACE_MS = 30_000
/** A client that waits for a topic asks at least this many times, with shorter pauses than this. */
const MIN_LOOKUPS = 3
const MAX_LOOKUP_PAUSE_MS = 8000
export const MAX_MISSING_SUBSCRIPTIONS = 100

/** A client that sends one of these requests is more than an admin client. */
const DATA_APIS = /^(Produce|Fetch|InitProducerId|FindCoordinator|JoinGroup|\w*Heartbeat)$/

export interface TopicSources {
  readonly telemetry: Telemetry
  readonly subscriptions: readonly Subscription[]
  readonly topics: ReadonlyMap<string, { readonly partitions: readonly unknown[] }>
  readonly similarTo?: (topic: string) => string | undefined
  /** A topic is intended if it was created explicitly, or has both records and a consumer. */
  readonly useOf?: (topic: string) => { writer: string | undefined; isIntended: boolean }
}

interface MissingTopic {
  readonly clientId: string
  readonly topic: string
  readonly firstAt: number
  /** Whether a producer or consumer still waits for the topic. */
  readonly isNeeded: boolean
}

/** Returns the problem for a Metadata request that named a missing topic. */
export function failedLookup(rejection: Rejection, topic: string, sources: TopicSources): Problem {
  const { client, firstAt } = rejection
  const isNeeded = isStillWaiting(rejection, sources.telemetry)
  return missingTopic({ clientId: client.id ?? '', topic, firstAt, isNeeded }, sources)
}

/** In the consumer protocol, librdkafka asks for no metadata, so no lookup fails. */
export function missingSubscriptions(sources: TopicSources): Problem[] {
  const missing = sources.subscriptions.flatMap(({ clientId, topics, ageMs }) => {
    const firstAt = Math.round(sources.telemetry.now() - ageMs)
    return topics
      .filter((topic) => !sources.topics.has(topic))
      .map((topic) => ({ clientId, topic, firstAt, isNeeded: true }))
  })
  return missing.slice(-MAX_MISSING_SUBSCRIPTIONS).map((one) => missingTopic(one, sources))
}

/** Whether a producer or consumer keeps repeating the lookup. */
function isStillWaiting({ client, lastAt, count }: Rejection, telemetry: Telemetry): boolean {
  if (count < MIN_LOOKUPS) return false
  if (telemetry.now() - lastAt >= MAX_LOOKUP_PAUSE_MS) return false
  return [...telemetry.connections]
    .filter(({ clientId }) => clientId === client.id)
    .some(({ requestStats }) => requestStats.some(({ api }) => DATA_APIS.test(api.name)))
}

/**
 * A missing topic is only a notice, because applications check whether a topic exists. It becomes a
 * warning if it is needed, and either a similar topic exists or nobody creates it for a long time.
 */
function missingTopic(missing: MissingTopic, sources: TopicSources): Problem {
  const { clientId, topic, firstAt, isNeeded } = missing
  const similar = sources.similarTo?.(topic)
  const isOverdue = sources.telemetry.now() - firstAt >= MISSING_TOPIC_GRACE_MS
  const isWaiting = isNeeded && (similar !== undefined || isOverdue)
  const { hint, fix } = hintFor(topic, similar, sources)
  return {
    kind: 'missing-topic',
    severity: isWaiting ? 'warning' : 'notice',
    message:
      `Client ${clientName(clientId)} ${isWaiting ? 'is waiting' : 'asked'} for topic ${topic}, ` +
      `which does not exist.${hint}`,
    ...(isWaiting && { fix }),
    clientId,
    topic,
    timestamp: firstAt,
  }
}

function hintFor(
  topic: string,
  similar: string | undefined,
  { telemetry, useOf }: TopicSources,
): { hint: string; fix: string } {
  const failure = telemetry.failedCreations.list().findLast((one) => one.topic === topic)
  if (failure !== undefined) {
    return {
      hint: ` The broker failed to create it automatically: ${failure.reason}`,
      fix: "Lower the broker's default.replication.factor, or create the topic.",
    }
  }
  const fix = 'Correct the topic name in the client, or create the topic.'
  if (similar === undefined) return { hint: '', fix }
  const { writer, isIntended } = useOf?.(similar) ?? {}
  if (isIntended === true) return { hint: ` Did you mean ${similar}?`, fix }
  // The existing topic may be the misspelled one, because producers auto-create topics.
  return {
    hint:
      writer === undefined
        ? ` The similar topic ${similar} exists.`
        : ` Client ${clientName(writer)} writes to the similar topic ${similar}.`,
    fix: 'Either name may be a typo. Use the same name in all clients, or create the topic.',
  }
}
