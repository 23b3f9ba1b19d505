import { expect, test } from 'vitest'
import { FutureReplica } from '../../../src/broker/partition/future-replica.ts'
import { LogKit, replayed } from '../../storage/log/log-kit.ts'

test.each([0, 3])('copies a log that starts at %i and ends in an offset gap', (logStartOffset) => {
  const [from, to] = [new LogKit(), new LogKit()]
  from.append(2)
  from.log.close()
  from.memory.open('/logs/t-0/00000000000000000005.log', 'create').close()
  const source = from.open({ logStartOffset })
  const future = new FutureReplica(to.log)
  future.copy(source, 1000)
  expect(future.isCaughtUp(source)).toBe(true)
  future.close(source)
  expect(to.open({ logStartOffset, recoveryPoint: 5 }).logEndOffset).toBe(5)
  expect(replayed(to.log)).toEqual(replayed(source))
})
