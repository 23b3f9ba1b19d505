// Handles writes that reach the topic out of order. Kafka does not fence registries, so a write
// from a former leader, or one that timed out, can arrive after later writes. Skipping that record
// is not enough, because compaction keeps the last record of each key. The leader therefore
// rewrites the correct value for the key.
//
// A late registration is ignored if its ID or version is taken.
import { type Catalog, type Version, versionKey } from './catalog.ts'
import type { Change, StoredSchema } from './changes.ts'
import { isSameContent } from './content.ts'
import { contextOf } from './subject-names.ts'

type VersionRef = Pick<Version, 'subject' | 'version'>

export class LateWrites {
  readonly #catalog: Catalog
  /** The keys whose last record was skipped. */
  readonly #skipped = new Map<string, VersionRef>()

  constructor(catalog: Catalog) {
    this.#catalog = catalog
  }

  get isEmpty(): boolean {
    return this.#skipped.size === 0
  }

  /**
   * Like `Catalog.apply`, but also skips late records. `isWriter` means that this registry is the
   * leader and has read all earlier records. Only then can it distinguish a late record from an
   * import, or from a record that follows a missed tombstone.
   */
  apply(change: Change, ts: number, isWriter: boolean): boolean {
    if (change.kind !== 'SCHEMA') return this.#catalog.apply(change, ts)
    const { subject, version, stored } = change
    const isLate = isWriter && stored !== undefined && this.#contradicts(change, stored)
    if (isLate) {
      // Reserve the ID, because other registries may have applied the record and returned its ID to
      // a client.
      this.#catalog.apply({ kind: 'NOOP', maxIds: { [contextOf(subject)]: stored.id } }, ts)
    } else if (this.#catalog.apply(change, ts)) {
      this.#skipped.delete(versionKey(change))
      return true
    }
    if (isWriter || this.#findVersion(change) !== undefined) {
      this.#skipped.set(versionKey(change), { subject, version })
    }
    return false
  }

  /**
   * Returns the changes that overwrite the skipped records. A key stays pending until its
   * correction is read back.
   */
  corrections(): Change[] {
    const schemas = Array.from(this.#skipped.values(), (place) => {
      return { kind: 'SCHEMA', ...place, stored: this.#findVersion(place) } as const
    })
    return [this.#catalog.noop(), ...schemas]
  }

  #contradicts(place: VersionRef, stored: StoredSchema): boolean {
    if ((this.#findVersion(place)?.id ?? stored.id) !== stored.id) return true
    const others = this.#catalog.withId(contextOf(place.subject), stored.id)
    return others.length > 0 && !others.some((one) => isSameContent(one, stored))
  }

  #findVersion({ subject, version }: VersionRef): Version | undefined {
    return version > 0 ? this.#catalog.version(subject, version, true) : undefined
  }
}
