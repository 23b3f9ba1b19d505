// If a client's requests have failed for 30 seconds, every available report names the cause. A
// healthy broker, a failover and a fault that is over cause no warning.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '../../base/logger.ts'
import { CreateTopics, DeleteTopics, Fetch, Metadata, Produce } from '../../protocol/api/index.ts'
import { brokerWarnings, clientProblems } from '../../src/addons/console/problems.ts'
import { reportOf } from '../../src/broker/metrics/node-report.ts'
import { flowText } from '../../src/cli/flow/text.ts'
import { ProblemLog } from '../../src/cli/start/problem-log.ts'
import { FlowObserver } from '../../src/diagnostics/flow/observer.ts'
import type { FlowReport } from '../../src/telemetry/flow.ts'
import type { Problem, ProblemsReport } from '../../src/telemetry/problem.ts'
import type { ClientsReport } from '../../src/telemetry/report.ts'
import { Telemetry } from '../../src/telemetry/telemetry.ts'
import { Watched } from '../diagnostics/flow/watched.ts'
import { simpleFaults } from '../simulation/lasting/scenes.ts'
import { batchOf } from '../support/batches.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { sampledTest } from '../support/full-test.ts'
import { append, newTopic, produceDraft } from '../support/requests.ts'
import { sampleAt } from '../support/sample-at.ts'
import { Application } from './application.ts'
import { ROWS } from './client-errors.ts'
import { adviceFor } from '../../src/telemetry/advice.ts'
import { ClusterSession } from '../../src/addons/console/cluster-session.ts'
import { describeOverview } from '../../src/addons/console/overview.ts'
import { clientPort } from '../../src/simulation/cluster.ts'

const squeeze = (text: string) => text.replace(/\s+/g, '')

/** Returns the current warnings, after checking that all reports have the same ones. */
async function warningsOf(harness: BrokerHarness): Promise<Problem[]> {
  const report = (about) => harness.broker().report({ about })
  const { problems } = (await report('problems')) as ProblemsReport
  const warnings = problems.filter(({ severity }) => severity === 'warning')
  let [logged, now] = ['', 0]
  const write = (text: string) => void (logged += text)
  const clock = { monotonic: () => now } as never
  const log = new ProblemLog({ clock, log: silentLogger, write, consoleUrl: '', listCommand: '' })
  for (now of [0, 12_000]) log.update({ problems })
  const flow = flowText((await report('flow')) as FlowReport)
  for (const { message } of warnings) {
    expect(squeeze(logged)).toContain(squeeze(message))
    expect(squeeze(flow)).toContain(squeeze(message))
  }
  const clients = [(await report('clients')) as ClientsReport]
  expect(brokerWarnings(problems, clients, harness.clock.now())).toHaveLength(warnings.length)
  return warnings
}

/** Applications look things up, clean up and repeat their setup, and expect these errors. */
const EXPECTED =
  /^(Describe|List|\w*Delete|\w+Telemetry)|SECURITY_DISABLED|^CreatePartitions INVALID_P/

async function applicationOf(row: (typeof ROWS)[number], isWatched: boolean) {
  const start = BrokerHarness.start.bind(BrokerHarness)
  const observer = isWatched ? (clock) => new FlowObserver(clock) : undefined
  const spy = vi.spyOn(BrokerHarness, 'start')
  spy.mockImplementation((options) => start({ ...options, observer }))
  onTestFinished(() => spy.mockRestore())
  const app = await Application.start(row.broker)
  Object.assign(app.settings, row.settings)
  row.prepare?.(app)
  return app
}

