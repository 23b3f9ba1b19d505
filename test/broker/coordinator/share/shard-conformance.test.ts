// Checks the share shard against the state machine contract, using random requests with failed
// appends, delayed commits and lost log tails.
import { randomBelow, type Random } from '../../../../base/random.ts'
import type { TopicImage } from '../../../../src/broker/controller/image.ts'
import type { ShareRequest } from '../../../../src/broker/coordinator/share/messages.ts'
import type { ShareImage } from '../../../../src/broker/coordinator/share/shard-state.ts'
import {
  type ShareInput,
  shareMachine,
  type ShareTypes,
} from '../../../../src/broker/coordinator/share/shard.ts'
import { conformanceSuite } from '../../machine/conformance.ts'

const topic = { partitions: [{}, {}] } as unknown as TopicImage

const IMAGE: ShareImage = {
  topicsById: new Map([
    ['t', topic],
    ['u', topic],
  ]),
  updatesPerSnapshot: 3,
  coldSnapshotIntervalMs: 2_000,
  pruneIntervalMs: 1_000,
  // Too small for all snapshots at once.
  maxBatchBytes: 700,
}

conformanceSuite<ShareTypes>(
  'the share shard',
  {
    machine: () => shareMachine,
    image: () => IMAGE,
    token: (serial) => serial + 1,
    input: randomInput,
    hard: (state) => state.hard,
  },
  30,
)

function randomInput(random: Random, token: number): { input: ShareInput; token?: number } {
  const topicId = ['t', 'u'][randomBelow(random, 2)]!
  if (randomBelow(random, 20) === 0)
    return { input: { kind: 'topics-deleted', topicIds: [topicId] } }
  if (randomBelow(random, 20) === 0)
    return { input: { kind: 'topics-cleared', topicIds: [topicId] } }
  const partition = randomBelow(random, 3)
  const of = { groupId: `g${randomBelow(random, 3)}`, topicId, partition }
  const requests = (request: Omit<ShareRequest, 'token' | 'of'>) => ({
    input: { ...request, of, token } as ShareInput,
    token,
  })
  const stateEpoch = randomBelow(random, 3)
  const leaderEpoch = randomBelow(random, 3)
  const startOffset = randomBelow(random, 10) - 1
  switch (randomBelow(random, 8)) {
    case 0:
    case 1:
      return requests({ kind: 'initialize', request: { partition, stateEpoch, startOffset } })
    case 2:
      return requests({ kind: 'read', request: { partition, leaderEpoch } })
    case 3:
      return requests({ kind: 'summary', request: { partition, leaderEpoch } })
    case 4:
      return requests({ kind: 'delete', request: { partition } })
    default: {
      const firstOffset = randomBelow(random, 10)
      const lastOffset = firstOffset + randomBelow(random, 5)
      const stateBatches = [{ firstOffset, lastOffset, deliveryState: 2, deliveryCount: 1 }]
      const facts = { partition, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount: 1 }
      return requests({ kind: 'write', request: { ...facts, stateBatches } })
    }
  }
}
