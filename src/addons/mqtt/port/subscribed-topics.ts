// Finds the Kafka topics that a changing set of filters reads. The sessions are saved every second,
// so a topic is matched against all filters again only if one of its own has come or gone.
import type { TopicMapper } from './topic-mapper.ts'

export class SubscribedTopics {
  readonly #topicMapper: TopicMapper
  /** The filters and the results of the last call. */
  #filters: ReadonlySet<string> = new Set()
  #isSubscribed: ReadonlyMap<string, boolean> = new Map()

  constructor(topicMapper: TopicMapper) {
    this.#topicMapper = topicMapper
  }

  /** Returns those of the topics that any of the filters can match. */
  among(topics: readonly string[], filters: ReadonlySet<string>): Set<string> {
    const added = [...filters].filter((filter) => !this.#filters.has(filter))
    const removed = [...this.#filters].filter((filter) => !filters.has(filter))
    const isSubscribed = (topic: string): boolean => {
      const isMatchedBy = (some: Iterable<string>) => this.#topicMapper.isWanted(topic, some)
      const before = this.#isSubscribed.get(topic)
      if (before === undefined || isMatchedBy(removed)) return isMatchedBy(filters)
      return before || isMatchedBy(added)
    }
    this.#isSubscribed = new Map(topics.map((topic) => [topic, isSubscribed(topic)]))
    this.#filters = filters
    return new Set(topics.filter((topic) => this.#isSubscribed.get(topic)))
  }
}
