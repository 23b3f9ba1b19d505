// The registry's in-memory state and indexes, built from the records of `_schemas`. Only `apply`
// and `forget` change it. The catalog does not parse schemas or validate requests.
//
// An ID is never reused, as long as all context names and their highest IDs fit in 512 KiB.
import type { Change, StoredSchema } from './changes.ts'
import type { Config, Level, Mode } from './config.ts'
import { asUuid, type Content, guidOf, isSameContent, type Reference } from './content.ts'
import {
  type FormerSchema,
  FormerSchemas,
  idKey,
  idOfSubject,
  referenceToId,
} from './former-schemas.ts'
import {
  contextOf,
  DEFAULT_CONTEXT,
  GLOBAL_CONTEXT,
  hasPrefix,
  isInScope,
  joinSubject,
  qualifySubject,
  splitSubject,
} from './subject-names.ts'

export interface Version extends StoredSchema {
  readonly subject: string
  readonly version: number
  readonly guid: string
  /** The timestamp of the version's record, in milliseconds. */
  readonly ts: number
}

/** Passed instead of a version number to select the latest version. */
export const LATEST = -1
/**
 * The size limit for a NOOP record. Each new leader writes one first, so the record must fit within
 * Kafka's default batch size limit.
 */
const MAX_NOOP_BYTES = 512 * 1024

export class Catalog {
  /** The schemas that `forget` has removed. */
  readonly former = new FormerSchemas()
  readonly #defaultLevel: Level
  /** The versions of each subject in ascending order, including soft-deleted ones. */
  readonly #subjects = new Map<string, Version[]>()
  readonly #byId = new Index()
  readonly #byGuid = new Index()
  readonly #byReference = new Index()
  readonly #configs = new Map<string, Config>()
  readonly #modes = new Map<string, Mode>()
  readonly #contexts = new Set<string>()
  readonly #maxIds = new Map<string, number>()

  constructor(defaultLevel: Level) {
    this.#defaultLevel = defaultLevel
  }

