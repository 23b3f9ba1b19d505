// Tests the warnings of `samsa run` and `samsa start` about requests that Apache Kafka rejects.
import kafkajs, { Kafka, logLevel } from 'kafkajs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { begin } from '../../support/command-line.ts'
import { sampledTest } from '../../support/full-test.ts'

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

sampledTest(9).each([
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

sampledTest(2).each([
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

async function withKafkajs(flags, use) {
  const printed = await run([QUIET, ...flags], async ({ KAFKA_BROKERS }) => {
    const client = new Kafka({
      clientId: 'app',
      brokers: [KAFKA_BROKERS],
      logLevel: logLevel.NOTHING,
    })
    const producer = client.producer()
    await producer.connect()
    const consumers = []
    await use({
      send: (fields) =>
        producer.send({ topic: 't', messages: [{ key: 'k', value: 'x', ...fields }] }),
      async subscribe(options) {
        const consumer = client.consumer({ groupId: 'g', ...options })
        consumers.push(consumer)
        await consumer.subscribe({ topic: 't', fromBeginning: true })
        return () =>
          new Promise((resolve) => void consumer.run({ eachMessage: async (one) => resolve(one) }))
      },
    }).finally(() => Promise.all([producer, ...consumers].map((one) => one.disconnect())))
  })
  return printed.replaceAll(/\s+/g, ' ')
}

sampledTest(4).each([
  [[], {}, /subscribe\(\) of kafkajs would throw/],
  [['--set=samsa.auto.create.wait=true'], {}, /^$/],
  [['--topic=t'], {}, /^$/],
  [['--topic=t'], { minBytes: 10 }, /^$/],
  [['--topic=t'], { minBytes: 9000 }, /at least 9000 bytes.* up to 5000 ms/],
  [['--topic=t'], { minBytes: 9000, maxWaitTimeInMs: 100 }, /^$/],
  [['--topic=t', '--set=samsa.test.fetch.max.wait.ms=100'], { minBytes: 9000 }, /^$/],
])('with %j, a consumer with %j that starts first gets %s', async (flags, options, expected) => {
  const printed = await withKafkajs(flags, async ({ send, subscribe }) => {
    const receive = await subscribe(options)
    await send()
    await receive()
  })
  expect(printed).toMatch(expected)
})

test.each([
  [QUIET, /timestamp 1970-01-21.* Apache Kafka can delete it/],
  ['--set=log.retention.ms=-1', /^$/],
  ['--set=log.cleanup.policy=compact', /^$/],
  ['--set=log.message.timestamp.type=LogAppendTime', /^$/],
  ['--set=samsa.record.age=arrival', /^$/],
])('with %s, a timestamp in seconds gets %s', async (flag, expected) => {
  expect(await withKafkajs([flag], ({ send }) => send({ timestamp: '1790000000' }))).toMatch(
    expected,
  )
})

test('samsa.shortcuts=false also applies to the fixtures of the command', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  await run(['--set=samsa.shortcuts=false'], async ({ SAMSA_SHORTCUTS, SAMSA_RUN_ROUND }) => {
    vi.stubEnv('SAMSA_RUN_ROUND', SAMSA_RUN_ROUND)
    vi.stubEnv('SAMSA_SHORTCUTS', SAMSA_SHORTCUTS)
    await using kafka = await startKafka({ topics: { t: 1 } })
    const future = { value: '', timestamp: Date.now() + 2 * HOUR }
    await expect(kafka.produce('t', future)).rejects.toThrow('INVALID_TIMESTAMP')
  })
})

const LINKED = '04224d184040c0'
const INDEPENDENT = '04224d18604082'

test.each([
  [LINKED, QUIET, 1],
  [LINKED, '--set=samsa.shortcuts=false', 1],
  [LINKED, `${QUIET},linked-lz4-blocks`, 0],
  [INDEPENDENT, QUIET, 0],
])('accepts the lz4 header %s under %s, with %i warnings', async (header, flag, count) => {
  const { CompressionCodecs: codecs, CompressionTypes: types } = kafkajs
  const original = codecs[types.LZ4]
  onTestFinished(() => void (codecs[types.LZ4] = original))
  // The frame has one stored block.
  const compress = ({ buffer }) =>
    Buffer.concat([
      Buffer.from(header, 'hex'),
      Buffer.of(buffer.length, 0, 0, 0x80),
      buffer,
      Buffer.alloc(4),
    ])
  codecs[types.LZ4] = () => ({ compress })
  const printed = await run([flag], async ({ KAFKA_BROKERS }) => {
    const producer = new Kafka({ brokers: [KAFKA_BROKERS], logLevel: logLevel.NOTHING }).producer()
    await producer.connect()
    for (const value of ['a', 'b'])
      await producer.send({ topic: 't', compression: types.LZ4, messages: [{ value }] })
    await producer.disconnect()
  })
  expect(printed.match(/UNKNOWN_SERVER_ERROR/g) ?? []).toHaveLength(count)
  expect(printed).not.toMatch(/.{81}/)
})
