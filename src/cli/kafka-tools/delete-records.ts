// Implements kafka-delete-records, which deletes the records before a given offset in each
// partition.
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { errors } from '../../../protocol/errors.ts'
import type { CommandContext } from '../shared/context.ts'
import { javaError } from './java-error.ts'
import { partitionsOf } from './json-file.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { serversOf, withToolClient } from './tool-client.ts'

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
    const lines: string[] = []
    for (const { topic, partition, offset } of wanted) {
      const { topics } = await client.metadata([topic])
      const to = topics[0]!.partitions.find((one) => one.partitionIndex === partition)?.leaderId
      const place = `partition: ${topic}-${partition}\t`
      if (to === undefined || to < 0) {
        const code =
          to === undefined ? errors.UNKNOWN_TOPIC_OR_PARTITION : errors.NOT_LEADER_OR_FOLLOWER
        lines.push(`${place}error: ${javaError(code, null)}\n`)
        continue
      }
      const partitions = [{ partitionIndex: partition, offset }]
      const draft = { topics: [{ name: topic, partitions }], timeoutMs: client.requestTimeoutMs }
      const response = await client.send(DeleteRecords, draft, { to })
      const { errorCode, lowWatermark } = response.topics[0]!.partitions[0]!
      lines.push(
        errorCode === errors.NONE
          ? `${place}low_watermark: ${lowWatermark}\n`
          : `${place}error: ${javaError(errorCode, null)}\n`,
      )
    }
    context.out(`Records delete operation completed:\n${lines.join('')}`)
    return 0
  })
}
