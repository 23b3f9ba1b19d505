// Reads the configuration of a running broker.
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import type { Client } from '../../client/client.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import { requireWhole } from '../../client/admin/retries.ts'

/**
 * Returns one broker's values of `keys` (null: all keys). The map is empty if this client
 * may not describe it.
 */
export async function brokerConfigOf(
  client: Client,
  keys: readonly string[] | null,
): Promise<Map<string, string | null>> {
  const describe = async () => {
    const ids = (await client.metadata([])).brokers.map(({ nodeId }) => `${nodeId}`)
    return describeConfigs(client, RESOURCE_BROKER, ids.slice(0, 1), { keys })
  }
  const results = await client.retry(describe, {
    isRetriable: (error) => client.isTransient(error),
  })
  return new Map(
    requireWhole(results, 'Failed to describe the broker')[0]?.configs.map(({ name, value }) => [
      name,
      value,
    ]),
  )
}

/**
 * Whether the broker says that it has no authorizer. An ACL request would tell as well, but its
 * error would appear among the broker's problems in the console and in metrics.
 */
export async function lacksAuthorizer(client: Client): Promise<boolean> {
  const key = 'authorizer.class.name'
  const config = await brokerConfigOf(client, [key])
  return config.has(key) && !config.get(key)
}
