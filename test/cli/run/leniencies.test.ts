// Tests the warnings of `samsa run` and `samsa start` about requests that Apache Kafka rejects.
import { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { begin } from '../../release/6f18e020/command-line.ts'

const HOUR = 3_600_000
const BOTH = ['INVALID_TIMESTAMP', 'INVALID_SESSION_TIMEOUT']
const errorsIn = (text) => text.match(/INVALID_\w+/g) ?? []

async function useTwice(servers, aheadMs = 2 * HOUR, sessionTimeout = 5999) {
  const client = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING })
  for (const topic of ['a', 'b']) {
    const producer = client.producer()
    await producer.connect()
    await producer.send({ topic, messages: [{ value: '', timestamp: `${Date.now() + aheadMs}` }] })
    await producer.disconnect()
    const consumer = client.consumer({ groupId: topic, sessionTimeout, maxWaitTimeInMs: 10 })
    await consumer.subscribe({ topic })
    await consumer.run({ eachMessage: async () => {} })
    await consumer.disconnect()
  }
}

async function run(flags, tests) {
  const { context, ended } = begin(['run', '--strict', '--fail-on-findings', ...flags, '--', 'x'], {
    machine: thisMachine(),
    run: (_, environment) => tests(environment).then(() => 0),
  })
  expect(await ended).toBe(0)
  return context.printed.error
}

const QUIET = '--set=samsa.findings.ignore=began-at-end'

test.each([
  [QUIET, BOTH],
  ['--like=4.0', BOTH],
  ['--like=3.9', [BOTH[1]]],
  ['--set=log.message.timestamp.after.max.ms=9223372036854775807', [BOTH[1]]],
  ['--set=log.message.timestamp.type=LogAppendTime', [BOTH[1]]],
  ['--set=group.min.session.timeout.ms=100', [BOTH[0]]],
  [`${QUIET},short-session-timeout`, [BOTH[0]]],
])('samsa run %s passes, and warns once about %j', async (flag, expected) => {
  const printed = await run([QUIET, flag], ({ KAFKA_BROKERS }) => useTwice(KAFKA_BROKERS))
  expect(errorsIn(printed)).toEqual(expected)
  expect(printed).not.toMatch(/.{81}/)
})

test('says nothing about values at the limits of Apache Kafka', async () => {
  expect(await run([QUIET], ({ KAFKA_BROKERS }) => useTwice(KAFKA_BROKERS, HOUR, 6000))).toBe('')
})

test.each([
  [[], {}, 0, [BOTH[0]]],
  [['--like=3.9'], {}, 0, []],
  [[], { 'message.timestamp.after.max.ms': `${3 * HOUR}` }, 0, []],
  [[], {}, HOUR, []],
])('fixtures under %j with %j, %i ms later, report %j', async (flags, config, ms, expected) => {
  onTestFinished(() => void vi.unstubAllEnvs())
  const printed = await run(flags, async ({ SAMSA_RUN_ROUND }) => {
    vi.stubEnv('SAMSA_RUN_ROUND', SAMSA_RUN_ROUND)
    for (const topic of ['a', 'b']) {
      await using kafka = await startKafka({ topics: { [topic]: { config } } })
      if (ms > 0) await kafka.clock.advance(ms)
      await kafka.produce(topic, { value: '', timestamp: Date.now() + 2 * HOUR })
      expect(kafka.findings()).toEqual([])
      await kafka.reset()
    }
  })
  expect(errorsIn(printed)).toEqual(expected)
})

test('samsa start warns once, even without a console', async () => {
  let stop
  const stopped = new Promise((resolve) => (stop = resolve))
  const words = ['start', '--memory', '--no-console', '--port=0']
  const { context, ended } = begin(words, { stopSignal: () => stopped })
  const servers = await vi.waitFor(() => /listening +(\S+)/.exec(context.printed.out)![1], 60_000)
  await useTwice(servers, 0).finally(() => stop('SIGTERM'))
  await ended
  expect(errorsIn(context.printed.out)).toEqual([BOTH[1]])
  expect(context.printed.out).toContain('group.min.session.timeout.ms=5999')
})
