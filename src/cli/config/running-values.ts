// Asks the project's running broker for its configuration.
import { StartFailure } from '../../../base/start-failure.ts'
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { describeConfigs, type DescribedConfigs } from '../../client/admin/configs.ts'
import { type Client, KafkaError } from '../../client/index.ts'
import { withClient } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { expecting } from '../shared/default-cluster.ts'
import type { ProjectBroker } from '../shared/project-broker.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

/** Returns undefined if the broker cannot be asked, for example because it requires credentials. */
export async function runningValues(
  context: CommandContext,
  broker: ProjectBroker,
): Promise<DescribedConfigs['configs'] | undefined> {
  const ask = async (client: Client) => {
    const [first] = (await fetchMetadata(client, [])).brokers
    const [described] = await describeConfigs(client, RESOURCE_BROKER, [String(first?.nodeId)])
    const errorCode = described?.errorCode ?? errors.UNKNOWN_SERVER_ERROR
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'the configuration')
    return described!.configs
  }
  try {
    if (broker.state === 'starting') return undefined
    const servers = broker.state === 'running' ? broker.servers : undefined
    return await withClient(expecting(context, broker), servers, ask)
  } catch (error) {
    if (error instanceof StartFailure) return undefined
    throw error
  }
}
