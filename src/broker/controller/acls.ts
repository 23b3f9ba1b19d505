// Handles CreateAcls and DeleteAcls, and matches ACLs against filters. `authorizer.ts` evaluates
// the ACLs.
import type { Random } from '../../../base/random.ts'
import { randomUuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { aclNetwork } from './acl-network.ts'
import { apiError, type ApiError, NO_ERROR } from './api-error.ts'
import { CLUSTER_NAME, OPERATIONS, RESOURCE_TYPES } from './authorizer.ts'
import { metadataVersionOf, supportsNetworksInAcls } from './features.ts'
import type { MetadataImage } from './image.ts'
import type {
  CreateAclsRequest,
  CreateAclsResponse,
  DeleteAclsRequest,
  DeleteAclsResponse,
  DescribeAclsResponse,
} from './messages.ts'
import { type MetadataRecord, newRecord, type ValueOf } from './records.ts'
import type { MetadataState } from './state.ts'

export type Acl = ValueOf<'AccessControlEntryRecord'>
export type AclFilter = DeleteAclsRequest['filters'][number]
type Creation = CreateAclsRequest['creations'][number]

/**
 * The maximum number of metadata records per request. This is Apache Kafka's limit for one batch of
 * the metadata log.
 */
const MAX_RECORDS = 10_000

/** UNKNOWN and ANY have the same codes in all ACL enumerations. */
const UNKNOWN = 0
const ANY = 1

const MATCH = 2
const LITERAL = 3
const PREFIXED = 4
const DENY = 2
const ALLOW = 3
const WILDCARD = '*'

const MAX_CODES = {
  resourceType: Math.max(...Object.values(RESOURCE_TYPES)),
  patternType: PREFIXED,
  operation: Math.max(...Object.values(OPERATIONS)),
  permissionType: ALLOW,
}

export function createAcls(
  state: MetadataState,
  { creations }: CreateAclsRequest,
  random: Random,
): { readonly records: readonly MetadataRecord[]; readonly response: CreateAclsResponse } {
  const allowsNetworks = supportsNetworksInAcls(metadataVersionOf(state))
  const faults = creations.map((acl) => validateAcl(acl) ?? validateHost(acl.host, allowsNetworks))
  const wanted = new Map<string, Creation>()
  for (const [i, creation] of creations.entries()) {
    if (faults[i] === undefined) wanted.set(keyOf(creation, creation.resourcePatternType), creation)
  }
  // Creating an ACL that already exists succeeds and changes nothing.
  for (const acl of state.acls.values()) wanted.delete(keyOf(acl, acl.patternType))
  const isTooLarge = wanted.size > MAX_RECORDS
  const results = faults.map((fault) => {
    const { code, message } = fault ?? (isTooLarge ? TOO_LARGE : apiError(errors.NONE, ''))
    return { errorCode: code, errorMessage: message }
  })
  const records = Array.from(wanted.values(), (creation) => {
    const { resourcePatternType: patternType, ...acl } = creation
    return newRecord('AccessControlEntryRecord', 0, { id: randomUuid(random), patternType, ...acl })
  })
  return { records: isTooLarge ? [] : records, response: { throttleTimeMs: 0, results } }
}

const TOO_LARGE = apiError(
  errors.POLICY_VIOLATION,
  'Unable to perform excessively large batch operation.',
)

function keyOf(acl: Omit<Acl, 'id' | 'patternType'>, patternType: number): string {
  const { resourceType, operation, permissionType, resourceName, principal, host } = acl
  const codes = [resourceType, patternType, operation, permissionType]
  return JSON.stringify([...codes, resourceName, principal, host])
}

function validateAcl(acl: Creation): ApiError | undefined {
  const { resourceType, resourcePatternType, operation, permissionType, resourceName } = acl
  if (resourceType === RESOURCE_TYPES.CLUSTER && resourceName !== CLUSTER_NAME) {
    return invalid(`The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`)
  }
  if (resourceName === '') return invalid('Invalid empty resource name')
  if (!isConcreteCode('resourceType', resourceType)) {
    return invalid(`Invalid resourceType ${resourceType === ANY ? 'ANY' : 'UNKNOWN'}`)
  }
  if (resourcePatternType !== LITERAL && resourcePatternType !== PREFIXED) {
    const names = new Map([
      [ANY, 'ANY'],
      [MATCH, 'MATCH'],
    ])
    return invalid(`Invalid patternType ${names.get(resourcePatternType) ?? 'UNKNOWN'}`)
  }
  if (!isConcreteCode('operation', operation)) {
    return invalid(`Invalid operation ${operation === ANY ? 'ANY' : 'UNKNOWN'}`)
  }
  if (permissionType !== DENY && permissionType !== ALLOW) {
    return invalid(`Invalid permissionType ${permissionType === ANY ? 'ANY' : 'UNKNOWN'}`)
  }
  if (acl.principal.includes(':')) return undefined
  return invalid(
    `Could not parse principal from \`${acl.principal}\` (no colon is present separating the ` +
      'principal type from the principal name)',
  )
}

function validateHost(host: string, allowsNetworks: boolean): ApiError | undefined {
  if (host === '') return invalid('Host pattern cannot be null or empty')
  if (host === WILDCARD || !host.includes('/')) return undefined
  if (!allowsNetworks) {
    return apiError(
      errors.UNSUPPORTED_VERSION,
      'CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.',
    )
  }
  const network = aclNetwork(host)
  return typeof network === 'string'
    ? invalid(`Invalid CIDR notation '${host}': ${network}`)
    : undefined
}

function isConcreteCode(field: keyof typeof MAX_CODES, code: number): boolean {
  return code > ANY && code <= MAX_CODES[field]
}

function invalid(text: string): ApiError {
  return apiError(errors.INVALID_REQUEST, text)
}

export function deleteAcls(
  state: MetadataState,
  { filters }: DeleteAclsRequest,
): { readonly records: readonly MetadataRecord[]; readonly response: DeleteAclsResponse } {
  const removed = new Set<string>()
  const filterResults = filters.map((filter): DeleteAclsResponse['filterResults'][number] => {
    const { code, message } = unknownFieldError(filter) ?? NO_ERROR
    const matching = code === errors.NONE ? matchingAcls(state, filter) : []
    const results = matching.map(({ id, ...acl }) => {
      removed.add(id)
      return { errorCode: errors.NONE, errorMessage: null, ...acl }
    })
    return { errorCode: code, errorMessage: message, matchingAcls: results }
  })
  if (removed.size > MAX_RECORDS) {
    const errorMessage = `Cannot remove more than ${MAX_RECORDS} acls in a single delete operation.`
    const rejected = { errorCode: errors.INVALID_REQUEST, errorMessage, matchingAcls: [] }
    return {
      records: [],
      response: { throttleTimeMs: 0, filterResults: filters.map(() => rejected) },
    }
  }
  const records = Array.from(removed, (id) =>
    newRecord('RemoveAccessControlEntryRecord', 0, { id }),
  )
  return { records, response: { throttleTimeMs: 0, filterResults } }
}

function unknownFieldError(filter: AclFilter): ApiError | undefined {
  const isKnown = (field: keyof typeof MAX_CODES, code: number): boolean =>
    code > UNKNOWN && code <= MAX_CODES[field]
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter
  if (!isKnown('resourceType', resourceTypeFilter) || !isKnown('patternType', patternTypeFilter)) {
    return invalid('Unknown patternFilter.')
  }
  if (!isKnown('operation', operation) || !isKnown('permissionType', permissionType)) {
    return invalid('Unknown entryFilter.')
  }
  return undefined
}

export function matchingAcls({ acls }: Pick<MetadataImage, 'acls'>, filter: AclFilter): Acl[] {
  return [...acls.values()].filter((acl) => matches(filter, acl))
}

function matches(filter: AclFilter, acl: Acl): boolean {
  const matchesFilter = (requested: number, found: number): boolean =>
    requested === ANY || requested === found
  const isNamed = (requested: string | null, found: string): boolean =>
    requested === null || requested === found
  return (
    matchesFilter(filter.resourceTypeFilter, acl.resourceType) &&
    matchesFilter(filter.operation, acl.operation) &&
    matchesFilter(filter.permissionType, acl.permissionType) &&
    isNamed(filter.principalFilter, acl.principal) &&
    isNamed(filter.hostFilter, acl.host) &&
    matchesPattern(filter, acl)
  )
}

/**
 * A MATCH filter finds every pattern that applies to the name. The other filter types find only
 * patterns with exactly that name.
 */
function matchesPattern(filter: AclFilter, { patternType, resourceName }: Acl): boolean {
  const { patternTypeFilter: requested, resourceNameFilter: name } = filter
  if (requested !== ANY && requested !== MATCH && requested !== patternType) return false
  if (name === null || name === resourceName) return true
  if (requested !== MATCH) return false
  return patternType === PREFIXED ? name.startsWith(resourceName) : resourceName === WILDCARD
}

/**
 * Groups the ACLs by resource pattern. Both the patterns and the ACLs within each pattern are
 * sorted.
 */
export function describedAcls(acls: readonly Acl[]): DescribeAclsResponse['resources'] {
  const patterns = Map.groupBy(acls, (acl) =>
    JSON.stringify([acl.resourceType, acl.resourceName, acl.patternType]),
  )
  const ordered = [...patterns].toSorted(([one], [other]) => (one < other ? -1 : 1))
  return ordered.map(([, found]) => {
    const { resourceType, resourceName, patternType } = found[0]!
    const entries = found.map(({ principal, host, operation, permissionType }) => {
      return { principal, host, operation, permissionType }
    })
    const textOf = (entry: object): string => Object.values(entry).join(' ')
    const sorted = entries.toSorted((one, other) => (textOf(one) < textOf(other) ? -1 : 1))
    return { resourceType, resourceName, patternType, acls: sorted }
  })
}
