// Tests a broker that accepts connections from two networks, which number their sockets separately.
import { expect, test } from 'vitest'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { Heartbeat } from '../../../protocol/api/12-heartbeat.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { errorName } from '../../../protocol/errors.ts'
import { InsideNetwork } from '../../../src/net/inside-network.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { RawLink } from '../../support/raw-link.ts'

test('a consumer is evicted when its own connection closes, not an in-process one', async () => {
  const harness = await BrokerHarness.start({ set: ['samsa.group.ghost.eviction=on'] })
  await harness.stop()
  const { clock } = harness
  const outside = memoryNetwork(clock)
  const { outer, inner } = new InsideNetwork(outside, clock)
  harness.network = outer
  await harness.start()
  const consumer = new RawLink(clock, outside)
  consumer.sendRequest(FindCoordinator, 1, { key: 'g', keyType: 0 })
  harness.advance(1000)
  const { memberId, generationId } = consumer.sendRequest(JoinGroup, 3, {
    groupId: 'g',
    memberId: '',
    sessionTimeoutMs: 45_000,
    rebalanceTimeoutMs: 45_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
  })
  const member = { groupId: 'g', memberId, generationId }
  consumer.sendRequest(SyncGroup, 2, { ...member, assignments: [] })
  const heartbeat = (link: RawLink) => errorName(link.sendRequest(Heartbeat, 2, member).errorCode)
  expect(heartbeat(consumer)).toBe('NONE')

  new RawLink(clock, inner).close()
  harness.advance(3000)
  expect(heartbeat(consumer)).toBe('NONE')

  consumer.close()
  harness.advance(3000)
  expect(heartbeat(new RawLink(clock, outside))).toBe('UNKNOWN_MEMBER_ID')
})
