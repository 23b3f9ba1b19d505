// Checks that hazards do not fail correct applications whose clients need special care.
import assert from 'node:assert/strict'
import path from 'node:path'
import { goProgram } from '../real-clients/matrix/clients/go.ts'
import { type Check, reportedRun } from './samsa-run.ts'

const SHARED_ID = path.resolve('test/e2e/chaos-runs/programs/shared-id.mjs')

export function correctClientChecks(): Check[] {
  const kafkajs = ['running', 'paused'].map((variant) => ({
    labels: ['correct', 'redeliver', 'kafkajs', variant],
    run: async () => {
      await passes('redeliver', 1, [process.execPath, SHARED_ID, variant])
    },
  }))
  const kafkaGo = [
    ['skew', 'conn'],
    ['skew', 'group'],
    ['redeliver', 'group'],
    ['redeliver', 'group-with-id'],
  ].map(([hazard, variant]) => ({
    labels: ['correct', hazard, 'kafka-go', variant],
    run: async () => {
      const { outcomes, output } = await passes(hazard, 2, [goProgram('hazards'), variant])
      const expected = hazard === 'skew' ? ['delayed', 'overtaken'] : ['redelivered']
      assert.ok(
        expected.some((outcome) => outcomes.includes(outcome)),
        output,
      )
    },
  }))
  return [...kafkajs, ...kafkaGo]
}

/** Asserts that no attempt fails, and returns the outcomes of all events. */
async function passes(hazard: string, partitions: number, command: readonly string[]) {
  const flags = ['--chaos-only', hazard, '--topic', `orders:${partitions}`]
  const { exitCode, output, report } = await reportedRun([...flags, '--', ...command])
  const attempts = report.rounds.flatMap((round) => round.attempts)
  assert.equal(exitCode, 0, output)
  assert.deepEqual(new Set(attempts.map((one) => one.exitCode)), new Set([0]), output)
  const outcomes: string[] = attempts.flatMap(({ events }) => events.map(({ outcome }) => outcome))
  return { outcomes, output }
}
