// What the leader counts as replicated while it does not know what the controller made of its wish.
import { beforeEach, expect, test } from 'vitest'
import { ReplicaTracker } from '../../../src/broker/partition/replica-tracker.ts'

const ASSIGNMENT = { replicas: [1, 2, 3], isr: [1, 2], leaderEpoch: 5, partitionEpoch: 7 }
const END = 10

let replicas: ReplicaTracker
let live: Set<number>

beforeEach(() => {
  live = new Set([1, 2, 3])
  replicas = new ReplicaTracker(1, ASSIGNMENT, 0)
  fetched(2, END)
  fetched(3, 8)
})

function fetched(replicaId: number, offset: number): void {
  replicas.fetched({ replicaId, brokerEpoch: 1, offset, logStartOffset: 0 }, END, 100)
}

function asked(): number[] | undefined {
  const limits = { lagMaxMs: 1000, liveEpoch: (id: number) => (live.has(id) ? 1 : undefined) }
  const log = { end: END, highWatermark: 8, epochStart: 0 }
  return replicas.proposeIsr(log, limits, 200)?.map(({ brokerId }) => brokerId)
}

test('a follower that may be in sync by now counts, until the controller refuses it', () => {
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
  expect(asked()).toEqual([1, 2, 3])
  expect(replicas.replicatedEnd(END, 2)).toBe(8)
  expect(asked()).toBeUndefined()
  replicas.clearProposal()
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
})

test('without an answer it goes on counting, and the controller is asked again', () => {
  asked()
  replicas.allowProposalRetry()
  expect(replicas.replicatedEnd(END, 2)).toBe(8)
  expect(asked()).toEqual([1, 2, 3])
  replicas.assign({ ...ASSIGNMENT, partitionEpoch: 8 }, 300)
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
})

test('the controller is asked too when the follower has gone meanwhile', () => {
  asked()
  replicas.allowProposalRetry()
  live.delete(3)
  expect(replicas.replicatedEnd(END, 2)).toBe(8)
  expect(asked()).toEqual([1, 2])
  replicas.clearProposal()
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
  expect(asked()).toBeUndefined()
})

test('the ISR is asked for in the order of the ids', () => {
  replicas = new ReplicaTracker(3, { ...ASSIGNMENT, isr: [3, 2] }, 0)
  fetched(2, END)
  fetched(1, END)
  expect(asked()).toEqual([1, 2, 3])
})

test('a follower that is caught up and could join holds the high watermark back', () => {
  const limits = { lagMaxMs: 1000, liveEpoch: (id: number) => (live.has(id) ? 1 : undefined) }
  fetched(3, END)
  fetched(3, 9)
  expect(replicas.replicatedEnd(END, 2, limits, 1100)).toBe(9)
  expect(replicas.replicatedEnd(END, 2, limits, 1101)).toBe(END)
  live.delete(3)
  expect(replicas.replicatedEnd(END, 2, limits, 1100)).toBe(END)
})

test('what a former process of the follower had says nothing of the one that runs now', () => {
  const limits = { lagMaxMs: 1000, liveEpoch: (id: number) => (id === 3 ? 2 : 1) }
  const log = { end: END, highWatermark: 8, epochStart: 0 }
  expect(replicas.proposeIsr(log, limits, 200)).toBeUndefined()
  expect(replicas.replicatedEnd(END, 2, limits, 200)).toBe(END)
})
