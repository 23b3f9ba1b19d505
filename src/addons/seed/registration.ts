// Registers the schemas of a seed with a registry.
//
// A schema that equals an earlier version of its subject does not become the latest version again.
import { isError } from '../../../base/built-in-types.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { withKind } from '../../../base/failure-kind.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import type { ResolvedReference, Schema, SchemaType } from '../registry/formats/format.ts'
import { DEFAULT_LEVEL, type Formats, incompatibilityOf } from './compatibility.ts'
import type { SeedChange, SeedReport } from './report.ts'
import type { Seed, SeedSchema } from './seed.ts'

interface Registered {
  readonly id: number
  readonly version: number
}

interface StoredVersion extends Registered {
  readonly schemaType?: SchemaType
  readonly schema: string
  readonly references?: readonly { name: string; subject: string; version: number }[]
}

interface SubjectConfig {
  readonly compatibilityLevel?: string
  readonly compatibilityPolicy?: string
}

/** The seed's schemas that the registry has, and the levels that the seed will set. */
interface Known {
  readonly registered: ReadonlyMap<SeedSchema, Registered>
  readonly levels: Seed['compatibility']
}

export interface Registration extends SeedReport {
  /** In a dry run, a new schema has the ID 0. */
  readonly ids: ReadonlyMap<SeedSchema, number>
}

export interface RegistrationOptions {
  readonly isDryRun?: boolean
  /** See ApplyOptions. */
  readonly resetCommand?: string | undefined
}

/**
 * Registers the missing schemas. Rejects with StartFailure, before any change if one of them is
 * incompatible with the registry's versions.
 */
export async function registerSchemas(
  registry: RestHandler,
  { schemas, compatibility }: Seed,
  { isDryRun = false, resetCommand }: RegistrationOptions,
): Promise<Registration> {
  // Look the schemas up first. After a crash, a write has to wait for the registry's election.
  const registered = new Map<SeedSchema, Registered>()
  for (const schema of schemas) {
    const isResolved = schema.references.every((other) => registered.has(other.schema))
    const found = isResolved ? await lookUp(registry, schema, registered) : undefined
    if (found !== undefined) registered.set(schema, found)
  }
  const missing = schemas.filter((schema) => !registered.has(schema))
  const versions = await checkCompatibility(
    registry,
    missing,
    { registered, levels: compatibility },
    resetCommand,
  )
  const changes: SeedChange[] = []
  for (const [subject, level] of compatibility) {
    const path = ['config', subject]
    const current = await call<{ compatibilityLevel: string }>(registry, 'GET', path)
    if (current?.compatibilityLevel === level) continue
    if (!isDryRun) await call(registry, 'PUT', path, { body: { compatibility: level } })
    changes.push({ kind: 'schema', message: `Set the compatibility of ${subject} to ${level}` })
  }
  for (const schema of missing) {
    const found = isDryRun
      ? { id: 0, version: versions.get(schema)! }
      : await register(registry, schema, registered)
    registered.set(schema, found)
    const message = `Registered version ${found.version} of ${schema.subject}`
    changes.push({ kind: 'schema', message })
  }
  const newest = new Map(schemas.map((schema) => [schema.subject, registered.get(schema)!]))
  const ids = new Map(Array.from(registered, ([schema, { id }]) => [schema, id]))
  return { ids, changes, differences: await outdatedSubjects(registry, newest) }
}

async function register(
  registry: RestHandler,
  schema: SeedSchema,
  registered: ReadonlyMap<SeedSchema, Registered>,
): Promise<Registered> {
  await call(registry, 'POST', ['subjects', schema.subject, 'versions'], {
    body: bodyOf(schema, registered),
  })
  const found = await lookUp(registry, schema, registered)
  if (found !== undefined) return found
  throw new StartFailure(
    `Cannot seed ${schema.subject}: the subject was deleted while it was being seeded.`,
  )
}

function lookUp(
  registry: RestHandler,
  schema: SeedSchema,
  registered: ReadonlyMap<SeedSchema, Registered>,
): Promise<Registered | undefined> {
  return call(registry, 'POST', ['subjects', schema.subject], { body: bodyOf(schema, registered) })
}

function bodyOf(schema: SeedSchema, registered: ReadonlyMap<SeedSchema, Registered>): object {
  const references = schema.references.map(({ name, schema: other }) => {
    return { name, subject: other.subject, version: registered.get(other)!.version }
  })
  return { schemaType: schema.type, schema: schema.text, references }
}

/** Returns the version that each new schema will get. */
async function checkCompatibility(
  registry: RestHandler,
  missing: readonly SeedSchema[],
  { registered, levels }: Known,
  resetCommand: string | undefined,
): Promise<Map<SeedSchema, number>> {
  const versions = new Map<SeedSchema, number>()
  for (const [subject, added] of Map.groupBy(missing, (schema) => schema.subject)) {
    const stored = (await call<number[]>(registry, 'GET', ['subjects', subject, 'versions'])) ?? []
    for (const [i, schema] of added.entries()) versions.set(schema, (stored.at(-1) ?? 0) + i + 1)
    // The versions of the seed were compared with each other when it was loaded.
    if (stored.length === 0) continue
    const config = await configOf(registry, subject)
    const level = levels.get(subject) ?? config.level
    // The registry cannot judge by a level, a reference or an earlier version that it lacks.
    const canJudge =
      level === config.level &&
      added.length === 1 &&
      added[0]!.references.every(({ schema }) => registered.has(schema))
    const verdict = canJudge ? await verdictOf(registry, added[0]!, registered) : undefined
    const { problem } = verdict ?? (await predict(registry, added, stored, { ...config, level }))
    if (problem !== undefined) throw incompatible(subject, level, problem, resetCommand)
  }
  return versions
}

