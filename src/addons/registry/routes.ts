// The routes and JSON responses of Confluent's Schema Registry REST API. A route that changes state
// passes a decision function to `write`, which runs it on the leader, one change at a time.
import {
  flagOf,
  json,
  RestError,
  type RestResponse,
  type RestRequest,
} from '../../net/rest/exchange.ts'
import { jsonBodyOf } from '../../net/rest/json-body.ts'
import { router } from '../../net/rest/routes.ts'
import { type Catalog, LATEST, targetOf, type Version } from './catalog.ts'
import type { Change } from './changes.ts'
import { readMode } from './config.ts'
import { asUuid, isSameContent } from './content.ts'
import { rulesOf } from './contracts.ts'
import { clearForImport, deleteContext, deleteSubject, deleteVersion } from './deletion.ts'
import { unlessEmpty } from './fields.ts'
import { noSchema, noSubject, noVersion, restError } from './errors.ts'
import { type SchemaRequest, readSchemaRequest, type Registration } from './registration.ts'
import { isInvalidSchema, type SchemaTexts, TYPES } from './schema-texts.ts'
import { changedConfig, rejectIfReadOnly } from './settings.ts'
import {
  ANY_CONTEXT,
  checkSubject,
  parseContextName,
  contextOf,
  DEFAULT_CONTEXT,
  GLOBAL_CONTEXT,
  hasPrefix,
  isInScope,
  joinSubject,
  qualifySubject,
  splitSubject,
} from './subject-names.ts'

export interface Decision {
  readonly changes: readonly Change[]
  /** Builds the response after the changes have been applied to the catalog. */
  readonly respond: () => RestResponse | Promise<RestResponse>
}

/** The parts of the registry that routes use. */
export interface RouteContext {
  readonly catalog: Catalog
  readonly texts: SchemaTexts
  readonly registration: Registration
  /** Whether to respond like Confluent Schema Registry 7.x. */
  readonly isVersion7: boolean
  readonly about: () => { version: string; clusterId: string; groupId: string }
  readonly mayChangeEverything: (request: RestRequest) => boolean | Promise<boolean>
  /**
   * Authorizes and runs a change. It is allowed for users who may write to `topic` or to the
   * schemas topic.
   */
  readonly write: (
    request: RestRequest,
    decide: () => Decision | Promise<Decision>,
    topic?: string,
  ) => Promise<RestResponse>
}

interface Call extends RouteContext {
  readonly request: RestRequest
  /** The context from a /contexts/{context}/ path prefix, if any. */
  readonly context: string | undefined
  readonly values: readonly string[]
}

type Route = (call: Call) => RestResponse | Promise<RestResponse>

/**
 * The maximum total length of the schemas in one response, which is built in memory as a single
 * string. A longer list gets status 422, so the client has to page through it.
 */
const MAX_LISTED_LENGTH = 64 * 1024 * 1024

const find = router<Route>({
  'GET /': () => json({}),
  'POST /': () => json({}),
  'GET /schemas': listSchemas,
  'GET /schemas/types': () => json(TYPES),
  'GET /schemas/ids/{id}': schemaOfId,
  'GET /schemas/ids/{id}/schema': async (call) => ({ body: await textOf(call, withId(call)[0]!) }),
  'GET /schemas/ids/{id}/subjects': (call) =>
    page(call, [...new Set(usesOfId(call).map(({ subject }) => subject))]),
  'GET /schemas/ids/{id}/versions': (call) => page(call, usesOfId(call)),
  'GET /schemas/guids/{guid}': schemaOfGuid,
  'GET /schemas/guids/{guid}/ids': idsOfGuid,
  'GET /subjects': listSubjects,
  'POST /subjects/{subject}': lookUp,
  'DELETE /subjects/{subject}': removeSubject,
  'GET /subjects/{subject}/metadata': latestWithMetadata,
  'GET /subjects/{subject}/versions': listVersions,
  'POST /subjects/{subject}/versions': register,
  'GET /subjects/{subject}/versions/{version}': (call) => versionResponse(call, versionOf(call)),
  'DELETE /subjects/{subject}/versions/{version}': removeVersion,
  'GET /subjects/{subject}/versions/{version}/schema': async (call) => ({
    body: await textOf(call, versionOf(call)),
  }),
  'GET /subjects/{subject}/versions/{version}/referencedby': referrers,
  'POST /compatibility/subjects/{subject}/versions': testCompatibility,
  'POST /compatibility/subjects/{subject}/versions/{version}': testCompatibility,
  'GET /config': getConfig,
  'PUT /config': putConfig,
  'DELETE /config': removeConfig,
  'GET /config/{subject}': getConfig,
  'PUT /config/{subject}': putConfig,
  'DELETE /config/{subject}': removeConfig,
  'GET /mode': getMode,
  'PUT /mode': putMode,
  'DELETE /mode': removeMode,
  'GET /mode/{subject}': getMode,
  'PUT /mode/{subject}': putMode,
  'DELETE /mode/{subject}': removeMode,
  'GET /contexts': listContexts,
  'DELETE /contexts/{context}': removeContext,
  'GET /v1/metadata/id': ({ about }) => {
    const { clusterId, groupId } = about()
    const clusters = { 'kafka-cluster': clusterId, 'schema-registry-cluster': groupId }
    return json({ scope: { path: [], clusters }, id: '' })
  },
  'GET /v1/metadata/version': ({ about }) => json({ version: about().version, commitId: '' }),
})

