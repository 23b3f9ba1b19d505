// Tests exactly-once processing as the default: crashes, connections, and clusters that lack it.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { KafkaStreams, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { NETWORK } from '../../../src/addons/streams/options.ts'
import { OPERATIONS, RESOURCE_TYPES } from '../../../src/broker/controller/authorizer.ts'
import { Link, produce } from '../../../src/client/index.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { startHarness } from '../../client/cluster-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { PATIENT, stage, text } from './stage.ts'
import { crashAtWrite, virtualStage } from './virtual-stage.ts'

const counting = (builder) =>
  builder
    .stream('in', text)
    .groupByKey()
    .count({ as: 'n' })
    .toStream()
    .mapValues(String, text.value)
    .to('out')
const reading = (builder) => builder.stream('in', text).foreach(() => {})
const SILENT = { warn: () => undefined }

sampledTest(5).each([1, 2, 3, 4, 5])(
  'a crash before write %i counts no record twice',
  async (nth) => {
    const { send, startMortal, start, cluster, values, failures } = await virtualStage({
      in: 1,
      out: 1,
    })
    await send('in', Array(100).fill('x'))
    const { crash } = startMortal(counting, SILENT)
    const stop = crashAtWrite(nth, crash)
    await cluster.pass(6000)
    expect(stop()).toBeLessThanOrEqual(0)
    start(counting, SILENT)
    // The session of the crashed instance ends before its transaction would time out.
    await cluster.pass(35_000)
    expect(await values('out')).toEqual(Array.from({ length: 100 }, (_, i) => `${i + 1}`))
    expect(failures).toEqual([])
  },
)

fullTest('100 partitions need no more connections or transactions than one', async () => {
  const usage = async (partitions: number) => {
    const { admin, pass, run, values, close } = await virtualStage({ in: partitions, out: 1 })
    const records = Array.from({ length: 900 }, (_, i) => ({
      key: Buffer.from(`${i}`),
      value: Buffer.from('x'),
    }))
    await pass(produce(admin, 'in', records))
    const [open, call] = [vi.spyOn(Link, 'open'), vi.spyOn(Link.prototype, 'call')]
    await run(counting)
    const transactions = call.mock.calls.filter(([{ api }]) => api.name === 'EndTxn').length
    const connections = open.mock.calls.length
    for (const spy of [open, call]) spy.mockRestore()
    expect(await values('out')).toHaveLength(records.length)
    await close()
    return { connections, transactions }
  }
  const [one, hundred] = [await usage(1), await usage(100)]
  expect(hundred.connections).toBe(one.connections)
  expect(hundred.transactions).toBeLessThanOrEqual(one.transactions + 1)
})

fullTest('a job that writes nothing commits without a transaction', async () => {
  const { kafka, run } = await stage({ in: 1 })
  const builder = new StreamsBuilder()
  reading(builder)
  await run(builder)
  await kafka.produce('in', 'x')
  await kafka.waitForNoLag('app', PATIENT)
  expect(kafka.requests('InitProducerId').filter(({ body }) => body.transactionalId)).toEqual([])
})

fullTest(
  'a single development broker needs no replicas, even if its coordinator is slow',
  async () => {
    const config = { 'samsa.auto.create.wait': false }
    const { kafka, run, results } = await stage({ in: 1, out: 1 }, { config })
    const builder = new StreamsBuilder()
    counting(builder)
    await run(builder)
    await kafka.produce('in', { key: 'k', value: 'x' })
    expect(await results(1)).toEqual(['k=1'])
  },
)

