// Collects the current keys of a topic as text, so that a generated field can refer to them.
import { isUtf8 } from 'node:buffer'
import { bufferOf } from '../../../base/buffer-view.ts'

const MAX_KEYS = 2_000_000

export class TopicKeys {
  readonly #keys = new Set<string>()
  readonly #fail: (why: string) => never

  constructor(topic: string, fail: (message: string) => never) {
    this.#fail = (why) => fail(`Cannot use the keys of topic ${topic}: ${why}.`)
  }

  /** `json` is the decoded key, if it has a schema. A tombstone removes its key. */
  add(key: Uint8Array | null, isTombstone: boolean, json: string | undefined): void {
    if (key === null) return
    if (json === undefined && (key.includes(0) || !isUtf8(key)))
      this.#fail('they are neither text nor encoded with a schema from the registry')
    const text = json ?? bufferOf(key).toString()
    if (isTombstone) this.#keys.delete(text)
    else if (this.#keys.add(text).size > MAX_KEYS) this.#fail(`it has more than ${MAX_KEYS}`)
  }

  /** The order does not depend on the partitions, so a random seed picks the same keys. */
  sorted(): string[] {
    if (this.#keys.size === 0) this.#fail('it has no records with a key')
    return [...this.#keys].toSorted()
  }
}
