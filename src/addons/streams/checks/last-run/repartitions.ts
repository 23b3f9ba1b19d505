// Finds records that wait in repartition topics which their operator no longer reads.
import { isRepartitionTopic, REPARTITION_SUFFIX } from '../../../../../protocol/streams-topics.ts'
import { type Change, commitsOf, type Comparison } from './comparison.ts'
import { ask, type Inquiry } from './facts.ts'
import { previousName } from './layout.ts'

const DRAIN = 'or first run the old topology until it has no lag'

export function* compareRepartitionTopics(comparison: Comparison): Inquiry<Change[]> {
  const { topology, names, committed, layouts } = comparison
  const prefix = `${names.applicationId}-`
  const committedTopics = [...committed.keys()]
  const before = committedTopics
    .flatMap((topic) => commitsOf(comparison, topic))
    .flatMap(({ layout }) => layout?.repartitions ?? [])
  const now = [...layouts.values()].flatMap(({ repartitions }) => repartitions)
  const oldTopics = new Set([
    ...committedTopics.filter((topic) => isRepartitionTopic(topic, names.applicationId)),
    ...before.map(({ name }) => prefix + name),
  ])

  const changes: Change[] = []
  for (const topic of oldTopics) {
    const name = topic.slice(prefix.length)
    const isAbandoned = !layouts.has(topic)
    if (!isAbandoned && previousName(topology, name, before, now) === undefined) continue
    const count = yield* ask('unreadCount', topic)
    if (count === 0) continue
    const unread = `${topic} has ${count} unread ${count === 1 ? 'record' : 'records'}`
    changes.push(isAbandoned ? abandonedTopic(unread, name) : takenTopic(unread))
  }
  return changes
}

/** `name` is the topic's name without the application ID. */
function abandonedTopic(unread: string, name: string): Change {
  const how = name.endsWith(REPARTITION_SUFFIX)
    ? `pass { name: '${name.slice(0, -REPARTITION_SUFFIX.length)}' } to the grouping that wrote it, or to a repartition() in its place`
    : 'undo the edit'
  return {
    problem:
      `${unread}, but this topology no longer uses it. Adding or removing an operator renames ` +
      'unnamed repartition topics',
    remedy: `${how}, ${DRAIN}. To discard the records, delete the topic`,
  }
}

function takenTopic(unread: string): Change {
  return {
    problem: `${unread}, but another operator seems to have taken its generated name`,
    remedy: `pass each old name in the option 'name' of the operator that had it, ${DRAIN}`,
  }
}