describe.each([true, false])('a remedy (requests are watched: %s)', (isWatched) => {
  const cases = ROWS.flatMap((row) =>
    Object.entries(row.remedies).map(
      ([quote, remedy]) => [`${String(row.advice)}: ${quote}`, row, remedy] as const,
    ),
  )

  async function errorsOf({ harness }: Application) {
    const report = (await harness.broker().report({ about: 'clients' })) as ClientsReport
    return clientProblems([report], harness.clock.now())
  }

  // After this remedy the client creates no topic, so nothing shows that it was corrected.
  const visible = cases.filter(([title]) => !title.endsWith('use that topic'))

  sampledTest(9).for(visible)('%s ends the warning within a minute', async ([, row, remedy]) => {
    const app = await applicationOf(row, isWatched)
    const printed = (await app.run(row.run)).map((one) => `${one.message} ${adviceFor(one)}`)
    if (typeof remedy === 'function') await remedy(app, printed.join(' '))
    else Object.assign(app.settings, remedy)
    app.link.close()
    expect(await app.run('run' in remedy ? remedy.run : row.run)).toEqual([])
    app.link.close()
    app.pass(35_000)
    expect(await errorsOf(app)).toEqual([])
  })

  test.each([
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    'INVALID_TRANSACTION_TIMEOUT',
    'INVALID_SESSION_TIMEOUT',
    'TOPIC_AUTHORIZATION_FAILED',
  ])('is needed to end %s, although the client has stopped', async (error) => {
    const row = ROWS.find(({ advice }) => advice === error)
    const app = await applicationOf(row, isWatched)
    await app.run(row.run)
    await app.run(() => app.send(Metadata, 9, { topics: [] }))
    app.pass(60_000)
    expect(await errorsOf(app)).toMatchObject([{ error }])
  })

  test('is not needed after one overlapping restart of a transactional producer', async () => {
    const app = await applicationOf({} as never, isWatched)
    const producers = []
    await app.run(() => producers.push(app.startProducer()))
    await app.run(() => app.startProducer().run('orders', ['a'], true))
    producers[0].add('orders')
    expect(await errorsOf(app)).toHaveLength(1)
    app.pass(31_000)
    expect(await errorsOf(app)).toEqual([])
  })
})

describe.each([
  ['a cluster', [1, 2, 3], []],
  [
    'a broker with ACLs',
    [1],
    [
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users=User:ANONYMOUS',
    ],
  ],
])('the Overview of %s', (_, ids, set) => {
  test('has no problem for healthy clients, and ends an error after its remedy', async () => {
    const cluster = new ClusterHarness({ nodes: ids.length, voters: ids.length, set })
    cluster.telemetryOf = (clock) => new Telemetry(clock)
    for (const id of ids) cluster.boot(id)
    for (const id of ids) await cluster.running(id)
    const session = new ClusterSession({
      bootstrap: [{ host: '127.0.0.1', port: clientPort(1) }],
      network: cluster.wires.shared,
      clock: cluster.clock,
      queryNodes: (query) =>
        Promise.all(
          ids.map((id) => {
            const node = cluster.node(id).parts
            return reportOf({ node, telemetry: node['telemetry'] } as never, query)
          }),
        ),
    } as never)
    const problemsAfter = async (ms: number) => {
      const until = cluster.clock.monotonic() + ms
      await cluster.until(() => cluster.clock.monotonic() >= until)
      let overview
      void describeOverview(session).then((found) => (overview = found))
      await cluster.until(() => overview !== undefined)
      return [...overview.problems, ...overview.failures]
    }
    await cluster.createTopic('orders', ids)
    const job = cluster.link(1)
    for (let round = 0; round < 10; round++) {
      for (const probe of ['GET /health HTTP/1.1\r\n\r\n', 'SSH-2.0-scan\r\n'])
        cluster.link(1).bytes(Buffer.from(probe))
      for (const fetchOffset of [1000, 0]) {
        const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }]
        job.send(Fetch, 12, {
          maxWaitMs: 0,
          minBytes: 0,
          topics: [{ topic: 'orders', partitions }],
        })
      }
      job.send(Metadata, 9, { topics: [{ name: `test-${round}` }], allowAutoTopicCreation: false })
      job.send(DeleteTopics, 4, { topicNames: ['gone'], timeoutMs: 1000 })
      expect(await problemsAfter(3000)).toEqual([])
    }
    const create = (id: number, replicationFactor: number) =>
      cluster.link(id).send(CreateTopics, 7, {
        topics: [{ ...newTopic('new', 1), replicationFactor }],
        timeoutMs: 1000,
      })
    create(1, 5)
    expect(await problemsAfter(35_000)).toMatchObject([{ error: 'INVALID_REPLICATION_FACTOR' }])
    create(ids.at(-1), 1)
    expect(await problemsAfter(5000)).toEqual([])
  })
})

