// Lists, creates and deletes ACLs.
import {
  ANY,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
} from '../../../protocol/acls.ts'
import { DescribeAcls } from '../../../protocol/api/29-describe-acls.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { DeleteAcls } from '../../../protocol/api/31-delete-acls.ts'
import type { RequestDraft } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { type AdminResult, firstFailure } from './requests.ts'
import { sendAdmin } from './retries.ts'

/** An ACL. Its numbers are indexes into the lists of protocol/acls.ts. */
export interface Acl {
  readonly resourceType: number
  readonly resourceName: string
  readonly patternType: number
  readonly principal: string
  readonly host: string
  readonly operation: number
  readonly permissionType: number
}

/** Selects ACLs. An omitted field matches every ACL. */
export type AclFilter = { readonly [Field in keyof Acl]?: Acl[Field] | undefined }

export interface AclsResult extends AdminResult {
  readonly acls: readonly Acl[]
}

export async function describeAcls(client: Client, filter: AclFilter = {}): Promise<AclsResult> {
  const { resources, ...result } = await sendAdmin(client, DescribeAcls, filterDraft(filter))
  const all = resources.flatMap(({ acls, ...resource }) =>
    acls.map((acl) => ({ ...resource, ...acl })),
  )
  return { ...result, acls: all }
}

/** Returns a result for each ACL. Creating an ACL that already exists has no effect. */
export async function createAcls(
  client: Client,
  acls: readonly Acl[],
): Promise<readonly AdminResult[]> {
  const creations = acls.map((acl) => ({ ...acl, resourcePatternType: acl.patternType }))
  return (await sendAdmin(client, CreateAcls, { creations })).results
}

/** Returns the ACLs that matched, and the first error. `filters` must not be empty. */
export async function deleteAcls(
  client: Client,
  filters: readonly AclFilter[],
): Promise<AclsResult> {
  const { filterResults } = await sendAdmin(
    client,
    DeleteAcls,
    { filters: filters.map(filterDraft) },
    { isOnce: true },
  )
  const results = filterResults.flatMap((result) => [result, ...result.matchingAcls])
  const { errorCode, errorMessage } = firstFailure(results) ?? results[0]!
  return { errorCode, errorMessage, acls: filterResults.flatMap((one) => one.matchingAcls) }
}

/** Replaces the codes of an ACL with their names. */
export function namedAcl(acl: Acl) {
  return {
    principal: acl.principal,
    host: acl.host,
    permission: PERMISSIONS[acl.permissionType] ?? 'UNKNOWN',
    operation: OPERATIONS[acl.operation] ?? 'UNKNOWN',
    resourceType: RESOURCE_TYPES[acl.resourceType] ?? 'UNKNOWN',
    resourceName: acl.resourceName,
    patternType: PATTERN_TYPES[acl.patternType] ?? 'UNKNOWN',
  }
}

function filterDraft(filter: AclFilter): RequestDraft<typeof DescribeAcls> {
  return {
    resourceTypeFilter: filter.resourceType ?? ANY,
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: filter.patternType ?? ANY,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: filter.operation ?? ANY,
    permissionType: filter.permissionType ?? ANY,
  }
}
