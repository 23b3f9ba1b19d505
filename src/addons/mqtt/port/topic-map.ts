// A map from MQTT topic names to values that finds the topics of a wildcard filter without a full
// scan. It has an inverted index instead of a tree, because replays rely on the insertion order.

/** Deeper levels are not indexed, which limits the memory for one topic. */
const MAX_INDEXED_LEVELS = 8

export class TopicMap<Value> {
  readonly #values = new Map<string, Value>()
  /** The topics by depth and level name. A single topic, which is common, needs no set. */
  readonly #index = Array.from(
    { length: MAX_INDEXED_LEVELS },
    () => new Map<string, string | Set<string>>(),
  )

  get size(): number {
    return this.#values.size
  }

  get(topic: string): Value | undefined {
    return this.#values.get(topic)
  }

  entries(): IterableIterator<[string, Value]> {
    return this.#values.entries()
  }

  set(topic: string, value: Value): void {
    const isKnown = this.#values.has(topic)
    this.#values.set(topic, value)
    if (isKnown) return
    for (const [depth, level] of topic.split('/', MAX_INDEXED_LEVELS).entries()) {
      const names = this.#index[depth]!
      const others = names.get(level)
      if (typeof others === 'object') others.add(topic)
      else names.set(level, others === undefined ? topic : new Set([others, topic]))
    }
  }

  delete(topic: string): void {
    if (!this.#values.delete(topic)) return
    for (const [depth, level] of topic.split('/', MAX_INDEXED_LEVELS).entries()) {
      const names = this.#index[depth]!
      const topics = names.get(level)!
      if (typeof topics === 'object' && topics.size > 1) topics.delete(topic)
      else names.delete(level)
    }
  }

  clear(): void {
    this.#values.clear()
    for (const names of this.#index) names.clear()
  }

  /**
   * Returns the topics that have the filter's rarest level, in insertion order. They include all
   * that match now. The caller must check that each one matches and still exists.
   */
  candidates(filter: readonly string[]): IterableIterator<string> {
    if (!filter.some(isWildcard)) return [filter.join('/')].values()
    let fewest: ReadonlySet<string> | ReadonlyMap<string, Value> = this.#values
    for (const [depth, level] of filter.slice(0, MAX_INDEXED_LEVELS).entries()) {
      if (isWildcard(level)) continue
      const topics = this.#index[depth]!.get(level)
      if (typeof topics !== 'object') return (topics === undefined ? [] : [topics]).values()
      if (topics.size < fewest.size) fewest = topics
    }
    return fewest.keys()
  }
}

function isWildcard(level: string): boolean {
  return level === '+' || level === '#'
}
