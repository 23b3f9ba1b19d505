// Chooses the option that spares a group: --spare-readers for one of its topics, or --spare-group
// for its name. Each choice is tested against the subscriptions of the calm round.
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import { maskedTopic } from '../../../testing/records/masking.ts'

export interface Subscription {
  /** The name of the group. */
  readonly name: string
  readonly topic: string
}

/** Stands for all groups whose names and topics differ only in IDs. */
export interface GroupKind {
  /** Names have * in place of IDs. */
  readonly group: string
  readonly topics: readonly string[]
}

export type SpareFlag = readonly [option: '--spare-group' | '--spare-readers', value: string]

/** The pattern of a name that is random as a whole, such as a UUID. It matches every name. */
export const RANDOM_NAME = '*'

/** Returns the kind of a group that reads these topics. Names that the calm round had stay. */
export function kindOf(
  name: string,
  topics: readonly string[],
  calm: readonly Subscription[],
): GroupKind {
  const patterns = topics.map((topic) =>
    calm.some((one) => one.topic === topic) ? topic : maskedTopic(topic),
  )
  return {
    group: calm.some((one) => one.name === name) ? name : maskedTopic(name),
    topics: [...new Set(patterns)].sort(),
  }
}

/** Prefers an option that would have spared only this kind of group in the calm round. */
export function flagFor(kind: GroupKind, calm: readonly Subscription[]): SpareFlag | null {
  const { group, topics } = kind
  if (topics.length === 0) return ['--spare-group', group]

  const stableTopics = topics.filter(
    (topic) => topic !== RANDOM_NAME && readersOf(topic, calm).length > 0,
  )
  const exclusiveTopic = stableTopics.find((topic) => isOnlyReader(kind, topic, calm))
  if (exclusiveTopic !== undefined) return ['--spare-readers', exclusiveTopic]

  const isGroup = matcher([group])
  const namesakes = group === RANDOM_NAME ? [] : calm.filter(({ name }) => isGroup(name))
  const [sharedTopic] = stableTopics
  if (sharedTopic === undefined) return namesakes.length > 0 ? ['--spare-group', group] : null

  const isTopic = matcher(topics)
  if (namesakes.some(({ topic }) => isTopic(topic))) return ['--spare-group', group]
  return ['--spare-readers', sharedTopic]
}

/** Whether only groups of this kind read the topics that match a pattern. */
export function isOnlyReader(
  kind: GroupKind,
  pattern: string,
  calm: readonly Subscription[],
): boolean {
  return readersOf(pattern, calm).every(({ name }) => isOfKind(name, kind, calm))
}

export function readersOf(pattern: string, subscriptions: readonly Subscription[]): Subscription[] {
  const matches = matcher([pattern])
  return subscriptions.filter(({ topic }) => matches(topic))
}

export function topicsOf(group: string, subscriptions: readonly Subscription[]): string[] {
  return subscriptions.filter(({ name }) => name === group).map(({ topic }) => topic)
}

function isOfKind(
  name: string,
  { group, topics }: GroupKind,
  calm: readonly Subscription[],
): boolean {
  if (group !== RANDOM_NAME) return matcher([group])(name)
  if (maskedTopic(name) !== RANDOM_NAME) return false
  // Groups with random names are of one kind if they read the same topics.
  const read = topicsOf(name, calm)
  return read.every(matcher(topics)) && topics.every((topic) => read.some(matcher([topic])))
}
