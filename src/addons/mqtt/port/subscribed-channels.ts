// Finds the channels that a changing set of filters reads. The sessions are saved every second, so
// a channel is matched against all filters again only if one of its own has come or gone.
import type { Channel } from './channel.ts'

export class SubscribedChannels {
  /** The filters and the results of the last call. */
  #filters: ReadonlySet<string> = new Set()
  #isSubscribed: ReadonlyMap<Channel, boolean> = new Map()

  /** Returns those of the channels that any of the filters can match. */
  among(channels: readonly Channel[], filters: ReadonlySet<string>): Set<Channel> {
    const added = [...filters].filter((filter) => !this.#filters.has(filter))
    const removed = [...this.#filters].filter((filter) => !filters.has(filter))
    const isSubscribed = (channel: Channel): boolean => {
      const before = this.#isSubscribed.get(channel)
      if (before === undefined || channel.isWanted(removed)) return channel.isWanted(filters)
      return before || channel.isWanted(added)
    }
    this.#isSubscribed = new Map(channels.map((channel) => [channel, isSubscribed(channel)]))
    this.#filters = filters
    return new Set(channels.filter((channel) => this.#isSubscribed.get(channel)))
  }
}
