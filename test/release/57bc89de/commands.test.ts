// Commands as scripts written against 57bc89de use them. That release saved the accepted file in
// `suite`. Do not change this file: the options, exit codes and JSON fields must keep working.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { startKafka } from 'samsa/testing'
import { expect, onTestFinished, test } from 'vitest'
import { samsaProcess, scratchDirectory } from '../../support/samsa-process.ts'
import { begin, run } from '../6f18e020/command-line.ts'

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

test('the topics in samsa-accepted.json do not fail a basic chaos run', async () => {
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

test('flow and findings report on the clients of a broker', async () => {
  const address = await new Promise<string>((resolve) => {
    const reportDetails = ({ bootstrapServers }) => resolve(bootstrapServers)
    const { context, ended } = begin(['start', '--memory', '--port', '0'], { reportDetails })
    onTestFinished(async () => {
      context.signal('SIGTERM')
      await ended
    })
  })
  const samsa = (line: string) => run([...line.split(' '), '-b', address])
  // From the source, the broker loads its observer in the background. This waits for it.
  await samsa('findings')
  await samsa('topics create users --config cleanup.policy=compact')
  const kafka = new Kafka({ clientId: 'shop', brokers: [address], logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  await producer.send({ topic: 'users', messages: [{ key: 'ann', value: 'Ann' }] })
  await producer.send({ topic: 'users', messages: [{ value: 'no key' }] }).catch(String)
  await producer.disconnect()

  expect(JSON.parse(await samsa('flow users --json'))).toMatchObject({
    topics: [{ name: 'users', partitions: 1, offsets: 1 }],
    clients: [{ clientIds: ['shop'], writes: [{ topic: 'users', records: 1 }], reads: [] }],
  })
  expect(await samsa('flow --mermaid')).toMatch(/^flowchart .*users/s)
  expect(JSON.parse(await samsa('findings --json'))).toMatchObject({
    since: expect.any(Number),
    warnings: [{ error: 'INVALID_RECORD', clientId: 'shop', topic: 'users' }],
    notices: expect.any(Array),
  })
})

const TIME = '2020-01-01T00:00:00Z'

test.each([
  ['kaf', { topic: 'a', partition: 0, offset: 0, timestamp: TIME, key: 'tea', payload: 'hot' }],
  ['kafka-ui', { Partition: 0, Offset: 0, Timestamp: TIME, Key: 'tea', Value: 'hot' }],
  [
    'redpanda-console',
    {
      partitionID: 0,
      offset: 0,
      timestamp: 1,
      key: { payload: 'tea', encoding: 'text' },
      value: { payload: 'hot', encoding: 'text' },
    },
  ],
])('produce reads an export of %s, and -k tab means a tab', async (format, record) => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  const target = ['orders', '-b', kafka.bootstrapServers]
  await samsaProcess(['produce', ...target, '--format', format], { input: JSON.stringify(record) })
  expect(await run(['consume', ...target, '--from-beginning', '-k', 'tab'])).toBe('tea\thot\n')
})
