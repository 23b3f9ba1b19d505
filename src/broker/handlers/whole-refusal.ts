// The reply that refuses a request of any API as a whole, where no handler may look at it. The
// error stands where Apache Kafka puts it: once where the reply has a place for that, else for each
// topic, partition, group or resource that the request names. Made from the schemas; knows nothing
// of what a request means.
import { ERROR_CODES, isPresent, type Kind, type Member } from '../../../protocol/schema/kind.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import { FAILED, type RequestError } from '../controller/request-errors.ts'

type Fields = Readonly<Record<string, unknown>>

/** The fields by which an element of a reply says what it answers, each with the names that it has
 * in requests. */
const NAMING: ReadonlyMap<string, readonly string[]> = new Map([
  ...alike('name', 'topic', 'topicName', 'user', 'feature'),
  ...alike('partitionIndex', 'partition', 'index', 'partitionId'),
  ...['topicId', 'groupId', 'key', 'transactionalId'].flatMap((name) => alike(name)),
  ...['resourceType', 'resourceName', 'entity'].flatMap((name) => alike(name)),
])

/** Up to that version these replies repeat an error of the whole for each thing that was named. */
const REPEATING: ReadonlyMap<string, number> = new Map([
  ['Fetch', 12],
  ['Metadata', Infinity],
  ['ElectLeaders', Infinity],
  ['AlterPartitionReassignments', Infinity],
])

/** What the reply lists, where that is not one list of the request. */
const LISTED: ReadonlyMap<string, (request: Fields) => readonly unknown[]> = new Map([
  [
    'AlterReplicaLogDirs',
    (request) => listIn(request, 'dirs').flatMap((dir) => listIn(dir as Fields, 'topics')),
  ],
  ['AlterUserScramCredentials', (request) => [request['deletions'], request['upsertions']].flat()],
])

/** Numbers for which 0 would be a valid answer. */
const UNKNOWN = /(offset|watermark|epoch|producerId|nodeId|generationId|port)$/i

export function wholeRefusal(
  api: Api,
  version: number,
  request: unknown,
  why: RequestError,
): Fields {
  const results = LISTED.get(api.name)?.(request as Fields)
  return refusalOf(api, version, results === undefined ? request : { results }, why)
}

/** UNKNOWN_SERVER_ERROR for everything that a response names. The request is no longer available
 * when a response turns out to be unencodable, but the response names the same things. */
export function failureInPlaceOf(api: Api, version: number, response: unknown): Fields {
  return refusalOf(api, version, response, FAILED)
}

function refusalOf(api: Api, version: number, subject: unknown, why: RequestError): Fields {
  const repeats = version <= (REPEATING.get(api.name) ?? -1)
  const answer = (struct: Kind, asked: unknown): Fields => {
    const members = struct.members()!.filter((member) => isPresent(member, version))
    // A list of plain names or numbers is answered with one element for each.
    const named = isStruct(asked) ? undefined : members.find(({ name }) => NAMING.has(name))
    const fields = isStruct(asked) ? asked : { [named?.name ?? '']: asked }
    const isTold = !repeats && members.some(({ name }) => name === 'errorCode')
    const values = members.map((member) => [member.name, valueOf(member, fields, isTold)] as const)
    return Object.fromEntries(values)
  }
  const valueOf = (member: Member, asked: Fields, isTold: boolean): unknown => {
    const { name, kind } = member
    if (ERROR_CODES.has(name)) return name === 'acknowledgeErrorCode' ? 0 : why.errorCode
    if (name === 'errorMessage') return why.errorMessage
    if (!isTold && Array.isArray(kind.zero()) && hasErrors(kind, version)) {
      return listIn(asked, name).map((element) => answer(kind, element))
    }
    const given = NAMING.get(name)?.map((one) => asked[one])
    const same = given?.find((value) => value !== null && typeof value === typeof kind.zero())
    if (same !== undefined) return same
    if (member.default !== undefined) return member.default
    return typeof kind.zero() === 'number' && UNKNOWN.test(name) ? -1 : kind.zero()
  }
  return answer(api.response.kind, subject)
}

function alike(...names: readonly string[]): [string, readonly string[]][] {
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

/** The list of that name, or else the first with elements: one of another version is empty. */
function listIn(asked: Fields, name: string): readonly unknown[] {
  const lists = [asked[name], ...Object.values(asked)].filter((value) => Array.isArray(value))
  return lists.find((list) => list.length > 0) ?? []
}
