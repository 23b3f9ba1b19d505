// Exports the ACLs that apply to the exported topics and groups.
import { OPERATIONS_ON } from '../../../protocol/acls.ts'
import { DescribeAcls } from '../../../protocol/api/29-describe-acls.ts'
import { errors } from '../../../protocol/errors.ts'
import { describeAcls, namedAcl } from '../../client/admin/acls.ts'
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
  const { errorCode, acls } = await describeAcls(client)
  if (NO_ACLS.includes(errorCode)) return []
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'describe ACLs')
  const entries = new Map<string, { operations: string[] }>()
  for (const acl of acls.map(namedAcl)) {
    const { resourceType, resourceName, principal, host, operation } = acl
    const field = (['topic', 'group'] as const).find(
      (each) => RESOURCE_FIELDS[each] === resourceType,
    )
    const isPrefixed = acl.patternType === 'PREFIXED'
    const applies = (name: string): boolean =>
      isPrefixed ? name.startsWith(resourceName) : resourceName === '*' || resourceName === name
    if (field === undefined || !names[field].some(applies)) continue
    const effective: readonly string[] = ['ALL', ...OPERATIONS_ON[RESOURCE_FIELDS[field]]]
    if (!effective.includes(operation)) continue
    const entry = {
      principal,
      [field]: resourceName,
      ...(isPrefixed && { patternType: 'PREFIXED' }),
      ...(acl.permission === 'DENY' && { permission: 'DENY' }),
      ...(host !== '*' && { host }),
    }
    const key = JSON.stringify(entry)
    const operations = [...(entries.get(key)?.operations ?? []), operation].sort()
    entries.set(key, { ...entry, operations })
  }
  return [...entries.keys()].sort().map((key) => entries.get(key)!)
}
