// Creates topics that nobody made: those that a Metadata request names, and the internal ones that
// coordinators need. With Apache Kafka's profile the reply does not wait for it (the client asks
// again); with samsa.auto.create.wait it does, and names the leader.
import { errorName, errors } from '../../../protocol/errors.ts'
import type { ControllerCallback, Caller } from '../controller/active-controller.ts'
import type { ReplyTo } from '../controller/calls.ts'
import type { CreateTopicsRequest } from '../controller/messages.ts'
import { creatorOf } from './ask-controller.ts'
import { internalTopic } from './internal-topics.ts'
import type { RequestContext } from './handler.ts'
import type { Node } from './node.ts'

type NewTopic = CreateTopicsRequest['topics'][number]

/** Error codes by topic, of refusals that asking again does not change. */
export type Refusals = ReadonlyMap<string, number>

const LASTING: ReadonlySet<number> = new Set([
  errors.INVALID_TOPIC_EXCEPTION,
  errors.TOPIC_AUTHORIZATION_FAILED,
])

/** With the rights of the client. `done` gets no refusals when the reply does not wait for the
 * creation. */
export function autoCreate(
  context: Pick<RequestContext<unknown>, 'client' | 'clientId' | 'node' | 'rights'>,
  names: readonly string[],
  done: (refusals: Refusals) => void,
): void {
  const { node, clientId } = context
  for (const name of names) node.notices.topicWanted(name, clientId)
  const topics = names.map((name) => newTopic(node, name))
  create(node, topics, done, creatorOf(context))
}

/** Makes a coordinator's topic, with the rights of this broker: a member of a group needs none. */
export function createInternalTopic(node: Node, name: string, done: () => void): void {
  create(node, [newTopic(node, name)], done)
}

function newTopic(node: Node, name: string): NewTopic {
  const { config } = node
  const internal = internalTopic(config, name)
  if (internal !== undefined) {
    const replicationFactor = isAlone(node) ? 1 : internal.replicationFactor
    return { ...internal, replicationFactor, assignments: [] }
  }
  const explicit = (key: 'num.partitions' | 'default.replication.factor'): number =>
    config.sourceOf(key) === 'default' ? -1 : config.get(key)
  return {
    name,
    numPartitions: explicit('num.partitions'),
    replicationFactor: explicit('default.replication.factor'),
    assignments: [],
    configs: [],
  }
}

/** One voter, one broker, and a person who did not ask for Apache Kafka's rule: one replica. */
function isAlone({ config, metadata }: Node): boolean {
  const isForOne = config.get('controller.quorum.voters').length <= 1
  const isDevelopment = config.get('samsa.profile') === 'development'
  return isForOne && isDevelopment && metadata.image().brokers.size === 1
}

function create(
  node: Node,
  topics: readonly NewTopic[],
  done: (refusals: Refusals) => void,
  by?: Caller,
): void {
  const waits = node.config.get('samsa.auto.create.wait')
  const timeoutMs = node.config.get('request.timeout.ms')
  const answered: ControllerCallback<ReplyTo<'createTopics'>> = (reply) => {
    const results = 'refused' in reply ? [] : reply.topics
    const refusals = new Map<string, number>()
    for (const { name, errorCode, errorMessage } of results) {
      // Somebody else asked for it as well, and was first.
      if (errorCode === 0 || errorCode === errors.TOPIC_ALREADY_EXISTS) continue
      if (LASTING.has(errorCode)) refusals.set(name, errorCode)
      node.notices.once(`topic ${name} was not created: ${errorMessage ?? errorName(errorCode)}`)
    }
    if (waits) done(refusals)
  }
  node.metadata.call('createTopics', { topics, timeoutMs, validateOnly: false }, answered, by)
  if (!waits) done(new Map())
}
