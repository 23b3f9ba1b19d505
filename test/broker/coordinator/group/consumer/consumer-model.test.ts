// Runs consumers of both protocols on a random schedule. Heartbeats and responses are lost, members
// crash, leave and return, topics change, and the coordinator restarts. Checks that no partition
// has two owners, that epochs never decrease, that replaying the log restores the state, and that
// every partition has an owner once the faults stop.
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { type Random, randomBelow, seededRandom } from '../../../../../base/random.ts'
import type { ShardState } from '../../../../../src/broker/coordinator/group/shard-state.ts'
import { groupMachine } from '../../../../../src/broker/coordinator/group/shard.ts'
import { seedsOf } from '../../../../support/seeds.ts'
import { storedGroup } from '../../../../../src/broker/coordinator/group/stored-groups.ts'
import { ShardHarness } from '../shard-harness.ts'
import { CLASSIC_PARTITIONS, ClassicClient } from './classic-client.ts'
import { ConsumerClient, type ConsumerOptions } from './consumer-client.ts'
import { clusterOf, topicId } from './topics.ts'

const SESSION_MS = 45_000

/** A succession of consumer processes with the same name. */
class Seat {
  client: ConsumerClient | ClassicClient
  #lives = 0
  /** The time at which the coordinator last heard from this member. */
  heardAt = 0
  readonly #bench: ShardHarness
  readonly #name: string
  readonly #make: (memberId: string) => ConsumerClient | ClassicClient

  constructor(
    bench: ShardHarness,
    name: string,
    make: (memberId: string) => ConsumerClient | ClassicClient,
  ) {
    this.#bench = bench
    this.#name = name
    this.#make = make
    this.client = make(name)
  }

  beat(isLost: boolean): void {
    this.heardAt = this.#bench.clock.monotonic()
    if (this.client instanceof ClassicClient) this.client.step()
    else this.client.heartbeat(isLost)
  }

  /** Starts a new process with a different member ID. */
  restart(): void {
    this.client.forget()
    this.client = this.#make(`${this.#name}-${++this.#lives}`)
  }

  leave(random: Random): void {
    const isStatic = this.#name === 'static'
    if (this.client instanceof ClassicClient) this.client.leave()
    else if (this.client.epoch > 0)
      this.client.leave(isStatic && randomBelow(random, 3) > 0 ? -2 : -1)
    this.restart()
  }

  /** Stops the consumer if it has been out of contact with the coordinator for too long. */
  tire(): void {
    const limitMs = this.client instanceof ClassicClient ? 10_000 : SESSION_MS
    if (this.#bench.clock.monotonic() - this.heardAt >= limitMs) this.client.forget()
  }
}

function seatsOf(bench: ShardHarness, random: Random, hasClassic: boolean): Seat[] {
  const assignor = randomBelow(random, 2) === 0 ? 'uniform' : 'range'
  const plain: ConsumerOptions = { assignor }
  const options: [string, ConsumerOptions][] = [
    ['static', { ...plain, instanceId: 'one' }],
    ['b', plain],
    ['c', plain],
    ['pattern', { ...plain, pattern: 'ord.*' }],
    ['both', { ...plain, topics: ['orders', 'payments'] }],
  ]
  const seats = options
    .slice(0, 2 + randomBelow(random, 4))
    .map(([name, one]) => new Seat(bench, name, (id) => new ConsumerClient(bench, id, one)))
  if (!hasClassic) return seats
  const isEager = randomBelow(random, 2) === 0
  const olds = ['old', 'older'].map(
    (name) => new Seat(bench, name, () => new ClassicClient(bench, { isEager })),
  )
  return [...seats, ...olds]
}

function checkOwners(seats: readonly Seat[]): void {
  const owned = seats.flatMap(({ client }) => [...client.owned])
  assert.equal(new Set(owned).size, owned.length, 'a partition has one reader')
}

class Epochs {
  #group = 0
  readonly #members = new Map<string, number>()

  check({ hard }: ShardState): void {
    const group = storedGroup(hard, 'consumer', 'g')
    if (group === undefined) {
      this.#group = 0
      this.#members.clear()
      return
    }
    assert.ok(group.epoch >= this.#group, 'the group epoch never falls')
    assert.ok(group.epoch >= group.assignmentEpoch, 'no assignment is ahead of its group')
    this.#group = group.epoch
    for (const { memberId, epoch } of group.members.values()) {
      // A static member that has left temporarily has epoch -2.
      const last = this.#members.get(memberId) ?? 0
      if (epoch >= 0) assert.ok(epoch >= last, 'a member epoch never falls')
      this.#members.set(memberId, epoch)
    }
  }
}

/** Returns the hard state without each group's lazily computed `soft` values. */
function hardState({ hard }: ShardState) {
  const groups = Array.from(hard.groups, ([id, group]) => [id, { ...group, soft: null }])
  return { ...hard, groups }
}

function changeTopics(bench: ShardHarness, random: Random): void {
  const { offset, topicsByName } = bench.cluster
  const payments = topicsByName.get('payments')?.partitions.length ?? 0
  const next =
    randomBelow(random, 3) === 0 ? {} : { payments: payments + 1 + randomBelow(random, 2) }
  bench.cluster = clusterOf({ orders: CLASSIC_PARTITIONS, ...next }, offset + 1)
}

for (const seed of seedsOf(1, 60, 3)) {
  test(`partitions never have two owners and are all assigned in the end (seed ${seed})`, () => {
    const random = seededRandom(seed)
    const bench = new ShardHarness({}, seed)
    bench.cluster = clusterOf({ orders: CLASSIC_PARTITIONS, payments: 2 })
    const seats = seatsOf(bench, random, seed % 3 === 0)
    const epochs = new Epochs()
    for (let step = 0; step < 400; step++) {
      const seat = seats[randomBelow(random, seats.length)]!
      const dice = randomBelow(random, 100)
      if (dice < 88) seat.beat(dice < 8)
      else if (dice < 92) seat.leave(random)
      else if (dice < 95) seat.restart()
      else if (dice < 97) changeTopics(bench, random)
      else if (dice < 98) bench.restart()
      bench.clock.advance(randomBelow(random, dice === 99 ? 20_000 : 1_500))
      for (const one of seats) one.tire()
      checkOwners(seats)
      epochs.check(bench.state())
    }
    for (let round = 0; round < 100; round++) {
      for (const seat of seats) {
        seat.beat(false)
        checkOwners(seats)
      }
      bench.clock.advance(1_000)
    }
    const read = new Set(seats.flatMap(({ client }) => [...client.owned]))
    for (let partition = 0; partition < CLASSIC_PARTITIONS; partition++) {
      expect(read.has(`${topicId('orders')}:${partition}`), `orders-${partition} is read`).toBe(
        true,
      )
    }
    const replayed = groupMachine.create()
    bench.records.forEach((record, offset) => groupMachine.apply(replayed, record, offset))
    expect(hardState(bench.state())).toEqual(hardState(replayed))
  })
}
