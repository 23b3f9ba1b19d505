// Compares the controller with a simple model of the ISR and ELR (KIP-966) under seeded random
// broker failures and min.insync.replicas changes. The model also tracks each log's contents, to
// check that a cleanly elected leader has every committed record.
import { expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../base/random.ts'
import { newRecord } from '../../../src/broker/controller/records.ts'
import { seedsOf } from '../../support/seeds.ts'
import { ControllerUnderTest, heartbeat, registration } from './harness.ts'

const ELR = 'eligible.leader.replicas.version'
const MIN = 'min.insync.replicas'
const REPLICAS = [1, 2, 3]
/** The controller knows that this broker's previous process is gone even before it is fenced. */
const CONTROLLER = 1
const FEATURE_ON = [
  newRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel: 23 }),
  newRecord('FeatureLevelRecord', 0, { name: ELR, featureLevel: 1 }),
  newRecord('ConfigRecord', 0, { resourceType: 4, resourceName: '', name: MIN, value: '2' }),
]

/** A model of the ELR rules, using sets of broker IDs. */
class Model {
  minimum = 2
  isr = [...REPLICAS]
  eligible: number[] = []
  leader = 1
  last: number | undefined
  readonly up = new Set(REPLICAS)
  /** The number of contiguous records on each broker, and the number of committed records. */
  readonly logs = new Map(REPLICAS.map((id) => [id, 0]))
  committed = 0

  /**
   * Appends a record on the leader and copies it to the ISR. The record is committed if the ISR is
   * large enough.
   */
  produce(): void {
    if (this.leader < 0) return
    const end = this.logs.get(this.leader)! + 1
    for (const id of this.isr) this.logs.set(id, end)
    if (this.isr.length >= this.minimum) this.committed = end
  }

  leaves(id: number, { isClean }: { isClean: boolean }): void {
    const had = new Set([...this.isr, ...this.eligible])
    if (!isClean) had.delete(id)
    this.isr = this.isr.filter((one) => one !== id)
    this.up.delete(id)
    this.#takeOver(had)
  }

  returns(id: number): void {
    this.up.add(id)
    if (this.leader < 0) this.#takeOver(new Set([...this.isr, ...this.eligible]))
  }

  joins(id: number): void {
    this.logs.set(id, this.logs.get(this.leader)!)
    this.isr = [...this.isr, id].toSorted((a, b) => a - b)
    this.#takeOver(new Set(this.eligible))
  }

  setMinimum(minimum: number): void {
    this.minimum = minimum
    this.eligible = []
    this.last = undefined
  }

  /** Discards the records that the new leader does not have. */
  #truncate(): void {
    const end = this.logs.get(this.leader)!
    for (const [id, has] of this.logs) this.logs.set(id, Math.min(has, end))
  }

  #takeOver(had: ReadonlySet<number>): void {
    const isEnough = this.isr.length >= this.minimum
    this.eligible = REPLICAS.filter((id) => !isEnough && had.has(id) && !this.isr.includes(id))
    const complete = this.isr.length > 0 ? this.isr : this.eligible
    const isValid = (id: number): boolean => complete.includes(id) && this.up.has(id)
    const before = this.leader
    if (!isValid(before)) this.leader = REPLICAS.find(isValid) ?? -1
    if (this.leader < 0 && complete.length === 0 && this.up.has(this.last!)) {
      this.leader = this.last!
      this.committed = Math.min(this.committed, this.logs.get(this.leader)!)
    }
    if (this.leader < 0) {
      if (before >= 0) this.last = before
      return
    }
    this.last = undefined
    if (this.leader !== before) this.#truncate()
    if (this.isr.length > 0) return
    this.isr = [this.leader]
    this.eligible = this.eligible.filter((id) => id !== this.leader && this.minimum > 1)
  }
}

class Story {
  readonly controller = new ControllerUnderTest(FEATURE_ON)
  readonly model = new Model()
  readonly told: string[] = []
  readonly #epochs = new Map<number, number>()
  readonly #random: Random

  constructor(seed: number) {
    this.#random = seededRandom(seed)
    for (const id of REPLICAS) this.#epochs.set(id, this.controller.startBroker(id))
    this.controller.createAssigned('t', REPLICAS)
  }