describe("a client's mistake", () => {
  sampledTest(10).for(ROWS.map((row) => [`${String(row.advice)} ${row.when ?? ''}`, row] as const))(
    '%s is named if it lasts',
    async ([, row]) => {
      const app = await applicationOf(row, true)
      const { clock } = app.harness
      // A request takes time, so that an error is later than the join before it.
      const send = app.send.bind(app)
      app.send = (...args) => (clock.advance(5), send(...args))
      const until = clock.now() + 30_000
      let failures = await app.run(row.run)
      while (clock.now() < until && failures.length > 0) {
        app.pass(3000)
        app.link.close()
        failures = await app.run(row.run)
      }
      // A client that only waits for its connection to be closed sends no request that could fail.
      const lasting = failures.filter(({ api, error, client, firstAt, lastAt, count }) => {
        const isRetried = lastAt - firstAt >= 25_000 && count > 3
        return isRetried && (api ?? client.id) !== null && !EXPECTED.test(`${api} ${error}`)
      })
      const warnings = await warningsOf(app.harness)
      const { problems } = (await app.harness
        .broker()
        .report({ about: 'problems' })) as ProblemsReport
      // A missing topic is only a notice for a client that neither produces nor consumes.
      const named = [...warnings, ...problems.filter(({ kind }) => kind === 'missing-topic')]
      const silent = lasting.filter(({ error, message, subject }) =>
        named.every((one) =>
          one.kind === 'missing-topic'
            ? one.topic !== subject.topic
            : error === null
              ? !one.message.includes(message)
              : one.error !== error,
        ),
      )
      expect(silent).toEqual([])
    },
  )
})

describe('a single broker', () => {
  async function running() {
    const broker = await Watched.start()
    const shop = broker.link('shop')
    append(shop, 'orders', ['a', 'b', 'c'])
    const consumer = broker.consumer('billing').fetch(0).commit(3)
    const run = (seconds: number) => {
      for (let left = seconds; left > 0; left -= 3) {
        shop.send(Produce, 9, produceDraft('orders', batchOf(['x'])))
        broker.harness.advance(3000)
        consumer.heartbeat()
      }
    }
    return { harness: broker.harness, run }
  }

  test('has no warning while it is healthy, despite health checks and scans', async () => {
    const { harness, run } = await running()
    for (let round = 0; round < 10; round++) {
      for (const probe of ['GET /health HTTP/1.1\r\n\r\n', 'SSH-2.0-scan\r\n']) {
        harness.link().bytes(Buffer.from(probe))
      }
      harness.link().close()
      run(3)
    }
    expect(await warningsOf(harness)).toEqual([])
  })

  test.each(['one connection', 'new connections'])(
    'has no warning if a client recovers from each error on %s',
    async (mode) => {
      const { harness, run } = await running()
      let job = harness.link({ clientId: 'job' })
      const fetch = (fetchOffset: number) => {
        const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }]
        const draft = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'orders', partitions }] }
        return job.sendRequest(Fetch, 12, draft).responses[0].partitions[0].errorCode
      }
      for (let round = 0; round < 10; round++) {
        expect([fetch(1000), fetch(0)]).toEqual([1, 0])
        if (mode === 'new connections') {
          job.close()
          job = harness.link({ clientId: 'job' })
        }
        run(3)
      }
      expect(await warningsOf(harness)).toEqual([])
    },
  )

  test.each(
    sampleAt([1], [
      ['ENOSPC', /the disk of \/data is full/],
      ['EMFILE', /too many open files/],
      ['EIO', /cannot read or write orders-0 .*EIO/],
    ] as const),
  )('names %s, and blames no client for it', async (code, cause) => {
    const { harness, run } = await running()
    harness.files.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code } : undefined))
    for (const seconds of [30, 150]) {
      run(seconds)
      const message = expect.stringMatching(cause)
      expect(await warningsOf(harness)).toMatchObject([{ kind: 'broker-fault', message }])
    }
    const report = async () =>
      (await harness.broker().report({ about: 'problems' })) as ProblemsReport
    expect((await report()).groups[0].message).toContain('broker fault')
    harness.files.decide(() => undefined)
    if (code === 'EIO') {
      await harness.stop()
      await harness.start()
    } else run(6)
    expect(await warningsOf(harness)).toEqual([])
    expect((await report()).resolved).toEqual([])
  })
})

