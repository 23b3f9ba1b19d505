// Tests the message about a member whose session has expired.
import { expect, test } from 'vitest'
import { CLASSIC_PARTITIONS, ClassicClient } from './consumer/classic-client.ts'
import { ConsumerClient } from './consumer/consumer-client.ts'
import { clusterOf } from './consumer/topics.ts'
import { ShardHarness } from './shard-harness.ts'

test.each(['classic', 'consumer'])('reports an expired %s member with its partitions', (type) => {
  const harness = new ShardHarness()
  harness.cluster = clusterOf({ orders: CLASSIC_PARTITIONS })
  const client = type === 'classic' ? new ClassicClient(harness) : new ConsumerClient(harness, 'a')
  for (let round = 0; round < 30; round++) {
    if (client instanceof ClassicClient) client.step()
    else client.heartbeat()
    harness.clock.advance(100)
  }
  expect(harness.losses).toEqual([])
  harness.clock.advance(120_000)
  expect(harness.losses.map(({ positions }) => positions.length)).toEqual([CLASSIC_PARTITIONS])
})
