// Errors that a healthy cluster returns for new topics and coordinators are not worth a warning.
import { expect, onTestFinished, test, vi } from 'vitest'
import { StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { PATIENT, skippingClock, stage, text } from './stage.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

function copying(): StreamsBuilder {
  const builder = new StreamsBuilder()
  builder.stream('in', text).to('out')
  return builder
}

test('warns if the dead letter topic is also a source', async () => {
  const { run } = await stage({ in: 1, out: 1 })
  const warn = vi.fn()
  await run(copying(), { failedRecords: { deadLetterTopic: 'in' }, warn })
  expect(warn.mock.calls).toEqual([[expect.stringContaining('also a source topic')]])
})

fullTest('a first start is silent while its coordinator and leaders become ready', async () => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  const faults = [
    kafka.faults.add({ api: 'InitProducerId', then: { error: 'NOT_COORDINATOR' }, times: 8 }),
    kafka.faults.add({
      api: 'Produce',
      topic: 'out',
      then: { error: 'NOT_LEADER_OR_FOLLOWER' },
      times: 2,
    }),
  ]
  const [clock, warn] = [skippingClock(), vi.fn()]
  await run(copying(), { processingGuarantee: 'exactly_once_v2', clock, warn })
  await kafka.produce('in', { key: 'a', value: '1' })
  await results(1)
  clock.skip(10_000)
  expect([faults.map(({ fired }) => fired), warn.mock.calls]).toEqual([[8, 2], []])
})

test.each(
  sampleAt([0], [
    { api: 'InitProducerId', then: { error: 'NOT_COORDINATOR' } },
    { api: 'Produce', topic: 'out', then: { error: 'NOT_LEADER_OR_FOLLOWER' } },
  ] as const),
)('$then.error is reported if it persists', async (rule) => {
  const { kafka, run, results } = await stage({ in: 1, out: 1 })
  await kafka.produce('in', { key: 'a', value: '1' })
  const fault = kafka.faults.add(rule)
  const [clock, warn] = [skippingClock(), vi.fn()]
  const starting = run(copying(), { processingGuarantee: 'exactly_once_v2', clock, warn })
  await vi.waitFor(() => {
    // Run the next check for stalls. A longer skip would also time out a connection attempt.
    clock.skip(1000)
    expect(warn).toHaveBeenCalledWith(expect.stringContaining(rule.then.error))
  }, PATIENT.timeoutMs)
  fault.remove()
  await starting
  expect(await results(1)).toEqual(['a=1'])
})

fullTest('many tasks that retry at the same time cause no process warning', async () => {
  const { kafka, run, results } = await stage({ in: 12, out: 1 })
  const records = Array.from({ length: 12 }, (_, partition) => ({ value: '', partition }))
  await kafka.produce('in', ...records)
  const emitWarning = vi.spyOn(process, 'emitWarning')
  onTestFinished(() => emitWarning.mockRestore())
  const fault = kafka.faults.add({ api: 'Metadata', topic: 'out', then: 'disconnect' })
  await run(copying())
  await vi.waitFor(() => expect(fault.fired).toBeGreaterThanOrEqual(3), 20_000)
  fault.remove()
  await results(12)
  expect(emitWarning.mock.calls).toEqual([])
})
