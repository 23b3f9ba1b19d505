// Bytes per second for replicas that are moved (KIP-73): one limit for what this broker sends as a
// leader, one for what it fetches as a follower. Only replicas that the topic names are held back,
// and only while they are not in sync.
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

export interface ReplicationThrottleOptions {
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

/** Partitions of a topic whose replica here is throttled, and the text that says so. */
interface Named {
  readonly text: string
  readonly partitions: ReadonlySet<number> | 'all'
}

const NONE: ReadonlySet<number> = new Set()

export class ReplicationThrottle {
  readonly #side: Side
  readonly #options: ReplicationThrottleOptions
  readonly #used: WindowedRate
  readonly #named = new Map<string, Named>()

  constructor(side: Side, options: ReplicationThrottleOptions) {
    this.#side = side
    this.#options = options
    this.#used = new WindowedRate(options.window, 'short')
  }

  /** Asked once for each fetch; `names` costs something for each partition. */
  isSet(): boolean {
    return this.#perSecond() < Infinity
  }

  /** More was sent than may be: replicas that it names have to wait. */
  isExceeded(): boolean {
    return this.#used.rate(this.#options.clock.monotonic()) > this.#perSecond()
  }

  names({ topic, index }: Replica): boolean {
    const key = KEYS[this.#side].replicas
    const text = this.#options.image().config(RESOURCE_TOPIC, topic).get(key)
    if (text === undefined) {
      this.#named.delete(topic)
      return false
    }
    let named = this.#named.get(topic)
    if (named?.text !== text) {
      named = { text, partitions: partitionsIn(text, this.#options.nodeId) }
      this.#named.set(topic, named)
    }
    return named.partitions === 'all' || named.partitions.has(index)
  }

  /** Of replicas that it names. */
  record(bytes: number): void {
    this.#used.record(bytes, this.#options.clock.monotonic())
  }

  #perSecond(): number {
    return effectiveValue(this.#options.layers(), KEYS[this.#side].rate)
  }
}

/** PARTITION:BROKER pairs, or a star for every replica. */
function partitionsIn(text: string, nodeId: number): ReadonlySet<number> | 'all' {
  if (text.trim() === '*') return 'all'
  const own = text.split(',').flatMap((pair) => {
    const [partition, broker] = pair.split(':')
    return Number(broker) === nodeId ? [Number(partition)] : []
  })
  return own.length === 0 ? NONE : new Set(own)
}
