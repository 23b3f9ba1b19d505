// A chaos run reads the samsa-accepted.json that 57bc89de wrote in `suite`, whose entries name topics.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { samsaProcess, scratchDirectory } from '../../support/samsa-process.ts'

const suite = path.join(import.meta.dirname, 'suite')

async function runBilling(...flags: string[]) {
  const file = path.join(scratchDirectory(), 'report.json')
  const options = ['--topic', 'orders', '--topic', 'invoices', '--report', file, ...flags]
  const command = [process.execPath, 'billing.mjs']
  const { exitCode } = await samsaProcess(['run', ...options, '--', ...command], { cwd: suite })
  const report = JSON.parse(readFileSync(file, 'utf8'))
  const rounds = Object.fromEntries(report.rounds.map((round) => [round.name, round]))
  return { exitCode, report, rounds }
}

fullTest('the topics in samsa-accepted.json do not fail a basic chaos run', async () => {
  const flags = '--chaos-basic --may-hold orders:malformed --may-repeat invoices --spare-group t*'
  const event = { group: 'billing', isCommitted: true, rejected: { records: 1, key: '7' } }
  expect(await runBilling(...flags.split(' '))).toMatchObject({
    exitCode: 0,
    report: {
      outcome: 'passed',
      sparedGroups: [],
      unmatchedPatterns: [{ option: '--spare-group', pattern: 't*' }],
      nonIdempotentProducers: [{ clientId: 'shop', topics: ['invoices', 'orders'] }],
    },
    rounds: {
      redeliver: { outcome: 'passed' },
      'failed-send': {
        outcome: 'accepted',
        brokerVerdicts: [{ verdict: 'lost', topic: 'invoices', accepted: true, event }],
      },
      malformed: {
        outcome: 'accepted',
        brokerVerdicts: [{ verdict: 'stuck', topic: 'orders', accepted: true }],
      },
    },
  })
})

test('the lost send fails the run if it is not accepted', async () => {
  const file = path.join(scratchDirectory(), 'accepted.json')
  writeFileSync(file, '{ "accepted": [] }')
  expect(await runBilling('--chaos-only', 'failed-send', '--accept-file', file)).toMatchObject({
    exitCode: 1,
    rounds: { 'failed-send': { outcome: 'failed', brokerVerdicts: [{ accepted: false }] } },
  })
})
