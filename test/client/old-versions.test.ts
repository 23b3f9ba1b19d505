// The client against a broker that advertises only the versions of an old Apache Kafka release, and
// against coordinators and leaders that keep responding with a retriable error.
import { afterEach, expect, test, vi } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { createTopics } from '../../src/client/admin/topics.ts'
import { committedOffsets, consume, Consumer, describeGroup } from '../../src/client/index.ts'
import { LAST_STABLE, Link, listOffsets, Producer } from '../../src/client/index.ts'
import { Peer } from '../../src/net/peer.ts'
import { sampledTest } from '../support/full-test.ts'
import { send, startHarness } from './cluster-harness.ts'

const codecs = new Codecs()
/**
 * The highest versions of Produce, Fetch, ListOffsets, Metadata, the group APIs and CreateTopics.
 */
const RELEASES = {
  '2.8': { 0: 9, 1: 12, 2: 6, 3: 11, 8: 8, 9: 7, 10: 3, 11: 7, 12: 4, 13: 4, 14: 5, 19: 7 },
  '1.0': { 0: 5, 1: 6, 2: 2, 3: 5, 8: 3, 9: 3, 10: 1, 11: 2, 12: 1, 13: 1, 14: 1, 19: 2 },
  '0.10': { 0: 2 },
}

afterEach(() => void vi.restoreAllMocks())

/**
 * Makes the broker appear to support at most these versions. The returned list collects the
 * requests that exceed them.
 */
function advertise(highest: Record<number, number>): string[] {
  const exceeding: string[] = []
  // oxlint-disable-next-line typescript/unbound-method -- both are called with their own `this`
  const [range, call] = [Link.prototype.range, Peer.prototype.call]
  vi.spyOn(Link.prototype, 'range').mockImplementation(function (this: Link, api) {
    const real = range.call(this, api)
    return real && { min: 0, max: highest[api.key] ?? real.max }
  })
  vi.spyOn(Peer.prototype, 'call').mockImplementation(function (this: Peer, request, done) {
    if (request.version > (highest[request.api.key] ?? Infinity)) exceeding.push(request.api.name)
    call.call(this, request, done)
  })
  return exceeding
}

/** From now on every request of this API gets this response. */
function respond(name: string, response: unknown): void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
    return request.api.name === name ? (response as never) : call.call(this, request)
  })
}

sampledTest(2).each(['2.8', '1.0'] as const)(
  'a consumer group works with Apache Kafka %s',
  async (release) => {
    const { create, newClient, pass } = await startHarness()
    await create('t', 1)
    const exceeding = advertise(RELEASES[release])
    const client = newClient()
    expect((await pass(send(new Producer({ client }), 't', { value: 'v' }))).error).toBeNull()
    const consumer = new Consumer({ client, codecs, groupId: 'g', reset: () => 'earliest' })
    consumer.subscribe(['t'])
    expect(await pass(consumer.poll({ timeoutMs: 5000 }))).toMatchObject([{ nextOffset: 1 }])
    await pass(consumer.commit())
    await pass(consumer.close())
    expect((await pass(committedOffsets(client, 'g'))).get('t')?.get(0)).toBe(1)
    expect(await pass(describeGroup(client, 'g'))).toMatchObject({ members: [] })
    expect(exceeding).toEqual([])
  },
)

test('a broker without isolation levels has no transactions, so its whole log is stable', async () => {
  const { create, write, newClient, pass } = await startHarness()
  await create('t', 1)
  await write('t', 'ab')
  advertise({ 2: 1 })
  expect(await pass(listOffsets(newClient(), 't', [0], LAST_STABLE))).toEqual(new Map([[0, 2]]))
})

test('an operation that the broker is too old for fails with the required Kafka version', async () => {
  const { newClient, pass } = await startHarness()
  advertise(RELEASES['1.0'])
  await expect(pass(createTopics(newClient(), [{ name: 't' }]))).rejects.toThrow('Kafka 2.4')
  vi.restoreAllMocks()
  advertise(RELEASES['0.10'])
  const { error } = await pass(send(new Producer({ client: newClient() }), 't', { value: 'v' }))
  expect(error?.message).toContain('predates Apache Kafka 0.11')
})

test.each([
  ['JoinGroup', { name: 'classic' }],
  ['ConsumerGroupHeartbeat', { name: 'consumer', memberId: 'one' }],
] as const)('a member reports a coordinator that keeps rejecting %s', async (api, protocol) => {
  const { create, newClient, pass } = await startHarness()
  await create('t', 1)
  respond(api, { errorCode: errors.COORDINATOR_LOAD_IN_PROGRESS, errorMessage: null })
  const troubles = []
  const onRetriableError = ({ message }) => troubles.push(message)
  const client = newClient({ requestTimeoutMs: 1000 })
  const consumer = new Consumer({ client, codecs, groupId: 'g', protocol, onRetriableError })
  consumer.subscribe(['t'])
  await pass(consumer.poll({ timeoutMs: 5000 }))
  expect(troubles).toEqual([expect.stringContaining('COORDINATOR_LOAD_IN_PROGRESS')])
})

test('consume rejects when a retriable error outlasts the request timeout', async () => {
  const { create, write, newClient, pass } = await startHarness()
  await create('t', 1)
  await write('t', 'a')
  const partitions = [{ partitionIndex: 0, errorCode: errors.KAFKA_STORAGE_ERROR }]
  respond('Fetch', { errorCode: errors.NONE, responses: [{ topic: 't', partitions }] })
  const reader = consume(newClient({ requestTimeoutMs: 1000 }), 't', { codecs })
  await expect(pass(reader.next())).rejects.toMatchObject({ code: 'KAFKA_STORAGE_ERROR' })
})

test('ignores its own commit for a former topic after a rebalance', async () => {
  const { create, newClient, pass, remove, write } = await startHarness()
  // Before version 10, OffsetCommit identifies topics by name.
  advertise({ 8: 9 })
  await create('t', 1)
  await write('t', 'a')
  const options = { client: newClient(), codecs, groupId: 'g', autoCommitIntervalMs: 60_000 }
  const consumer = new Consumer({ ...options, reset: () => 'earliest' })
  const poll = async () => (await pass(consumer.poll({ timeoutMs: 5000 })))[0].records
  consumer.subscribe(['t'])
  expect(await poll()).toHaveLength(1)
  await remove('t')
  await create('t', 1)
  await write('t', 'bc')
  consumer.rejoin()
  expect(await poll()).toHaveLength(2)
})
