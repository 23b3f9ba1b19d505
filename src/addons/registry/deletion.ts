// Decides which records to write to delete versions, subjects and contexts, for both soft and
// permanent deletes.
import { type Catalog, LATEST, type Version } from './catalog.ts'
import type { Change } from './changes.ts'
import { noSubject, noVersion, restError } from './errors.ts'
import { rejectIfReadOnly } from './settings.ts'
import { DEFAULT_CONTEXT, joinSubject } from './subject-names.ts'

export interface Deleted {
  readonly versions: readonly number[]
  readonly changes: readonly Change[]
}

const PERMANENT_DELETE_HINT = 'Use permanent=true to delete it permanently'
const SOFT_DELETE_FIRST = 'must be soft-deleted first. Send the same request without permanent=true'

/** Returns the changes that delete one version. Throws RestError if the deletion is not allowed. */
export function deleteVersion(
  catalog: Catalog,
  subject: string,
  number: number,
  isPermanent: boolean,
): Deleted {
  const all = catalog.versions(subject, true)
  if (all.length === 0) throw noSubject(subject)
  const live = number === LATEST && !isPermanent ? catalog.version(subject, LATEST) : undefined
  const target = live ?? catalog.version(subject, number, true)
  if (target === undefined) throw noVersion(number)
  const { version } = target
  const what = `Version ${version} of '${subject}'`
  if (target.deleted && !isPermanent) {
    throw restError(
      'versionSoftDeleted',
      `${what} is already soft-deleted. ${PERMANENT_DELETE_HINT}.`,
    )
  }
  rejectIfReadOnly(catalog, subject)
  rejectIfReferenced(catalog, [target], isPermanent)
  if (!isPermanent) {
    const stored = { ...target, deleted: true }
    return { versions: [version], changes: [{ kind: 'SCHEMA', subject, version, stored }] }
  }
  if (!target.deleted) throw restError('versionNotSoftDeleted', `${what} ${SOFT_DELETE_FIRST}.`)
  const settings = all.length === 1 ? withoutSettings(catalog, subject) : []
  return { versions: [version], changes: [...removalOf(catalog, [target]), ...settings] }
}

/** Returns the changes that delete a subject. Throws RestError if the deletion is not allowed. */
export function deleteSubject(catalog: Catalog, subject: string, isPermanent: boolean): Deleted {
  if (catalog.version(subject, LATEST, true) === undefined) throw noSubject(subject)
  const all = catalog.versions(subject, isPermanent)
  if (all.length === 0) {
    throw restError(
      'subjectSoftDeleted',
      `The subject '${subject}' is already soft-deleted. ${PERMANENT_DELETE_HINT}.`,
    )
  }
  rejectIfReadOnly(catalog, subject)
  rejectIfReferenced(catalog, all, isPermanent)
  const versions = all.map(({ version }) => version)
  if (!isPermanent) {
    // Compaction keeps only the subject's last DELETE_SUBJECT record, so this record must also
    // cover the versions that were deleted earlier.
    const { version } = catalog.version(subject, LATEST, true)!
    return { versions, changes: [{ kind: 'DELETE_SUBJECT', subject, version }] }
  }
  if (all.some(({ deleted }) => !deleted)) {
    throw restError('subjectNotSoftDeleted', `The subject '${subject}' ${SOFT_DELETE_FIRST}.`)
  }
  return { versions, changes: [...removalOf(catalog, all), ...withoutSettings(catalog, subject)] }
}

/** Returns the changes that delete a context. Throws RestError if the context is not empty. */
export function deleteContext(catalog: Catalog, context: string): Change[] {
  if (catalog.inScope(joinSubject(context, '')).length > 0) {
    throw restError(
      'contextNotEmpty',
      `Cannot delete the context ${context} because it still contains subjects. ` +
        'Soft-deleted subjects also count.',
    )
  }
  return context === DEFAULT_CONTEXT ? [] : [{ kind: 'CONTEXT', context, exists: false }]
}

/**
 * Returns the changes that prepare a scope for an import by removing its soft-deleted versions.
 * Throws RestError if the scope has active versions.
 */
export function clearForImport(catalog: Catalog, scope: string): Change[] {
  const all = catalog.inScope(scope)
  if (all.some(({ deleted }) => !deleted)) {
    throw restError(
      'notPermitted',
      'Cannot switch to IMPORT mode because schemas already exist. Use force=true to import ' +
        'alongside them.',
    )
  }
  rejectIfReferenced(catalog, all, true)
  return all.length === 0 ? [] : removalOf(catalog, all)
}

function removalOf(catalog: Catalog, versions: readonly Version[]): Change[] {
  const tombstones = versions.toReversed().map(({ subject, version }) => {
    return { kind: 'SCHEMA', subject, version, stored: undefined } as const
  })
  return [catalog.noop(versions), ...tombstones]
}

function withoutSettings(catalog: Catalog, scope: string): Change[] {
  const changes: Change[] = []
  if (catalog.ownMode(scope)) changes.push({ kind: 'MODE', scope, mode: undefined })
  if (catalog.ownConfig(scope)) changes.push({ kind: 'CONFIG', scope, config: undefined })
  return changes
}

/**
 * Throws if another schema references one of the versions being deleted. Records written with a
 * soft-deleted schema can still be read, so its references block a permanent delete too.
 */
function rejectIfReferenced(
  catalog: Catalog,
  removed: readonly Version[],
  isPermanent: boolean,
): void {
  const all = new Set(removed)
  for (const removedVersion of removed) {
    const referrer = catalog
      .referrers(removedVersion)
      .find((other) => !all.has(other) && (isPermanent || !other.deleted))
    if (referrer === undefined) continue
    const named = ({ subject, version }: Version): string => `version ${version} of '${subject}'`
    const state = referrer.deleted ? ', which is only soft-deleted,' : ''
    const why = `${named(referrer)}${state} references it`
    throw restError('referenceExists', `Cannot delete ${named(removedVersion)} because ${why}.`)
  }
}
