// Tests the checks for settings that a standalone broker would lose when it becomes a cluster node.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { readArrivals, writeArrivals } from '../../../storage/log/arrivals-file.ts'
import { cluster } from '../../../src/cli/cluster/command.ts'
import { moveIntoNode } from '../../../src/cli/cluster/grow.ts'
import { retentionChangeFindings, startFindings } from '../../../src/cli/cluster/new-settings.ts'
import { planFor, readPlan, writePlan } from '../../../src/cli/cluster/plan.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { AclHarness, WITH_ACLS } from '../../support/acl-harness.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { codecs, START_TIME } from '../../support/batches.ts'
import { BROKER, changeConfig } from '../../support/configs.ts'
import { createTopic, produced, produceDraft } from '../../support/requests.ts'
import { fakeContext } from '../fake-context.ts'

/**
 * Runs the checks and returns their findings and outcome. Uses --host, which does not need Java.
 */
async function checked(bench: BrokerHarness, words: string[], environment = {}) {
  const context = fakeContext({ fs: bench.memory, clock: bench.clock, environment })
  const goal = ['hand-over', '--host', '127.0.0.1', '--dry-run', '--data-dir', DATA]
  const end = await cluster(context, [...goal, ...words]).catch((error) => error.message)
  return `${context.printed.out}${end}`
}

/** Returns the error of `samsa cluster start`, which must leave the directory unchanged. */
async function rejectedStart({ memory: fs, clock }: BrokerHarness, ...words: string[]) {
  const before = fs.readdir(DATA)
  const start = ['start', '--nodes=1', '--data-dir', DATA, ...words]
  const end = await cluster(fakeContext({ fs, clock }), start).catch((error) => error.message)
  expect(fs.readdir(DATA)).toEqual(before)
  return end
}

const set = (...settings: string[]) => settings.flatMap((one) => ['--set', one])

test('rejects ACLs without an authorizer, even with --force', async () => {
  const bench = await AclHarness.start()
  bench.allow('alice', ['READ', 'TOPIC', 'orders'])
  const text = await checked(bench.broker, ['--force'])
  expect(text).toMatch(/^obstacle +The broker has ACLs, but the node has no authorizer/m)
  expect(text).toMatch(
    /^risk +The broker would lose its SASL_PLAINTEXT listeners when it becomes a cluster node/m,
  )
  expect(text).toContain('No node was moved')
  await bench.broker.stop()
  expect(await rejectedStart(bench.broker)).toContain('Set authorizer.class.name and super.users')
  for (const authorizer of [WITH_ACLS[4]!, 'authorizer.class.name=']) {
    expect(await checked(bench.broker, ['--force', ...set(authorizer)])).toContain(
      'All checks passed',
    )
  }
})

