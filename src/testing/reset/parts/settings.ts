// Restores users, ACLs, quotas and configuration.
import { isDeepStrictEqual } from 'node:util'
import { settingsIn } from '../../../broker/controller/restore.ts'
import { removeClientQuotas } from '../../../client/admin/quotas.ts'
import { imageOf } from '../../brokers/started.ts'
import type { Cluster, Part } from '../part.ts'
import { restoreMetadata } from '../restore-topics.ts'

export function settingsPart({ started, client }: Cluster): Part {
  return {
    async settle() {
      if (imageOf(started).quotas.size > 0) await removeClientQuotas(client())
      started.instruments.traffic.clients.endThrottles()
    },
    async restore({ settings }) {
      if (settings !== undefined && !isDeepStrictEqual(settingsIn(imageOf(started)), settings))
        await restoreMetadata(started, { settings })
    },
  }
}
