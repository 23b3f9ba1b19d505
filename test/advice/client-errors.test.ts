// Causes each client error, applies each remedy that Samsa prints, and expects no further error.
import { connect as connectTcp } from 'node:net'
import { connect, type ConnectionOptions } from 'node:tls'
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { silentLogger } from '../../base/logger.ts'
import { Metadata, Produce } from '../../protocol/api/index.ts'
import { errorName } from '../../protocol/errors.ts'
import { startBroker } from '../../src/broker/local-broker.ts'
import { loadConfig } from '../../src/config/load.ts'
import { adviceFor, allAdvice } from '../../src/telemetry/advice.ts'
import { Telemetry } from '../../src/telemetry/telemetry.ts'
import { batchOf } from '../support/batches.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { produced, produceDraft } from '../support/requests.ts'
import { issue } from '../support/test-ca.ts'
import { Application } from './application.ts'
import { ROWS } from './client-errors.ts'

/** The advice that no row follows, by reason. */
const NOT_FOLLOWED = {
  'It explains the error, and asks for no change': [
    'CreateTopics TOPIC_ALREADY_EXISTS',
    'DescribeGroups GROUP_ID_NOT_FOUND',
    'GROUP_ID_NOT_FOUND',
    'REBOOTSTRAP_REQUIRED',
    'RESOURCE_NOT_FOUND',
    'TRANSACTIONAL_ID_NOT_FOUND',
    'UNKNOWN_SERVER_ERROR',
    'BROKER_NOT_AVAILABLE',
    'transaction-coordinator',
  ],
  'A client gets this advice only for an injected fault': [
    'DUPLICATE_SEQUENCE_NUMBER',
    'INVALID_COMMIT_OFFSET_SIZE',
    'INVALID_FETCH_SIZE',
    'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
    'REASSIGNMENT_IN_PROGRESS',
    'TOPIC_ALREADY_EXISTS',
    'UNKNOWN_PRODUCER_ID',
  ],
  'The remedy needs a client that keeps an old topic ID': [
    'INCONSISTENT_TOPIC_ID',
    'UNKNOWN_TOPIC_ID',
  ],
  'The remedy needs a browser': ['http'],
  'The remedy needs a shell and a new process': ['file-limit'],
  'The cause needs 1 GiB of waiting batches': ['decompression-backlog'],
  'It is the advice of missing-tls or broker-certificate, for a client that says less': [
    'not-tls',
    'unfinished-tls',
  ],
}

for (const row of ROWS) {
  const key = row.advice
  const title = row.when === undefined ? key : `${key} (${row.when})`
  test.each(Object.entries(row.remedies))(`${title} ends with "%s"`, async (quote, remedy) => {
    const app = await Application.start(row.broker)
    Object.assign(app.settings, row.settings)
    row.prepare?.(app)
    const rejections = await app.run(row.run)
    const rejection = rejections.find((one) => adviceFor(one) === allAdvice()[key])
    expect(rejection, JSON.stringify(rejections)).toBeDefined()
    expect(key).toContain(/[A-Z]_[A-Z]/.test(key) ? rejection.error : rejection.cause)
    const printed = `${rejection.message} ${adviceFor(rejection)}`
    expect(printed).toContain(quote)
    if (typeof remedy === 'function') await remedy(app, printed)
    else Object.assign(app.settings, remedy)
    expect(await app.run('run' in remedy ? remedy.run : row.run)).toEqual([])
    expect(app.link.state()).toBe('open')
  })
}

test('a producer with acks=0 sees its error after it has followed the advice', async () => {
  const app = await Application.start()
  Object.assign(app.settings, { acks: 0, topic: 'missing' })
  const advice = (await app.run(() => app.produce())).map(adviceFor).join()
  const draft = produceDraft('missing', batchOf(['a']), {
    acks: Number(/Set acks=(\d)/.exec(advice)[1]),
  })
  expect(errorName(produced(app.admin.sendRequest(Produce, 9, draft)).errorCode)).toBe(
    'UNKNOWN_TOPIC_OR_PARTITION',
  )
})

async function write(cluster: ClusterHarness) {
  const sent = cluster
    .link(1)
    .send(Produce, 9, produceDraft('orders', batchOf(['a']), { acks: -1, timeoutMs: 100 }))
  await cluster.until(() => sent.response !== undefined)
  return produced(sent.response)
}

const describeOrders = (cluster: ClusterHarness, version = 0) =>
  cluster.link(1).sendRequest(Metadata, version, { topics: [{ name: 'orders' }] }).topics[0]
    .partitions[0]

