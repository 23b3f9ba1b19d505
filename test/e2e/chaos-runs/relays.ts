// Checks --chaos-basic and its options with a relay in each language. The group billing writes an
// invoice for each of two orders, and the test's group checker expects exactly those invoices.
//
//   retrying                sends again after an error, and skips malformed orders
//   dead-letter             writes to orders.dlq after an error
//   swallowing              ignores an error
//   unawaited               commits without waiting for its send
//   counting                numbers the invoices itself, so a copy differs from its original
//   fragile                 crashes on a malformed order
//   transactional           aborts after an error, and seeks back
//   transactional-skipping  aborts after an error, and continues with the next order
import assert from 'node:assert/strict'
import path from 'node:path'
import { goProgram } from '../real-clients/matrix/clients/go.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { prepareJava, PROGRAMS } from './cases.ts'
import { type Check, reportedRun } from './samsa-run.ts'

const CLIENTS: Record<string, () => readonly string[]> = {
  kafkajs: () => [process.execPath, path.join(PROGRAMS, 'relay.mjs')],
  'confluent-kafka': () => [pythonOf('confluent-kafka'), '-B', path.join(PROGRAMS, 'relay.py')],
  'kafka-go': () => [goProgram('relay')],
  java: () => prepareJava('Relay'),
}
/** The variants that only some clients have. */
const CLIENTS_OF = {
  transactional: ['confluent-kafka', 'java'],
  'transactional-skipping': ['confluent-kafka', 'java'],
  unawaited: ['java'],
}

const DECLARED = '--spare-readers invoices --may-repeat invoices'
const REDELIVER = '--chaos-only redeliver'
const FAILED_SEND = '--chaos-only failed-send'
const MALFORMED = '--chaos-only malformed --may-hold orders:malformed'

type Case = readonly [variant: string, flags: string, outcomes: string, text: RegExp]

const CASES: Record<string, Case> = {
  basic: ['retrying', `--chaos-basic --strict ${DECLARED}`, 'passed passed', /fired 2 times/],
  undeclared: ['retrying', REDELIVER, 'failed', /--spare-readers invoices.*--may-repeat invoices/s],
  'spare-group': [
    'retrying',
    `${REDELIVER} --spare-group check* --may-repeat inv*`,
    'passed',
    /fired 2/,
  ],
  'visible-copy': ['retrying', `${REDELIVER} --spare-group checker`, 'failed', /--may-repeat/],
  'different-copy': ['counting', `${REDELIVER} ${DECLARED}`, 'failed', /group\s+billing/],
  swallowed: ['swallowing', FAILED_SEND, 'failed', /LOST +invoices.*orders-0@0/s],
  unawaited: ['unawaited', FAILED_SEND, 'failed', /LOST +invoices/],
  'dead-letter': ['dead-letter', FAILED_SEND, 'passed', /orders\.dlq/],
  skipped: ['retrying', MALFORMED, 'passed', /safe +orders/],
  stuck: ['fragile', MALFORMED, 'failed', /STUCK +orders/],
  rewound: ['transactional', `--chaos-basic --strict ${DECLARED}`, 'passed passed', /safe/],
  'not-rewound': ['transactional-skipping', FAILED_SEND, 'failed', /LOST +invoices/],
}

export function relayChecks(): Check[] {
  return Object.entries(CLIENTS).flatMap(([client, prepare]) =>
    Object.entries(CASES)
      .filter(([, [variant]]) => CLIENTS_OF[variant]?.includes(client) ?? true)
      .map(([name, one]) => ({
        labels: ['relays', name, client],
        run: () => check(one, prepare()),
      })),
  )
}

async function check([variant, flags, outcomes, text]: Case, command: readonly string[]) {
  const words = `${flags} -t orders -t invoices -t orders.dlq --`.split(' ')
  const { exitCode, output, stderr, report } = await reportedRun([...words, ...command, variant])
  assert.equal(report.rounds.map(({ outcome }) => outcome).join(' '), `passed ${outcomes}`, output)
  assert.equal(exitCode, outcomes.includes('failed') ? 1 : 0, output)
  assert.match(stderr.slice(stderr.indexOf('samsa: Results')), text)
  assert.deepEqual(report.unmatchedPatterns, [])
}