/** Resolves with undefined if the registry lacks this request, or denies it. */
async function verdictOf(
  registry: RestHandler,
  schema: SeedSchema,
  registered: Known['registered'],
): Promise<{ readonly problem: string | undefined } | undefined> {
  const path = ['compatibility', 'subjects', schema.subject, 'versions']
  const request = { body: bodyOf(schema, registered), query: '?verbose=true' }
  type Verdict = { readonly is_compatible: boolean; readonly messages?: readonly string[] }
  const verdict = await call<Verdict>(registry, 'POST', path, request).catch(() => undefined)
  if (verdict === undefined) return undefined
  return { problem: verdict.is_compatible ? undefined : (verdict.messages?.[0] ?? '') }
}

/** Compares the new versions of one subject with the stored ones, as the registry will. */
async function predict(
  registry: RestHandler,
  added: readonly SeedSchema[],
  stored: readonly number[],
  rules: { readonly level: string; readonly isLenient: boolean },
): Promise<{ readonly problem: string | undefined }> {
  const formats = await import('../registry/bundled-formats.ts')
  const earlier: Schema[] = []
  for (const version of rules.level.endsWith('_TRANSITIVE') ? stored : stored.slice(-1))
    earlier.push(await storedSchema(registry, formats, added[0]!.subject, version))
  for (const { parsed } of added) {
    const problem = incompatibilityOf(formats, parsed, earlier, rules)
    if (problem !== undefined) return { problem }
    earlier.push(parsed)
  }
  return { problem: undefined }
}

function incompatible(subject: string, level: string, problem: string, resetCommand?: string) {
  const startOver = resetCommand
    ? `delete all data with '${resetCommand}'`
    : 'start with an empty data directory'
  const message =
    `Cannot seed the subject ${subject}: its new schema is not ${level} compatible with the ` +
    `registered versions. ${problem} Change the schema or the subject's compatibility in ` +
    `seed.yaml, or ${startOver}.`
  return withKind({ name: 'incompatible-schema' }, new StartFailure(message))
}

/** Each setting comes from the narrowest scope that has it. */
async function configOf(registry: RestHandler, subject: string) {
  const query = '?defaultToGlobal=true'
  const own = await call<SubjectConfig>(registry, 'GET', ['config', subject], { query })
  const global = await call<SubjectConfig>(registry, 'GET', ['config'])
  const { compatibilityLevel: level = DEFAULT_LEVEL, compatibilityPolicy } = { ...global, ...own }
  return { level, isLenient: compatibilityPolicy?.toUpperCase() === 'LENIENT' }
}

async function storedSchema(
  registry: RestHandler,
  formats: Formats,
  subject: string,
  version: number,
): Promise<Schema> {
  const references = new Map<string, ResolvedReference>()
  const read = async (name: string, number: number): Promise<StoredVersion> => {
    const path = ['subjects', name, 'versions', String(number)]
    const found = await call<StoredVersion>(registry, 'GET', path)
    if (found === undefined)
      throw new StartFailure(`Cannot seed ${subject}: version ${number} of ${name} was deleted.`)
    for (const other of found.references ?? []) {
      if (references.has(other.name)) continue
      const { schema: text } = await read(other.subject, other.version)
      references.set(other.name, { name: other.name, text })
    }
    return found
  }
  const { schemaType: type = 'AVRO', schema: text } = await read(subject, version)
  return formats.parseSchema({ type, text, references: [...references.values()] })
}

/** Describes the subjects whose latest version is newer than the seed's. */
async function outdatedSubjects(
  registry: RestHandler,
  newest: ReadonlyMap<string, Registered>,
): Promise<string[]> {
  const differences: string[] = []
  for (const [subject, { version }] of newest) {
    const path = ['subjects', subject, 'versions', 'latest']
    // This is only for a warning, so a registry that denies the request must not fail the seed.
    const latest = await call<Registered>(registry, 'GET', path).catch(() => undefined)
    if (latest === undefined || latest.version <= version) continue
    differences.push(
      `The latest version of ${subject} is ${latest.version}, but the seed's schema is version ` +
        `${version}.`,
    )
  }
  return differences
}

/** Resolves with the response, or with undefined for status 404. */
async function call<Response>(
  registry: RestHandler,
  method: string,
  path: readonly string[],
  { body, query = '' }: { readonly body?: object; readonly query?: string } = {},
): Promise<Response | undefined> {
  let failure: { readonly status?: number; readonly message: string }
  try {
    const response = await registry({
      method,
      path,
      target: `/${path.map(encodeURIComponent).join('/')}${query}`,
      query: new URLSearchParams(query),
      headers: { 'content-type': 'application/json' },
      body: Buffer.from(body === undefined ? '' : JSON.stringify(body)),
      user: { mayWrite: () => true },
    })
    const { status = 200 } = response
    if (status < 300) return JSON.parse(response.body) as Response
    // A registry that is not the leader passes on the leader's response.
    failure = { status, message: response.body }
  } catch (error) {
    if (!isError(error) || !('status' in error)) throw error
    failure = { status: Number(error.status), message: error.message }
  }
  if (failure.status === 404) return undefined
  throw new StartFailure(`Cannot seed the subject ${path[1]}: ${failure.message}`)
}
