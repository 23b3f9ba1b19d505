// Remembers the keys of the latest inputs. No request says which input a write belongs to, but an
// application that keeps the keys shows it.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { exactFingerprint } from '../../output/fingerprint.ts'
import { MAX_TRACKED } from '../behavior.ts'

export class InputKeys {
  /** Identifies the only input with each key, or is null if there were several. */
  readonly #keys = new Map<string, string | null>()
  readonly #values = new Set<string>()

  add({ key, value, offset }: DecodedRecord): void {
    if (key === null || key.length === 0) return
    const [keyId, valueId] = [
      exactFingerprint({ key, value: null }),
      exactFingerprint({ key: null, value }),
    ]
    const input = `${offset}:${valueId}`
    const isOnly = !this.#keys.has(keyId) || this.#keys.get(keyId) === input
    this.#keys.set(keyId, isOnly ? input : null)
    this.#values.add(valueId)
    for (const known of [this.#keys, this.#values]) {
      if (known.size > MAX_TRACKED) known.delete(known.keys().next().value!)
    }
  }

  /** Returns whether exactly one input had the record's key. */
  isUnique({ key }: DecodedRecord): boolean {
    return Boolean(this.#keys.get(exactFingerprint({ key, value: null })))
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
