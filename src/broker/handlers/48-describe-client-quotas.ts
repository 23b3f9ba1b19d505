// DescribeClientQuotas: lists the quotas in the cluster metadata by user, client ID or IP address
// (KIP-546).
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { DescribeClientQuotas } from '../../../protocol/api/48-describe-client-quotas.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { ClientQuotaImage } from '../controller/image.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof DescribeClientQuotas>
type Response = ResponseDraft<typeof DescribeClientQuotas>
type Component = Request['components'][number]

const EXACT = 0
const DEFAULT = 1
const SPECIFIED = 2
const ENTITY_TYPES = ['ip', 'user', 'client-id']

export const describeClientQuotas = handle(
  DescribeClientQuotas,
  '0-1',
  (context: RequestContext<Response>, request: Request): Response => {
    if (!authorizeOnCluster(context, 'DESCRIBE_CONFIGS')) {
      const errorCode = errors.CLUSTER_AUTHORIZATION_FAILED
      return { throttleTimeMs: 0, errorCode, errorMessage: null, entries: null }
    }
    const fault = validateFilter(request.components)
    if (fault !== undefined) return { throttleTimeMs: 0, ...fault, entries: null }
    const quotas = [...context.node.metadata.image().quotas.values()]
    const entries = quotas.filter((quota) => matches(quota, request)).map(describe)
    return { throttleTimeMs: 0, errorCode: errors.NONE, errorMessage: '', entries }
  },
)

interface FilterError {
  readonly errorCode: number
  readonly errorMessage: string
}

function validateFilter(components: readonly Component[]): FilterError | undefined {
  const seen = new Set<string>()
  for (const { entityType, matchType, match } of components) {
    if (entityType === '') return invalid('The entity type must not be empty.')
    if (seen.has(entityType))
      return invalid(`The entity type ${entityType} appears more than once in the filter.`)
    seen.add(entityType)
    if (!ENTITY_TYPES.includes(entityType)) {
      const errorMessage = `Unknown entity type ${entityType}: expected user, client-id or ip.`
      return { errorCode: errors.UNSUPPORTED_VERSION, errorMessage }
    }
    if (matchType < EXACT || matchType > SPECIFIED) {
      return invalid(`Unknown match type ${matchType}.`)
    }
    if ((matchType === EXACT) !== (match !== null)) {
      return invalid(
        'Invalid quota filter: an entity name is required if the match type is exact, and ' +
          'is not allowed otherwise.',
      )
    }
  }
  if (seen.has('ip') && seen.size > 1)
    return invalid('The entity type ip cannot be combined with user or client-id.')
  return undefined
}

function invalid(errorMessage: string): FilterError {
  return { errorCode: errors.INVALID_REQUEST, errorMessage }
}

function matches({ entity }: ClientQuotaImage, { components, strict }: Request): boolean {
  if (strict && entity.length !== components.length) return false
  return components.every(({ entityType, matchType, match }) => {
    const part = entity.find((one) => one.entityType === entityType)
    if (part === undefined) return false
    if (matchType === SPECIFIED) return true
    return part.entityName === (matchType === DEFAULT ? null : match)
  })
}

/**
 * Describes one quota. Entity parts and values are in Apache Kafka's order, because applications
 * compare the lists without sorting them.
 */
function describe({ entity, values }: ClientQuotaImage): NonNullable<Response['entries']>[number] {
  return {
    entity: entity
      .map(({ entityType, entityName }) => ({ entityType, entityName }))
      .toSorted((one, other) => (one.entityType < other.entityType ? -1 : 1)),
    values: sortLikeJavaHashMap(Array.from(values, ([key, value]) => ({ key, value }))),
  }
}

/**
 * Sorts the entries in the iteration order of a Java HashMap that was created with capacity 0 and
 * then filled from another HashMap with the default capacity.
 */
function sortLikeJavaHashMap<Entry extends { readonly key: string }>(
  entries: readonly Entry[],
): Entry[] {
  const hashOf = ({ key }: Entry): number => stringHash(key)
  return inHashMapOrder(inHashMapOrder(entries, hashOf), hashOf, 2)
}
