// Registers the schemas of a seed with a registry.
//
// A schema that equals an earlier version of its subject does not become the latest version again.
import { isError } from '../../../base/built-in-types.ts'
import type { Logger } from '../../../base/logger.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import type { Seed, SeedSchema } from './seed.ts'

interface Registered {
  readonly id: number
  readonly version: number
}

/** Registers missing schemas, and returns the ID of each. Rejects with StartFailure. */
export async function registerSchemas(
  registry: RestHandler,
  { schemas, compatibility }: Seed,
  log: Pick<Logger, 'warn'>,
): Promise<Map<SeedSchema, number>> {
  for (const [subject, level] of compatibility) {
    const path = ['config', subject]
    const current = await call<{ compatibilityLevel: string }>(registry, 'GET', path)
    if (current?.compatibilityLevel === level) continue
    await call(registry, 'PUT', path, { compatibility: level })
  }
  const registered = new Map<SeedSchema, Registered>()
  for (const schema of schemas) {
    const references = schema.references.map(({ name, schema: other }) => {
      return { name, subject: other.subject, version: registered.get(other)!.version }
    })
    const body = { schemaType: schema.type, schema: schema.text, references }
    const path = ['subjects', schema.subject]
    // Look the schema up first. After a crash, a write has to wait for the registry's election.
    let found = await call<Registered>(registry, 'POST', path, body)
    if (found === undefined) {
      await call(registry, 'POST', [...path, 'versions'], body)
      found = await call<Registered>(registry, 'POST', path, body)
    }
    if (found === undefined) {
      throw new StartFailure(
        `Cannot seed ${schema.subject}: the subject was deleted while it was being seeded.`,
      )
    }
    registered.set(schema, found)
  }
  const newest = new Map(Array.from(registered, ([{ subject }, found]) => [subject, found]))
  for (const [subject, { id, version }] of newest) {
    const path = ['subjects', subject, 'versions', 'latest']
    // This is only for a warning, so a registry that denies the request must not fail the seed.
    const latest = await call<Registered>(registry, 'GET', path).catch(() => undefined)
    if (latest === undefined || latest.id === id) continue
    log.warn(
      `The latest version of ${subject} is ${latest.version}, but the seed's schema is version ` +
        `${version}. To make it the latest, delete the later versions from the registry.`,
    )
  }
  return new Map(Array.from(registered, ([schema, { id }]) => [schema, id]))
}

/** Resolves with the response, or with undefined for status 404. */
async function call<Response>(
  registry: RestHandler,
  method: string,
  path: readonly string[],
  body?: object,
): Promise<Response | undefined> {
  let failure: { readonly status?: number; readonly message: string }
  try {
    const response = await registry({
      method,
      path,
      target: `/${path.map(encodeURIComponent).join('/')}`,
      query: new URLSearchParams(),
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
  const advice =
    failure.status === 409
      ? " Change the subject's compatibility in seed.yaml, or start with an empty data directory."
      : ''
  throw new StartFailure(`Cannot seed the subject ${path[1]}: ${failure.message}${advice}`)
}
