// The random choices of one step.
import { randomBelow, type Random, seededRandom } from '../../../../base/random.ts'

export class Dice {
  readonly #random: Random

  constructor(seed: number) {
    this.#random = seededRandom(seed)
  }

  /** Returns an integer from `min` to `max`, both inclusive. */
  int(min: number, max: number): number {
    return min + randomBelow(this.#random, max - min + 1)
  }

  chance(probability: number): boolean {
    return this.#random.float() < probability
  }

  oneOf<Item>(items: readonly Item[]): Item {
    return items[randomBelow(this.#random, items.length)]!
  }

  someOf<Item>(items: readonly Item[], probability: number): Item[] {
    return items.filter(() => this.chance(probability))
  }

  seed(): number {
    return this.#random.uint32()
  }
}
