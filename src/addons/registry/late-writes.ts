// Kafka does not fence a registry: the write of a former leader, or one that has timed out, can
// reach the topic after later ones. Skipping such a record is not enough, because compaction keeps
// the last record of a key. So the leader writes again what holds for that key.
import { type Catalog, type Version, versionKey } from './catalog.ts'
import type { Change, StoredSchema } from './changes.ts'
import { isSameContent } from './content.ts'
import { contextOf } from './subject-names.ts'

type Place = Pick<Version, 'subject' | 'version'>

export class LateWrites {
  readonly #catalog: Catalog
  /** The keys whose last record was skipped. */
  readonly #places = new Map<string, Place>()

  constructor(catalog: Catalog) {
    this.#catalog = catalog
  }

  get isEmpty(): boolean {
    return this.#places.size === 0
  }

  /** As `Catalog.apply`. `isWriter`: this registry leads, and has read what was written before it.
   * Only that one can tell a late record from an import, or from a tombstone that it has missed. */
  apply(change: Change, ts: number, isWriter: boolean): boolean {
    if (change.kind !== 'SCHEMA') return this.#catalog.apply(change, ts)
    const { subject, version, stored } = change
    const isLate = isWriter && stored !== undefined && this.#contradicts(change, stored)
    if (isLate) {
      // Other registries may have applied the record, and told its id to a client.
      this.#catalog.apply({ kind: 'NOOP', maxIds: { [contextOf(subject)]: stored.id } }, ts)
    } else if (this.#catalog.apply(change, ts)) {
      this.#places.delete(versionKey(change))
      return true
    }
    if (isWriter || this.#at(change) !== undefined) {
      this.#places.set(versionKey(change), { subject, version })
    }
    return false
  }

  /** What undoes the skipped records. Reading it back ends their case. */
  corrections(): Change[] {
    const schemas = Array.from(this.#places.values(), (place) => {
      return { kind: 'SCHEMA', ...place, stored: this.#at(place) } as const
    })
    return [this.#catalog.noop(), ...schemas]
  }

  #contradicts(place: Place, stored: StoredSchema): boolean {
    if ((this.#at(place)?.id ?? stored.id) !== stored.id) return true
    const others = this.#catalog.withId(contextOf(place.subject), stored.id)
    return others.length > 0 && !others.some((one) => isSameContent(one, stored))
  }

  #at({ subject, version }: Place): Version | undefined {
    return version > 0 ? this.#catalog.version(subject, version, true) : undefined
  }
}
