// A dead letter goes back once, whatever happens between and during the runs.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { OPERATIONS, RESOURCE_TYPES } from '../../../protocol/acls.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { sendBack as send } from '../../../src/addons/dead-letters/send-back.ts'
import { connectClient, produce } from '../../../src/client/index.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { until } from '../../support/broker-client.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { createTopic, deleteTopic } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { sceneOf, streamsHeaders } from './scene.ts'

/** After `sends` writes, nothing leaves or reaches the process, as after a kill. */
function killable(network, sends) {
  const state = { left: sends }
  const connect = (address, events, connected) =>
    network.connect(
      address,
      {
        bytes: (chunk) => state.left > 0 && events.bytes(chunk),
        drained: () => events.drained(),
        closed: (error) => events.closed(error),
      },
      (socket) => {
        if (!(socket instanceof Error)) {
          const original = socket.send.bind(socket)
          socket.send = (parts, sent) => (state.left-- > 0 ? original(parts, sent) : sent?.())
        }
        connected(socket)
      },
    )
  return { isKilled: () => state.left <= 0, network: async () => ({ connect }) }
}

function deleteBefore(harness, offset) {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 1, offset }] }]
  harness.link().sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 })
}

const statusOf = async (list) => JSON.parse((await list('--json')).out).status

test.each(seedsOf(1, 12, 1))(
  'sends each record once and in order, with kills at random points (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    const { harness, write, read, start, sendBack } = await sceneOf()
    const letters = Array.from({ length: 3000 }, (_, i) => ({
      value: String(i),
      partition: i % 2,
      headers: streamsHeaders(i % 2, i >> 1),
    }))
    await write(
      'orders',
      letters.map(({ value, partition }) => ({ value, partition })),
    )
    await write('dead', letters)
    for (let kills = 0; kills < 3; kills++) {
      const { isKilled, network } = killable(harness.network, 20 + (random.uint32() % 25))
      const { printed } = start(['send-back', 'dead'], { network })
      await until(harness, () => isKilled() || printed.out !== '')
    }
    expect((await sendBack()).code).toBe(0)
    const returned = (await read()).filter(({ headers }) => headers.length > 0)
    for (const partition of [0, 1]) {
      const valuesOf = (all) =>
        all.filter((one) => one.partition === partition).map(({ value }) => value)
      expect(valuesOf(returned)).toEqual(valuesOf(letters))
    }
  },
)

sampledTest(2).each([[[]], [['group.min.session.timeout.ms=20000']]])(
  'sends each record once if three runs start together (%j)',
  async (set) => {
    const { fail, values, start } = await sceneOf({ set })
    await fail('a', 'b')
    const results = []
    for (const running of [1, 2, 3].map(() => start(['send-back', 'dead', '--json'])))
      results.push(await running.finished())
    expect(results.map(({ out }) => JSON.parse(out).count).toSorted((a, b) => a - b)).toEqual([
      0, 0, 2,
    ])
    expect(results.map(({ error }) => error)).toContain(
      'Waiting for another send-back of dead to end.\n',
    )
    expect(await values()).toEqual(['a', 'b', 'a', 'b'])
  },
)

test('treats a record that fails again as a new dead letter, and replaces its proof', async () => {
  const { fail, write, read, list, sendBack, deadId } = await sceneOf()
  await fail('a')
  await sendBack()
  const [, returned] = await read()
  await write('dead', [
    { ...returned, partition: 0, headers: [...returned.headers, ...streamsHeaders(1, 1)] },
  ])
  expect(await statusOf(list)).toEqual({ new: 1, sent: 1, unknown: 0 })
  await sendBack()
  await sendBack()
  expect((await read()).map(({ headers }) => headers)).toEqual([
    [],
    ...[0, 1].map((offset) => [['samsa.dead-letter', `${deadId}:0:${offset}`]]),
  ])
})

test('leaves a dead letter that arrives during the run for the next run', async () => {
  const { harness, fail, values, start } = await sceneOf({
    set: ['group.initial.rebalance.delay.ms=3000'],
  })
  await fail('a')
  const running = start(['send-back', 'dead'])
  const startedAt = harness.clock.now()
  await until(harness, () => harness.clock.now() > startedAt + 1000)
  await fail('b')
  await running.finished()
  expect(await values()).toEqual(['a', 'b', 'a'])
})