/** Routes a request and returns its response. Throws or rejects with RestError. */
export function routeRequest(
  routeContext: RouteContext,
  request: RestRequest,
): RestResponse | Promise<RestResponse> {
  const { method, path } = request
  const isInContext = path[0] === 'contexts' && path.length > 2
  const { target, values } = find({ method, path: isInContext ? path.slice(2) : path })
  const context = isInContext ? parseContextName(path[1]!) : undefined
  return target({ ...routeContext, request, context, values })
}

/** Query parameters: subjectPrefix, deleted, latestOnly, ruleType, aliases, offset and limit. */
function listSchemas(call: Call): RestResponse {
  const { catalog, request, context } = call
  const prefix = qualifySubject(request.query.get('subjectPrefix') ?? '', context)
  const ruleType = request.query.get('ruleType') ?? ''
  const aliases = flagOf(request, 'aliases') ? catalog.aliases(prefix) : undefined
  const found = catalog
    .subjects()
    .filter((subject) => hasPrefix(subject, prefix) || aliases?.has(subject) === true)
    .map((subject) => catalog.versions(subject, flagOf(request, 'deleted')))
    .flatMap((versions) => (flagOf(request, 'latestOnly') ? versions.slice(-1) : versions))
    .filter(({ ruleSet }) => ruleType === '' || rulesOf(ruleSet).some((r) => r.type === ruleType))
  const page = pageOf(call, found)
  if (page.reduce((sum, { schema }) => sum + schema.length, 0) > MAX_LISTED_LENGTH) {
    throw new RestError(
      422,
      'The requested schemas exceed 64 MB. Use offset and limit to request fewer.',
    )
  }
  return json(page.map((one) => ({ ...fieldsOf(one), aliases: aliases?.get(one.subject) })))
}

/** Query parameters: subject, fetchMaxId, format and referenceFormat. */
async function schemaOfId(call: Call): Promise<RestResponse> {
  const stored = withId(call)[0]!
  const wantsMax = flagOf(call.request, 'fetchMaxId')
  const maxId = wantsMax ? call.catalog.maxId(contextOf(stored.subject)) : undefined
  return json({ ...(await entityOf(call, stored)), id: undefined, maxId })
}

/**
 * Returns the versions that have the ID in the path, best match first. `subject=` selects the
 * context. For a subject in the default context, any context in which that subject has the ID is
 * accepted.
 */
