// A set of records of one topic, which needs about one bit for each neighboring offset.
import { getOrCreate } from '../../../base/maps.ts'

export interface Place {
  readonly partition: number
  readonly offset: number
}

/** A word of this size stays a small integer, which needs no allocation. */
const WORD_BITS = 30

export class OffsetSet {
  readonly #words = new Map<number, Map<number, number>>()

  add({ partition, offset }: Place): void {
    const words = getOrCreate(this.#words, partition, () => new Map<number, number>())
    const index = Math.floor(offset / WORD_BITS)
    words.set(index, (words.get(index) ?? 0) | (1 << (offset % WORD_BITS)))
  }

  delete({ partition, offset }: Place): void {
    const words = this.#words.get(partition)
    const index = Math.floor(offset / WORD_BITS)
    words?.set(index, (words.get(index) ?? 0) & ~(1 << (offset % WORD_BITS)))
  }

  has({ partition, offset }: Place): boolean {
    const word = this.#words.get(partition)?.get(Math.floor(offset / WORD_BITS)) ?? 0
    return (word & (1 << (offset % WORD_BITS))) !== 0
  }
}
