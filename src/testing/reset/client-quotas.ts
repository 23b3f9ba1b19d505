// Removes the client quotas that a test has set, so that they do not throttle the next test.
import { DescribeClientQuotas } from '../../../protocol/api/48-describe-client-quotas.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import type { Client } from '../../client/index.ts'

export async function removeClientQuotas(client: Client): Promise<void> {
  const { entries } = await client.send(DescribeClientQuotas, { components: [], strict: false })
  if (entries === null || entries.length === 0) return
  const removals = entries.map(({ entity, values }) => ({
    entity: [...entity],
    ops: values.map(({ key }) => ({ key, value: 0, remove: true })),
  }))
  await client.send(AlterClientQuotas, { entries: removals, validateOnly: false })
}