  step(): void {
    const { model } = this
    const id = REPLICAS[randomBelow(this.#random, REPLICAS.length)]!
    const isUp = model.up.has(id)
    const canJoin = model.leader >= 0 && isUp && !model.isr.includes(id)
    const choice = randomBelow(this.#random, 10)
    if (choice < 4) model.produce()
    else if (choice === 4) this.#setMinimum(1 + randomBelow(this.#random, 3))
    else if (canJoin && choice < 8) this.#join(id)
    else if (isUp && id === CONTROLLER && choice > 7) this.#restart(id, { isClean: false })
    else if (isUp) this.#fence(id)
    else if (choice < 7) this.#return(id)
    else this.#restart(id, { isClean: randomBelow(this.#random, 2) === 0 })
  }

  #fence(id: number): void {
    this.told.push(`${id} is not heard of`)
    this.controller.call('brokerHeartbeat', { ...this.#heartbeat(id), wantFence: true })
    this.model.leaves(id, { isClean: true })
  }

  #return(id: number): void {
    this.told.push(`${id} is heard of again`)
    this.controller.call('brokerHeartbeat', this.#heartbeat(id))
    this.model.returns(id)
  }

  #restart(id: number, { isClean }: { isClean: boolean }): void {
    this.told.push(`${id} restarts after a ${isClean ? 'clean' : 'unclean'} stop`)
    const previousBrokerEpoch = isClean ? this.#epochs.get(id)! : -1
    const request = { ...registration(id), previousBrokerEpoch }
    this.#epochs.set(id, this.controller.call('registerBroker', request).brokerEpoch)
    if (!isClean) {
      const { logs } = this.model
      logs.set(id, randomBelow(this.#random, logs.get(id)! + 1))
    }
    this.model.leaves(id, { isClean })
    this.#return(id)
  }

  #join(id: number): void {
    this.told.push(`${id} is in sync`)
    const { model, controller } = this
    const { topicId, leaderEpoch, partitionEpoch } = this.partition()
    model.joins(id)
    const isr = model.isr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }))
    const state = { leaderEpoch, partitionEpoch, leaderRecoveryState: 0 }
    const partitions = [{ partitionIndex: 0, newIsr: [], newIsrWithEpochs: isr, ...state }]
    controller.call('alterPartition', {
      brokerId: model.leader,
      brokerEpoch: this.#epochs.get(model.leader)!,
      topics: [{ topicId, partitions }],
    })
  }

  #setMinimum(minimum: number): void {
    this.told.push(`the minimum is ${minimum}`)
    const config = { name: MIN, value: String(minimum), configOperation: 0 }
    const resources = [{ resourceType: 4, resourceName: '', configs: [config] }]
    this.controller.call('incrementalAlterConfigs', { resources, validateOnly: false })
    this.model.setMinimum(minimum)
  }

  #heartbeat(id: number) {
    return heartbeat(id, this.#epochs.get(id)!, Number.MAX_SAFE_INTEGER)
  }

  partition() {
    return this.controller.image().topicsByName.get('t')!.partitions[0]!
  }
}

test('a replica that lacks a committed record is never elected cleanly', () => {
  for (const seed of seedsOf(1, 60)) {
    const story = new Story(seed)
    for (let i = 0; i < 120; i++) {
      const { leaderEpoch } = story.partition()
      story.step()
      const { model } = story
      const { isr, eligibleLeaderReplicas, leader, lastKnownElr, ...after } = story.partition()
      const told = `seed ${seed}: ${story.told.join(', ')}`
      expect({ leader, isr, eligibleLeaderReplicas, lastKnownElr }, told).toEqual({
        leader: model.leader,
        isr: model.isr,
        eligibleLeaderReplicas: model.eligible,
        lastKnownElr: model.last === undefined ? [] : [model.last],
      })
      const isElected = leader >= 0 && after.leaderEpoch > leaderEpoch
      if (!isElected || after.leaderRecoveryState !== 0) continue
      expect(model.logs.get(leader), told).toBeGreaterThanOrEqual(model.committed)
    }
  }
})
