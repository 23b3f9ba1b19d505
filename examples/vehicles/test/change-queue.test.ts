// Tests that a service performs a change once, however often a client sends it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createChangeQueue } from '../src/change-queue.ts'

test('gives a retry the result of the first attempt, even while that still runs', async () => {
  const run = createChangeQueue()
  let count = 0
  const actions = ['a', 'a', 'b', 'a', undefined, undefined]
  const results = await Promise.all(actions.map((action) => run(async () => ++count, action)))
  assert.deepEqual(results, [1, 1, 2, 1, 3, 4])
})

test('runs a change again if it has failed', async () => {
  const run = createChangeQueue()
  await assert.rejects(run(() => Promise.reject(new Error('unavailable')), 'a'))
  assert.equal(await run(() => 'done', 'a'), 'done')
})
