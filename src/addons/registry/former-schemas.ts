// The schemas that a reset has removed from their subjects. Serializers have cached their IDs, so
// each ID keeps returning its schema.
//
// A reference names a version number, which can belong to another schema after a reset. A former
// schema therefore remembers the IDs of its references, and can refer to them through the reserved
// subjects `_samsa-id-ID`.
import { getOrCreate } from '../../../base/maps.ts'
import type { Version } from './catalog.ts'
import type { Reference } from './content.ts'
import { contextOf, joinSubject, splitSubject } from './subject-names.ts'

export interface FormerSchema extends Version {
  /** The ID of each referenced schema, or null if it was missing. */
  readonly referenceIds: readonly (number | null)[]
}

const ID_SUBJECT = '_samsa-id-'

export class FormerSchemas {
  readonly #byId = new Map<string, FormerSchema>()
  readonly #byGuid = new Map<string, Set<FormerSchema>>()
  readonly contexts = new Set<string>()

  /** Replaces an earlier schema with the same ID, as after an import. */
  add(schema: FormerSchema): void {
    const context = contextOf(schema.subject)
    this.remove(context, schema.id)
    this.contexts.add(context)
    this.#byId.set(idKey(context, schema.id), schema)
    getOrCreate(this.#byGuid, schema.guid, () => new Set<FormerSchema>()).add(schema)
  }

  remove(context: string, id: number): void {
    const old = this.withId(context, id)
    if (old === undefined) return
    this.#byId.delete(idKey(context, id))
    const others = this.#byGuid.get(old.guid)!
    if (others.delete(old) && others.size === 0) this.#byGuid.delete(old.guid)
  }

  withId(context: string, id: number): FormerSchema | undefined {
    return this.#byId.get(idKey(context, id))
  }

  withGuid(guid: string): FormerSchema[] {
    return [...(this.#byGuid.get(guid) ?? [])]
  }

  all(): FormerSchema[] {
    return [...this.#byId.values()]
  }
}

export function idKey(context: string, id: number): string {
  return `id ${id} ${context}`
}

/** Returns a reference to the schema with this ID, in the context of the qualified `target`. */
export function referenceToId(target: Reference, id: number): Reference {
  const subject = joinSubject(contextOf(target.subject), `${ID_SUBJECT}${id}`)
  return { name: target.name, subject, version: 1 }
}

/** Returns the ID that a subject from `referenceToId` stands for. */
export function idOfSubject(subject: string): number | undefined {
  const { name } = splitSubject(subject)
  const digits = name.startsWith(ID_SUBJECT) ? name.slice(ID_SUBJECT.length) : ''
  return /^\d{1,10}$/.test(digits) ? Number(digits) : undefined
}
