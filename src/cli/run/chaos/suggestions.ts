// Suggests options after a failed round. Samsa can rarely tell the tests' consumers from those of
// the application, so it lists the groups that the hazard hit, and the user chooses.
import { isObserver } from '../../../testing/hazards/sends/send-verdict.ts'
import { matcher, SparedReaders } from '../../../testing/hazards/spared-readers.ts'
import { maskedTopic } from '../../../testing/records/masking.ts'
import { compareOutput } from '../../../testing/hazards/output/output-comparison.ts'
import type { OutputFilter } from '../../../testing/hazards/output/output-log.ts'
import type { ProbedResult } from '../with-probes.ts'
import {
  flagFor,
  type GroupKind,
  isOnlyReader,
  kindOf,
  RANDOM_NAME,
  readersOf,
  type SpareFlag,
  type Subscription,
  topicsOf,
} from './spare-options.ts'
import { eventsIn } from './test-events.ts'

export interface HitGroup extends GroupKind {
  /**
   * The option and value that spare the group. It is null if the group belongs to the application,
   * or if its names differ between runs.
   */
  readonly flag: SpareFlag | null
  /** Present if the option would also have spared another kind of group in the calm round. */
  readonly sparesOthers?: true
  /** The group's only topic, if other kinds of groups read it too. One option spares them all. */
  readonly sharedTopic?: string
  /** Present if the calm round has shown that the group belongs to the application. */
  readonly isApplication?: true
}

export interface Suggestions {
  readonly groups: readonly HitGroup[]
  /** Present if only one kind of group is not spared. Sparing it would leave nothing to try. */
  readonly isOnlyGroup?: true
  /** Present if the hazard hit only groups that belong to the application. */
  readonly hitOnlyApplication?: true
  /** The topics that had more records than in the calm round, and that --may-repeat can name. */
  readonly repeatedTopics: readonly string[]
}

/** The subscriptions from which the suggestions are derived. */
interface Readers {
  readonly failed: readonly Subscription[]
  readonly calm: readonly Subscription[]
  /** The subscriptions of the calm round that are known to belong to the application. */
  readonly application: readonly Subscription[]
}

/** The hazards whose copies --may-repeat hides. */
const REPEATING_HAZARDS: readonly string[] = ['redeliver', 'lost-ack', 'duplicates']

export function suggestionsFor(
  failed: ProbedResult,
  calm: ProbedResult,
  filter: Partial<OutputFilter> = {},
): Suggestions {
  const readers: Readers = {
    failed: subscriptionsIn(failed),
    calm: subscriptionsIn(calm),
    application: applicationReaders(calm),
  }
  const events = eventsIn(failed)
  // A marker shifts the offsets for every reader, so sparing a group would not help.
  const hitNames = events.filter(({ kind }) => kind !== 'gaps').flatMap(({ group }) => group ?? [])
  const groups = [...new Set(hitNames)].map((name) => describeGroup(name, readers))
  const isOnlyGroup = countUnsparedKinds(readers.failed, new SparedReaders(filter)) === 1
  const hitOnlyApplication =
    events.length > 0 &&
    events.every(({ group }) => group !== undefined && isApplication(group, readers))
  return {
    // Groups of one kind have equal descriptions.
    groups: [...new Map(groups.map((group) => [JSON.stringify(group), group])).values()],
    ...(isOnlyGroup && { isOnlyGroup }),
    ...(hitOnlyApplication && { hitOnlyApplication }),
    repeatedTopics: repeatedTopics(failed, calm).filter(
      (topic) => !matcher(filter.mayRepeat)(topic),
    ),
  }
}

function subscriptionsIn({ topicUses = [] }: ProbedResult): Subscription[] {
  return topicUses.filter(({ use }) => use === 'subscribes')
}

