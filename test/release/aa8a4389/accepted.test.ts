// A chaos run reads the samsa-accepted.json that aa8a4389 wrote in `suite`.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { samsaProcess, scratchDirectory } from '../../support/samsa-process.ts'

const suite = path.join(import.meta.dirname, 'suite')
const name = 'offsets.mjs > the first order has offset 0'

async function runSuite(...flags: string[]) {
  const file = path.join(scratchDirectory(), 'report.json')
  const options = ['--topic', 'orders', '--env', 'SHOP_KAFKA', '--report', file, ...flags]
  const command = [process.execPath, '--test', 'offsets.mjs']
  const { exitCode } = await samsaProcess(['run', ...options, '--', ...command], { cwd: suite })
  const report = JSON.parse(readFileSync(file, 'utf8'))
  return { exitCode, report, round: report.rounds.find((one) => one.name === 'lost-ack') }
}

test('a test in samsa-accepted.json does not fail a quick chaos run', async () => {
  expect(await runSuite('--chaos-quick')).toMatchObject({
    exitCode: 0,
    report: {
      outcome: 'passed',
      warnings: [],
      outputWarnings: [],
      accepted: { file: 'samsa-accepted.json', added: [], stale: [] },
    },
    round: {
      outcome: 'accepted',
      attempts: [{ exitCode: 1, tests: { runners: ['node:test'], ran: 1, failed: 1 } }],
      failedTests: [{ name, verdict: 'changed', kind: 'assertion', accepted: true, eventCount: 1 }],
    },
  })
})

fullTest('the same test fails the run if it is not accepted', async () => {
  const file = path.join(scratchDirectory(), 'accepted.json')
  writeFileSync(file, '{ "accepted": [] }')
  expect(await runSuite('--chaos-only', 'lost-ack', '--accept-file', file)).toMatchObject({
    exitCode: 1,
    round: { outcome: 'failed', failedTests: [{ name, accepted: false }] },
  })
})