function withId(call: Call): Version[] {
  const { catalog, request, values } = call
  const id = /^-?\d{1,10}$/.test(values[0]!) ? Number(values[0]) : Number.NaN
  const { context, name } = splitSubject(resolveAlias(call, request.query.get('subject') ?? ''))
  const searched =
    name !== '' && context === DEFAULT_CONTEXT
      ? new Set([...catalog.contexts(), ...catalog.former.contexts])
      : [context]
  const meaningIn = (candidate: string): Version[] => {
    const live = catalog.withId(candidate, id)
    if (live.length > 0) return live
    const former = catalog.resolvable(catalog.former.withId(candidate, id))
    return former === undefined ? [] : [former]
  }
  for (const candidate of name === '' ? [] : searched) {
    const wanted = joinSubject(candidate, name)
    const all = meaningIn(candidate)
    const own = all.findLast(({ subject }) => subject === wanted)
    if (own !== undefined) return [own, ...all.filter((one) => one !== own)]
    // Since a reset, the ID may have been registered again under another subject.
    if (catalog.former.withId(candidate, id)?.subject === wanted) return all
  }
  const all = meaningIn(context)
  if (all.length === 0) throw noSchema(values[0])
  return all
}

function usesOfId(call: Call): Pick<Version, 'subject' | 'version'>[] {
  return withId(call)
    .filter(({ deleted }) => !deleted || flagOf(call.request, 'deleted'))
    .map(({ subject, version }) => ({ subject, version }))
}

async function schemaOfGuid(call: Call): Promise<RestResponse> {
  const guid = asUuid(call.values[0]!)
  const { catalog } = call
  const stored =
    catalog.withGuid(guid)[0] ?? catalog.resolvable(catalog.former.withGuid(guid).at(-1))
  if (stored === undefined) throw noSchema(guid)
  // A GUID does not belong to a context, so its references must be qualified.
  const references = unlessEmpty(stored.references.map((each) => targetOf(stored.subject, each)))
  const placeless = { subject: undefined, version: undefined, id: undefined }
  return json({ ...(await entityOf(call, stored)), ...placeless, references })
}

function idsOfGuid({ catalog, values }: Call): RestResponse {
  const all = catalog.withGuid(asUuid(values[0]!))
  const ids = new Map(all.map(({ subject, id }) => [contextOf(subject), id]))
  return json(Array.from(ids, ([context, id]) => ({ context, id })))
}

/** Query parameters: subjectPrefix, deleted, deletedOnly, offset and limit. */
function listSubjects(call: Call): RestResponse {
  const { catalog, request, context } = call
  const given = request.query.get('subjectPrefix') ?? (context === undefined ? ANY_CONTEXT : '')
  const prefix = qualifySubject(given, context)
  const isWanted = deletionFilter(request)
  const found = catalog.subjects().filter((subject) => {
    return hasPrefix(subject, prefix) && isWanted(catalog.version(subject, LATEST) === undefined)
  })
  return page(call, found)
}

/** Query parameters: deleted, deletedOnly, deletedAsNegative, offset and limit. */
function listVersions(call: Call): RestResponse {
  const { catalog, request } = call
  const subject = subjectOf(call)
  const asNegative = flagOf(request, 'deletedAsNegative')
  const isWanted = asNegative ? () => true : deletionFilter(request)
  const all = catalog.versions(subject, isWanted(true))
  if (all.length === 0) throw noSubject(subject)
  const numbers = all
    .filter(({ deleted }) => isWanted(deleted))
    .map(({ version, deleted }) => (deleted && asNegative ? -version : version))
  return page(call, numbers)
}

function deletionFilter(request: RestRequest): (isDeleted: boolean) => boolean {
  if (flagOf(request, 'deletedOnly')) return (isDeleted) => isDeleted
  const withDeleted = flagOf(request, 'deleted')
  return (isDeleted) => withDeleted || !isDeleted
}

/** Query parameters: normalize, deleted, format and referenceFormat. */
async function lookUp(call: Call): Promise<RestResponse> {
  const submitted = schemaRequestOf(call)
  const withDeleted = flagOf(call.request, 'deleted')
  const subjects = matchingSubjects(call, submitted.subject, withDeleted)
  if (subjects.length === 0) throw noSubject(submitted.subject)
  for (const subject of submitted.content.schema.trim() === '' ? [] : subjects) {
    const found = await call.registration.lookUp({ ...submitted, subject }, withDeleted)
    if (found !== undefined) return versionResponse(call, found)
  }
  throw noSchema()
}

