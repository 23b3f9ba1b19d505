// Tests which records the leader counts as replicated while the outcome of an ISR change is
// unknown.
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
  replicas.recordFetch({ replicaId, brokerEpoch: 1, offset, logStartOffset: 0 }, END, 100)
}

function request(): number[] | undefined {
  const limits = { lagMaxMs: 1000, liveEpoch: (id: number) => (live.has(id) ? 1 : undefined) }
  const log = { start: 0, end: END, highWatermark: 8, epochStart: 0 }
  return replicas.proposeIsr(log, limits, 200)?.map(({ brokerId }) => brokerId)
}

test('a proposed ISR member counts as in sync until the controller rejects the change', () => {
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
  expect(request()).toEqual([1, 2, 3])
  expect(replicas.replicatedEnd(END, 2)).toBe(8)
  expect(request()).toBeUndefined()
  replicas.clearProposal()
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
})

test('a proposed member still counts after a lost response, and the request is retried', () => {
  request()
  replicas.allowProposalRetry()
  expect(replicas.replicatedEnd(END, 2)).toBe(8)
  expect(request()).toEqual([1, 2, 3])
  replicas.assign({ ...ASSIGNMENT, partitionEpoch: 8 }, 300)
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
})

test('the request is retried even if the proposed follower has died', () => {
  request()
  replicas.allowProposalRetry()
  live.delete(3)
  expect(replicas.replicatedEnd(END, 2)).toBe(8)
  expect(request()).toEqual([1, 2])
  replicas.clearProposal()
  expect(replicas.replicatedEnd(END, 2)).toBe(END)
  expect(request()).toBeUndefined()
})

test('the proposed ISR is sorted by broker ID', () => {
  replicas = new ReplicaTracker(3, { ...ASSIGNMENT, isr: [3, 2] }, 0)
  fetched(2, END)
  fetched(1, END)
  expect(request()).toEqual([1, 2, 3])
})

test('a caught-up follower that could join the ISR holds back the high watermark', () => {
  const limits = { lagMaxMs: 1000, liveEpoch: (id: number) => (live.has(id) ? 1 : undefined) }
  fetched(3, END)
  fetched(3, 9)
  expect(replicas.replicatedEnd(END, 2, limits, 1100)).toBe(9)
  expect(replicas.replicatedEnd(END, 2, limits, 1101)).toBe(END)
  live.delete(3)
  expect(replicas.replicatedEnd(END, 2, limits, 1100)).toBe(END)
})

test("ignores the progress of a follower's previous incarnation", () => {
  const limits = { lagMaxMs: 1000, liveEpoch: (id: number) => (id === 3 ? 2 : 1) }
  const log = { start: 0, end: END, highWatermark: 8, epochStart: 0 }
  expect(replicas.proposeIsr(log, limits, 200)).toBeUndefined()
  expect(replicas.replicatedEnd(END, 2, limits, 200)).toBe(END)
})

test('a follower that has never caught up holds nothing back, even just after the start', () => {
  expect(replicas.replicatedEnd(END, 2, { lagMaxMs: 1000, liveEpoch: () => 1 }, 200)).toBe(END)
})

test('a follower that was removed from the ISR rejoins only after another fetch', () => {
  live.delete(3)
  replicas.assign({ ...ASSIGNMENT, isr: [1], partitionEpoch: 8 }, 150)
  expect(request()).toBeUndefined()
  fetched(2, END)
  expect(request()).toEqual([1, 2])
})

test('a follower that joined behind the log end stays until the next periodic check', () => {
  replicas.assign({ ...ASSIGNMENT, isr: [1, 2, 3], partitionEpoch: 8 }, 150)
  expect(request()).toBeUndefined()
  replicas.requestLagCheck()
  expect(request()).toEqual([1, 2])
  replicas.allowProposalRetry()
  expect(request()).toEqual([1, 2])
})

test.each([
  ['has stopped fetching', 0, 5000],
  ['has records that were deleted since', 4, 200],
])('repeats a proposal that may still be accepted, although the follower %s', (_, start, now) => {
  request()
  replicas.allowProposalRetry()
  const log = { start, end: END, highWatermark: 8, epochStart: 0 }
  const isr = replicas.proposeIsr(log, { lagMaxMs: 1000, liveEpoch: () => 1 }, now)
  expect(isr?.map(({ brokerId }) => brokerId)).toEqual([1, 2, 3])
})

test("a follower at the high watermark joins the ISR only from the epoch's start offset", () => {
  const limits = { lagMaxMs: 1000, liveEpoch: () => 1 }
  const log = { start: 0, end: END, highWatermark: 8, epochStart: 9 }
  expect(replicas.proposeIsr(log, limits, 200)).toBeUndefined()
  fetched(3, 9)
  expect(replicas.proposeIsr(log, limits, 200)).toHaveLength(3)
})
