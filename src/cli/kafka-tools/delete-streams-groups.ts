// Implements kafka-streams-groups --delete, which deletes empty groups and, on request, their
// internal topics.
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { errors } from '../../../protocol/errors.ts'
import { isStreamsTopic } from '../../../protocol/streams-topics.ts'
import type { StreamsGroup } from '../../client/admin/describe-groups.ts'
import { findGroup } from '../../client/admin/groups.ts'
import { deleteTopics } from '../../client/admin/topics.ts'
import type { Client } from '../../client/index.ts'
import { failureToDelete } from './delete-consumer-groups.ts'
import { describeStreams } from './describe-streams-groups.ts'
import { javaError } from './java-error.ts'

export async function deleteStreamsGroups(
  client: Client,
  ids: readonly string[],
  withTopics: boolean,
  print: (text: string) => void,
): Promise<void> {
  const deleted: string[] = []
  const failed: string[] = []
  const topics = new Map<string, readonly string[]>()
  for (const id of inHashMapOrder(ids, stringHash)) {
    const precheckError = await deletePrecheckError(client, id)
    if (precheckError !== undefined) {
      failed.push(`* Group '${id}' could not be deleted due to: ${precheckError}`)
      continue
    }
    const { names: internal, warning } = withTopics
      ? internalTopicsOf(await describeStreams(client, id))
      : { names: [], warning: '' }
    print(warning)
    const why = await failureToDelete(client, id)
    if (why === undefined) {
      deleted.push(id)
      if (internal.length > 0) topics.set(id, internal)
    } else {
      failed.push(`* Group '${id}' could not be deleted due to: ${why}`)
    }
  }
  const problems = await deleteAllTopics(client, topics, print)
  const names = `'${deleted.join("', '")}'`
  if (failed.length === 0) {
    print(`Deletion of requested streams groups (${names}) was successful.\n`)
  } else {
    print(`\nError: Deletion of some streams groups failed:\n${failed.join('\n')}\n`)
    if (deleted.length > 0) print(`\nThese streams groups were deleted successfully: ${names}.\n`)
  }
  if (topics.size > 0) print(topicsText([...topics.keys()], problems))
}

/**
 * Returns why the group cannot be deleted, if there is a reason. Apache Kafka's tool also checks
 * this before it sends the delete request.
 */
async function deletePrecheckError(client: Client, id: string): Promise<string | undefined> {
  const group = await findGroup(client, id)
  if (group?.groupType.toLowerCase() !== 'streams') {
    const why = `Group '${id}' does not exist or is not a streams group.`
    return `java.lang.IllegalArgumentException: ${why}`
  }
  if (group.groupState === 'Empty') return undefined
  return javaError(errors.NON_EMPTY_GROUP, `Streams group '${id}' is not EMPTY.`)
}

/**
 * Deletes the internal topics of each group. Returns an error line for each group with a topic that
 * could not be deleted.
 */
async function deleteAllTopics(
  client: Client,
  topics: ReadonlyMap<string, readonly string[]>,
  print: (text: string) => void,
): Promise<readonly string[]> {
  const problems: string[] = []
  for (const [id, names] of topics) {
    const failures = await failuresToDelete(client, names)
    for (const { name } of failures) print(`Failed to delete internal topic: ${name}\n`)
    const [first] = failures
    if (first === undefined) continue
    const what = `Internal topics of the streams group '${id}'`
    problems.push(`* ${what} could not be deleted due to: ${first.why}\n`)
  }
  return problems
}

function topicsText(ids: readonly string[], problems: readonly string[]): string {
  if (problems.length > 0) {
    return `Deletion of some associated internal topics failed:\n${problems.join('')}`
  }
  const names = ids.join("', '")
  return `Deletion of associated internal topics of the streams groups ('${names}') was successful.\n`
}

interface TopicFailure {
  readonly name: string
  readonly errorCode: number
  readonly why: string
}

/** Deletes topics and returns the failures, which include topics that did not exist. */
export async function failuresToDelete(
  client: Client,
  names: readonly string[],
): Promise<readonly TopicFailure[]> {
  const failed = (await deleteTopics(client, names)).flatMap(
    ({ name, errorCode, errorMessage }) => {
      if (errorCode === errors.NONE) return []
      return [{ name, errorCode, why: javaError(errorCode, errorMessage) }]
    },
  )
  return inHashMapOrder(failed, ({ name }) => stringHash(name))
}

interface InternalTopics {
  readonly names: readonly string[]
  /**
   * Warnings about topics that do not follow the Kafka Streams naming scheme, and so are not
   * deleted.
   */
  readonly warning: string
}

/** Returns the internal topics that Kafka Streams created for the application. */
export function internalTopicsOf({ groupId, topology }: StreamsGroup): InternalTopics {
  const subtopologies = topology?.subtopologies ?? []
  const inputs = new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics))
  const found = subtopologies.flatMap((each) =>
    [...each.repartitionSourceTopics, ...each.stateChangelogTopics].map(({ name }) => name),
  )
  const all = [...new Set(found)].filter((name) => !inputs.has(name))
  const isOwn = (name: string): boolean => isStreamsTopic(name, groupId)
  const warning = all
    .filter((name) => !isOwn(name))
    .map(
      (name) =>
        `\nError: The internal topic '${name}' is not inferred as internal and thus will not be ` +
        `deleted with the group '${groupId}'.\n`,
    )
  return { names: all.filter(isOwn), warning: warning.join('') }
}
