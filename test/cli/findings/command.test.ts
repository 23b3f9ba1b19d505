// Runs `samsa findings` and `samsa flow` against the broker of `samsa start`.
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { buildBatch } from '../../../protocol/records/index.ts'
import { startBroker } from '../../../src/broker/local-broker.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { reportGroup } from '../../../src/cli/groups/report.ts'
import { statusAdder } from '../../../src/cli/groups/status.ts'
import { bootstrapOf } from '../../../src/cli/shared/connection.ts'
import { WITHOUT_PROCESS } from '../../../src/cli/shared/without-process.ts'
import { start } from '../../../src/cli/start/command.ts'
import type { StartBroker } from '../../../src/cli/start/running-broker.ts'
import { connectClient, produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fakeContext } from '../fake-context.ts'
import { sampledTest } from '../../support/full-test.ts'
import { newTopic } from '../../support/requests.ts'
import { Coordinator } from '../../../src/client/connection/coordinator.ts'

const clock = systemClock()
const RECORD = { key: null, value: Buffer.from('a'), timestamp: 0 }

async function started(words: string[] = [], starter: StartBroker = startBroker, more = {}) {
  const context = fakeContext(more)
  const running = start(context, ['--memory', '--port', '0', ...words], starter)
  const { bootstrapServers } = await context.started()
  const bootstrap = bootstrapOf(bootstrapServers)
  const client = await connectClient({ network: tcpNetwork(), clock, bootstrap, clientId: 'shop' })
  /** Stops the broker and returns its log. */
  const stop = async () => {
    await client.close()
    context.signal('SIGTERM')
    await running
    return context.printed.out
  }
  onTestFinished(async () => {
    await stop()
  })
  const run = async (line: string, environment = {}, network = tcpNetwork()) => {
    const own = fakeContext({ clock, environment, network: async () => network })
    const code = await runCommand(own, [...line.split(' '), '-b', bootstrapServers])
    return { code, ...own.printed }
  }
  return { client, run, stop }
}

sampledTest(2).each([0, 1])(
  'names a record without a key that was sent with acks=%d',
  async (acks) => {
    const { openConsole } = WITHOUT_PROCESS
    const { client, run, stop } = await started([], startBroker, { openConsole })
    const configs = [{ name: 'cleanup.policy', value: 'compact' }]
    const topic = {
      name: 'users',
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs,
    }
    await client.send(CreateTopics, { topics: [topic], timeoutMs: 30_000 })
    expect((await run('findings')).out).toMatch(/^No warnings/)
    const topicData = [
      { name: 'users', partitionData: [{ index: 0, records: buildBatch([RECORD]) }] },
    ]
    await client.send(Produce, { acks, timeoutMs: 30_000, topicData }, { version: 9 }).catch(String)
    expect(JSON.parse((await run('findings --json')).out).warnings).toMatchObject([
      { error: 'INVALID_RECORD', clientId: 'shop', topic: 'users' },
    ])
    expect(await stop()).toMatch(/Fix: Every record .* key\.\n {2}See .*findings\.md#client-error/)
  },
)

test('names the client that auto-created topics, in a report of any size', async () => {
  const { client, run, stop } = await started()
  await client.metadata(
    Array.from({ length: 80 }, (_, i) => `${'a'.repeat(200)}${i}`),
    true,
  )
  expect(JSON.parse((await run('findings --json')).out).notices).toHaveLength(80)
  const log = await stop()
  expect(log).toContain('INFO  Created topic aaa')
  expect(log).not.toContain('auto-created')
})

test('the JSON log has the notice about an auto-created topic', async () => {
  const { client, stop } = await started(['--log-format', 'json'])
  await client.metadata(['orders'], true)
  expect(await stop()).toMatch(/"level":"info".*"kind":"topic-auto-created"/)
})

test('omits the status of a group that a member has joined since it was described', async () => {
  const { client } = await started()
  await new Coordinator(client, 'group', 'g').find()
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }]
  const timeouts = { sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000 }
  const join = { groupId: 'g', memberId: '', protocolType: 'consumer', protocols, ...timeouts }
  await expect
    .poll(() => client.send(JoinGroup, join, { version: 3 }), { timeout: 100_000 })
    .toMatchObject({ errorCode: 0 })
  const report = (await reportGroup(client, 'g'))!
  const reports = await statusAdder(fakeContext(), client)([report, { ...report, members: [] }])
  expect(reports.map(({ status }) => status?.kind)).toEqual(['rebalancing', undefined])
})

test('shows the writer of a topic', async () => {
  const { client, run } = await started()
  expect((await run('flow')).out).toBe('There are no topics yet.\n')
  await client.topic('orders', true)
  await produce(client, 'orders', [RECORD])
  expect((await run('flow orders')).out).toContain('written by  shop: 1 record')
})

test('shows the status of a group, and names a member that disconnects', async () => {
  const { client, run } = await started()
  // A report waits until the tracker is loaded. This member sends no heartbeat after its join.
  await run('findings')
  await client.topic('orders', true)
  await produce(client, 'orders', [RECORD])
  await client.send(FindCoordinator, { coordinatorKeys: ['billing'] })
  const member = { groupId: 'billing', memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 60_000 }
  const join = { ...member, subscribedTopicNames: ['orders'], topicPartitions: [] }
  await vi.waitFor(async () => {
    expect(
      (await client.send(ConsumerGroupHeartbeat, join)).assignment.topicPartitions,
    ).toHaveLength(1)
  }, 20_000)
  const { status } = JSON.parse((await run('groups --json')).out)
  expect((await run('groups')).out).toMatch(/STATUS\nbilling .* Unknown\n/)
  for (const line of ['groups describe billing', 'flow', 'flow orders', 'findings']) {
    expect((await run(line)).out).toContain(status.message)
  }
  await client.close()
  await vi.waitFor(async () => {
    expect((await run('findings')).out).toContain('a member that is not connected: shop')
  }, 20_000)
  expect(await run('groups reset billing --topic orders --to-earliest')).toMatchObject({ code: 0 })
  expect((await run('findings')).out).toMatch(/without leaving group billing.*orders-0/s)
})

