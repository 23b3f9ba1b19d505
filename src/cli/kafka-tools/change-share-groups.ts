// Implements kafka-share-groups --delete, --delete-offsets and --reset-offsets.
import { defaultMessage, errors } from '../../../protocol/errors.ts'
import {
  type Client,
  describeForReset,
  type GroupOffsets,
  DescribeGroupError,
  KafkaError,
  alterShareGroupOffsets,
} from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import type { ListedGroup } from '../../client/admin/groups.ts'
import { deleteShareGroupOffsets } from '../../client/admin/share-offsets.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import { deleteEach, failureToDelete, GROUP_ERRORS } from './delete-consumer-groups.ts'
import { describeShareGroup, shareOffsets } from './describe-share-groups.ts'
import { javaError } from './java-error.ts'
import { ToolFailure, type ToolOptions } from './options.ts'
import { partitionsIn, rowsOf, tableOf } from './reset-offsets.ts'
import { newOffsets, partitionsOf, targetIn } from './reset-targets.ts'

interface Deletion {
  /** All share groups in the cluster. */
  readonly listed: readonly ListedGroup[]
  readonly ids: readonly string[]
}

export async function deleteShareGroups(
  client: Client,
  { listed, ids }: Deletion,
  print: (text: string) => void,
): Promise<void> {
  const remove = async (id: string) =>
    deletePrecheckError(id, listed) ?? failureToDelete(client, id)
  await deleteEach('share', new Set(ids), remove, print)
}

function deletePrecheckError(id: string, listed: readonly ListedGroup[]): string | undefined {
  const group = listed.find(({ groupId }) => groupId === id)
  if (group === undefined) {
    return `java.lang.IllegalArgumentException: Group '${id}' is not a share group.`
  }
  if (group.groupState === 'Empty') return undefined
  return javaError(errors.NON_EMPTY_GROUP, `Share group '${id}' is not EMPTY.`)
}

export async function deleteShareOffsets(
  client: Client,
  options: ToolOptions,
  print: (text: string) => void,
): Promise<void> {
  const groupId = options.one('group')!
  const names = [...new Set(options.all('topic'))]
  const response = await deleteShareGroupOffsets(client, groupId, names)
  const { errorCode: code, errorMessage } = response
  const message = errorMessage ?? defaultMessage(code)
  if (GROUP_ERRORS.has(code)) print(`\nError: ${message}\n`)
  else if (code !== errors.NONE) {
    print(`\nError: Encounter some unknown error: ${javaError(code, errorMessage)}\n`)
  }
  const rows = names.sort().map((name) => {
    if (code !== errors.NONE) return [name, `Error: ${message}`]
    const found = response.responses.find(({ topicName }) => topicName === name)
    const isDone = found?.errorCode === errors.NONE
    const why = found?.errorMessage ?? defaultMessage(found?.errorCode ?? -1)
    return [name, isDone ? 'Successful' : `Error: ${why}`]
  })
  print(`\n${tableText([autoWidthColumn('TOPIC'), column('STATUS')], rows)}`)
}

export async function resetShareOffsets(
  context: CommandContext,
  client: Client,
  options: ToolOptions,
): Promise<void> {
  const groupId = options.one('group')!
  const find = () => stateOf(client, groupId)
  if ((await describeForReset(client, groupId, find, !options.has('execute'))) !== 'Empty') {
    throw new ToolFailure(`Share group '${groupId}' is not empty.`)
  }
  const known: GroupOffsets = new Map()
  if (!options.has('topic')) {
    for (const { topic, partition, startOffset } of await shareOffsets(client, groupId)) {
      known.set(topic, (known.get(topic) ?? new Map<number, number>()).set(partition, startOffset))
    }
  } else options.ignore('all-topics', 'with --topic')
  const scope = options.has('topic')
    ? await partitionsOf(client, options.all('topic'))
    : partitionsIn(known)
  const wanted = { target: targetIn(options), scope, knownOffsets: known }
  const offsets = await newOffsets(context, client, options, wanted)
  if (options.has('execute')) await alterOffsets(client, groupId, offsets)
  context.out(tableOf([groupId], rowsOf(groupId, offsets)))
}

/**
 * Returns the group's state. An unknown group counts as Empty, so that offsets can be set for it.
 */
async function stateOf(client: Client, groupId: string): Promise<string> {
  try {
    return (await describeShareGroup(client, groupId)).state
  } catch (error) {
    if (error instanceof DescribeGroupError && error.errorCode === errors.GROUP_ID_NOT_FOUND) {
      return 'Empty'
    }
    throw error
  }
}

async function alterOffsets(client: Client, groupId: string, offsets: GroupOffsets): Promise<void> {
  try {
    await alterShareGroupOffsets(client, groupId, offsets)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    throw new DescribeGroupError(error.errorCode, groupId, null)
  }
}
