// Builds an error response for a whole request of any API, without calling its handler. The
// response is derived from the schemas alone. As in Apache Kafka, it has a top-level error code if
// the schema has that field, and otherwise an error for each topic, partition, group or resource in
// the request. The APIs in REPEATING can have both.
import { ERROR_CODES, isPresent, type Kind, type Member } from '../../../../protocol/schema/kind.ts'
import type { Api } from '../../../../protocol/schema/message.ts'
import { FAILED, type RequestError } from '../../controller/request-errors.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * The fields that identify an element of a response, each with the names that it may have in
 * requests.
 */
const IDENTIFYING_FIELDS: ReadonlyMap<string, readonly string[]> = new Map([
  ...synonyms('name', 'topic', 'topicName', 'user', 'feature'),
  ...synonyms('partitionIndex', 'partition', 'index', 'partitionId'),
  ...['topicId', 'groupId', 'key', 'transactionalId'].flatMap((name) => synonyms(name)),
  ...['resourceType', 'resourceName', 'entity'].flatMap((name) => synonyms(name)),
])

/**
 * Up to the given version, these responses repeat the top-level error for each item in the request.
 */
const PER_ITEM_ERROR_VERSIONS: ReadonlyMap<string, number> = new Map([
  ['Fetch', 12],
  ['Metadata', Infinity],
  ['ElectLeaders', Infinity],
  ['AlterPartitionReassignments', Infinity],
])

/**
 * Extracts the items for APIs whose response list does not correspond to a single list in the
 * request.
 */
const ITEM_EXTRACTORS: ReadonlyMap<string, (request: Fields) => readonly unknown[]> = new Map([
  [
    'AlterReplicaLogDirs',
    (request) => listIn(request, 'dirs').flatMap((dir) => listIn(dir as Fields, 'topics')),
  ],
  ['AlterUserScramCredentials', (request) => [request['deletions'], request['upsertions']].flat()],
])

/**
 * Matches the names of numeric fields that fall back to -1 in an error response, because 0 would
 * look like a valid value.
 */
const UNKNOWN = /(offset|watermark|epoch|producerId|nodeId|generationId|port)$/i

export function errorResponseFor(
  api: Api,
  version: number,
  request: unknown,
  why: RequestError,
): Fields {
  const results = ITEM_EXTRACTORS.get(api.name)?.(request as Fields)
  return rejectionOf(api, version, results === undefined ? request : { results }, why)
}

/**
 * Builds the replacement for a response that cannot be encoded, with UNKNOWN_SERVER_ERROR at the
 * top level or for each item. The request is no longer available by then, but the response names
 * the same items.
 */
export function fallbackErrorResponse(api: Api, version: number, response: unknown): Fields {
  return rejectionOf(api, version, response, FAILED)
}

function rejectionOf(api: Api, version: number, subject: unknown, why: RequestError): Fields {
  const repeats = version <= (PER_ITEM_ERROR_VERSIONS.get(api.name) ?? -1)
  const respond = (struct: Kind, request: unknown): Fields => {
    const members = struct.members()!.filter((member) => isPresent(member, version))
    // A list of plain names or numbers gets one response element for each.
    const named = isStruct(request)
      ? undefined
      : members.find(({ name }) => IDENTIFYING_FIELDS.has(name))
    const fields = isStruct(request) ? request : { [named?.name ?? '']: request }
    const hasOwnErrorCode = !repeats && members.some(({ name }) => name === 'errorCode')
    const values = members.map(
      (member) => [member.name, valueOf(member, fields, hasOwnErrorCode)] as const,
    )
    return Object.fromEntries(values)
  }
  const valueOf = (member: Member, request: Fields, hasOwnErrorCode: boolean): unknown => {
    const { name, kind } = member
    if (ERROR_CODES.has(name)) return name === 'acknowledgeErrorCode' ? 0 : why.errorCode
    if (name === 'errorMessage') return why.errorMessage
    if (!hasOwnErrorCode && Array.isArray(kind.zero()) && hasErrors(kind, version)) {
      return listIn(request, name).map((element) => respond(kind, element))
    }
    const given = IDENTIFYING_FIELDS.get(name)?.map((one) => request[one])
    const same = given?.find((value) => value !== null && typeof value === typeof kind.zero())
    if (same !== undefined) return same
    if (member.default !== undefined) return member.default
    return typeof kind.zero() === 'number' && UNKNOWN.test(name) ? -1 : kind.zero()
  }
  return respond(api.response.kind, subject)
}

function synonyms(...names: readonly string[]): [string, readonly string[]][] {
  return names.map((name) => [name, [name, ...names]])
}

function isStruct(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}

function hasErrors(kind: Kind, version: number): boolean {
  return (kind.members() ?? []).some(
    (member) =>
      isPresent(member, version) &&
      (ERROR_CODES.has(member.name) || hasErrors(member.kind, version)),
  )
}

/**
 * Returns the list with this name or, if it is missing or empty, the first non-empty list. Lists
 * that belong to other versions are empty.
 */
function listIn(request: Fields, name: string): readonly unknown[] {
  const lists = [request[name], ...Object.values(request)].filter((value) => Array.isArray(value))
  return lists.find((list) => list.length > 0) ?? []
}
