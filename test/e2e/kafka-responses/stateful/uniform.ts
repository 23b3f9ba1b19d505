// The family of consumer groups with the uniform assignor. Apache Kafka's choice of partitions
// depends on the hash order of random topic IDs, so assignments cannot be compared. Each step
// instead changes the group, lets it converge, and checks invariants on both brokers.
import { errorName, errors } from '../../../../protocol/errors.ts'
import type { Message } from '../codec.ts'
import type { Topic } from '../steps.ts'
import { DAY_MS } from './config.ts'
import type { Dice } from './dice.ts'
import { type Assignment, LEAVE_EPOCH } from './member.ts'
import { defineFamily } from './sequence.ts'
import { INVARIANTS, type Session } from './session.ts'
import { type Target, uniformInvariants } from './uniform-invariants.ts'

interface SizedTopic extends Topic {
  size: number
}

interface Consumer {
  readonly memberId: string
  topics: readonly SizedTopic[]
  epoch: number
  /** The partitions in the last response. */
  assigned: Assignment
  /** The partitions in the last request. The consumer has not released any of them yet. */
  reported: Assignment
}

interface UniformModel {
  readonly session: Session
  readonly topics: readonly SizedTopic[]
  readonly consumers: Map<string, Consumer>
  /** The probability that a subscription includes a topic. */
  readonly interest: number
  targets: readonly Target[]
  hasSingleOwners: boolean
}

const MEMBER_IDS = ['a', 'b', 'c', 'd', 'e']
/** Members learn what to release, release it, and receive what the others have released. */
const ROUNDS_TO_CONVERGE = 3

export const uniform = defineFamily<UniformModel>({
  name: 'stateful-uniform',
  length: 25,
  feature: 'group.version',
  async setUp(session, dice) {
    const topics: SizedTopic[] = []
    for (const name of ['t0', 't1', 't2']) {
      const size = dice.int(1, 4)
      topics.push({ ...(await session.createTopic(name, size)), size })
    }
    const interest = dice.oneOf([1, 0.85, 0.5])
    return { session, topics, consumers: new Map(), interest, targets: [], hasSingleOwners: true }
  },
  kinds: { subscribe: [12, subscribe], leave: [8, leave], grow: [2, grow] },
  inspect: converge,
})

/** Adds a member, or changes the subscription of an existing one. */
async function subscribe(model: UniformModel, dice: Dice): Promise<void> {
  const memberId = dice.oneOf(MEMBER_IDS)
  const chosen = dice.someOf(model.topics, model.interest)
  const topics = chosen.length > 0 ? chosen : model.topics
  const consumer = {
    memberId,
    epoch: 0,
    assigned: [],
    reported: [],
    ...model.consumers.get(memberId),
    topics,
  }
  model.consumers.set(memberId, consumer)
  await heartbeat(model, consumer, {
    subscribedTopicNames: topics.map(({ name }) => name),
    serverAssignor: 'uniform',
    rebalanceTimeoutMs: DAY_MS,
  })
  await converge(model)
}

async function leave(model: UniformModel, dice: Dice): Promise<void> {
  if (model.consumers.size < 2) return subscribe(model, dice)
  const consumer = dice.oneOf([...model.consumers.values()])
  model.consumers.delete(consumer.memberId)
  await heartbeat(model, consumer, { memberEpoch: LEAVE_EPOCH })
  await converge(model)
}

async function grow(model: UniformModel, dice: Dice): Promise<void> {
  const topic = dice.oneOf(model.topics)
  topic.size += dice.int(1, 2)
  await model.session.growTopic(topic, topic.size)
  await converge(model)
}

async function converge(model: UniformModel): Promise<void> {
  const { session, targets: before } = model
  const consumers = [...model.consumers.values()]
  if (consumers.length === 0) return
  for (let round = 0; round < ROUNDS_TO_CONVERGE; round++) {
    for (const consumer of consumers) await heartbeat(model, consumer)
  }
  const { groups } = await session.send('ConsumerGroupDescribe', 1, {
    groupIds: [session.named('g')],
  })
  const { members, ...group } = groups[0]!
  session.observe('group', {
    ...group,
    size: members.length,
    epochs: consumers.map(({ epoch }) => epoch),
  })
  const targets = consumers.map(({ memberId, topics, assigned }) => ({
    memberId,
    eligible: topics.flatMap(({ id, size }) =>
      Array.from({ length: size }, (_, i) => `${id}:${i}`),
    ),
    assigned: flatten(assigned),
  }))
  model.targets = targets
  const { hasSingleOwners } = model
  const isStable = group.groupState === 'Stable'
  session.observe(
    INVARIANTS,
    { isStable, hasSingleOwners, ...uniformInvariants(targets, before) },
    { before, targets },
  )
}

async function heartbeat(
  model: UniformModel,
  consumer: Consumer,
  fields: Message = {},
): Promise<void> {
  const { errorCode, memberEpoch, assignment } = await model.session.send(
    'ConsumerGroupHeartbeat',
    1,
    {
      groupId: model.session.named('g'),
      memberId: consumer.memberId,
      memberEpoch: consumer.epoch,
      topicPartitions: consumer.assigned,
      ...fields,
    },
  )
  if (errorCode !== errors.NONE) throw new Error(`A heartbeat failed with ${errorName(errorCode)}`)
  consumer.epoch = memberEpoch
  consumer.reported = consumer.assigned
  consumer.assigned = assignment?.topicPartitions ?? consumer.assigned
  const owned = [...model.consumers.values()].flatMap(({ assigned, reported }) => [
    ...new Set(flatten([...assigned, ...reported])),
  ])
  model.hasSingleOwners &&= new Set(owned).size === owned.length
}

function flatten(assignment: Assignment): string[] {
  return assignment.flatMap(({ topicId, partitions }) => partitions.map((i) => `${topicId}:${i}`))
}
