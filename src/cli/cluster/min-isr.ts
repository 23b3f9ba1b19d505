// With eligible leader replicas (KIP-966), min.insync.replicas is stored in the metadata log and
// the nodes' static setting is ignored. This module changes the value in the metadata log.
import type { Clock } from '../../../base/clock.ts'
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { alterConfigs, describeConfigs } from '../../client/admin/configs.ts'
import { connectClient, KafkaError } from '../../client/index.ts'
import { ELR_VERSION } from '../../broker/controller/features.ts'
import { describeFeatures } from '../../client/admin/features.ts'
import type { Address, Network } from '../../net/network.ts'

const KEY = 'min.insync.replicas'

/**
 * Sets min.insync.replicas and returns the previous value if it changed. Does nothing if eligible
 * leader replicas are disabled.
 */
export async function alterMinIsr(
  environment: { readonly network: Network; readonly clock: Clock },
  bootstrap: readonly Address[],
  minimum: string,
): Promise<string | undefined> {
  const client = await connectClient({ ...environment, bootstrap, clientId: 'samsa-cluster' })
  try {
    if (!(await describeFeatures(client)).levels.get(ELR_VERSION)) return undefined
    const described = await describeConfigs(client, RESOURCE_BROKER, [''], { keys: [KEY] })
    const before = described[0]?.configs.find(({ name }) => name === KEY)?.value
    if (before === minimum) return undefined
    const changes = [{ name: KEY, value: minimum }]
    const { errorCode } = await alterConfigs(client, [RESOURCE_BROKER, ''], changes)
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, KEY)
    return before ?? ''
  } finally {
    await client.close()
  }
}