function describeGroup(name: string, readers: Readers): HitGroup {
  const kind = kindOf(name, topicsOf(name, readers.failed), readers.calm)
  if (isApplication(name, readers)) return { ...kind, flag: null, isApplication: true }

  const flag = flagFor(kind, readers.calm)
  if (flag === null) return { ...kind, flag }
  const [option, value] = flag
  if (option === '--spare-readers') {
    const sparesOthers = !isOnlyReader(kind, value, readers.calm)
    return { ...kind, flag, ...(sparesOthers && { sparesOthers }) }
  }
  const sharedTopic = sharedTopicOf(kind, readers)
  return { ...kind, flag, ...(sharedTopic !== undefined && { sharedTopic }) }
}

function sharedTopicOf(kind: GroupKind, { calm, application }: Readers): string | undefined {
  if (kind.topics.length !== 1) return undefined
  const topic = kind.topics[0]!
  if (topic === RANDOM_NAME) return undefined
  // Sparing all readers of this topic would spare the application too.
  if (readersOf(topic, application).length > 0) return undefined
  return isOnlyReader(kind, topic, calm) ? undefined : topic
}

/** Returns the groups that alone can have written an output, and that committed its input. */
function applicationReaders({ sends = [] }: ProbedResult): Subscription[] {
  // A fixture from an older installation of Samsa records no writers.
  const outputs = sends.filter((send) => 'writers' in send && send.doubt === undefined)
  return outputs.flatMap(({ writers }) => {
    const candidates = writers.filter((writer) => !isObserver(writer))
    if (candidates.length !== 1) return []
    const { group, topic, history } = candidates[0]!
    if (!history.hasCommitted) return []
    // A reader of another output may still be a test, which then sends its next input.
    if (outputs.some(({ output }) => output === maskedTopic(topic))) return []
    return [{ name: group, topic }]
  })
}

/** Whether a group of the failed round is one of the application's groups in the calm round. */
function isApplication(group: string, { failed, calm, application }: Readers): boolean {
  const own = failed.filter(({ name }) => name === group)
  return application.some(({ name }) => own.some((reader) => isSameGroup(reader, name, calm)))
}

/** A random name identifies a group only if all such readers of the topic are the same group. */
function isSameGroup(
  reader: Subscription,
  calmName: string,
  calm: readonly Subscription[],
): boolean {
  if (reader.name === calmName) return true
  const masked = ({ name, topic }: Subscription): string => [name, topic].map(maskedTopic).join()
  const alike = calm.filter((other) => masked(other) === masked(reader))
  return alike.length > 0 && alike.every(({ name }) => name === calmName)
}

/** Groups are of one kind if their names and topics differ only in IDs. */
function countUnsparedKinds(subscriptions: readonly Subscription[], spared: SparedReaders): number {
  const topicsByGroup = new Map<string, string[]>()
  for (const { name, topic } of subscriptions)
    topicsByGroup.set(name, [...(topicsByGroup.get(name) ?? []), topic])
  const kinds = [...topicsByGroup]
    .filter(([name, topics]) => !spared.hasGroup(name, topics))
    .map(([name, topics]) => [name, ...topics.sort()].map(maskedTopic).join())
  return new Set(kinds).size
}

/** Returns the topics with copies that the calm round did not have, and that a hazard explains. */
function repeatedTopics(failed: ProbedResult, calm: ProbedResult): string[] {
  return compareOutput(calm.output ?? [], failed.output ?? [])
    .filter(({ hasCopies, topic }) => hasCopies && mayHaveRepeated(failed, topic))
    .map(({ topic }) => topic)
}

/** Returns whether a hazard can have caused copies in a topic, whose name is masked. */
export function mayHaveRepeated(execution: ProbedResult, topic: string): boolean {
  const writeOrder = (execution.topicUses ?? [])
    .filter(({ use }) => use.startsWith('writes'))
    .map((write) => maskedTopic(write.topic))
  const position = writeOrder.indexOf(topic)
  return eventsIn(execution).some((event) => {
    if (!REPEATING_HAZARDS.includes(event.kind)) return false
    const hitTopic = maskedTopic(event.topic)
    // Only a lost acknowledgement makes a producer write to the hit topic itself again.
    if (hitTopic === topic) return event.kind === 'lost-ack'
    if (position === -1) return true
    // A repeated input explains copies only in topics that were first written after its own.
    return writeOrder.indexOf(hitTopic) < position
  })
}