  /**
   * Applies a change. Returns false, and skips the change, if it would assign an existing ID to a
   * different schema. Every reader of the topic does the same.
   */
  apply(change: Change, ts: number): boolean {
    switch (change.kind) {
      case 'SCHEMA': {
        const { subject, version, stored } = change
        if (stored === undefined) this.#remove(subject, version)
        else if (!this.#mayHaveId(subject, stored)) return false
        else {
          const guid = stored.md5 === undefined ? guidOf(stored) : asUuid(stored.md5)
          this.#put({ ...stored, subject, version, guid, ts })
        }
        break
      }
      case 'CONFIG':
        setOrDelete(this.#configs, change.scope, change.config)
        break
      case 'MODE':
        setOrDelete(this.#modes, change.scope, change.mode)
        break
      case 'DELETE_SUBJECT':
        for (const stored of this.versions(change.subject)) {
          if (stored.version <= change.version) this.#put({ ...stored, deleted: true })
        }
        break
      case 'CLEAR_SUBJECT':
        for (const stored of this.inScope(change.scope)) {
          if (stored.deleted) this.#remove(stored.subject, stored.version)
        }
        break
      case 'CONTEXT':
        if (change.exists) this.#contexts.add(change.context)
        else this.#contexts.delete(change.context)
        break
      case 'NOOP':
        for (const [context, id] of Object.entries(change.maxIds)) this.#updateMaxId(context, id)
    }
    return true
  }

  /**
   * Empties the catalog but keeps schema IDs resolvable. Serializers have cached the IDs, so
   * reusing one for a different schema would decode records incorrectly.
   */
  forget(): void {
    const versions = [...this.#subjects.values()].flat()
    for (const stored of versions) this.former.add(this.asFormer(stored))
    for (const stored of versions) this.#remove(stored.subject, stored.version)
    for (const settings of [this.#configs, this.#modes, this.#contexts]) settings.clear()
  }

  /** Returns the changes that rebuild this catalog from an empty one. */
  asChanges(): Change[] {
    const versions = [...this.#subjects.values()].flat().sort((one, other) => one.id - other.id)
    return [
      ...[...this.#contexts].map((context): Change => ({ kind: 'CONTEXT', context, exists: true })),
      ...versions.map((stored): Change => {
        return { kind: 'SCHEMA', subject: stored.subject, version: stored.version, stored }
      }),
      ...[...this.#configs].map(([scope, config]): Change => ({ kind: 'CONFIG', scope, config })),
      ...[...this.#modes].map(([scope, mode]): Change => ({ kind: 'MODE', scope, mode })),
    ]
  }

  /**
   * Returns all subjects in alphabetical order, including those whose versions are all
   * soft-deleted.
   */
  subjects(): string[] {
    return [...this.#subjects.keys()].sort()
  }

  versions(subject: string, withDeleted = false): Version[] {
    return (this.#subjects.get(subject) ?? []).filter(({ deleted }) => withDeleted || !deleted)
  }

  version(subject: string, number: number, withDeleted = false): Version | undefined {
    return this.#subjects
      .get(subject)
      ?.findLast(
        ({ version, deleted }) =>
          (number === LATEST || version === number) && (withDeleted || !deleted),
      )
  }

  /** Returns the versions in a subject or context, including soft-deleted ones. */
  inScope(scope: string): Version[] {
    const subjects = this.subjects().filter((subject) => isInScope(subject, scope))
    return subjects.flatMap((subject) => this.versions(subject, true))
  }

  /**
   * Returns the versions with this ID, including soft-deleted ones, in the order in which they were
   * last changed.
   */
  withId(context: string, id: number): Version[] {
    return this.#byId.get(idKey(context, id))
  }

  withGuid(guid: string): Version[] {
    return this.#byGuid.get(guid)
  }

  asFormer(stored: Version): FormerSchema {
    const referenceIds = this.#referenceIds(stored.subject, stored)
    return { ...stored, deleted: true, referenceIds }
  }

  /** Returns a former schema with references that still lead to the schemas that it used. */
  resolvable(former: FormerSchema | undefined): Version | undefined {
    if (former === undefined) return undefined
    const current = this.#referenceIds(former.subject, former)
    const references = former.references.map((reference, i) => {
      const id = former.referenceIds[i] ?? null
      if (id === null || id === current[i]) return reference
      return referenceToId(targetOf(former.subject, reference), id)
    })
    return { ...former, references }
  }

  /** Returns the schema that a reference from `resolvable` names by its ID. */
  referencedById(subject: string): Version | undefined {
    const id = idOfSubject(subject)
    if (id === undefined) return undefined
    const context = contextOf(subject)
    const found = this.withId(context, id)[0] ?? this.resolvable(this.former.withId(context, id))
    if (found === undefined) return undefined
    return { ...found, subject, version: 1, deleted: false }
  }

  /** Returns the ID that this content has in the context, under any subject. */
  idOf(context: string, content: Content): number | undefined {
    const guid = guidOf(content)
    const referenceIds = this.#referenceIds(joinSubject(context, ''), content).join()
    const former = this.former
      .withGuid(guid)
      .filter((one) => this.withId(context, one.id).length === 0)
      .filter((one) => one.referenceIds.join() === referenceIds)
    return [...this.#byGuid.get(guid), ...former].find(
      (one) => contextOf(one.subject) === context && isSameContent(one, content),
    )?.id
  }

  maxId(context: string): number {
    return this.#maxIds.get(context) ?? 0
  }

  /**
   * Returns the NOOP record that preserves the highest ID of each context. If not all contexts fit,
   * it prefers those whose highest ID the topic would lose: first the contexts of the versions
   * being deleted, then the newest contexts whose highest ID has no schema.
   */
  noop(removed: readonly Version[] = []): Change {
    const all = [...this.#maxIds.keys()].reverse()
    const bare = all.filter((each) => !this.#byId.first(idKey(each, this.maxId(each))))
    let bytes = 0
    const kept = [
      ...new Set([...removed.map(({ subject }) => contextOf(subject)), ...bare, ...all]),
    ]
      .map((context) => [context, this.maxId(context)] as const)
      .filter((entry) => (bytes += Buffer.byteLength(JSON.stringify(entry))) <= MAX_NOOP_BYTES)
    return { kind: 'NOOP', maxIds: Object.fromEntries(kept) }
  }

  /** Returns the versions that reference `target`, including soft-deleted ones. */
  referrers(target: Version): Version[] {
    return this.#byReference.get(versionKey(target))
  }

  /** Returns all contexts, with the default context first. */
  contexts(): string[] {
    return [DEFAULT_CONTEXT, ...[...this.#contexts].sort()]
  }

  ownConfig(scope: string): Config | undefined {
    return this.#configs.get(scope)
  }

  /**
   * Returns the effective config, taking each field from the narrowest scope that sets it. An alias
   * is not inherited.
   */
  config(scope: string): Config & { readonly compatibilityLevel: Level } {
    const [own, ...wider] = scopesOf(scope).map((each) => this.#configs.get(each))
    const { alias: _, ...inherited } = { ...wider[1], ...wider[0] }
    return { compatibilityLevel: this.#defaultLevel, ...inherited, ...own }
  }

  ownMode(scope: string): Mode | undefined {
    return this.#modes.get(scope)
  }

  /** Returns the aliases whose names start with the prefix, by the subject that they point to. */
  aliases(prefix: string): Map<string, string[]> {
    const found = new Map<string, string[]>()
    for (const [scope, { alias }] of this.#configs) {
      if (alias === undefined || splitSubject(scope).name === '' || !hasPrefix(scope, prefix))
        continue
      const subject = qualifySubject(alias, contextOf(scope))
      if (found.get(subject)?.push(scope) === undefined) found.set(subject, [scope])
    }
    for (const names of found.values()) names.sort()
    return found
  }

  scopesWithMode(): string[] {
    return [...this.#modes.keys()]
  }

  mode(scope: string): Mode {
    const modes = scopesOf(scope).map((each) => this.#modes.get(each))
    if (modes.includes('READONLY_OVERRIDE')) return 'READONLY_OVERRIDE'
    return modes.find((mode) => mode !== undefined) ?? 'READWRITE'
  }

  #referenceIds(subject: string, { references }: Content): (number | null)[] {
    return references.map((reference) => {
      const target = targetOf(subject, reference)
      return this.version(target.subject, target.version, true)?.id ?? null
    })
  }

  #mayHaveId(subject: string, { id, schema }: StoredSchema): boolean {
    const other = this.#byId.first(idKey(contextOf(subject), id))
    return other === undefined || other.schema === schema
  }

  #put(stored: Version): void {
    this.#remove(stored.subject, stored.version)
    const versions = this.#subjects.get(stored.subject) ?? []
    versions.splice(
      versions.findLastIndex(({ version }) => version < stored.version) + 1,
      0,
      stored,
    )
    this.#subjects.set(stored.subject, versions)
    for (const [index, key] of this.#entriesOf(stored)) index.add(key, stored)
    this.#updateMaxId(contextOf(stored.subject), stored.id)
  }

  #remove(subject: string, version: number): void {
    const versions = this.#subjects.get(subject) ?? []
    const at = versions.findLastIndex((one) => one.version === version)
    if (at === -1) return
    const [one] = versions.splice(at, 1) as [Version]
    if (versions.length === 0) this.#subjects.delete(subject)
    for (const [index, key] of this.#entriesOf(one)) index.delete(key, one)
  }

  #entriesOf({ subject, id, guid, references }: Version): (readonly [Index, string])[] {
    const targets = references.map((reference) => versionKey(targetOf(subject, reference)))
    return [
      [this.#byId, idKey(contextOf(subject), id)],
      [this.#byGuid, guid],
      ...targets.map((key) => [this.#byReference, key] as const),
    ]
  }

  #updateMaxId(context: string, id: number): void {
    this.#maxIds.set(context, Math.max(id, this.maxId(context)))
  }
}

/**
 * Returns a reference of a schema in `subject`, with the referenced subject qualified by its
 * context.
 */
export function targetOf(subject: string, reference: Reference): Reference {
  return { ...reference, subject: qualifySubject(reference.subject, contextOf(subject)) }
}

export function versionKey({ subject, version }: Pick<Version, 'subject' | 'version'>): string {
  return `version ${version} ${subject}`
}

/** Returns the scope, its context and the global context, from narrowest to widest. */
function scopesOf(scope: string): string[] {
  return [scope, joinSubject(contextOf(scope), ''), joinSubject(GLOBAL_CONTEXT, '')]
}

function setOrDelete<Value>(map: Map<string, Value>, key: string, value: Value | undefined): void {
  if (value === undefined) map.delete(key)
  else map.set(key, value)
}

class Index {
  readonly #sets = new Map<string, Set<Version>>()

  get(key: string): Version[] {
    return [...(this.#sets.get(key) ?? [])]
  }

  first(key: string): Version | undefined {
    return this.#sets.get(key)?.values().next().value
  }

  add(key: string, version: Version): void {
    this.#sets.set(key, (this.#sets.get(key) ?? new Set<Version>()).add(version))
  }

  delete(key: string, version: Version): void {
    const set = this.#sets.get(key)
    if (set?.delete(version) === true && set.size === 0) this.#sets.delete(key)
  }
}
