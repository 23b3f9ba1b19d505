// Implements kafka-delete-records, which deletes the records before a given offset in each
// partition.
import { errors } from '../../../protocol/errors.ts'
import { type Deletion, deleteRecordsAt } from '../../client/admin/delete-all-records.ts'
import type { Client } from '../../client/index.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import type { CommandContext } from '../shared/context.ts'
import { javaError } from './java-error.ts'
import { partitionsOf } from './json-file.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { serversOf, withToolClient } from './tool-client.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const deleteRecordsTool = {
  name: 'kafka-delete-records',
  summary: 'Delete the records before a given offset',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'offset-json-file': [
      'value',
      'Read the offsets from this JSON file (required), such as {"partitions": [{"topic": ' +
        '"orders", "partition": 0, "offset": 9}]}. Offset -1 deletes all records',
    ],
  },
} as const satisfies ToolDeclaration

export async function deleteRecords(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  const file = options.one('offset-json-file')
  if (file === undefined) throw new ToolFailure('Missing required argument "[offset-json-file]"')
  const wanted = partitionsOf(context, file).map(({ topic, partition, offset }) => {
    if (typeof offset === 'number') return { topic, partition, offset }
    throw new ToolError(`${file}: the entry for ${topic}-${partition} needs a numeric "offset".`)
  })
  const offsets = new Map<string, number>()
  for (const { topic, partition, offset } of wanted) {
    const name = `${topic}-${partition}`
    const problem = `Offset json file contains duplicate topic partitions: ${name}`
    if (offsets.get(name) === offset) options.warn(problem)
    else if (offsets.has(name)) throw new ToolError(problem)
    offsets.set(name, offset)
  }
  return withToolClient(context, servers, async (client) => {
    context.out('Executing records delete operation\n')
    const outcomes = await deleteAtLeaders(client, wanted)
    const lines = wanted.map(
      (one) => `partition: ${formatTopicPartition(one)}\t${outcomes.get(one)}\n`,
    )
    context.out(`Records delete operation completed:\n${lines.join('')}`)
    return 0
  })
}

/** Sends one request to each leader, and returns the printed outcome of each deletion. */
async function deleteAtLeaders(
  client: Client,
  wanted: readonly Deletion[],
): Promise<Map<Deletion, string>> {
  const { topics } = await fetchMetadata(client, [...new Set(wanted.map(({ topic }) => topic))])
  const leaders = new Map<string, number>()
  for (const { name, partitions } of topics) {
    for (const { partitionIndex: partition, leaderId } of partitions)
      leaders.set(formatTopicPartition({ topic: name!, partition }), leaderId)
  }
  const outcomes = new Map<Deletion, string>()
  for (const [to, led] of Map.groupBy(wanted, (one) => leaders.get(formatTopicPartition(one)))) {
    if (to === undefined || to < 0) {
      const code =
        to === undefined ? errors.UNKNOWN_TOPIC_OR_PARTITION : errors.NOT_LEADER_OR_FOLLOWER
      for (const one of led) outcomes.set(one, `error: ${javaError(code, null)}`)
      continue
    }
    for (const [index, result] of (await deleteRecordsAt(client, to, led)).entries()) {
      const { errorCode, lowWatermark } = result
      outcomes.set(
        led[index]!,
        errorCode === errors.NONE
          ? `low_watermark: ${lowWatermark}`
          : `error: ${javaError(errorCode, null)}`,
      )
    }
  }
  return outcomes
}
