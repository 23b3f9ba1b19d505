// Chooses what to evict from a full cache, using the second-chance (clock) algorithm. Marking an
// item as used costs only one assignment.

export interface Evictable {
  /** Set on every use, and cleared when an eviction round visits the item. */
  used: boolean
  /**
   * Frees the item if possible and returns whether it did. Unless forced, it may keep an item that
   * is expensive to lose.
   */
  evict(force: boolean): boolean
}

export class SecondChance<Item extends Evictable> {
  /** The items in the order in which the next round visits them. */
  readonly #items = new Set<Item>()

  get size(): number {
    return this.#items.size
  }

  add(item: Item): void {
    this.#items.add(item)
  }

  delete(item: Item): void {
    this.#items.delete(item)
  }

  /**
   * Evicts `wanted` items, or as many as possible: first those that are cheap to lose and were not
   * used since the last round, then the other cheap ones, then any. Returns how many were evicted.
   */
  evict(wanted: number): number {
    let gone = 0
    for (const force of [false, false, true]) {
      if (gone < wanted) gone += this.#round(wanted - gone, force)
    }
    return gone
  }

  /**
   * Visits each item at most once, until `wanted` items are evicted. Items that stay move to the
   * end.
   */
  #round(wanted: number, force: boolean): number {
    let gone = 0
    let left = this.#items.size
    for (const item of this.#items) {
      if (left-- === 0 || gone === wanted) break
      this.#items.delete(item)
      const stays = item.used || !item.evict(force)
      item.used = false
      if (stays) this.#items.add(item)
      else gone++
    }
    return gone
  }
}
