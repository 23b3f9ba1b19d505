// Throttles the replication traffic of partition reassignments (KIP-73). One limit applies to what
// this broker sends as a leader, and one to what it fetches as a follower. Only replicas listed in
// the topic's configuration are throttled, and only while they are out of sync.
import type { Clock } from '../../../base/clock.ts'
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import { type MetadataImage, RESOURCE_TOPIC } from '../controller/image.ts'
import { type RateWindow, WindowedRate } from './windowed-rate.ts'

type Side = 'leader' | 'follower'

const KEYS = {
  leader: {
    rate: 'leader.replication.throttled.rate',
    replicas: 'leader.replication.throttled.replicas',
  },
  follower: {
    rate: 'follower.replication.throttled.rate',
    replicas: 'follower.replication.throttled.replicas',
  },
} as const

export interface ReplicationQuotaManagerOptions {
  readonly clock: Clock
  readonly nodeId: number
  readonly window: RateWindow
  image(): MetadataImage
  layers(): ConfigLayers
}

interface Replica {
  readonly topic: string
  readonly index: number
}

/**
 * The partitions of a topic that are throttled on this broker, and the configuration value that
 * they were parsed from.
 */
interface ThrottledPartitions {
  readonly text: string
  readonly partitions: ReadonlySet<number> | 'all'
}

const NONE: ReadonlySet<number> = new Set()

export class ReplicationQuotaManager {
  readonly #side: Side
  readonly #options: ReplicationQuotaManagerOptions
  readonly #byteRate: WindowedRate
  readonly #throttledByTopic = new Map<string, ThrottledPartitions>()

  constructor(side: Side, options: ReplicationQuotaManagerOptions) {
    this.#side = side
    this.#options = options
    this.#byteRate = new WindowedRate(options.window, 'short')
  }

  /**
   * Returns whether a rate is configured. Check this once per fetch, to avoid the cost of checking
   * each partition.
   */
  hasRateLimit(): boolean {
    return this.#perSecond() < Infinity
  }

  /** Returns whether the rate is exceeded, in which case the throttled replicas must wait. */
  isExceeded(): boolean {
    return this.#byteRate.rate(this.#options.clock.monotonic()) > this.#perSecond()
  }

  isThrottled({ topic, index }: Replica): boolean {
    const key = KEYS[this.#side].replicas
    const text = this.#options.image().config(RESOURCE_TOPIC, topic).get(key)
    if (text === undefined) {
      this.#throttledByTopic.delete(topic)
      return false
    }
    let named = this.#throttledByTopic.get(topic)
    if (named?.text !== text) {
      named = { text, partitions: partitionsIn(text, this.#options.nodeId) }
      this.#throttledByTopic.set(topic, named)
    }
    return named.partitions === 'all' || named.partitions.has(index)
  }

  /** Records bytes transferred for throttled replicas. */
  record(bytes: number): void {
    this.#byteRate.record(bytes, this.#options.clock.monotonic())
  }

  #perSecond(): number {
    return effectiveValue(this.#options.layers(), KEYS[this.#side].rate)
  }
}

/** Returns this broker's partitions from a list of PARTITION:BROKER pairs, or 'all' for `*`. */
function partitionsIn(text: string, nodeId: number): ReadonlySet<number> | 'all' {
  if (text.trim() === '*') return 'all'
  const own = text.split(',').flatMap((pair) => {
    const [partition, broker] = pair.split(':')
    return Number(broker) === nodeId ? [Number(partition)] : []
  })
  return own.length === 0 ? NONE : new Set(own)
}
