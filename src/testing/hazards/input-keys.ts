// Remembers the keys of the latest inputs. No request says which input a write belongs to, but an
// application that keeps the keys shows it.
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import { exactFingerprint } from '../output/fingerprint.ts'
import { MAX_TRACKED } from './behavior.ts'

export class InputKeys {
  readonly #keys = new Set<string>()

  add({ key }: DecodedRecord): void {
    if (key === null || key.length === 0) return
    this.#keys.add(exactFingerprint({ key, value: null }))
    if (this.#keys.size > MAX_TRACKED) this.#keys.delete(this.#keys.values().next().value!)
  }

  has({ key }: DecodedRecord): boolean {
    return this.#keys.has(exactFingerprint({ key, value: null }))
  }
}
