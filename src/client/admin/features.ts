// Reads and changes the feature levels of a cluster.
import { CLIENT_SOFTWARE } from '../../../base/version.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { Client } from '../client.ts'
import type { AdminResult } from './requests.ts'
import { sendAdmin } from './retries.ts'
import { errors } from '../../../protocol/errors.ts'
import { KafkaError } from '../errors.ts'

const UPGRADE_TYPE = { upgrade: 1, 'safe downgrade': 2, 'unsafe downgrade': 3 } as const

interface UpdateOptions {
  readonly type?: keyof typeof UPGRADE_TYPE
  readonly validateOnly?: boolean
}

/** Returns the features that a node supports, and the finalized levels with their epoch. */
export async function describeFeatures(client: Client, to: number | 'any' = 'any') {
  const response = await sendAdmin(client, ApiVersions, CLIENT_SOFTWARE, { to })
  if (response.errorCode !== errors.NONE)
    throw new KafkaError(response.errorCode, 'Failed to describe features')
  const levels = new Map(response.finalizedFeatures.map((one) => [one.name, one.maxVersionLevel]))
  return { supported: response.supportedFeatures, levels, epoch: response.finalizedFeaturesEpoch }
}

export function updateFeatures(
  client: Client,
  levels: Iterable<readonly [feature: string, level: number]>,
  { type = 'upgrade', validateOnly = false }: UpdateOptions = {},
): Promise<AdminResult> {
  const featureUpdates = Array.from(levels, ([feature, maxVersionLevel]) => {
    return { feature, maxVersionLevel, upgradeType: UPGRADE_TYPE[type] }
  })
  const timeoutMs = client.requestTimeoutMs
  return sendAdmin(client, UpdateFeatures, { featureUpdates, validateOnly, timeoutMs })
}
