import { expect, test } from 'vitest'
import {
  KRAFT_VERSIONS,
  kraftVersionRecord,
  votersRecord,
} from '../../../src/broker/raft/control-records.ts'
import {
  truncateHistory,
  dropBefore,
  newestVoters,
  STATIC_VOTERS,
  votersBefore,
  withControls,
} from '../../../src/broker/raft/voter-history.ts'

function voters(...ids: number[]) {
  return ids.map((voterId) => ({
    voterId,
    voterDirectoryId: 'hl9TDVcpSVCcOlnyJeZDFA',
    endpoints: [{ name: 'CONTROLLER', host: 'localhost', port: 9090 + voterId }],
    kRaftVersionFeature: KRAFT_VERSIONS,
  }))
}

const HISTORY = withControls(
  [STATIC_VOTERS],
  [
    { record: kraftVersionRecord(1), offset: 10 },
    { record: votersRecord(voters(1)), offset: 11 },
    { record: votersRecord(voters(1, 2)), offset: 20 },
  ],
)

test('the newest voters record applies until it is truncated', () => {
  expect(newestVoters(HISTORY)).toEqual({ offset: 20, kraftVersion: 1, voters: voters(1, 2) })
  expect(truncateHistory(HISTORY, 21)).toBe(HISTORY)
  expect(newestVoters(truncateHistory(HISTORY, 20))).toMatchObject({
    offset: 11,
    voters: voters(1),
  })
  expect(newestVoters(truncateHistory(HISTORY, 10))).toBe(STATIC_VOTERS)
})

test('a snapshot gets the voters at its end offset, and older entries are dropped', () => {
  expect(votersBefore(HISTORY, 20).voters).toEqual(voters(1))
  expect(votersBefore(HISTORY, 5)).toBe(STATIC_VOTERS)
  const later = dropBefore(HISTORY, 20)
  expect(later.map(({ offset }) => offset)).toEqual([11, 20])
  expect(dropBefore(later, 20)).toBe(later)
})