test('does not take the proofs of a deleted dead letter topic for those of the new one', async () => {
  const { harness, client, fail, values, sendBack } = await sceneOf()
  await fail('a')
  await sendBack()
  deleteTopic(harness.link(), 'dead')
  createTopic(harness.link(), 'dead')
  client.invalidateTopic('dead')
  await fail('b')
  await sendBack()
  expect(await values()).toEqual(['a', 'a', 'b', 'b'])
})

test('finds the proofs in a recreated source, below the offsets that the headers name', async () => {
  const { write, values, sendBack } = await sceneOf()
  await write(
    'dead',
    [3, 4].map((offset) => ({ value: `at ${offset}`, headers: streamsHeaders(1, offset) })),
  )
  await sendBack()
  await write(
    'orders',
    [1, 2, 3, 4].map(() => ({ value: 'other', partition: 1 })),
  )
  await sendBack()
  expect((await values()).filter((value) => value !== 'other')).toEqual(['at 3', 'at 4'])
})

test('finds such a proof even if a dead letter of the new source is read first', async () => {
  const { harness, write, values, sendBack } = await sceneOf()
  await write('dead', [{ value: 'old', partition: 1, headers: streamsHeaders(1, 3) }])
  await sendBack()
  await write(
    'orders',
    ['1', '2', '3', '4'].map((value) => ({ value, partition: 1 })),
  )
  const timestamp = harness.clock.now() - 60_000
  await write('dead', [{ value: '2', timestamp, headers: streamsHeaders(1, 2) }])
  await sendBack()
  expect(await values()).toEqual(['old', '1', '2', '3', '4', '2'])
})

test('finds the proofs of dead letters that come in descending order', async () => {
  const { harness, write, list, sendBack } = await sceneOf()
  for (const offset of [0, 2, 4, 6, 8]) {
    const value = `at ${offset}`
    await write('orders', [{ value, partition: 1 }])
    // The last two have older timestamps, so they are read first.
    const place = offset < 6 ? {} : { partition: 1, timestamp: harness.clock.now() - 60_000 }
    await write('dead', [{ value, ...place, headers: streamsHeaders(1, offset) }])
    await sendBack()
  }
  expect(await statusOf(list)).toEqual({ new: 0, sent: 5, unknown: 0 })
})

test('needs a choice only for dead letters whose proof may have been deleted', async () => {
  const { harness, fail, values, list, sendBack } = await sceneOf()
  await fail('a')
  await sendBack()
  await fail('b', 'c')
  deleteBefore(harness, 3)
  expect(await statusOf(list)).toEqual({ new: 2, sent: 0, unknown: 1 })
  expect(await sendBack()).toMatchObject({
    code: 1,
    error: expect.stringMatching(
      /^1 dead letter may have been sent back before[^]*--resend unknown/,
    ),
  })
  expect(await values()).toEqual(['c'])
  expect((await sendBack('--resend', 'none')).out).toContain('Skipped 1 that may have been')
  await sendBack('--resend', 'unknown')
  await sendBack('--resend', 'unknown')
  expect(await values()).toEqual(['c', 'b', 'c', 'a'])
  await sendBack('--resend', 'all')
  expect(await values()).toEqual(['c', 'b', 'c', 'a', 'a', 'b', 'c'])
})

test('needs a choice once compaction has removed a later record, and not before', async () => {
  const configs = {
    'cleanup.policy': 'compact',
    'segment.ms': '60000',
    'min.cleanable.dirty.ratio': '0',
  }
  const { harness, fail, write, values, list, sendBack } = await sceneOf({ configs })
  await fail('a')
  expect((await sendBack()).code).toBe(0)
  for (const key of ['a', 'b', 'c']) {
    await write('orders', [{ key, value: 'newer', partition: 1 }])
    const startedAt = harness.clock.now()
    harness.advance(70_000)
    await until(harness, () => harness.clock.now() > startedAt + 71_000)
  }
  expect(await values()).not.toContain('a')
  expect(await statusOf(list)).toEqual({ new: 0, sent: 0, unknown: 1 })
})

test('does not take the markers of transactions for deleted records', async () => {
  const { harness, write, list } = await sceneOf()
  await write('dead', [{ headers: streamsHeaders(0) }])
  const producer = new TxnProducer(harness.link(), 'job')
  producer.findCoordinator()
  producer.init(60_000)
  for (const isCommitted of [true, false, true]) {
    producer.add('orders')
    producer.produce('orders', ['x'])
    producer.end(isCommitted)
  }
  expect(await statusOf(list)).toEqual({ new: 1, sent: 0, unknown: 0 })
})

