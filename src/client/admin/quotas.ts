// Reads and changes the quotas of users, client ids and IP addresses.
import { DescribeClientQuotas } from '../../../protocol/api/48-describe-client-quotas.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import type { AdminResult } from './requests.ts'
import { requireWhole, sendAdmin } from './retries.ts'

/** A part of a quota's entity. A null name means the default entity of the type. */
export interface QuotaEntity {
  readonly entityType: string
  readonly entityName: string | null
}

const MATCH_TYPE = { exact: 0, default: 1, any: 2 } as const

/**
 * Describes the quotas whose entities have exactly these types, or all quotas if `parts` is empty.
 * An undefined name matches any name.
 */
export function describeClientQuotas(
  client: Client,
  parts: readonly { readonly entityType: string; readonly entityName: string | null | undefined }[],
): Promise<ResponseOf<typeof DescribeClientQuotas>> {
  const components = parts.map(({ entityType, entityName: name }) => {
    const type = name === undefined ? 'any' : name === null ? 'default' : 'exact'
    return { entityType, matchType: MATCH_TYPE[type], match: name ?? null }
  })
  return sendAdmin(client, DescribeClientQuotas, { components, strict: parts.length > 0 })
}

export interface QuotaChange {
  readonly entity: readonly QuotaEntity[]
  /** A null value removes the quota. */
  readonly values: readonly (readonly [key: string, value: number | null])[]
}

export async function alterClientQuotas(
  client: Client,
  changes: readonly QuotaChange[],
): Promise<readonly AdminResult[]> {
  const entries = changes.map(({ entity, values }) => ({
    entity,
    ops: values.map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }))
  return (await sendAdmin(client, AlterClientQuotas, { entries, validateOnly: false })).entries
}

export async function removeClientQuotas(client: Client): Promise<void> {
  const { entries } = requireWhole(await describeClientQuotas(client, []), 'Failed to list quotas')
  const removals = (entries ?? []).map(({ entity, values }) => {
    return { entity, values: values.map(({ key }) => [key, null] as const) }
  })
  if (removals.length > 0)
    requireWhole(await alterClientQuotas(client, removals), 'Failed to remove quotas')
}
