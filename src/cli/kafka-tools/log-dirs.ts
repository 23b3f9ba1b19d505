// Implements kafka-log-dirs, which prints the size and log directory of each replica as JSON.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { javaError } from './java-error.ts'
import { inHashMapOrder, partitionHash } from '../../../base/java-map.ts'
import { describeLogDirs } from '../../client/admin/log-dirs.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { withToolClient } from './tool-client.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const logDirsTool = {
  name: 'kafka-log-dirs',
  summary: 'Print the size and log directory of each replica as JSON',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    describe: ['flag', 'Describe the log directories (required)'],
    'topic-list': ['value', 'Include only these comma-separated topics (default: all topics)'],
    'broker-list': ['value', 'Query only these comma-separated broker ids (default: all brokers)'],
  },
} as const satisfies ToolDeclaration

export async function logDirs(context: CommandContext, options: ToolOptions): Promise<number> {
  const servers = options.one('bootstrap-server')
  if (servers === undefined) throw new ToolFailure('Missing required argument "[bootstrap-server]"')
  if (!options.has('describe')) throw new ToolFailure('Missing required argument "[describe]"')
  const topics = splitList(options.one('topic-list'))
  return withToolClient(context, servers, async (client) => {
    const { brokers } = await fetchMetadata(client, [])
    const known = brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)
    const wanted = splitList(options.one('broker-list'))?.map(Number) ?? known
    const missing = wanted.filter((id) => !known.includes(id))
    if (missing.length > 0) {
      throw new ToolError(
        `ERROR: The given brokers do not exist from --broker-list: ${missing.join(',')}. ` +
          `Current existent brokers: ${known.join(',')}`,
      )
    }
    context.out('Querying brokers for log directories information\n')
    const found = await Promise.all(wanted.map((id) => directoriesOf(client, id, topics)))
    context.out(`Received log directory information from brokers ${wanted.join(',')}\n`)
    context.out(`${JSON.stringify({ brokers: found, version: 1 })}\n`)
    return 0
  })
}

function splitList(text: string | undefined): string[] | undefined {
  const names = text?.split(',').filter((name) => name !== '')
  return names?.length === 0 ? undefined : names
}

async function directoriesOf(
  client: Client,
  broker: number,
  wanted: readonly string[] | undefined,
) {
  const directories = (await describeLogDirs(client, broker)).map(
    ({ errorCode, logDir, replicas }) => {
      const shown = replicas.filter(({ topic }) => wanted?.includes(topic) ?? true)
      const partitions = inHashMapOrder(shown, (one) =>
        partitionHash(one.topic, one.partition),
      ).map(({ topic, partition, size, offsetLag, isFuture }) => {
        return { partition: `${topic}-${partition}`, size, offsetLag, isFuture }
      })
      const error = errorCode === errors.NONE ? null : javaError(errorCode, null)
      return { partitions, error, logDir }
    },
  )
  return { broker, logDirs: directories }
}
