// A bounded read merges the partitions by time, so that a copy into fewer partitions is in order.
import assert from 'node:assert'
import { test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { seedsOf } from '../../support/seeds.ts'
import { run } from '../run-client-command.ts'

test.each(seedsOf(1, 20, 4))(
  'each record is the oldest of the next ones, seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const below = (limit: number) => Math.floor(random.float() * limit)
    const harness = await BrokerHarness.start()
    const count = 2 + below(6)
    await run(harness, `topics create t --partitions ${count}`)
    const nowMs = harness.clock.now()
    const written = Array.from({ length: 1 + below(4000) }, (_, i) => ({
      partition: below(1 + below(count)),
      timestamp: nowMs - 50_000 + 10 * i + below(100),
      value: String(i).padEnd(below(1500)),
    }))
    await run(harness, 'produce t --json', written.map((one) => JSON.stringify(one)).join('\n'))
    const { out } = await run(harness, 'consume t --from-beginning --json')
    const queues = Map.groupBy(written.toReversed(), ({ partition }) => partition)
    const lines = out.trimEnd().split('\n')
    assert.equal(lines.length, written.length)
    for (const line of lines) {
      const { partition, timestamp, value } = JSON.parse(line)
      const heads = [...queues.values()].map((queue) => queue.at(-1)?.timestamp ?? Infinity)
      assert.equal(timestamp, Math.min(...heads))
      assert.equal(value, queues.get(partition)!.pop()!.value)
    }
  },
)