test('does not turn a broker that required authentication into an open one', async () => {
  const logins = [
    'sasl.enabled.mechanisms=SCRAM-SHA-256',
    'sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256',
    ...['plaintext', 'controller'].map(
      (listener) =>
        `listener.name.${listener}.scram-sha-256.sasl.jaas.config=` +
        'org.apache.kafka.common.security.scram.ScramLoginModule required username=a password=b;',
    ),
    'inter.broker.listener.name=PLAINTEXT',
    'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  ]
  const bench = await BrokerHarness.start({ set: logins })
  await bench.stop()
  expect(await checked(bench, ['--force'])).toMatch(
    /^obstacle +The broker would lose its SASL_PLAINTEXT listeners.*No node was moved/ms,
  )
  expect(await checked(bench, ['--force', ...set(...logins)])).toMatch(
    /^obstacle +.*--command-config/m,
  )
  expect(await rejectedStart(bench)).toMatch(/SASL_PLAINTEXT.*security.protocol.map.*authorizer/s)
  expect(await rejectedStart(bench, ...set(...logins))).toContain('--set authorizer.class.name=')
  writeFile(bench.memory, '/client.properties', Buffer.from(''))
  const client = ['--command-config', '/client.properties']
  expect(await checked(bench, [...client, ...set(...logins)])).toMatch(
    /^risk +The broker may have used an authorizer that allowed only super users.*--force to accept the risks/ms,
  )
  expect(await checked(bench, [...client, ...set(...logins, 'authorizer.class.name=')])).toContain(
    'All checks passed',
  )
})

test('reports environment variables and log directories that would be left behind', async () => {
  const bench = await BrokerHarness.start({ set: [`log.dirs=${DATA},/more`] })
  await bench.stop()
  expect(await checked(bench, [])).toMatch(/^obstacle +The broker used 2 log directories/m)
  const both = set(`log.dirs=${DATA}/node1,/more`)
  const environment = { KAFKA_LOG_RETENTION_MS: '-1', KAFKA_HEAP_OPTS: '-Xmx1G', KAFKA_HOME: '/k' }
  expect(await checked(bench, both, environment)).toMatch(
    /^risk +Cluster nodes ignore these environment variables: KAFKA_LOG_RETENTION_MS\. Use --set KEY=VALUE instead to set log.retention.ms\.$/m,
  )
  expect(await checked(bench, [...both, ...set('log.retention.ms=-1')], environment)).toMatch(
    /^note +The cluster node will listen on localhost:9092 .*\nAll checks passed/m,
  )
})

const DAY_MS = 86_400_000

/** A stopped broker without a retention limit, whose records are 30 days old. */
async function brokerWithOldRecords(prepare = (_link) => {}, { areFilesNew = false } = {}) {
  const bench = await BrokerHarness.start({
    epoch: START_TIME + 30 * DAY_MS,
    set: ['log.retention.ms=-1'],
  })
  const link = bench.link()
  const topics = {
    orders: {},
    audit: {},
    unlimited: { 'retention.ms': '-1' },
    compacted: { 'cleanup.policy': 'compact' },
    recent: {},
    empty: {},
  }
  for (const [name, configs] of Object.entries(topics)) {
    createTopic(link, name, { configs })
    if (name === 'empty') continue
    const timestamp = name === 'recent' ? bench.clock.now() : START_TIME
    const batch = buildBatch([{ timestamp, key: Buffer.from('k'), value: null }], {}, codecs)
    expect(produced(link.sendRequest(Produce, 9, produceDraft(name, batch))).errorCode).toBe(0)
  }
  prepare(link)
  await bench.stop()
  for (const name of areFilesNew ? [] : Object.keys(topics).filter((one) => one !== 'empty')) {
    const directory = `${DATA}/${name}-0`
    bench.memory.setModifiedTime(`${directory}/00000000000000000000.log`, START_TIME)
    if (name === 'recent') continue
    const old = { firstMs: START_TIME, lastMs: START_TIME }
    const arrivals = readArrivals(bench.memory, directory)!.map((entry) => ({ ...entry, ...old }))
    writeArrivals(bench.memory, directory, arrivals)
  }
  return bench
}

test('stops a hand-over and names the topics that the default retention would delete from', async () => {
  const bench = await brokerWithOldRecords()
  expect(await checked(bench, ['--force'])).toMatch(
    /^obstacle +As soon as it starts, the node would delete existing records from audit, orders.*No node was moved/ms,
  )
  for (const keep of [
    'log.retention.ms=-1',
    'log.retention.hours=1000',
    'log.cleanup.policy=compact',
  ]) {
    expect(await checked(bench, set(keep))).toContain('All checks passed')
  }
})

test('requires --force if the retention from --set would delete records', async () => {
  const bench = await brokerWithOldRecords()
  const week = set('log.retention.hours=168')
  expect(await checked(bench, week)).toMatch(/^risk +.* from audit, orders: .*No node was moved/ms)
  expect(await checked(bench, [...week, '--force'])).toContain('All checks passed')
  expect(await checked(bench, set('log.retention.ms=-1', 'log.retention.bytes=0'))).toMatch(
    /^risk +.* from audit, orders, recent, unlimited: /m,
  )
})

test('accepts a retention that is stored as a dynamic broker config', async () => {
  const bench = await brokerWithOldRecords((link) => {
    expect(changeConfig(link, '', 'log.retention.ms', { type: BROKER, text: '-1' })).toBe(0)
  })
  expect(await checked(bench, [])).toContain('All checks passed')
})

test('cluster start leaves a single broker unchanged if it would delete records', async () => {
  const bench = await brokerWithOldRecords()
  const context = fakeContext({ fs: bench.memory, clock: bench.clock })
  const before = bench.memory.readdir(DATA)
  await expect(cluster(context, ['start', '--data-dir', DATA])).rejects.toThrow(
    'would delete existing records from audit, orders',
  )
  expect(bench.memory.readdir(DATA)).toEqual(before)
})

/** A stopped cluster of one node with old records, whose stored settings are `settings`. */
async function clusterWithOldRecords(...settings) {
  return asCluster(await brokerWithOldRecords(), settings)
}

async function asCluster(bench: BrokerHarness, settings: string[]) {
  const { memory: fs } = bench
  const wishes = { voters: 1, port: undefined, set: settings }
  const plan = planFor(undefined, wishes, seededRandom(1))
  await bench.settled(moveIntoNode(fs, DATA, plan, () => writePlan(fs, DATA, plan)))
  return bench
}

test('keeps the stored retention with another --set, and rejects an --unset that loses records', async () => {
  const bench = await clusterWithOldRecords('log.retention.ms=-1')
  const context = fakeContext({ fs: bench.memory, clock: bench.clock })
  const unset = ['--unset', 'log.retention.ms']
  await expect(cluster(context, ['start', '--data-dir', DATA, ...unset])).rejects.toThrow(
    'would delete existing records from audit, orders',
  )
  expect(readPlan(bench.memory, DATA)!.set).toEqual(['log.retention.ms=-1'])
  expect(await checked(bench, unset)).toMatch(/^obstacle +.*audit, orders/m)
  expect(await checked(bench, set('num.partitions=3'))).toContain('All checks passed')
  expect(await checked(bench, ['--unset', 'log.retention'])).toContain(
    'remembers log.retention.ms.',
  )
})

test('reports records that only samsa.record.age=arrival keeps, which Apache Kafka lacks', async () => {
  const bench = await asCluster(await brokerWithOldRecords(undefined, { areFilesNew: true }), [])
  expect(await checked(bench, set('samsa.shortcuts=false'))).toMatch(/^obstacle +.*audit, orders/m)
  const before = readPlan(bench.memory, DATA)!
  const after = { ...before, set: [...before.set, 'samsa.record.age=timestamp'] }
  const context = fakeContext({ fs: bench.memory, clock: bench.clock })
  expect(retentionChangeFindings(context, DATA, before, after)).toEqual([
    { kind: 'obstacle', text: expect.stringContaining('audit, orders') },
  ])
  expect(retentionChangeFindings(context, DATA, after, before)).toEqual([])
})

test('checks the retention of a cluster with several voters', async () => {
  const { memory: fs, clock } = await clusterWithOldRecords('log.retention.ms=-1')
  const currentVoters = [1, 2, 3].map((voterId) => ({ voterId }))
  const state = { leaderId: 1, leaderEpoch: 1, votedId: -1, currentVoters, data_version: 0 }
  const file = `${DATA}/node1/__cluster_metadata-0/quorum-state`
  writeFile(fs, file, Buffer.from(JSON.stringify(state)))
  const before = { ...readPlan(fs, DATA)!, voters: 3, nodes: 3 }
  const findingsOf = (...settings) =>
    retentionChangeFindings(fakeContext({ fs, clock }), DATA, before, { ...before, set: settings })
  expect(findingsOf('log.retention.hours=1000')).toEqual([])
  expect(findingsOf('num.partitions=3')).toEqual([
    { kind: 'obstacle', text: expect.stringContaining('audit, orders') },
  ])
})

test('does not blame the default retention time for a loss to log.retention.bytes', async () => {
  const bench = await brokerWithOldRecords((link) => {
    for (const topic of ['orders', 'audit'])
      changeConfig(link, topic, 'retention.ms', { text: '-1' })
  })
  const text = await checked(bench, set('log.retention.bytes=0'))
  expect(text).toMatch(/^risk +.*log\.retention\.bytes=0/m)
  expect(text).not.toContain('obstacle')
})

test("reports records that exceed their topic's own retention.ms unless they age by arrival", async () => {
  const bench = await brokerWithOldRecords(
    (link) => {
      expect(changeConfig(link, 'orders', 'retention.ms', { text: String(DAY_MS) })).toBe(0)
    },
    { areFilesNew: true },
  )
  const unlimited = 'log.retention.ms=-1'
  expect(await checked(bench, set(unlimited, 'samsa.shortcuts=false'))).toMatch(
    /^obstacle +.* from orders: .*samsa\.record\.age/m,
  )
  expect(await checked(bench, set(unlimited, 'samsa.record.age=timestamp'))).toMatch(
    /^risk +.* from orders: /m,
  )
  expect(await checked(bench, set(unlimited))).toContain('All checks passed')
})

test('accepts the settings of a start that resumes an interrupted conversion', async () => {
  const { memory: fs, clock } = await clusterWithOldRecords('num.partitions=3')
  const plan = { ...readPlan(fs, DATA)!, growing: 'files' as const }
  writePlan(fs, DATA, plan)
  expect(startFindings(fakeContext({ fs, clock }), DATA, plan)).toEqual([])
})
