// Describes the subjects of a schema registry for the Schemas page. Schemas are not parsed, so the
// page also shows schemas that Samsa cannot decode records with. The page works with any
// Confluent-compatible registry.
import {
  contextPrefixOf,
  inBatches,
  inContextOf,
  nullIfRejected,
  readableSchema,
  type RegistryClient,
  RegistryError,
} from '../registry/serde/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type {
  Referrers,
  SubjectInfo,
  SubjectSummary,
  VersionInfo,
  VersionName,
} from './contract.ts'
import { ConsoleError } from './errors.ts'

/** The maximum number of subjects in one request. Each one costs a request to the registry. */
const MAX_SUMMARIES = 200
/** The maximum number of referencing schemas that are looked up for one version. */
const MAX_REFERRERS = 24

/** Returns the latest version of each subject, in the order of the request. */
export async function summarizeSubjects(
  { schemas }: ClusterSession,
  { subjects }: { readonly subjects: readonly string[] },
  signal: AbortSignal,
): Promise<(SubjectSummary | null)[]> {
  const { registry } = schemas.registry()
  if (subjects.length > MAX_SUMMARIES) {
    throw new ConsoleError(
      `The request has ${subjects.length} subjects: expected at most ${MAX_SUMMARIES}.`,
      400,
    )
  }
  return inBatches(subjects, signal, async (subject) => {
    const found = await registry.storedVersion(subject, 'latest').catch(nullIfRejected)
    return found && { version: found.version, id: found.id, type: found.type }
  })
}

export async function describeSubject(
  { schemas }: ClusterSession,
  { subject }: { readonly subject: string },
): Promise<SubjectInfo> {
  const { registry } = schemas.registry()
  const [versions, compatibility] = await Promise.all([
    registry.versions(subject).catch(async (error: unknown) => {
      if (!(error instanceof RegistryError) || error.status !== 404) throw error
      // References can still lead to a subject whose versions are all soft-deleted.
      await registry.versions(subject, { withDeleted: true })
      return []
    }),
    registry.effectiveCompatibility(subject).catch(nullIfRejected),
  ])
  return { versions: versions.toSorted((one, other) => one - other), compatibility }
}

export async function describeVersion(
  { schemas }: ClusterSession,
  name: VersionName,
): Promise<VersionInfo> {
  const { registry } = schemas.registry()
  const found = await registry.storedVersion(name.subject, versionIn(name), { withDeleted: true })
  const references = found.references.map((reference) => ({
    name: reference.name,
    subject: listedName(name.subject, reference.subject),
    version: reference.version,
  }))
  return { ...found, text: readableSchema(found.text), references }
}

/** Finds the subject versions whose schemas reference the given version. */
export async function findReferrers(
  { schemas }: ClusterSession,
  name: VersionName,
  signal: AbortSignal,
): Promise<Referrers> {
  const { registry } = schemas.registry()
  const ids = await registry.referencedBy(name.subject, versionIn(name)).catch(nullIfRejected)
  if (ids === null) return { versions: null, omitted: 0 }
  const found = await inBatches(ids.slice(0, MAX_REFERRERS), signal, (id) =>
    referrersWithId(registry, id, name).catch(nullIfRejected),
  )
  const versionLists = found.filter((versions) => versions !== null)
  return { versions: versionLists.flat(), omitted: ids.length - versionLists.length }
}

/**
 * Returns the subject versions that use the schema `id`, or null if that schema does not reference
 * `target`. The check is needed because IDs are unique only within a context, so the ID of a
 * referrer in another context resolves to an unrelated schema.
 */
async function referrersWithId(
  registry: RegistryClient,
  id: number,
  target: VersionName,
): Promise<VersionName[] | null> {
  const versions = await registry.versionsWithId(id, contextPrefixOf(target.subject))
  const [first] = versions
  if (first === undefined) return null
  const { references } = await registry.storedVersion(first.subject, first.version)
  const isReferrer = references.some(({ subject }) => {
    return listedName(first.subject, subject) === target.subject
  })
  return isReferrer ? versions : null
}

function versionIn({ version }: VersionName): number {
  if (Number.isInteger(version) && version > 0) return version
  throw new ConsoleError(`Invalid version '${version}': expected a positive integer.`, 400)
}

/** Returns the name under which the registry lists a referenced subject. */
function listedName(referrer: string, subject: string): string {
  return inContextOf(referrer, subject).replace(/^:\.:/, '')
}