describe('without transactions', () => {
  const ADVICE = /Cannot use transactions.*processingGuarantee: 'at_least_once'/

  type Harness = Awaited<ReturnType<typeof startHarness>>

  async function startOn({ cluster, pass }: Harness, define, more = {}) {
    const builder = new StreamsBuilder()
    define(builder)
    const where = {
      bootstrapServers: `127.0.0.1:${clientPort(1)}`,
      clock: cluster.clock,
      [NETWORK]: cluster.wires.shared,
    }
    const streams = new KafkaStreams(builder.build(), {
      applicationId: 'app',
      ...where,
      ...SILENT,
      ...more,
    })
    await pass(streams.start(), 90_000)
    await pass(streams.close())
  }

  /** Returns the error of start() and how long it took, and checks that the alternatives start. */
  async function outcomeOn(harness: Harness) {
    const { cluster } = harness
    const start = (define, more = {}) => startOn(harness, define, more)
    const from = cluster.clock.monotonic()
    const error = await start(counting).catch((thrown) => thrown)
    const tookMs = cluster.clock.monotonic() - from
    expect(error).toMatchObject({ code: 'NO_TRANSACTIONS', message: expect.stringMatching(ADVICE) })
    await start(reading)
    await start(counting, { processingGuarantee: 'at_least_once' })
    return { message: error.message, tookMs }
  }

  async function harnessWith(...set: string[]) {
    const harness = await startHarness({
      nodes: 2,
      set: ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1', ...set],
    })
    for (const topic of ['in', 'out']) await harness.create(topic, 1)
    return harness
  }
  const ONE_REPLICA = [
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
  ]

  test('too few brokers fail the start at once', async () => {
    const { message, tookMs } = await outcomeOn(
      await harnessWith('transaction.state.log.replication.factor=3'),
    )
    expect(message).toContain('replication.factor is 3, but the number of brokers is 2')
    expect(tookMs).toBeLessThan(2000)
  })

  test('a broker that is down is no proof of too few brokers', async () => {
    const harness = await harnessWith(
      'transaction.state.log.replication.factor=2',
      'transaction.state.log.min.isr=1',
      'samsa.auto.create.wait=false',
    )
    await harness.cluster.stop(2)
    await startOn(harness, counting)
  })

  test('a low transaction.max.timeout.ms fails the start at once', async () => {
    const { message, tookMs } = await outcomeOn(
      await harnessWith(...ONE_REPLICA, 'transaction.max.timeout.ms=1000'),
    )
    expect(message).toContain('Raise transaction.max.timeout.ms')
    expect(tookMs).toBeLessThan(5000)
  })

  sampledTest(2).each(['User:other', 'User:*'])(
    'Describe for only %s fails the start at once',
    async (principal) => {
      const harness = await harnessWith(
        ...ONE_REPLICA,
        'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'allow.everyone.if.no.acl.found=true',
      )
      const [ALLOW, PREFIXED] = [3, 4]
      const acl = {
        resourceType: RESOURCE_TYPES.TRANSACTIONAL_ID,
        resourceName: 'app',
        resourcePatternType: PREFIXED,
        principal,
        host: '*',
        operation: OPERATIONS.DESCRIBE,
        permissionType: ALLOW,
      }
      await harness.pass(harness.admin.send(CreateAcls, { creations: [acl] }))
      const { message, tookMs } = await outcomeOn(harness)
      expect(message).toMatch(/TRANSACTIONAL_ID_AUTHORIZATION_FAILED.*ACL/)
      expect(tookMs).toBeLessThan(5000)
    },
  )

  fullTest('a coordinator that stays unavailable fails the start after the timeout', async () => {
    const harness = await harnessWith('transaction.state.log.replication.factor=3')
    // The application may not see the setting.
    const real = Link.prototype.call
    const spy = vi.spyOn(Link.prototype, 'call').mockImplementation(function (call) {
      return call.api.name === 'DescribeConfigs'
        ? Promise.resolve({ results: [{ errorCode: 31, configs: [] }] })
        : real.call(this, call)
    })
    onTestFinished(() => spy.mockRestore())
    const { message, tookMs } = await outcomeOn(harness)
    expect(message).toContain('COORDINATOR_NOT_AVAILABLE')
    expect(tookMs).toBeGreaterThanOrEqual(30_000)
  })
})
