import assert from 'node:assert/strict'
import { test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Origins } from '../../../src/addons/streams/runtime/origins.ts'

test.each([false, true])(
  'each tag leads back to its input (inputs are kept: %s)',
  (keepsInputs) => {
    const [random, origins] = [seededRandom(1), new Origins(keepsInputs)]
    const inputs = Array.from({ length: 5000 }, (_, i) => {
      return {
        topic: `t${randomBelow(random, 2)}`,
        partition: randomBelow(random, 3),
        offset: 2 ** 40 + i - randomBelow(random, 20),
      }
    })
    const tags = Int32Array.from(inputs, (input) =>
      origins.tagOf({ topic: input.topic, input } as never, input.partition),
    )
    for (const [i, tag] of tags.entries()) {
      const { topic, partition, offset } = origins.get(tag)
      assert.deepEqual({ topic, partition, offset }, inputs[i])
    }
  },
)
