// Runs the threads of a streams application on a random schedule. Heartbeats and responses are
// lost, threads crash, leave and return, topics appear late, and the coordinator restarts. Checks
// that no active task has two owners, that no process has a task twice, that replaying the log
// restores the state, and that every task has an owner once the faults stop.
import { expect, test } from 'vitest'
import { type Random, randomBelow, seededRandom } from '../../../../../base/random.ts'
import { groupMachine } from '../../../../../src/broker/coordinator/group/shard.ts'
import { seedsOf } from '../../../../support/seeds.ts'
import { clusterOf } from '../consumer/topics.ts'
import { storedGroup } from '../../../../../src/broker/coordinator/group/stored-groups.ts'
import { ShardHarness } from '../shard-harness.ts'
import { StreamsClient, type StreamsOptions } from './streams-client.ts'

const SESSION_MS = 45_000
const TASKS = 4

/** A succession of stream threads with the same name. */
class Seat {
  client: StreamsClient
  heardAt = 0
  #lives = 0
  readonly #bench: ShardHarness
  readonly #name: string
  readonly #options: StreamsOptions

  constructor(bench: ShardHarness, name: string, options: StreamsOptions) {
    this.#bench = bench
    this.#name = name
    this.#options = options
    this.client = new StreamsClient(bench, name, options)
  }

  beat(isLost: boolean): void {
    this.heardAt = this.#bench.clock.monotonic()
    this.client.heartbeat({}, { isLost })
  }

  restart(): void {
    this.client.forget()
    this.client = new StreamsClient(this.#bench, `${this.#name}-${++this.#lives}`, this.#options)
  }

  leave(random: Random): void {
    const mayComeBack = this.#options.instanceId !== undefined && randomBelow(random, 3) > 0
    if (this.client.epoch > 0) this.client.leave(mayComeBack ? -2 : -1)
    this.restart()
  }

  /** Stops the thread if it has been out of contact with the coordinator for too long. */
  tire(): void {
    if (this.#bench.clock.monotonic() - this.heardAt >= SESSION_MS) this.client.forget()
  }
}

function seatsOf(bench: ShardHarness, random: Random): Seat[] {
  const options: [string, StreamsOptions][] = [
    ['static', { processId: 'p1', instanceId: 'one' }],
    ['a', { processId: 'p1' }],
    ['b', { processId: 'p2', endpoint: { host: 'b', port: 1 } }],
    ['c', { processId: 'p2' }],
    ['d', { processId: 'p3' }],
  ]
  return options
    .slice(0, 2 + randomBelow(random, 4))
    .map(([name, one]) => new Seat(bench, name, one))
}

function checkOwners(seats: readonly Seat[]): void {
  const running = seats.flatMap(({ client }) => client.active)
  expect(new Set(running).size, 'an active task has one owner').toBe(running.length)
  const copies = seats.flatMap(({ client }) =>
    [...client.active, ...client.standby].map((task) => `${client.processId} ${task}`),
  )
  expect(new Set(copies).size, 'a process has a task once').toBe(copies.length)
}

for (const seed of seedsOf(1, 20)) {
  test(`active tasks never have two owners and are all assigned in the end (seed ${seed})`, () => {
    const random = seededRandom(seed)
    const bench = new ShardHarness({}, seed)
    const replicas = randomBelow(random, 3)
    bench.configure({ 'streams.num.standby.replicas': replicas })
    bench.cluster = clusterOf({ lines: TASKS, words: TASKS, counts: TASKS })
    const seats = seatsOf(bench, random)
    for (let step = 0; step < 400; step++) {
      const seat = seats[randomBelow(random, seats.length)]!
      const dice = randomBelow(random, 100)
      if (dice < 88) seat.beat(dice < 8)
      else if (dice < 92) seat.leave(random)
      else if (dice < 95) seat.restart()
      else if (dice < 97) {
        const counts = randomBelow(random, 3) === 0 ? {} : { counts: TASKS }
        bench.cluster = clusterOf({ lines: TASKS, words: TASKS, ...counts })
      } else if (dice < 98) bench.restart()
      bench.clock.advance(randomBelow(random, dice === 99 ? 20_000 : 1_500))
      for (const one of seats) one.tire()
      checkOwners(seats)
    }
    bench.cluster = clusterOf({ lines: TASKS, words: TASKS, counts: TASKS })
    for (let round = 0; round < 100; round++) {
      for (const seat of seats) {
        seat.beat(false)
        checkOwners(seats)
      }
      bench.clock.advance(1_000)
    }
    expect(seats.flatMap(({ client }) => client.active)).toHaveLength(2 * TASKS)
    const replayed = groupMachine.create()
    bench.records.forEach((record, offset) => groupMachine.apply(replayed, record, offset))
    expect(bench.state().hard).toEqual(replayed.hard)
    const group = storedGroup(replayed.hard, 'streams', 'g')!
    expect(group.epoch).toBe(group.assignmentEpoch)
  })
}