test.each([
  ['--no-console', 'no console'],
  ['--set=samsa.profile=kafka', 'samsa.findings.enable'],
  ['--set=samsa.findings.enable=false', 'samsa.findings.enable'],
])('says why nothing is watched with %s', async (word, reason) => {
  const { client, run, stop } = await started([word])
  await client.topic('orders', true)
  for (const line of ['findings --json', 'flow']) {
    expect(await run(line)).toEqual({ code: 1, out: '', error: expect.stringContaining(reason) })
  }
  expect(await stop()).not.toContain('auto-created')
})

test("requires the console's password", async () => {
  const { run } = await started(['--set=samsa.token=open'])
  expect((await run('findings')).error).toContain('requires a password')
  expect((await run('flow', { SAMSA_TOKEN: 'shut' })).error).toContain('rejected the password')
  expect((await run('findings', { SAMSA_TOKEN: 'open' })).code).toBe(0)
})

test('fails for a broker that has no reports', async () => {
  const { run } = await started([], (options) => startBroker({ ...options, inquire: undefined }))
  expect((await run('findings')).error).toContain('does not report on its clients')
})

test('names an advertised address that cannot be reached, and still exits with 0', async () => {
  // The injected network refuses the advertised address, so nothing is sent to it.
  const { run } = await started(['--set', 'advertised.listeners=PLAINTEXT://wrong.invalid:19092'])
  const { code, out } = await run('findings --json', {}, refusing('wrong.invalid'))
  const message = expect.stringContaining('wrong.invalid:19092')
  const fix = expect.stringContaining('advertised.listeners')
  expect([code, JSON.parse(out)]).toMatchObject([0, { warnings: [], notices: [{ message, fix }] }])
})

const BY_TIMESTAMP = ['--set=samsa.record.age=timestamp']

test('warns of timestamps in seconds until the producer sends milliseconds', async () => {
  const { client, run } = await started(BY_TIMESTAMP)
  await client.send(CreateTopics, { topics: [newTopic('readings', 1)], timeoutMs: 30_000 })
  const warningsAfter = async (timestamp: number) => {
    await produce(client, 'readings', [{ ...RECORD, partition: 0, timestamp }])
    return JSON.parse((await run('findings --json')).out).warnings
  }
  for (const seconds of [1_700_000_000, 1_700_000_001])
    expect(await warningsAfter(seconds)).toMatchObject([
      { kind: 'old-timestamp', topic: 'readings' },
    ])
  expect(await warningsAfter(1_700_000_002_000)).toEqual([])
})

test.each([
  ['have all been deleted', 2, [{ kind: 'old-timestamp' }]],
  ['would keep its segment', 1, []],
])('judges a timestamp in seconds after records that %s', async (_, offset, warnings) => {
  const { client, run } = await started(BY_TIMESTAMP)
  await client.send(CreateTopics, { topics: [newTopic('readings', 1)], timeoutMs: 30_000 })
  const write = (timestamp: number) =>
    produce(client, 'readings', [{ ...RECORD, partition: 0, timestamp }])
  for (let i = 0; i < 2; i++) await write(clock.now())
  const topics = [{ name: 'readings', partitions: [{ partitionIndex: 0, offset }] }]
  await client.send(DeleteRecords, { topics, timeoutMs: 30_000 })
  await write(1_700_000_000)
  expect(JSON.parse((await run('findings --json')).out).warnings).toMatchObject(warnings)
})

test.each([
  ['a replay', 'notices', 1_600_000_000_000],
  ['timestamps in seconds', 'warnings', 1_700_000_000],
])('lists %s in %s until retention.ms is raised', async (_, list, timestamp) => {
  const { client, run } = await started(BY_TIMESTAMP)
  await client.send(CreateTopics, { topics: [newTopic('readings', 1)], timeoutMs: 30_000 })
  const report = async () => JSON.parse((await run('findings --json')).out)
  const empty = { warnings: [], notices: [] }
  await produce(client, 'readings', [{ ...RECORD, partition: 0, timestamp }])
  expect(await report()).toMatchObject({ ...empty, [list]: [{ kind: 'old-timestamp' }] })
  const configs = [{ name: 'retention.ms', configOperation: 0, value: '-1' }]
  const resources = [{ resourceType: 2, resourceName: 'readings', configs }]
  await client.send(IncrementalAlterConfigs, { resources, validateOnly: false })
  expect(await report()).toMatchObject(empty)
})

test("names the console's user in the banner if ACLs apply to it", async () => {
  const authorizer = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer'
  const openConsole = async () => ({ port: 8092, close: async () => undefined })
  const { stop } = await started(['--set', authorizer], startBroker, { openConsole })
  expect(await stop()).toContain('connects as User:ANONYMOUS')
})

function refusing(host: string) {
  const network = tcpNetwork()
  const connect = network.connect.bind(network)
  vi.spyOn(network, 'connect').mockImplementation((address, events, connected, tls) => {
    if (address.host !== host) return connect(address, events, connected, tls)
    queueMicrotask(() => connected(new Error('ECONNREFUSED')))
    return () => undefined
  })
  return network
}
