// Holds the records of a dump back, in their order, until its keys have shown which hash they use.
import type { TopicCopy } from './topic-copy.ts'

const MAX_HELD_RECORDS = 4000
const MAX_HELD_BYTES = 4_000_000

export class HeldCopies<Item> {
  readonly #copy: TopicCopy
  #held: (() => Item)[] = []
  #bytes = 0

  constructor(copy: TopicCopy) {
    this.#copy = copy
  }

  get isEmpty(): boolean {
    return this.#held.length === 0
  }

  /** Returns the records that can be sent now. `place` is called when its record is released. */
  add(place: () => Item, bytes: number): Item[] {
    this.#held.push(place)
    this.#bytes += bytes
    const hasRoom = this.#held.length < MAX_HELD_RECORDS && this.#bytes < MAX_HELD_BYTES
    return hasRoom && this.#copy.awaitsEvidence ? [] : this.release()
  }

  /** Returns all held records, which settles the choice of the hash. */
  release(): Item[] {
    this.#bytes = 0
    return this.#held.splice(0).map((place) => place())
  }
}
