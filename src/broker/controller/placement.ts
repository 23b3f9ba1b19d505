// Assigns the replicas of new partitions to brokers, like Apache Kafka's StripedReplicaPlacer. It
// goes round robin over the racks and over the brokers in each rack, from a random start. Unfenced
// brokers are preferred, and the first replica is always unfenced.
import { assert } from '../../../base/assert.ts'
import { randomBelow, type Random } from '../../../base/random.ts'
import type { Uuid } from '../../../base/uuid.ts'
import type { BrokerImage } from './image.ts'

/** The broker properties that placement needs. */
type Candidate = Pick<BrokerImage, 'id' | 'rack' | 'fenced' | 'inControlledShutdown'> &
  Partial<Pick<BrokerImage, 'directories' | 'cordonedDirectories'>>

export type Placement =
  | { readonly replicas: readonly (readonly number[])[] }
  | { readonly rejection: string }

export function placeReplicas(
  brokers: Iterable<Candidate>,
  partitions: number,
  replicationFactor: number,
  random: Random,
): Placement {
  const racks = rackList(brokers, random)
  const all = racks.reduce((count, rack) => count + rack.fenced.size + rack.unfenced.size, 0)
  const unfenced = racks.reduce((count, rack) => count + rack.unfenced.size, 0)
  const rejection = rejectionOf({ replicationFactor, all, unfenced })
  if (rejection !== undefined) return { rejection }
  const replicas: number[][] = []
  let offset = randomBelow(random, racks.length)
  let epoch = 0
  for (let i = 0; i < partitions; i++) {
    if (epoch === unfenced && unfenced > 1) {
      shuffle(racks, random)
      for (const rack of racks) rack.shuffle(random)
      epoch = 0
    }
    replicas.push(placeOne(racks, offset % racks.length, replicationFactor, epoch))
    offset++
    epoch++
  }
  return { replicas }
}

function rejectionOf(request: {
  readonly replicationFactor: number
  readonly all: number
  readonly unfenced: number
}): string | undefined {
  const { replicationFactor: factor, all, unfenced } = request
  if (factor <= 0) {
    return `Invalid replication factor ${factor}: the replication factor must be positive.`
  }
  if (unfenced === 0) {
    return 'All brokers are currently fenced, or have all their log directories cordoned.'
  }
  if (factor <= all) return undefined
  return (
    `The target replication factor of ${factor} cannot be reached because only ${all} broker(s) ` +
    'are registered or some brokers have all their log directories cordoned.'
  )
}

function placeOne(racks: readonly Rack[], offset: number, count: number, epoch: number): number[] {
  let first = offset
  let leader = racks[first]!.unfenced.next(epoch)
  while (leader < 0) {
    first = (first + 1) % racks.length
    assert(first !== offset, 'at least one rack must have an unfenced broker')
    leader = racks[first]!.unfenced.next(epoch)
  }
  const placed = [leader]
  let at = offset
  let passed = false
  while (placed.length < count) {
    // Skip the rack of the first replica once.
    let next = -1
    if (at === first && !passed) passed = true
    else next = racks[at]!.next(epoch)
    if (next >= 0) placed.push(next)
    at = (at + 1) % racks.length
  }
  return placed
}

function rackList(brokers: Iterable<Candidate>, random: Random): Rack[] {
  const byName = new Map<string | null, { fenced: number[]; unfenced: number[] }>()
  for (const broker of brokers) {
    if (isCordoned(broker)) continue
    const rack = byName.get(broker.rack) ?? { fenced: [], unfenced: [] }
    byName.set(broker.rack, rack)
    const usable = !broker.fenced && !broker.inControlledShutdown
    if (usable) rack.unfenced.push(broker.id)
    else rack.fenced.push(broker.id)
  }
  const names = [...byName].toSorted(([a], [b]) => ((a ?? '') < (b ?? '') ? -1 : 1))
  return names.map(([, { fenced, unfenced }]) => new Rack(fenced, unfenced, random))
}

/**
 * Whether all of the broker's log directories are cordoned, so that it accepts no new partitions.
 */
export function isCordoned({ directories = [], cordonedDirectories }: Candidate): boolean {
  const isOff = (id: Uuid): boolean => cordonedDirectories?.includes(id) === true
  return directories.length > 0 && directories.every(isOff)
}

class Rack {
  readonly fenced: BrokerRing
  readonly unfenced: BrokerRing

  constructor(fenced: number[], unfenced: number[], random: Random) {
    this.fenced = new BrokerRing(fenced, random)
    this.unfenced = new BrokerRing(unfenced, random)
  }

  next(epoch: number): number {
    const live = this.unfenced.next(epoch)
    return live >= 0 ? live : this.fenced.next(epoch)
  }

  shuffle(random: Random): void {
    this.fenced.shuffle(random)
    this.unfenced.shuffle(random)
  }
}

/**
 * A circular list of brokers. Each partition (called an epoch) starts one broker further along and
 * gets each broker at most once.
 */
class BrokerRing {
  readonly #brokers: number[]
  #offset: number
  #index = 0
  #epoch = 0

  constructor(brokers: number[], random: Random) {
    this.#brokers = brokers.toSorted((a, b) => a - b)
    this.#offset = brokers.length === 0 ? 0 : randomBelow(random, brokers.length)
  }

  get size(): number {
    return this.#brokers.length
  }

  /** Returns the next broker, or -1 if all brokers were already used in this epoch. */
  next(epoch: number): number {
    if (this.#brokers.length === 0) return -1
    if (this.#epoch !== epoch) {
      this.#epoch = epoch
      this.#index = 0
      this.#offset = (this.#offset + 1) % this.#brokers.length
    }
    if (this.#index >= this.#brokers.length) return -1
    return this.#brokers[(this.#index++ + this.#offset) % this.#brokers.length]!
  }

  shuffle(random: Random): void {
    shuffle(this.#brokers, random)
  }
}

function shuffle(list: unknown[], random: Random): void {
  for (let i = list.length - 1; i > 0; i--) {
    const j = randomBelow(random, i + 1)
    ;[list[i], list[j]] = [list[j], list[i]]
  }
}
