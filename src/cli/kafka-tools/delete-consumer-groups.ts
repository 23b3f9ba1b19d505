// Implements kafka-consumer-groups --delete and --delete-offsets, and prints the result for each
// group or partition.
import { pushAll } from '../../../base/arrays.ts'
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { defaultMessage, errorName, errors } from '../../../protocol/errors.ts'
import { deleteGroupOffsets } from '../../client/admin/group-offsets.ts'
import { deleteGroup } from '../../client/admin/groups.ts'
import { firstFailure } from '../../client/admin/requests.ts'
import { type Client, KafkaError } from '../../client/index.ts'
import { eachPartition } from '../../client/topic-partition.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import { javaError } from './java-error.ts'
import { partitionsNamed } from './topic-partitions.ts'

export async function deleteGroups(
  client: Client,
  ids: readonly string[],
  print: (text: string) => void,
): Promise<void> {
  const remove = (id: string) => failureToDelete(client, id)
  await deleteEach('consumer', inHashMapOrder(ids, stringHash), remove, print)
}

/** Deletes the groups in order and prints the result. `remove` returns the reason of a failure. */
export async function deleteEach(
  type: 'consumer' | 'share',
  ids: Iterable<string>,
  remove: (id: string) => Promise<string | undefined>,
  print: (text: string) => void,
): Promise<void> {
  const deleted: string[] = []
  const failed: string[] = []
  for (const id of ids) {
    const why = await remove(id)
    if (why === undefined) deleted.push(id)
    else failed.push(`* Group '${id}' could not be deleted due to: ${why}`)
  }
  const names = deleted.map((id) => `'${id}'`).join(', ')
  if (failed.length === 0) {
    return print(`Deletion of requested ${type} groups (${names}) was successful.\n`)
  }
  print(`\nError: Deletion of some ${type} groups failed:\n${failed.join('\n')}\n`)
  if (deleted.length > 0) print(`\nThese ${type} groups were deleted successfully: ${names}\n`)
}

export async function failureToDelete(client: Client, id: string): Promise<string | undefined> {
  const { errorCode, errorMessage } = await deleteGroup(client, id)
  return errorCode === errors.NONE ? undefined : javaError(errorCode, errorMessage)
}

interface Outcome {
  readonly topic: string
  /** The partition, or -1 if the topic's partitions could not be looked up. */
  readonly partition: number
  readonly errorCode: number
}

export async function deleteOffsets(
  client: Client,
  groupId: string,
  /** The --topic values, each in the form `orders` or `orders:0,1`. */
  words: readonly string[],
  print: (text: string) => void,
): Promise<void> {
  const outcomes: Outcome[] = []
  const requested = new Map<string, ReadonlySet<number>>()
  for (const word of words) {
    const { topic, partitions } = partitionsNamed(word)
    const all = partitions ?? (await partitionsOf(client, topic))
    if (typeof all === 'number') outcomes.push({ topic, partition: -1, errorCode: all })
    else requested.set(topic, new Set([...(requested.get(topic) ?? []), ...all]))
  }
  const wanted = eachPartition(
    Array.from(requested, ([topic, partitions]) => ({ topic, partitions })),
  )
  const own = await deleteGroupOffsets(client, groupId, wanted)
  pushAll(outcomes, own)
  print(headline(groupId, firstFailure(own)?.errorCode))
  print(outcomesText(outcomes))
}

/** Returns the topic's partitions, or the error code if the broker rejects the lookup. */
async function partitionsOf(client: Client, topic: string): Promise<readonly number[] | number> {
  try {
    return (await client.topic(topic)).partitions.map(({ partitionIndex }) => partitionIndex)
  } catch (error) {
    if (error instanceof KafkaError) return error.errorCode
    throw error
  }
}

/**
 * Group-level errors, for which Apache Kafka's tool prints only the message, without the exception
 * name.
 */
export const GROUP_ERRORS: ReadonlySet<number> = new Set([
  errors.INVALID_GROUP_ID,
  errors.GROUP_ID_NOT_FOUND,
  errors.GROUP_AUTHORIZATION_FAILED,
  errors.NON_EMPTY_GROUP,
])
const PARTITION_ERRORS: ReadonlySet<number> = new Set([
  errors.GROUP_SUBSCRIBED_TO_TOPIC,
  errors.TOPIC_AUTHORIZATION_FAILED,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
])

function headline(groupId: string, errorCode: number | undefined): string {
  if (errorCode === undefined) {
    return `Request succeeded for deleting offsets from group ${groupId}.\n`
  }
  if (GROUP_ERRORS.has(errorCode)) return `\nError: ${defaultMessage(errorCode)}\n`
  if (PARTITION_ERRORS.has(errorCode)) {
    return '\nError: Encountered some partition-level error, see the follow-up details.\n'
  }
  return `\nError: Encountered some unknown error: ${errorName(errorCode)}\n`
}

function outcomesText(outcomes: readonly Outcome[]): string {
  const keyOf = ({ topic, partition }: Outcome): string => `${topic}${partition}`
  const rows = outcomes
    .toSorted((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
    .map(({ topic, partition, errorCode }) => {
      const hasSucceeded = errorCode === errors.NONE
      const status = hasSucceeded ? 'Successful' : `Error: ${javaError(errorCode, null)}`
      return [topic, partition < 0 ? '-' : String(partition), status]
    })
  return `\n${tableText([autoWidthColumn('TOPIC'), column('PARTITION', 10), column('STATUS', 15)], rows)}`
}