/** Query parameters: key, value, deleted, format and referenceFormat. */
function latestWithMetadata(call: Call): Promise<RestResponse> {
  const { catalog, request } = call
  const subject = subjectOf(call)
  const all = catalog.versions(subject, flagOf(request, 'deleted'))
  if (all.length === 0) throw noSubject(subject)
  const values = request.query.getAll('value')
  const keys = request.query.getAll('key').slice(0, values.length)
  const found = all.findLast(({ metadata }) => {
    const properties = metadata?.properties
    return properties !== undefined && keys.every((key, i) => properties[key] === values[i])
  })
  if (found === undefined) throw noSchema()
  return versionResponse(call, found)
}

/** Query parameters: normalize, force, format and referenceFormat. */
async function register(call: Call): Promise<RestResponse> {
  const { catalog, registration, request } = call
  const submitted = schemaRequestOf(call)
  const { subject } = submitted
  checkSubject(subject, 'schemas')
  const respond = async (stored: Version): Promise<RestResponse> => {
    // Version 7 returns the schema only if the registry may have added something to it.
    const isAsSent =
      (stored.metadata ?? stored.ruleSet) === undefined && submitted.content.schema.trim() !== ''
    if (call.isVersion7 && isAsSent) return json({ id: stored.id })
    const { id, subject: _, ...fields } = await entityOf(call, stored)
    return json({ id, ...fields })
  }
  // This registry may not have read a referenced schema yet, so only the leader may reject the
  // schema as invalid.
  const known = await registration.existing(submitted).catch((error: unknown) => {
    if (isInvalidSchema(error)) return undefined
    throw error
  })
  if (known !== undefined) return respond(known)
  // force=true registers a schema even if it is incompatible. It is ignored unless the user may
  // change the compatibility level, which with ACLs needs WRITE permission on `_schemas`.
  const isForced = flagOf(request, 'force') && (await call.mayChangeEverything(request))
  const decide = async (): Promise<Decision> => {
    const { version, id, content, changes } = await registration.register(submitted, isForced)
    const stored = (): Version => {
      const found = catalog.version(subject, version)
      if (found?.id === id && isSameContent(found, content)) return found
      throw restError(
        'storeFailed',
        'Another registry wrote a conflicting change at the same time. Try again.',
      )
    }
    return { changes, respond: () => respond(stored()) }
  }
  const topic = /^(.+)-(?:key|value)$/.exec(splitSubject(subject).name)?.[1]
  return call.write(isForced ? request : withoutForce(request), decide, topic)
}

/**
 * Removes `force` from a request. A follower does this for a user who may not force a change. The
 * leader cannot check the user's permission, because client certificates are not forwarded.
 */
function withoutForce(request: RestRequest): RestRequest {
  if (!request.query.has('force')) return request
  const query = new URLSearchParams(request.query)
  query.delete('force')
  return { ...request, query, target: `${request.target.split('?')[0]}?${query.toString()}` }
}

function referrers(call: Call): RestResponse {
  const ids = call.catalog
    .referrers(versionOf(call, true))
    .filter(({ deleted }) => !deleted || flagOf(call.request, 'deleted'))
    .map(({ id }) => id)
  return page(
    call,
    [...new Set(ids)].sort((one, other) => one - other),
  )
}

function removeVersion(call: Call): Promise<RestResponse> {
  const { catalog, request } = call
  const number = numberOf(call.values[1]!)
  return call.write(request, () => {
    const isPermanent = flagOf(request, 'permanent')
    const { versions, changes } = deleteVersion(catalog, subjectOf(call), number, isPermanent)
    return { changes, respond: () => json(versions[0]) }
  })
}

function removeSubject(call: Call): Promise<RestResponse> {
  const { catalog, request } = call
  return call.write(request, () => {
    const isPermanent = flagOf(request, 'permanent')
    const { versions, changes } = deleteSubject(catalog, subjectOf(call), isPermanent)
    return { changes, respond: () => json(versions) }
  })
}