test.each([
  ['the source', 1, 'TOPIC', 'orders'],
  ["the lock's group", 0, 'GROUP', 'samsa-dead-letters-dead'],
])('without the permission to read %s, exits with %i', async (_, code, type, resourceName) => {
  const { harness, fail, sendBack } = await sceneOf({
    set: [
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found=true',
    ],
  })
  await fail('a', 'b')
  const acl = {
    resourceType: RESOURCE_TYPES.findIndex((one) => one === type),
    resourceName,
    principal: 'User:*',
    host: '*',
  }
  const creations = [
    { ...acl, operation: OPERATIONS.indexOf('ALL'), permissionType: 3 },
    { ...acl, operation: OPERATIONS.indexOf('READ'), permissionType: 2 },
  ]
  harness.link().sendRequest(CreateAcls, 3, { creations })
  expect((await sendBack()).code).toBe(code)
  expect((await sendBack('--resend', 'unknown')).out).toMatch(
    code === 0 ? /^Found no dead letters to send/ : /^Sent 2 /,
  )
})

fullTest('says how far it got when it is stopped, and releases the lock', async () => {
  const { harness, write, values, start, sendBack } = await sceneOf()
  await write(
    'dead',
    Array.from({ length: 5000 }, (_, i) => ({
      value: String(i),
      partition: i % 2,
      headers: streamsHeaders(),
    })),
  )
  const running = start(['send-back', 'dead'])
  await until(harness, () => true)
  const { code, error } = await running.stop()
  expect([code, error]).toEqual([130, expect.stringMatching(/^Stopped\. /)])
  expect((await sendBack()).error).toBe('')
  expect(await values()).toHaveLength(5000)
})

fullTest("waits for an earlier run's write that is not yet replicated", async () => {
  const cluster = await ClusterHarness.start({ nodes: 4, voters: 3 })
  await cluster.createTopic('orders', [1, 4])
  await cluster.createTopic('dead', [1])
  const settled = async (work) => {
    let isDone = false
    work.finally(() => (isDone = true)).catch(() => undefined)
    await cluster.until(() => isDone)
    return work
  }
  const bootstrap = [{ host: 'localhost', port: clientPort(1) }]
  const client = await settled(
    connectClient({ network: cluster.wires.shared, clock: cluster.clock, bootstrap }),
  )
  const header = (key, text) => ({ key, value: Buffer.from(text) })
  const record = { key: null, value: Buffer.from('a') }
  await settled(
    produce(client, 'dead', [
      { ...record, headers: streamsHeaders(0).map(([key, text]) => header(key, text)) },
    ]),
  )
  cluster.pause(4)
  const { topicId } = await settled(client.topic('dead'))
  await settled(
    produce(
      client,
      'orders',
      [{ ...record, headers: [header('samsa.dead-letter', `${topicId}:0:0`)] }],
      { acks: 1 },
    ),
  )
  const { found } = await settled(
    send(client, { topic: 'dead', codecs: new Codecs(), random: seededRandom(1), isDryRun: true }),
  )
  expect(found).toEqual({ new: 0, sent: 1, unknown: 0 })
})

test('does not write what it has prepared once it has lost its lock', async () => {
  const { harness, fail, values, start, sendBack } = await sceneOf()
  await fail('a')
  // The first run hangs from the moment at which it asks for a producer ID.
  const state = { held: undefined as (() => void)[] | undefined, isResumed: false }
  const connect = (address, events, connected) =>
    harness.network.connect(address, events, (socket) => {
      if (!(socket instanceof Error)) {
        const original = socket.send.bind(socket)
        socket.send = (parts, sent) => {
          const bytes = Buffer.concat(parts as Uint8Array[])
          if (bytes.readInt16BE(4) === InitProducerId.key) state.held ??= []
          if (state.held && !state.isResumed) state.held.push(() => original([bytes], sent))
          else original(parts, sent)
        }
      }
      connected(socket)
    })
  const first = start(['send-back', 'dead'], { network: async () => ({ connect }) })
  await until(harness, () => state.held !== undefined)
  expect((await sendBack()).out).toMatch(/^Sent 1 /)
  state.isResumed = true
  for (const release of state.held!) release()
  expect((await first.finished()).error).toContain('lost its lock')
  expect(await values()).toEqual(['a', 'a'])
})
