// Implements kafka-leader-election, which triggers a preferred or unclean leader election.
import { errors } from '../../../protocol/errors.ts'
import { formatTopicPartition, type TopicPartition } from '../../client/topic-partition.ts'
import type { CommandContext } from '../shared/context.ts'
import { ELECTION_TYPES, electLeaders } from '../../client/admin/partitions.ts'
import { javaError } from './java-error.ts'
import { partitionsOf } from './json-file.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { apiTimeoutMs, serversOf, withToolClient } from './tool-client.ts'

export const leaderElectionTool = {
  name: 'kafka-leader-election',
  summary: 'Trigger a leader election for partitions',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'election-type': [
      'value',
      "Choose the election type (required): 'preferred' elects the first replica, and " +
        "'unclean' elects any live replica, which can lose records",
    ],
    'all-topic-partitions': ['flag', 'Run the election for all partitions that need one'],
    topic: ['value', 'Run the election for this topic (requires --partition)'],
    partition: ['value', 'Run the election for this partition of --topic'],
    'path-to-json-file': [
      'value',
      'Read the partitions from this JSON file, such as {"partitions": [{"topic": "orders", ' +
        '"partition": 0}]}',
    ],
  },
  aliases: { 'admin.config': 'command-config' },
} as const satisfies ToolDeclaration

const DEFAULT_TIMEOUT_MS = 30_000

export async function leaderElection(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const servers = serversOf(options, 'Missing required option(s): bootstrap-server')
  const given = options.one('election-type')?.toLowerCase()
  if (given === undefined) throw new ToolFailure('Missing required option(s): election-type')
  const type = ELECTION_TYPES.find((one) => one === given)
  if (type === undefined) {
    throw new ToolFailure(`Invalid election type ${given}: expected ${ELECTION_TYPES.join(' or ')}`)
  }
  const wanted = selectedPartitions(context, options)
  if (options.has('partition') && !options.has('topic')) {
    // An unclean election can lose the records of partitions that the user meant to exclude.
    if (type === 'unclean')
      throw new ToolFailure('Option partition is only allowed if topic is used')
    options.ignore('partition', 'without --topic')
  }
  const timeoutMs = apiTimeoutMs(context, DEFAULT_TIMEOUT_MS)
  return withToolClient(context, { servers, timeoutMs }, async (client) => {
    const response = await electLeaders(client, type, wanted)
    if (response.errorCode !== errors.NONE) throw new ToolError(javaError(response.errorCode, null))
    const results = response.partitions.map((one) => ({ ...one, name: formatTopicPartition(one) }))
    const namesWith = (code: number): string =>
      results.flatMap(({ errorCode, name }) => (errorCode === code ? [name] : [])).join(', ')
    const elected = namesWith(errors.NONE)
    const valid = namesWith(errors.ELECTION_NOT_NEEDED)
    const kind = type.toUpperCase()
    if (elected !== '') {
      context.out(`Successfully completed leader election (${kind}) for partitions ${elected}\n`)
    }
    if (valid !== '' && wanted !== null) {
      context.out(`Valid replica already elected for partitions ${valid}\n`)
    }
    const failed = results.filter(
      ({ errorCode }) => errorCode !== errors.NONE && errorCode !== errors.ELECTION_NOT_NEEDED,
    )
    for (const { name, errorCode, errorMessage } of failed) {
      const why = javaError(errorCode, errorMessage)
      context.out(`Error completing leader election (${kind}) for partition: ${name}: ${why}\n`)
    }
    if (failed.length === 0) return 0
    throw new ToolError(`${failed.length} replica(s) could not be elected`)
  })
}

/**
 * Returns the selected partitions, or null for all partitions. Throws ToolFailure unless they are
 * selected in exactly one way.
 */
function selectedPartitions(
  context: CommandContext,
  options: ToolOptions,
): readonly TopicPartition[] | null {
  const places = ['topic', 'all-topic-partitions', 'path-to-json-file'] as const
  if (places.filter((name) => options.has(name)).length !== 1) {
    throw new ToolFailure(
      `One and only one of the following options is required: ${places.join(', ')}`,
    )
  }
  const file = options.one('path-to-json-file')
  if (file !== undefined) return partitionsOf(context, file)
  const topic = options.one('topic')
  if (topic === undefined) return null
  const partition = options.number('partition')
  if (partition !== undefined) return [{ topic, partition }]
  throw new ToolFailure('Missing required option(s): partition')
}
