import { expect, test } from 'vitest'
import { lastFetchOfMajority, NO_PROGRESS } from '../../../src/broker/raft/progress.ts'

// Node 1 leads. Node 2 last fetched at time 20, and node 3 at time 30.
test.each([
  [[1, 2, 3], 'own', 30],
  [[1, 2], 'own', 20],
  [[2, 3], 'own', 20],
  [[1, 2, 3], 'replaced', 20],
  [[1, 2], 'replaced', -Infinity],
])(
  "with the voters %j and the leader's %s disk, a majority fetched at %d",
  (voters, disk, time) => {
    const rules = { nodeId: 1, directoryId: 'own', voters, directories: new Map([[1, disk]]) }
    const peers = new Map([2, 3].map((id) => [id, { ...NO_PROGRESS, fetchedAt: 10 * id }]))
    expect(lastFetchOfMajority(rules as never, peers)).toBe(time)
  },
)
