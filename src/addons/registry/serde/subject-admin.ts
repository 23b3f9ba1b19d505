// Registers, checks and deletes the schemas of any Confluent-compatible registry. The registry
// decides what is valid and compatible. Each function rejects with RegistryError or InvalidSchema.
import { InvalidSchema } from '../formats/errors.ts'
import { pathOf, type RegistryClient, RegistryError } from './registry-client.ts'
import type { SchemaToRegister } from './registry-client.ts'
import { INVALID_SCHEMA } from './schema-errors.ts'

export interface AddedVersion {
  readonly id: number
  /** Null if the registry does not tell. */
  readonly version: number | null
  /** False if the subject already had the schema, and null if the registry does not tell. */
  readonly isNew: boolean | null
}

export async function addVersion(
  registry: RegistryClient,
  subject: string,
  schema: SchemaToRegister,
): Promise<AddedVersion> {
  const before = await registry
    .versions(subject)
    .catch((error: RegistryError): number[] | null =>
      error.status === 404 ? [] : nullIfRejected(error),
    )
  const id = await registry.submit(subject, schema)
  // The schema is registered now, so no failure to find its version may fail the call.
  const version = (await registry.versionIn(subject, id).catch(() => undefined)) ?? null
  if (before?.length === 0) return { id, version, isNew: true }
  if (before === null || version === null) return { id, version, isNew: null }
  // A registry responds in the same way if the subject already has the schema.
  return { id, version, isNew: !before.includes(version) }
}

export interface Verdict {
  /** The subject's effective compatibility level. */
  readonly level: string
  /** Whether the subject has no version yet, so that any valid schema is compatible. */
  readonly isNewSubject: boolean
  /** Empty if the schema is valid and compatible. */
  readonly reasons: readonly string[]
  /** Set if the schema passes only because the subject already has it. */
  readonly registeredId?: number
}

/** Checks a schema against one version, or else against those that the subject's level covers. */
export async function checkSchema(
  registry: RegistryClient,
  subject: string,
  schema: SchemaToRegister,
  version: number | 'latest' | undefined,
): Promise<Verdict> {
  const { level, hasGroups } = await registry.effectiveConfig(subject)
  const versions = await registry.versions(subject).catch((error: RegistryError) => {
    if (error.status !== 404 || typeof version === 'number') throw error
    return []
  })
  const verdict = { level, isNewSubject: versions.length === 0 }
  const check = async (end: string): Promise<string[]> => {
    const reasons = await reasonsAt(registry, subject, schema, `${end}?verbose=true`)
    if (level !== 'NONE' || reasons.length === 0) return reasons
    // Without a rule, Apicurio checks for BACKWARD but registers every valid schema. Without
    // `verbose`, registries report an invalid schema as an error.
    await reasonsAt(registry, subject, schema, end)
    // Redpanda rejects a change of type under every level.
    const latest = await registry.storedVersion(subject, 'latest').catch(nullIfRejected)
    return latest === null || latest.type === schema.type ? [] : reasons
  }
  const checkAll = () =>
    check('').catch((error: RegistryError) => {
      // Karapace and old releases of Confluent's registry check only against a named version.
      if (error.status !== 404 && error.status !== 405) throw error
      return undefined
    })
  try {
    if (verdict.isNewSubject) {
      const reasons = await checkAll()
      // Not every registry parses a schema for a subject that it does not have.
      if (!reasons?.length) await registry.validate(subject, schema, reasons === undefined)
      return { ...verdict, reasons: reasons ?? [] }
    }
    if (version !== undefined) return { ...verdict, reasons: await check(`/${version}`) }
    const isTransitive = level.endsWith('_TRANSITIVE')
    // Without a version, Apicurio checks against every version, whatever the level.
    let reasons = isTransitive || hasGroups ? await checkAll() : undefined
    if (reasons === undefined) {
      const found: string[][] = []
      for (const each of isTransitive ? versions : ['latest']) found.push(await check(`/${each}`))
      reasons = [...new Set(found.flat())]
    }
    if (reasons.length === 0) return { ...verdict, reasons }
    // A registration does not check a schema that the subject already has.
    const id = await registry.submit(subject, schema, { isLookUp: true }).catch(nullIfRejected)
    return id === null ? { ...verdict, reasons } : { ...verdict, reasons: [], registeredId: id }
  } catch (error) {
    const isInvalid = error instanceof RegistryError && error.code === INVALID_SCHEMA
    if (!isInvalid && !(error instanceof InvalidSchema)) throw error
    return { ...verdict, reasons: [error.message] }
  }
}

async function reasonsAt(
  registry: RegistryClient,
  subject: string,
  schema: SchemaToRegister,
  end: string,
): Promise<string[]> {
  const path = `/compatibility${pathOf(subject)}/versions${end}`
  const response = await registry.request('POST', path, await registry.bodyOf(subject, schema))
  const { is_compatible: isCompatible, messages } = (response ?? {}) as Record<string, unknown>
  if (typeof isCompatible !== 'boolean') throw registry.unexpectedResponse()
  if (isCompatible) return []
  const reasons = Array.isArray(messages) ? messages.map(String) : []
  return reasons.length > 0 ? reasons : ['The registry gives no reason.']
}

/** Returns the numbers of the deleted versions. A permanent delete needs a soft delete first. */
export async function deleteVersions(
  registry: RegistryClient,
  subject: string,
  version: number | 'latest' | undefined,
  isPermanent: boolean,
): Promise<number[]> {
  const end = version === undefined ? '' : `/versions/${version}`
  const query = isPermanent ? '?permanent=true' : ''
  const deleted = [await registry.request('DELETE', pathOf(subject) + end + query)].flat()
  if (!deleted.every((each) => typeof each === 'number')) throw registry.unexpectedResponse()
  return deleted
}

/**
 * Returns null if the registry rejected a request, because the item is gone, the user is not
 * authorized or the endpoint is not implemented. Rethrows other errors.
 */
export function nullIfRejected(error: unknown): null {
  if (!(error instanceof RegistryError) || error.isTemporary) throw error
  if ((error.status >= 400 && error.status < 500) || error.status === 501) return null
  throw error
}

const MAX_CONCURRENT_REQUESTS = 8

/** Calls `request` for each item, a few at a time, and returns the results in the items' order. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  signal: AbortSignal | undefined,
  request: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const batches: Result[][] = []
  for (let at = 0; at < items.length; at += MAX_CONCURRENT_REQUESTS) {
    signal?.throwIfAborted()
    batches.push(await Promise.all(items.slice(at, at + MAX_CONCURRENT_REQUESTS).map(request)))
  }
  return batches.flatMap((batch) => batch)
}
