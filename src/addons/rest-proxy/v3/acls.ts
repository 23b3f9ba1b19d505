// The API v3 routes for ACLs. Both filters and the URL of a single ACL are expressed as query
// parameters.
//
// DELETE rejects an unknown query parameter.
import { startOf } from '../../../../base/printable.ts'
import {
  ANY,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
} from '../../../../protocol/acls.ts'
import { json } from '../../../net/rest/exchange.ts'
import { byText, NO_CONTENT, reject } from '../call.ts'
import { Fields } from '../fields.ts'
import { check } from '../errors.ts'
import {
  type Acl,
  type AclFilter,
  createAcls,
  deleteAcls,
  describeAcls,
  namedAcl,
} from '../../../client/admin/acls.ts'
import { type Cluster, type ClusterCall, type ClusterRoutes, listOf } from './resources.ts'

const FILTER_PARAMETER = /^(resource_(type|name)|pattern_type|principal|host|operation|permission)$/

export const ACL_ROUTES: ClusterRoutes = {
  'GET /acls': async (call) => {
    const result = await describeAcls(call.client, filterIn(call, ANY))
    check(result, 'ACLs')
    return listOf(call, 'Acl', aclsJson(call.cluster, result.acls))
  },
  'POST /acls': async (call) => {
    const acl = aclIn(Fields.of(call.request.body))
    await create(call, [acl])
    return { status: 201, body: '', location: urlOf(call.cluster, acl) }
  },
  'POST /acls:batch': async (call) => {
    await create(call, Fields.of(call.request.body).requireObjects('data').map(aclIn))
    return NO_CONTENT
  },
  'DELETE /acls': async (call) => {
    // A misspelled parameter would widen the deletion.
    const unknown = [...call.request.query.keys()].find((name) => !FILTER_PARAMETER.test(name))
    if (unknown !== undefined) reject(400, `Unknown query parameter ${startOf(unknown, 100)}.`)
    const result = await deleteAcls(call.client, [filterIn(call)])
    check(result, 'ACLs')
    return json({ data: aclsJson(call.cluster, result.acls) })
  },
}

async function create({ client }: ClusterCall, acls: readonly Acl[]): Promise<void> {
  for (const result of await createAcls(client, acls)) check(result, 'ACLs')
}

function aclIn(fields: Fields): Acl {
  const code = (name: string, words: readonly string[]): number => {
    const allowed = words.slice(ANY + 1).filter((word) => word !== 'MATCH')
    return words.indexOf(fields.word(name, allowed) ?? fields.missing(name))
  }
  return {
    resourceType: code('resource_type', RESOURCE_TYPES),
    resourceName: fields.requireText('resource_name'),
    patternType: code('pattern_type', PATTERN_TYPES),
    principal: fields.requireText('principal'),
    host: fields.requireText('host'),
    operation: code('operation', OPERATIONS),
    permissionType: code('permission', PERMISSIONS),
  }
}

/**
 * Builds an ACL filter from the query. Without a default in `usual`, all four enum parameters are
 * required, so that a forgotten parameter cannot widen a deletion.
 */
function filterIn({ request: { query } }: ClusterCall, usual?: number): AclFilter {
  const code = (name: string, words: readonly string[]): number => {
    const word = query.get(name)?.toUpperCase()
    const index = word === undefined ? (usual ?? -1) : words.indexOf(word)
    if (index >= ANY) return index
    return reject(400, `The query parameter ${name} must be one of ${words.slice(ANY).join(', ')}.`)
  }
  return {
    resourceType: code('resource_type', RESOURCE_TYPES),
    resourceName: query.get('resource_name') || undefined,
    patternType: code('pattern_type', PATTERN_TYPES),
    principal: query.get('principal') || undefined,
    host: query.get('host') || undefined,
    operation: code('operation', OPERATIONS),
    permissionType: code('permission', PERMISSIONS),
  }
}

function aclsJson(cluster: Cluster, acls: readonly Acl[]): object[] {
  return acls
    .map((acl) => {
      const metadata = { self: urlOf(cluster, acl) }
      return { kind: 'KafkaAcl', metadata, cluster_id: cluster.id, ...aclFieldsOf(acl) }
    })
    .toSorted(byText(({ metadata }) => metadata.self))
}

function urlOf(cluster: Cluster, acl: Acl): string {
  return `${cluster.url('acls')}?${new URLSearchParams(aclFieldsOf(acl)).toString()}`
}

function aclFieldsOf(acl: Acl): Record<string, string> {
  const named = namedAcl(acl)
  return {
    resource_type: named.resourceType,
    resource_name: named.resourceName,
    pattern_type: named.patternType,
    principal: named.principal,
    host: named.host,
    operation: named.operation,
    permission: named.permission,
  }
}
