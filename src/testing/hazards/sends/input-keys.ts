// Remembers the keys of the latest inputs. No request says which input a write belongs to, but an
// application that keeps the keys shows it.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { exactFingerprint } from '../../output/fingerprint.ts'
import { MAX_TRACKED } from '../behavior.ts'

export class InputKeys {
  readonly #keys = new Set<string>()
  readonly #values = new Set<string>()

  add({ key, value }: DecodedRecord): void {
    if (key === null || key.length === 0) return
    this.#keys.add(exactFingerprint({ key, value: null }))
    this.#values.add(exactFingerprint({ key: null, value }))
    for (const set of [this.#keys, this.#values]) {
      if (set.size > MAX_TRACKED) set.delete(set.values().next().value!)
    }
  }

  /** Returns whether the record has a key, and no input had that key or the record's value. */
  isNew(record: DecodedRecord): boolean {
    const { key, value } = record
    return (
      key !== null && !this.has(record) && !this.#values.has(exactFingerprint({ key: null, value }))
    )
  }

  has({ key }: DecodedRecord): boolean {
    return this.#keys.has(exactFingerprint({ key, value: null }))
  }
}
