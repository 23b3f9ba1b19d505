// Exports the ACLs that apply to the exported topics and groups.
import {
  ANY_ACL_FILTER,
  OPERATIONS,
  OPERATIONS_ON,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
} from '../../../protocol/acls.ts'
import { DescribeAcls } from '../../../protocol/api/29-describe-acls.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { RESOURCE_FIELDS } from './access-fields.ts'
import { lacksAuthorizer } from './broker-config.ts'

/**
 * The errors which mean that the cluster has no authorizer, or that this client may not see its
 * ACLs.
 */
const NO_ACLS: readonly number[] = [errors.SECURITY_DISABLED, errors.CLUSTER_AUTHORIZATION_FAILED]

/** Returns the `acls` section of seed.yaml, in a stable order. */
export async function exportAcls(
  client: Client,
  names: Readonly<Record<'topic' | 'group', readonly string[]>>,
): Promise<object[]> {
  if ((await client.link()).version(DescribeAcls) === undefined) return []
  if (await lacksAuthorizer(client)) return []
  const { errorCode, resources } = await client.send(DescribeAcls, ANY_ACL_FILTER)
  if (NO_ACLS.includes(errorCode)) return []
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'describe ACLs')
  const entries = new Map<string, { operations: string[] }>()
  for (const { resourceType, resourceName, patternType, acls } of resources) {
    const field = (['topic', 'group'] as const).find(
      (each) => RESOURCE_FIELDS[each] === RESOURCE_TYPES[resourceType],
    )
    const isPrefixed = PATTERN_TYPES[patternType] === 'PREFIXED'
    const applies = (name: string): boolean =>
      isPrefixed ? name.startsWith(resourceName) : resourceName === '*' || resourceName === name
    if (field === undefined || !names[field].some(applies)) continue
    const effective: readonly string[] = ['ALL', ...OPERATIONS_ON[RESOURCE_FIELDS[field]]]
    for (const { principal, host, operation, permissionType } of acls) {
      const name = OPERATIONS[operation] ?? ''
      if (!effective.includes(name)) continue
      const entry = {
        principal,
        [field]: resourceName,
        ...(isPrefixed && { patternType: 'PREFIXED' }),
        ...(PERMISSIONS[permissionType] === 'DENY' && { permission: 'DENY' }),
        ...(host !== '*' && { host }),
      }
      const key = JSON.stringify(entry)
      const operations = [...(entries.get(key)?.operations ?? []), name].sort()
      entries.set(key, { ...entry, operations })
    }
  }
  return [...entries.keys()].sort().map((key) => entries.get(key)!)
}
