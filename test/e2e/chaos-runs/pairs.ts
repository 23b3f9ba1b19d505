// Checks that the hazard of each case fails the wrong application and passes the right one.
import assert from 'node:assert/strict'
import { type Case, CASES, CLIENTS } from './cases.ts'
import { type Check, reportedRun } from './samsa-run.ts'

/** The outcome of this hazard depends most on timing, so its cases run several times. */
const REDELIVER_RUNS = 3

export function pairChecks(): Check[] {
  return CASES.flatMap((one) => {
    const runs = one.hazard === 'redeliver' ? REDELIVER_RUNS : 1
    const checks = CLIENTS.flatMap((client) =>
      client.protocols.flatMap((protocol) =>
        ['wrong', 'right'].map((variant) => ({
          labels: ['pairs', one.hazard, one.name, client.name, protocol, variant],
          run: () => check(one, variant, [...client.prepare(), one.name, variant, protocol]),
        })),
      ),
    )
    return Array.from({ length: runs }, () => checks).flat()
  })
}

async function check(one: Case, variant: string, command: readonly string[]): Promise<void> {
  const flags = ['--chaos-only', one.hazard, '--spare', '*.test']
  const topic = ['--topic', `orders:${one.partitions ?? 1}`]
  const { exitCode, output, report } = await reportedRun([...flags, ...topic, '--', ...command])
  const [calm, ...outcomes] = report.rounds.map(({ outcome }) => outcome)
  assert.equal(calm, 'passed', output)
  assert.equal(exitCode, variant === 'right' ? 0 : 1, output)
  if (variant === 'wrong') return assert.ok(outcomes.includes('failed'), output)
  assert.deepEqual(new Set(outcomes), new Set(['passed']), output)
  const findings = report.rounds.flatMap(({ attempts }) => attempts.flatMap((it) => it.findings))
  assert.deepEqual(findings, [], output)
}
