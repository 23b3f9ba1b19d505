// Registers a schema in any Confluent-compatible registry. The registry checks the schema, its
// compatibility and the permissions of the console's registry user.
import {
  addVersion,
  nullIfRejected,
  RegistryError,
  type SchemaType,
} from '../registry/serde/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { NewSchema, Registered, Seen } from './contract.ts'
import { ConsoleError, requireSeen } from './errors.ts'
import { subjectVersion } from './versions.ts'

export async function registerSchema(
  { schemas }: ClusterSession,
  { subject, type, text, references: given, seen }: NewSchema & Seen,
): Promise<Registered> {
  if (subject === '') throw new ConsoleError('Enter a subject, such as orders-value.', 400)
  const { registry } = schemas.registry()
  await requireSeen(`Subject ${subject}`, seen, async () =>
    subjectVersion(
      (await registry.storedVersion(subject, 'latest').catch(nullIfRejected))?.version,
    ),
  )
  const references =
    type === 'PROTOBUF' ? await registry.importsOf(subject, { type, text }, given) : given
  return addVersion(registry, subject, { type: type as SchemaType, text, references }).catch(
    explain,
  )
}

function explain(error: unknown): never {
  if (!(error instanceof RegistryError) || error.status < 400 || error.status >= 500) throw error
  if (error.isOutcomeUnknown) throw error
  const isDenied = error.status === 401 || error.status === 403
  const hint = isDenied
    ? ' To register as another user, run samsa console with USER:PASSWORD@ in the URL of ' +
      '--schema-registry.'
    : ''
  throw new ConsoleError(`The schema was not registered. ${error.message}${hint}`, error.status)
}
