// Keeps the meaning of each schema ID outside the schemas topic, so that it outlives the topic.
//
// The journal has one JSON object per line: `{"schema": ...}` gives an ID its schema, and
// `{"context": ..., "id": ...}` retires an ID, which then has no schema but stays used. A later line
// wins. This is a stored format: see test/release/README.md.
import type { Catalog } from './catalog.ts'
import type { Change } from './changes.ts'
import { isSameContent, readContent } from './content.ts'
import { int32, listOf, object, optional, text } from './fields.ts'
import { type FormerSchema, FormerSchemas } from './former-schemas.ts'
import { contextOf } from './subject-names.ts'

type Entry = { readonly schema: FormerSchema } | { readonly context: string; readonly id: number }

export class IdJournal {
  readonly #schemas = new FormerSchemas()
  readonly #maxIds = new Map<string, number>()
  readonly #append: (line: string) => void

  /** Ignores a last line that a crash has left incomplete. Throws if another line is invalid. */
  constructor(stored: string, append: (line: string) => void) {
    this.#append = append
    for (const line of stored.split('\n').slice(0, -1)) this.#apply(entryOf(line))
  }

  /** Returns the shortest journal with the same meaning. */
  compacted(): string {
    const retired = Array.from(this.#maxIds, ([context, id]) => ({ context, id })).filter(
      ({ context, id }) => this.#schemas.withId(context, id) === undefined,
    )
    return [...this.#schemas.all().map((schema) => ({ schema })), ...retired].map(lineOf).join('')
  }

  /** Makes an empty catalog resolve the journal's IDs, and not give them to other schemas. */
  restore(catalog: Catalog): void {
    for (const schema of this.#schemas.all()) catalog.former.add(schema)
    catalog.apply({ kind: 'NOOP', maxIds: Object.fromEntries(this.#maxIds) }, 0)
  }

  /** Calls `apply`, which applies the change to the catalog, and records its effect on IDs. */
  follow(catalog: Catalog, change: Change, apply: () => boolean): boolean {
    if (change.kind === 'NOOP') {
      for (const [context, id] of Object.entries(change.maxIds))
        if (id > (this.#maxIds.get(context) ?? 0)) this.#write({ context, id })
    }
    if (change.kind !== 'SCHEMA') return apply()
    const context = contextOf(change.subject)
    const before = catalog.version(change.subject, change.version, true)
    if (!apply()) return false
    const after = catalog.version(change.subject, change.version, true)
    if (after !== undefined) this.#record(catalog.asFormer(after))
    else if (before !== undefined && catalog.withId(context, before.id).length === 0) {
      // A permanent deletion also holds for the next start.
      catalog.former.remove(context, before.id)
      this.#write({ context, id: before.id })
    }
    return true
  }

  #record(schema: FormerSchema): void {
    const known = this.#schemas.withId(contextOf(schema.subject), schema.id)
    // After compaction, the topic can have a schema before those that it references.
    const isKnown =
      known !== undefined &&
      isSameContent(known, schema) &&
      schema.referenceIds.every((id, i) => id === null || id === known.referenceIds[i])
    if (!isKnown) this.#write({ schema })
  }

  #write(entry: Entry): void {
    this.#apply(entry)
    this.#append(lineOf(entry))
  }

  #apply(entry: Entry): void {
    const { context, id } =
      'schema' in entry ? { context: contextOf(entry.schema.subject), id: entry.schema.id } : entry
    if ('schema' in entry) this.#schemas.add(entry.schema)
    else this.#schemas.remove(context, id)
    this.#maxIds.set(context, Math.max(id, this.#maxIds.get(context) ?? 0))
  }
}

function lineOf(entry: Entry): string {
  return `${JSON.stringify(entry)}\n`
}

function entryOf(line: string): Entry {
  const entry = object(JSON.parse(line), 'line')
  const stored = optional(entry, 'schema', object)
  if (stored === undefined)
    return { context: text(entry['context'], 'context'), id: int32(entry['id'], 'id') }
  const readIds = listOf((id, name) => (id === null ? null : int32(id, name)))
  const schema = {
    ...readContent(stored),
    subject: text(stored['subject'], 'subject'),
    version: int32(stored['version'], 'version'),
    id: int32(stored['id'], 'id'),
    guid: text(stored['guid'], 'guid'),
    ts: Number(stored['ts']),
    deleted: true,
    referenceIds: readIds(stored['referenceIds'], 'referenceIds'),
  }
  return { schema }
}