const CLUSTER_ROWS = [
  ['NOT_ENOUGH_REPLICAS', 'Start the brokers that are down', 'stop', write],
  ['REQUEST_TIMED_OUT', 'whether a broker is down', 'kill', write],
  ['REPLICA_NOT_AVAILABLE', 'a broker that is down', 'stop', describeOrders],
] as const

test.each(CLUSTER_ROWS)('%s ends in a cluster with "%s"', async (error, quote, end, run) => {
  const cluster = await ClusterHarness.start({ set: ['min.insync.replicas=2'] })
  await cluster.createTopic('orders', [1, 3])
  await cluster[end](3)
  expect(errorName((await run(cluster)).errorCode)).toBe(error)
  expect(adviceFor({ error, message: null } as never)).toContain(quote)
  cluster.boot(3)
  await cluster.running(3)
  await cluster.until(() => describeOrders(cluster, 9).isrNodes.length === 2)
  expect((await run(cluster)).errorCode).toBe(0)
})

const ca = issue('ca')
const keystore = ({ store }) => ({ key: store, cert: store })
const TRUST = { ca: ca.certificate }
const IDENTITY = keystore(issue('app', { by: ca }))

/** The advice, a quote, the client's TLS options (null for plaintext), and those that it adds. */
const TLS_ROWS: [string, string, ConnectionOptions | null, ConnectionOptions][] = [
  ['missing-tls', 'security.protocol to SSL', null, { ...TRUST, ...IDENTITY }],
  ['broker-certificate', 'a truststore', IDENTITY, TRUST],
  ['client-certificate', 'a keystore', TRUST, IDENTITY],
  [
    'client-certificate',
    'a CA that the broker trusts',
    { ...TRUST, ...keystore(issue('app')) },
    IDENTITY,
  ],
]

// The in-memory network has no TLS.
test.each(TLS_ROWS)('%s ends with "%s"', async (key, quote, options, remedy) => {
  const { privateKey, chain } = issue('broker', { by: ca, hosts: ['127.0.0.1'] })
  const set = [
    'listeners=SSL://127.0.0.1:0',
    'inter.broker.listener.name=SSL',
    'ssl.client.auth=required',
    'ssl.keystore.type=PEM',
    'ssl.truststore.type=PEM',
    `ssl.keystore.key=${String(privateKey.export({ type: 'pkcs8', format: 'pem' }))}`,
    `ssl.keystore.certificate.chain=${chain}`,
    `ssl.truststore.certificates=${ca.certificate}`,
  ]
  const telemetry = new Telemetry(systemClock())
  const warn = vi.fn()
  const broker = await startBroker({
    config: loadConfig({ set }),
    log: { ...silentLogger, warn },
    memory: true,
    telemetry,
  })
  onTestFinished(() => broker.stop())
  const address = { host: '127.0.0.1', port: broker.listeners[0].port }
  const requestVersions = (tls: ConnectionOptions | null) =>
    new Promise((resolve) => {
      const socket = tls === null ? connectTcp(address) : connect({ ...address, ...tls })
      onTestFinished(() => void socket.destroy())
      socket.on('data', (bytes) => resolve(bytes.toString('hex', 4, 10) === '000000010000'))
      socket.on('error', () => resolve(false)).on('close', () => resolve(false))
      socket.write(Buffer.from('0000000a0012000000000001ffff', 'hex'))
    })
  const recorded = new Promise<void>((resolve) => (telemetry.onActivity = resolve))
  expect(await requestVersions(options)).toBe(false)
  await recorded
  const [rejection] = telemetry.rejections.list()
  expect(adviceFor(rejection), rejection.message).toContain(quote)
  expect(adviceFor(rejection)).toBe(allAdvice()[key])
  expect(warn.mock.calls.join()).toContain('needs security.protocol=SSL and a truststore')
  expect(await requestVersions({ ...options, ...remedy })).toBe(true)
})

test('all advice has either a row or a reason why it has none', () => {
  const rows = [
    ...ROWS.map(({ advice }) => advice),
    ...[...CLUSTER_ROWS, ...TLS_ROWS].map(([key]) => key),
  ]
  // The memory limit has its rows in memory-limit.test.ts.
  const followed = new Set([...rows, 'acks-zero', 'memory-limit'])
  const listed = [...followed, ...Object.values(NOT_FOLLOWED).flat()]
  expect(listed.toSorted()).toEqual(Object.keys(allAdvice()).toSorted())
})
