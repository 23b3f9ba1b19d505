import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { TimeMerge } from '../../src/client/readers/time-merge.ts'

// A timestamp beyond 2^53, such as one in nanoseconds, is decoded as infinite.
const timestamps = fc.constantFrom(-Infinity, -1, 0, 1, Number.MAX_SAFE_INTEGER, Infinity)

test('returns every record, the oldest first, and of the lower partition in a tie', async () => {
  const topics = fc.array(fc.array(timestamps))
  const property = fc.property(topics, fc.integer({ min: 1, max: 4 }), (topic, step) => {
    const unread = topic.map((times, partition) =>
      times.map((timestamp, offset) => ({ partition, offset, timestamp })),
    )
    const queues = structuredClone(unread)
    const expected = []
    while (queues.flat().length > 0) {
      const heads = queues.flatMap((queue) => queue.slice(0, 1))
      const oldest = heads.reduce((one, other) => (other.timestamp < one.timestamp ? other : one))
      expected.push(queues[oldest.partition]!.shift())
    }
    const merge = new TimeMerge([...topic.keys()].reverse())
    const merged = []
    while (merge.awaited.size > 0) {
      for (const partition of merge.awaited) {
        const queue = unread[partition]!
        merge.add(partition, queue.splice(0, step), queue.length === 0)
      }
      merged.push(...merge.take())
    }
    expect(merged).toEqual(expected)
  })
  await fc.assert(property, { seed: 1 })
})
