// Compares a complete broker with a model that tracks each record individually. Reads must return
// the written state across snapshots, log pruning, crashes and restarts, and requests with a stale
// leader epoch or state epoch must change nothing.
import { expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../../base/random.ts'
import { FindCoordinator } from '../../../../protocol/api/10-find-coordinator.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { StateBatch } from '../../../../src/broker/coordinator/share/state-batches.ts'
import { BrokerHarness } from '../../../support/broker-harness.ts'
import { createTopic } from '../../../support/requests.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { ShareStates } from '../../../support/share-states.ts'

interface Model {
  stateEpoch: number
  /** The epoch of the leader that last read the state. Earlier epochs are stale. */
  leaderEpoch: number
  startOffset: number
  readonly records: Map<number, string>
}

const SETTINGS = [
  'share.coordinator.state.topic.num.partitions=2',
  'share.coordinator.snapshot.update.records.per.snapshot=4',
  'share.coordinator.state.topic.prune.interval.ms=1000',
  'share.coordinator.cold.partition.snapshot.interval.ms=2500',
]

test.each(seedsOf(1, 12))('reads return the state that was written (seed %i)', async (seed) => {
  const random = seededRandom(seed)
  const bench = await BrokerHarness.start({ seed, set: SETTINGS })
  let link = bench.link()
  const topicId = createTopic(link, 't', { partitions: 2 })
  const coordinatorKeys = [`g:${topicId}:0`]
  link.sendRequest(FindCoordinator, 6, { keyType: 2, coordinatorKeys })
  let states = new ShareStates(link, 'g', topicId)
  const models = new Map<number, Model>()
  for (let step = 0; step < 150; step++) {
    const partition = randomBelow(random, 2)
    const dice = randomBelow(random, 30)
    if (dice === 0) {
      if (randomBelow(random, 2) === 0) bench.crash()
      else await bench.stop()
      await bench.start()
      link = bench.link()
      states = new ShareStates(link, 'g', topicId)
    } else if (dice < 4) bench.advance(randomBelow(random, 3_000))
    else play({ random, states, models, partition })
    check(states, models, partition)
  }
  await bench.stop()
})

test('a repeated initialization does not undo later writes', async () => {
  const bench = await BrokerHarness.start({ set: SETTINGS })
  const link = bench.link()
  const topicId = createTopic(link, 't')
  link.sendRequest(FindCoordinator, 6, { keyType: 2, coordinatorKeys: [`g:${topicId}:0`] })
  const states = new ShareStates(link, 'g', topicId)
  states.initialize(0, 2, -1)
  expect(states.read(0, 1).startOffset).toBe(-1)
  states.write(0, { stateEpoch: 2, leaderEpoch: 1, startOffset: 5 })
  expect(states.initialize(0, 2, -1).errorCode).toBe(errors.NONE)
  expect(states.read(0, 1).startOffset).toBe(5)
  states.initialize(0, 3, -1)
  expect(states.read(0, 1).startOffset).toBe(-1)
  await bench.stop()
})

interface Scene {
  readonly random: Random
  readonly states: ShareStates
  readonly models: Map<number, Model>
  readonly partition: number
}

function play({ random, states, models, partition }: Scene): void {
  const model = models.get(partition)
  if (model === undefined) {
    expect(states.write(partition, { stateEpoch: 9, leaderEpoch: 9 }).errorCode).toBe(
      errors.INVALID_REQUEST,
    )
    return initialize(states, models, partition)
  }
  const dice = randomBelow(random, 20)
  if (dice === 0) {
    expect(states.delete(partition).errorCode).toBe(errors.NONE)
    models.delete(partition)
  } else if (dice === 1) initialize(states, models, partition)
  else if (dice < 4) {
    model.leaderEpoch++
    expect(states.read(partition, model.leaderEpoch).errorCode).toBe(errors.NONE)
  } else if (dice < 8) {
    const isOldLeader = randomBelow(random, 2) === 0 && model.leaderEpoch > 0
    const leaderEpoch = model.leaderEpoch - (isOldLeader ? 1 : 0)
    const stateEpoch = model.stateEpoch - (isOldLeader ? 0 : 1)
    const stateBatches = [randomBatch(random, model.startOffset)]
    const { errorCode } = states.write(partition, { stateEpoch, leaderEpoch, stateBatches })
    const rejected = isOldLeader ? errors.FENCED_LEADER_EPOCH : errors.FENCED_STATE_EPOCH
    expect(errorCode).toBe(stateEpoch < 0 ? errors.INVALID_REQUEST : rejected)
  } else write({ random, states, models, partition }, model)
}

/** Reinitializes the state, as an offset reset does. The leader then reads the new state. */
function initialize(states: ShareStates, models: Map<number, Model>, partition: number): void {
  const before = models.get(partition)
  const stateEpoch = (before?.stateEpoch ?? 0) + 1
  const startOffset = stateEpoch % 3
  expect(states.initialize(partition, stateEpoch, startOffset).errorCode).toBe(errors.NONE)
  const leaderEpoch = before?.leaderEpoch ?? 0
  expect(states.read(partition, leaderEpoch).startOffset).toBe(startOffset)
  models.set(partition, { stateEpoch, leaderEpoch, startOffset, records: new Map() })
}

function write({ random, states, partition }: Scene, model: Model): void {
  const { stateEpoch, leaderEpoch, records } = model
  model.startOffset += randomBelow(random, 4) === 0 ? randomBelow(random, 6) : 0
  const { startOffset } = model
  const stateBatches = [randomBatch(random, startOffset), randomBatch(random, startOffset)]
  const written = { stateEpoch, leaderEpoch, startOffset, stateBatches }
  expect(states.write(partition, written).errorCode).toBe(errors.NONE)
  for (const one of stateBatches) lay(records, one)
  for (const offset of records.keys()) if (offset < startOffset) records.delete(offset)
}

function check(states: ShareStates, models: Map<number, Model>, partition: number): void {
  const model = models.get(partition)
  const { errorCode, ...summary } = states.summary(partition)
  expect([errorCode, summary.startOffset]).toEqual([errors.NONE, model?.startOffset ?? -1])
  if (model === undefined) return
  const { stateEpoch, startOffset, stateBatches } = states.read(partition, model.leaderEpoch)
  expect([stateEpoch, startOffset]).toEqual([model.stateEpoch, model.startOffset])
  const records = new Map<number, string>()
  for (const one of stateBatches) lay(records, one)
  expect(records).toEqual(model.records)
}

/**
 * Applies a batch to the model. Delivery counts and states have one digit, so string comparison
 * orders them as the coordinator does.
 */
function lay(records: Map<number, string>, batch: StateBatch): void {
  const { firstOffset, lastOffset, deliveryState, deliveryCount } = batch
  const state = `${deliveryCount} ${deliveryState}`
  for (let offset = firstOffset; offset <= lastOffset; offset++) {
    if (state > (records.get(offset) ?? '')) records.set(offset, state)
  }
}

function randomBatch(random: Random, startOffset: number): StateBatch {
  const firstOffset = startOffset + randomBelow(random, 20)
  const lastOffset = firstOffset + randomBelow(random, 6)
  const deliveryState = [0, 2, 4][randomBelow(random, 3)]!
  return { firstOffset, lastOffset, deliveryState, deliveryCount: 1 + randomBelow(random, 5) }
}
