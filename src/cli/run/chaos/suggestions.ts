// Suggests options after a failed round. Samsa cannot tell the tests' consumers from those of the
// application, so it lists every group that the hazard hit, and the user chooses.
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import { maskedTopic } from '../../../testing/output/masking.ts'
import { compareOutput } from '../../../testing/output/output-comparison.ts'
import type { ProbedResult } from '../with-probes.ts'
import { eventsIn } from './test-events.ts'

export interface HitGroup {
  /** Names have * in place of IDs. */
  readonly group: string
  readonly topics: readonly string[]
  /** The option and value that spare the group, or null if its names differ between runs. */
  readonly flag: readonly [option: string, value: string] | null
  /** Present if the option would also have spared another kind of group in the calm round. */
  readonly sparesOthers?: true
  /** The group's only topic, if other kinds of groups read it too. One option spares them all. */
  readonly sharedTopic?: string
}

export interface Suggestions {
  readonly groups: readonly HitGroup[]
  /** The topics that had more records than in the calm round, and that --may-repeat can name. */
  readonly repeatedTopics: readonly string[]
}

/** The hazards whose copies --may-repeat hides. */
export const REPEATING_HAZARDS: readonly string[] = [
  'redeliver',
  'lost-ack',
  'duplicates',
  'combined',
]

export function suggestionsFor(
  failed: ProbedResult,
  calm: ProbedResult,
  mayRepeat: readonly string[] = [],
): Suggestions {
  const events = eventsIn(failed)
  const [now, before] = [subscriptionsIn(failed), subscriptionsIn(calm)]
  // A marker shifts the offsets for every reader, so sparing a group would not help.
  const hit = events.flatMap(({ kind, group }) => (kind === 'gaps' ? [] : (group ?? [])))
  const groups = [...new Set(hit)].map((name): HitGroup => {
    const own = now.filter((one) => one.name === name)
    const topics = [...new Set(own.map(({ topic }) => patternFor(topic, 'topic', before)))].sort()
    const group = patternFor(name, 'name', before)
    const flag = flagFor(group, topics, before)
    const sparesOthers =
      flag?.[0] === '--spare-readers' && !isExclusive(flag[1], { group, topics }, before)
    const [topic = '*', ...more] = topics
    const isShared =
      flag?.[0] === '--spare-group' &&
      topic !== '*' &&
      more.length === 0 &&
      !isExclusive(topic, { group, topics }, before)
    return {
      group,
      topics,
      flag,
      ...(sparesOthers && { sparesOthers }),
      ...(isShared && { sharedTopic: topic }),
    }
  })
  const canRepeat = events.some(({ kind }) => REPEATING_HAZARDS.includes(kind))
  const repeatedTopics = compareOutput(calm.output ?? [], failed.output ?? [])
    .filter(({ hasCopies, topic }) => canRepeat && hasCopies && !matcher(mayRepeat)(topic))
    .map(({ topic }) => topic)
  return {
    groups: [...new Map(groups.map((it) => [JSON.stringify(it), it])).values()],
    repeatedTopics,
  }
}

type Subscriptions = readonly { readonly name: string; readonly topic: string }[]

function subscriptionsIn({ topicUses = [] }: ProbedResult): Subscriptions {
  return topicUses.filter(({ use }) => use === 'subscribes')
}

/** Masks a name only if the calm round did not have it. */
function patternFor(text: string, field: 'name' | 'topic', calm: Subscriptions): string {
  return calm.some((one) => one[field] === text) ? text : maskedTopic(text)
}

/** Returns whether only such groups read a topic. Random names go by their subscriptions. */
function isExclusive(
  pattern: string,
  { group, topics }: Pick<HitGroup, 'group' | 'topics'>,
  calm: Subscriptions,
): boolean {
  const [isRead, isGroup, isTopic] = [matcher([pattern]), matcher([group]), matcher(topics)]
  return calm
    .filter(({ topic }) => isRead(topic))
    .every(({ name }) => {
      if (group !== '*') return isGroup(name)
      const own = calm.filter((one) => one.name === name).map(({ topic }) => topic)
      return (
        maskedTopic(name) === '*' &&
        own.every(isTopic) &&
        topics.every((topic) => own.some(matcher([topic])))
      )
    })
}

/** Prefers an option that would have spared only this kind of group in the calm round. */
function flagFor(group: string, topics: readonly string[], calm: Subscriptions): HitGroup['flag'] {
  if (topics.length === 0) return ['--spare-group', group]
  const [isGroup, isTopic] = [matcher([group]), matcher(topics)]
  const readersOf = (pattern: string): Subscriptions => {
    const matches = matcher([pattern])
    return calm.filter(({ topic }) => matches(topic))
  }
  const stable = topics.filter((topic) => topic !== '*' && readersOf(topic).length > 0)
  const exclusive = stable.find((topic) => isExclusive(topic, { group, topics }, calm))
  if (exclusive !== undefined) return ['--spare-readers', exclusive]
  const named = group === '*' ? [] : calm.filter(({ name }) => isGroup(name))
  if (named.length > 0 && (stable.length === 0 || named.some(({ topic }) => isTopic(topic)))) {
    return ['--spare-group', group]
  }
  return stable.length > 0 ? ['--spare-readers', stable[0]!] : null
}
