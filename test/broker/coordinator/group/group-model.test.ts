// Runs model consumers that join, sync, heartbeat, commit, crash and leave on a random schedule.
// Checks that each generation's assignments are disjoint and complete, that committed offsets never
// decrease, that every request gets a response, and that replaying the log restores the state.
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { type Random, randomBelow, seededRandom } from '../../../../base/random.ts'
import type { JoinGroupResponse } from '../../../../src/broker/coordinator/group/messages.ts'
import { groupMachine } from '../../../../src/broker/coordinator/group/shard.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { storedGroup } from '../../../../src/broker/coordinator/group/stored-groups.ts'
import { ShardHarness } from './shard-harness.ts'
import { subscription } from './shard-script.ts'

const PARTITIONS = 6

class Consumer {
  state: 'out' | 'joining' | 'syncing' | 'in' = 'out'
  memberId = ''
  generation = -1
  partitions: number[] = []
  assignments: { memberId: string; assignment: Buffer }[] = []
  /** Counts incarnations, so that responses to an earlier incarnation are ignored. */
  life = 0
  readonly instance: string | null
  readonly #bench: ShardHarness
  readonly #name: number
  readonly #world: World

  constructor(bench: ShardHarness, name: number, world: World) {
    this.#bench = bench
    this.#name = name
    this.#world = world
    this.instance = name === 0 ? 'static-0' : null
  }

  join(): void {
    this.state = 'joining'
    const life = ++this.life
    this.#bench.sendRequest(
      'join',
      {
        groupId: 'g',
        sessionTimeoutMs: 6_000,
        rebalanceTimeoutMs: 5_000,
        memberId: this.memberId,
        groupInstanceId: this.instance,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: subscription(['t']) }],
        reason: null,
      },
      {
        caller: this.#caller(),
        responded: (response) => {
          if (life === this.life) this.#joined(response)
        },
        rejected: () => {
          if (life === this.life) this.state = 'out'
        },
      },
    )
  }

  #joined(response: JoinGroupResponse): void {
    if (response.errorCode !== 0) {
      this.memberId = response.errorCode === 79 ? response.memberId : ''
      this.state = 'out'
      return
    }
    this.memberId = response.memberId
    this.generation = response.generationId
    this.state = 'syncing'
    this.assignments = assign(response)
  }

  sync(): void {
    const life = ++this.life
    this.#bench.sendRequest(
      'sync',
      {
        groupId: 'g',
        generationId: this.generation,
        memberId: this.memberId,
        groupInstanceId: this.instance,
        protocolType: 'consumer',
        protocolName: 'range',
        assignments: this.assignments,
      },
      {
        caller: this.#caller(),
        responded: (response) => {
          if (life !== this.life) return
          if (response.errorCode !== 0) return this.#failed(response.errorCode)
          this.state = 'in'
          this.partitions = [...response.assignment]
          this.#world.assigned(this.generation, this.memberId, this.partitions)
        },
        rejected: () => {
          if (life === this.life) this.state = 'out'
        },
      },
    )
  }

  heartbeat(): void {
    const { errorCode } = this.#bench.now(
      'heartbeat',
      { ...this.#member(), generationId: this.generation },
      this.#caller(),
    )
    if (errorCode !== 0) this.#failed(errorCode)
  }

  commit(): void {
    for (const partition of this.partitions) {
      const offset = this.#world.nextOffset(partition)
      const [topic] = this.#bench.now(
        'offset-commit',
        {
          ...this.#member(),
          generationIdOrMemberEpoch: this.generation,
          retentionTimeMs: -1,
          topics: [
            {
              name: 't',
              topicId: ZERO_UUID,
              partitions: [
                {
                  partitionIndex: partition,
                  committedOffset: offset,
                  committedLeaderEpoch: -1,
                  committedMetadata: null,
                },
              ],
            },
          ],
        },
        this.#caller(),
      )
      const { errorCode } = topic!.partitions[0]!
      if (errorCode === 0) this.#world.committed.set(partition, offset)
      else return this.#failed(errorCode)
    }
  }

  leave(): void {
    this.#bench.now('leave', { groupId: 'g', members: [{ ...this.#member(), reason: null }] })
    this.#forget()
  }

  crash(): void {
    this.#bench.tell({ kind: 'connection-closed', connection: this.#name })
    this.#forget()
  }

  #forget(): void {
    this.life++
    this.memberId = ''
    this.state = 'out'
    this.partitions = []
  }

  #failed(errorCode: number): void {
    if (errorCode === 25 || errorCode === 82) this.memberId = ''
    this.state = 'out'
    this.partitions = []
  }

  #member() {
    return { groupId: 'g', memberId: this.memberId, groupInstanceId: this.instance }
  }

  #caller() {
    return { clientId: `c${this.#name}`, connection: this.#name }
  }
}

