// Implements kafka-streams-groups --reset-offsets. It sets the input offsets from which a Kafka
// Streams application resumes, and can delete internal topics so that they are recreated.
import { errors } from '../../../protocol/errors.ts'
import { type Client, committedOffsets, type GroupOffsets } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { column, tableText } from './columns.ts'
import { failuresToDelete, internalTopicsOf } from './delete-streams-groups.ts'
import { describeStreams } from './describe-streams-groups.ts'
import { BrokerError } from './java-error.ts'
import { ToolFailure, type ToolOptions } from './options.ts'
import { partitionsIn, resetGroups } from './reset-offsets.ts'
import { planText, type ResetRow } from './reset-plan.ts'
import { partitionsOf, targetIn } from './reset-targets.ts'

export async function resetStreamsGroups(
  context: CommandContext,
  client: Client,
  options: ToolOptions,
  ids: readonly string[],
): Promise<void> {
  const rows = await resetGroups(context, client, options, {
    ids,
    target: targetIn(options),
    stateOf: async (id) => {
      const state = await stateOf(client, id)
      for (const name of ['delete-internal-topic', 'delete-all-internal-topics']) {
        if (state === 'Dead') options.ignore(name, `for the unknown group ${id}`)
      }
      return state
    },
    scopeOf: async (id, committed) => {
      if (options.has('all-input-topics')) return partitionsIn(await inputOffsets(client, id))
      if (!options.has('input-topic')) {
        throw new ToolFailure('One of the reset scopes should be defined: --all-topics, --topic.')
      }
      const scope = await partitionsOf(client, options.all('input-topic'))
      if (isWithin(scope, committed)) return scope
      context.out(`\nError: One or more topics are not part of the group '${id}'.\n`)
      return new Map()
    },
    moved: async (id) => context.out(await deleteInternalTopics(client, options, id)),
  })
  const isSingle = options.all('group').length === 1
  context.out(options.has('export') ? planText(rows, isSingle) : tableOf(ids, rows))
}

/** Returns the group's committed offsets for its input topics, which excludes internal topics. */
export async function inputOffsets(client: Client, groupId: string): Promise<GroupOffsets> {
  const { topology } = await describeStreams(client, groupId)
  const inputs = new Set(topology?.subtopologies?.flatMap(({ sourceTopics }) => sourceTopics))
  const committed = await committedOffsets(client, groupId)
  return new Map([...committed].filter(([topic]) => inputs.has(topic)))
}

async function stateOf(client: Client, id: string): Promise<string> {
  try {
    return (await describeStreams(client, id)).groupState
  } catch (error) {
    const isUnknown = error instanceof BrokerError && error.errorCode === errors.GROUP_ID_NOT_FOUND
    if (isUnknown) return 'Dead'
    throw error
  }
}

function isWithin(scope: ReadonlyMap<string, readonly number[]>, committed: GroupOffsets): boolean {
  return Array.from(scope).every(([topic, partitions]) =>
    partitions.every((partition) => committed.get(topic)?.has(partition) === true),
  )
}

async function deleteInternalTopics(
  client: Client,
  options: ToolOptions,
  groupId: string,
): Promise<string> {
  const { names, warning } = options.has('delete-all-internal-topics')
    ? internalTopicsOf(await describeStreams(client, groupId))
    : { names: options.all('delete-internal-topic'), warning: '' }
  const [failure] = names.length === 0 ? [] : await failuresToDelete(client, names)
  if (failure === undefined) return warning
  const isMissing = failure.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
  const why = isMissing ? 'because the topics do not exist.' : `due to ${failure.why}`
  return `${warning}\nError: Deleting internal topics for group '${groupId}' failed ${why}\n`
}

function tableOf(ids: readonly string[], rows: readonly ResetRow[]): string {
  if (ids.length === 0) return '\n'
  const columns = [
    column('GROUP', 30),
    column('TOPIC', 30),
    column('PARTITION', 10),
    column('NEW-OFFSET', 15),
  ]
  const cells = rows.map(({ group, topic, partition, offset }) => [group, topic, partition, offset])
  return `\n${tableText(columns, cells)}`
}