describe('a cluster', () => {
  async function start(...set: string[]) {
    const cluster = new ClusterHarness({ set: ['min.insync.replicas=2', ...set] })
    cluster.telemetryOf = (clock) => new Telemetry(clock)
    for (const id of [1, 2, 3]) cluster.boot(id)
    for (const id of [1, 2, 3]) await cluster.running(id)
    return cluster
  }

  async function faultsAfter(cluster: ClusterHarness, ms: number, ids: number[]) {
    const until = cluster.clock.monotonic() + ms
    await cluster.until(() => cluster.clock.monotonic() >= until, ms + 1000)
    const reports = ids.map((id) => {
      const node = cluster.node(id).parts
      return reportOf({ node, telemetry: node['telemetry'] } as never, { about: 'problems' })
    })
    return (await Promise.all(reports))
      .flatMap((one) => (one as { faults?: Problem[] }).faults ?? [])
      .map(({ message }) => message)
  }

  const outages = simpleFaults.filter(({ name }) => /isolated|paused|killed|stopped/.test(name))

  test.each(sampleAt([1], outages))('names what a node that is $name takes down', async (scene) => {
    const cluster = await start()
    await cluster.createTopic('safe', [3, 1, 2])
    await cluster.createTopic('single', [3])
    await cluster.createTopic('pair', [1, 3])
    expect(await faultsAfter(cluster, 1000, [1, 2, 3])).toEqual([])
    await scene.play({ cluster, nodes: [1, 2, 3], note() {} } as never, [3, 1, 2], undefined)
    expect(
      (await faultsAfter(cluster, 30_000, [1, 2])).map((one) => one.slice(9)).toSorted(),
    ).toEqual(['rejects writes with acks=all to pair-0.', 'reports no leader for single-0.'])
  })

  test.each(sampleAt([1], [1, 2, 3]))(
    'has no fault during the failover from node %d',
    async (id) => {
      const cluster = await start()
      await cluster.createTopic('safe', [1, 2, 3], [2, 3, 1], [3, 1, 2])
      await cluster.kill(id)
      const others = [1, 2, 3].filter((one) => one !== id)
      for (let second = 0; second < 15; second++) {
        expect(await faultsAfter(cluster, 1000, others)).toEqual([])
      }
    },
  )

  test('leaves out its faults if samsa.findings.ignore names them', async () => {
    const cluster = await start('samsa.findings.ignore=broker-fault')
    for (const id of [2, 3]) await cluster.kill(id)
    expect(await faultsAfter(cluster, 30_000, [1])).toEqual([])
  })

  test('names a lost quorum until it is back', async () => {
    const cluster = await start()
    for (const id of [2, 3]) await cluster.kill(id)
    expect((await faultsAfter(cluster, 30_000, [1])).join()).toContain('no active controller')
    cluster.boot(2)
    await cluster.running(2)
    expect(await faultsAfter(cluster, 10_000, [1, 2])).toEqual([])
  })
})
