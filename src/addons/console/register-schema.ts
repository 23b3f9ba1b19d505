// Registers a schema in any Confluent-compatible registry. The registry checks the schema, its
// compatibility and the permissions of the console's registry user.
import { RegistryError } from '../registry/serde/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { NewSchema, Registered } from './contract.ts'
import { ConsoleError } from './errors.ts'
import { nullIfRejected } from './subjects.ts'

export async function registerSchema(
  { schemas }: ClusterSession,
  { subject, type, text, references: given }: NewSchema,
): Promise<Registered> {
  if (subject === '') throw new ConsoleError('Enter a subject, such as orders-value.', 400)
  const { registry } = schemas.registry()
  const references =
    type === 'PROTOBUF' ? await registry.importsOf(subject, { type, text }, given) : given
  const before = await registry.versions(subject).catch(nullIfRejected)
  const path = `/subjects/${encodeURIComponent(subject)}/versions`
  const body = { schema: text, ...(type !== 'AVRO' && { schemaType: type }), references }
  const { id } = (await registry.request('POST', path, body).catch(explain)) as { id: number }
  // A registry responds in the same way if the subject already has the schema.
  const version = (await registry.versionIn(subject, id).catch(nullIfRejected)) ?? null
  return { id, version, isNew: version === null || !before?.includes(version) }
}

function explain(error: unknown): never {
  if (!(error instanceof RegistryError) || error.status < 400 || error.status >= 500) throw error
  const isDenied = error.status === 401 || error.status === 403
  const hint = isDenied
    ? ' To register as another user, run samsa console with USER:PASSWORD@ in the URL of ' +
      '--schema-registry.'
    : ''
  throw new ConsoleError(`The schema was not registered. ${error.message}${hint}`, error.status)
}