/** Query parameters: verbose and normalize. */
async function testCompatibility(call: Call): Promise<RestResponse> {
  const { catalog, registration, request, values } = call
  const submitted = schemaRequestOf(call)
  const number = values[1] === undefined ? undefined : numberOf(values[1])
  let earlier = catalog.versions(submitted.subject)
  if (number === LATEST) earlier = earlier.slice(-1)
  else if (number !== undefined) {
    earlier = earlier.filter(({ version }) => version === number)
    if (earlier.length === 0) throw noVersion(number)
  }
  const isVerbose = flagOf(request, 'verbose')
  const messages = await registration.test(submitted, earlier).catch((error: unknown) => {
    if (isVerbose && isInvalidSchema(error)) return [error.message]
    throw error
  })
  return json({ is_compatible: messages.length === 0, ...(isVerbose && { messages }) })
}

function getConfig(call: Call): RestResponse {
  const { catalog, request } = call
  const scope = scopeOf(call)
  const config = catalog.config(scope)
  if (isTopLevelScope(scope) || flagOf(request, 'defaultToGlobal')) return json(config)
  const own = catalog.ownConfig(scope)
  if (own !== undefined) return json({ ...own, compatibilityLevel: config.compatibilityLevel })
  throw restError('noSubjectConfig', `The subject '${scope}' has no subject-level config.`)
}

function putConfig(call: Call): Promise<RestResponse> {
  const scope = scopeOf(call)
  checkSubject(scope, 'settings')
  const body = jsonBodyOf(call.request)
  return call.write(call.request, () => {
    const config = changedConfig(call.catalog, scope, body)
    const { compatibilityLevel: compatibility, ...others } = config
    const changes = [{ kind: 'CONFIG', scope, config } as const]
    return { changes, respond: () => json({ ...others, compatibility }) }
  })
}

function removeConfig(call: Call): Promise<RestResponse> {
  const { catalog, request } = call
  const scope = scopeOf(call)
  return call.write(request, () => {
    const own = catalog.ownConfig(scope)
    if (own === undefined && !isTopLevelScope(scope)) throw noSubject(scope)
    rejectIfReadOnly(catalog, scope)
    const { compatibilityLevel } = catalog.config(scope)
    const changes = [{ kind: 'CONFIG', scope, config: undefined } as const]
    return { changes, respond: () => json({ ...own, compatibilityLevel }) }
  })
}

function getMode(call: Call): RestResponse {
  const { catalog, request } = call
  const scope = scopeOf(call)
  const inherits = isTopLevelScope(scope) || flagOf(request, 'defaultToGlobal')
  const mode = inherits ? catalog.mode(scope) : catalog.ownMode(scope)
  if (mode !== undefined) return json({ mode })
  throw restError(
    'noSubjectMode',
    `The subject '${scope}' has no mode of its own. Add ?defaultToGlobal=true to get the mode ` +
      'that it inherits.',
  )
}

function putMode(call: Call): Promise<RestResponse> {
  const { catalog, request } = call
  const scope = scopeOf(call)
  checkSubject(scope, 'settings')
  const body = jsonBodyOf(request)
  const mode = body['mode'] === null ? undefined : readMode(body['mode'] ?? '', 'mode')
  return call.write(request, () => {
    const begins = mode === 'IMPORT' && catalog.mode(scope) !== 'IMPORT'
    const cleared = begins && !flagOf(request, 'force') ? clearForImport(catalog, scope) : []
    return { changes: [...cleared, { kind: 'MODE', scope, mode }], respond: () => json({ mode }) }
  })
}

function removeMode(call: Call): Promise<RestResponse> {
  const { catalog, request } = call
  const scope = scopeOf(call)
  return call.write(request, () => {
    const isRecursive = flagOf(request, 'recursive')
    const mode = isTopLevelScope(scope) ? catalog.mode(scope) : catalog.ownMode(scope)
    if (mode === undefined && !isRecursive) throw noSubject(scope)
    const changes = catalog
      .scopesWithMode()
      .filter((each) => each === scope || (isRecursive && isInScope(each, scope)))
      .map((each) => ({ kind: 'MODE', scope: each, mode: undefined }) as const)
    return { changes, respond: () => json({ mode }) }
  })
}

function listContexts(call: Call): RestResponse {
  const prefix = call.request.query.get('contextPrefix') ?? ''
  const found = call.catalog.contexts().filter((context) => context.startsWith(prefix))
  return page(call, found)
}

function removeContext({ catalog, request, values, write }: Call): Promise<RestResponse> {
  return write(request, () => ({
    changes: deleteContext(catalog, parseContextName(values[0]!)),
    respond: () => ({ status: 204, body: '' }),
  }))
}

