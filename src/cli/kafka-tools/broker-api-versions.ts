// Implements kafka-broker-api-versions, which prints the API versions that each broker supports. It
// is often used as a health check.
import { apis } from '../../../protocol/api/index.ts'
import type { Link } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import type { ToolDeclaration, ToolOptions } from './options.ts'
import { serversOf, withToolClient } from './tool-client.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const brokerApiVersionsTool = {
  name: 'kafka-broker-api-versions',
  summary: 'Print the API versions that each broker supports',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
  },
  properties: ['client.id'],
} as const satisfies ToolDeclaration

/**
 * The timeout is short because health checks call this tool, and Apache Kafka's tool does not retry
 * at all.
 */
const TIMEOUT_MS = 5000

export async function brokerApiVersions(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  return withToolClient(context, { servers, timeoutMs: TIMEOUT_MS }, async (client) => {
    const { brokers } = await fetchMetadata(client, [])
    // As in Apache Kafka's tool, a broker that cannot be reached is not a failure.
    const texts = brokers.map(async ({ nodeId, host, port, rack }) => {
      const place = `${host}:${port} (id: ${nodeId} rack: ${rack ?? 'null'} isFenced: false)`
      const result = await client
        .link(nodeId)
        .then(versionsOf, (error: Error) => `ERROR: ${error.message}`)
      return `${place} -> ${result}\n`
    })
    for (const text of texts) context.out(await text)
    return 0
  })
}

function versionsOf(link: Link): string {
  const lines = apis
    .filter(({ listeners }) => listeners.includes('broker'))
    .map((api) => `\t${api.name}(${api.key}): ${rangeOf(link, api)}`)
  return `(\n${lines.join(',\n')}\n)`
}

function rangeOf(link: Link, api: (typeof apis)[number]): string {
  const range = link.range(api)
  if (range === undefined) return 'UNSUPPORTED'
  const usable = link.version(api)
  const { min, max } = range
  const span = min === max ? String(min) : `${min} to ${max}`
  return `${span} [usable: ${usable ?? 'NONE'}]`
}
