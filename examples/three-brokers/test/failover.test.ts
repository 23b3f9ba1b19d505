// Runs the same experiment on the fixture's cluster, which lives in the test's own process.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { useKafka } from 'samsa/testing/node'
import { audit } from '../src/audit.ts'
import { runFailover, type Step } from '../src/failover.ts'

const kafka = useKafka({ brokers: 3 })

test('keeps every acknowledged record when the leader stops', async () => {
  const steps: Step[] = []
  const { acknowledged, ...result } = await runFailover(kafka, (step) => steps.push(step))

  assert.ok(acknowledged > 0)
  assert.deepEqual(result, { stored: acknowledged, lost: 0, duplicated: 0, reordered: 0 })
  const [, before, , after] = steps.map(({ partition }) => partition)
  assert.notEqual(after?.leader, before?.leader)
  assert.equal(after?.isr.length, 2)
})

test('ignores the records of other clients', async () => {
  const sent: Promise<void>[] = []
  const { acknowledged, ...result } = await runFailover(kafka, ({ event }) => {
    if (!event.startsWith('Created')) return
    sent.push(kafka.produce('my-replicated-topic', '0', '7', 'junk', { key: 'k', value: null }))
  })
  await Promise.all(sent)
  assert.deepEqual(result, { stored: acknowledged, lost: 0, duplicated: 0, reordered: 0 })
})

test('the audit notices lost, duplicated and reordered records', () => {
  const expected = { acknowledged: 5, stored: 4, lost: 2, duplicated: 1, reordered: 1 }
  assert.deepEqual(audit([0, 1, 2, 3, 4], [0, 2, 1, 1]), expected)
})