function scopeOf({ values, context }: Call): string {
  return qualifySubject(values[0] ?? '', context)
}

/**
 * Whether the scope is the default or the global context, which always have a config and a mode.
 */
function isTopLevelScope(scope: string): boolean {
  return scope === '' || scope === joinSubject(GLOBAL_CONTEXT, '')
}

function subjectOf(call: Call): string {
  return resolveAlias(call, call.values[0]!)
}

function resolveAlias({ catalog, context }: Call, text: string): string {
  const subject = qualifySubject(text, context)
  const alias = splitSubject(subject).name === '' ? undefined : catalog.ownConfig(subject)?.alias
  return alias === undefined ? subject : qualifySubject(alias, contextOf(subject))
}

/**
 * Returns the existing subjects that the name can refer to. A subject without a context is looked
 * up in all contexts.
 */
function matchingSubjects({ catalog }: Call, subject: string, withDeleted: boolean): string[] {
  const { context, name } = splitSubject(subject)
  return (context === DEFAULT_CONTEXT ? catalog.contexts() : [context])
    .map((each) => joinSubject(each, name))
    .filter((each) => catalog.version(each, LATEST, withDeleted) !== undefined)
}

function schemaRequestOf(call: Call): SchemaRequest {
  return readSchemaRequest(
    subjectOf(call),
    jsonBodyOf(call.request),
    flagOf(call.request, 'normalize'),
  )
}

function versionOf(call: Call, withDeleted = flagOf(call.request, 'deleted')): Version {
  const number = numberOf(call.values[1]!)
  const subject = subjectOf(call)
  const subjects = matchingSubjects(call, subject, withDeleted)
  for (const candidate of subjects) {
    const found =
      call.catalog.version(candidate, number) ??
      call.catalog.version(candidate, number, withDeleted)
    if (found !== undefined) return found
  }
  const byId = number === 1 ? call.catalog.referencedById(subject) : undefined
  if (byId !== undefined) return byId
  throw subjects.length === 0 ? noSubject(subject) : noVersion(number)
}

function numberOf(text: string): number {
  if (text.toLowerCase() === 'latest' || text === '-1') return LATEST
  if (/^\d{1,10}$/.test(text) && Number(text) > 0 && Number(text) < 2 ** 31) return Number(text)
  const allowed = 'an integer from 1 to 2147483647, or latest'
  throw restError('invalidVersion', `Invalid version '${text}': expected ${allowed}.`)
}

async function versionResponse(call: Call, stored: Version): Promise<RestResponse> {
  return json(await entityOf(call, stored))
}

async function entityOf(call: Call, stored: Version): Promise<ReturnType<typeof fieldsOf>> {
  const isQualified = call.request.query.get('referenceFormat') === 'qualified'
  const references = stored.references.map((each) =>
    isQualified ? targetOf(stored.subject, each) : each,
  )
  return fieldsOf({ ...stored, references, schema: await textOf(call, stored) })
}

function fieldsOf(stored: Version) {
  const { subject, version, id, guid, schemaType, metadata, ruleSet, schema, ts, deleted } = stored
  const references = unlessEmpty(stored.references)
  return {
    subject,
    version,
    id,
    guid,
    schemaType,
    references,
    metadata,
    ruleSet,
    schema,
    ts,
    deleted,
  }
}

function textOf({ texts, request }: Call, stored: Version): string | Promise<string> {
  const format = request.query.get('format')?.trim().toLowerCase() ?? ''
  return format === '' ? stored.schema : texts.format(stored.subject, stored, format)
}

function page(call: Call, all: readonly unknown[]): RestResponse {
  return json(pageOf(call, all))
}

function pageOf<Item>({ request }: Call, all: readonly Item[]): Item[] {
  const [offset = 0, limit = 0] = ['offset', 'limit'].map((name) => {
    const text = request.query.get(name) ?? '0'
    if (/^-?\d{1,10}$/.test(text)) return Math.max(Number(text), 0)
    throw new RestError(400, `The query parameter ${name} must be an integer.`)
  })
  return all.slice(offset, limit === 0 ? undefined : offset + limit)
}