class World {
  readonly committed = new Map<number, number>()
  readonly #offsets = new Map<number, number>()
  readonly #owners = new Map<string, string>()

  nextOffset(partition: number): number {
    const next = (this.#offsets.get(partition) ?? 0) + 1
    this.#offsets.set(partition, next)
    return next
  }

  assigned(generation: number, memberId: string, partitions: readonly number[]): void {
    for (const partition of partitions) {
      const key = `${generation}/${partition}`
      const owner = this.#owners.get(key) ?? memberId
      // A static member may rejoin with a new member ID within the same generation.
      const isSame = owner === memberId || (isStatic(owner) && isStatic(memberId))
      assert.equal(isSame, true, `${key} has one owner`)
      this.#owners.set(key, memberId)
    }
  }
}

function isStatic(memberId: string): boolean {
  return memberId.startsWith('static-0')
}

/** The range assignor over one topic: disjoint and complete by construction. */
function assign(response: JoinGroupResponse): { memberId: string; assignment: Buffer }[] {
  const ids = response.members.map(({ memberId }) => memberId).sort((a, b) => (a < b ? -1 : 1))
  return ids.map((memberId, i) => ({
    memberId,
    assignment: Buffer.from(
      Array.from({ length: PARTITIONS }, (_, p) => p).filter((p) => p % ids.length === i),
    ),
  }))
}

function act(random: Random, consumer: Consumer): void {
  const dice = randomBelow(random, 100)
  if (dice < 2) return consumer.crash()
  switch (consumer.state) {
    case 'out':
      return dice < 70 ? consumer.join() : undefined
    case 'syncing':
      return dice < 90 ? consumer.sync() : undefined
    case 'in':
      if (dice < 40) return consumer.heartbeat()
      if (dice < 75) return consumer.commit()
      return dice < 78 ? consumer.leave() : undefined
    case 'joining':
      return undefined
  }
}

function checkAssignments(bench: ShardHarness): void {
  const group = storedGroup(bench.state().hard, 'classic', 'g')?.metadata
  if (group === undefined || group.members.length === 0) return
  const owned = group.members.flatMap(({ assignment }) => [...assignment]).sort((a, b) => a - b)
  expect(owned).toEqual(Array.from({ length: PARTITIONS }, (_, p) => p))
}

function checkOffsets(bench: ShardHarness, world: World): void {
  const topics = [...world.committed.keys()].map((partition) => ({
    name: 't',
    topicId: ZERO_UUID,
    partitionIndexes: [partition],
  }))
  const request = { groupId: 'g', memberId: null, memberEpoch: -1, requireStable: true, topics }
  for (const topic of bench.now('offset-fetch', request).topics) {
    const { partitionIndex, committedOffset } = topic.partitions[0]!
    assert.equal(committedOffset, world.committed.get(partitionIndex))
  }
}

for (const seed of seedsOf(1, 40)) {
  test(`a group of three to five consumers stays consistent (seed ${seed})`, () => {
    const random = seededRandom(seed)
    const bench = new ShardHarness({ ghostEviction: seed % 2 === 0 }, seed)
    const world = new World()
    const count = 3 + randomBelow(random, 3)
    const consumers = Array.from({ length: count }, (_, name) => new Consumer(bench, name, world))
    for (let step = 0; step < 600; step++) {
      act(random, consumers[randomBelow(random, count)]!)
      if (randomBelow(random, 3) === 0) bench.clock.advance(randomBelow(random, 1_500))
      if (randomBelow(random, 150) === 0) bench.restart()
      checkAssignments(bench)
      checkOffsets(bench, world)
    }
    const replayed = groupMachine.create()
    bench.records.forEach((record, offset) => groupMachine.apply(replayed, record, offset))
    expect(bench.state().hard).toEqual(replayed.hard)
    expect(bench.records.length).toBeGreaterThan(20)
  })
}
