// Tests responses that arrive while earlier records are still buffered, or after the owner of the
// fetcher has moved on.
import { afterEach, expect, test, vi } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { Consumer, Link, TopicFollower } from '../../src/client/index.ts'
import { sampledTest } from '../support/full-test.ts'
import { startHarness } from './cluster-harness.ts'

const codecs = new Codecs()
const T0 = { topic: 't', partition: 0 }
/** A batch of this size fills a partition's share of a Fetch response. */
const BATCH_BYTES = 600_000
const lettersOf = (records) => records.map(({ value }) => String.fromCodePoint(value[0])).join('')

afterEach(() => void vi.restoreAllMocks())

/** Lets `edit` change each response to this API before the client sees it. */
function editResponses(name: string, edit: (response, draft) => unknown) {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
    const response = await call.call(this, request)
    if (request.api.name === name) await edit(response, request.draft)
    return response
  })
}

/** Overrides fields of the responses to the Fetch requests for one offset. */
function respondAt(offset: number, fields: object) {
  editResponses('Fetch', ({ responses }, { topics }) => {
    if (topics[0].partitions[0].fetchOffset !== offset) return
    Object.assign(responses[0].partitions[0], { records: null }, fields)
  })
}

async function startWithBacklog(letters: string, reset: 'earliest' | 'none' = 'earliest') {
  const harness = await startHarness()
  await harness.create('t', 1)
  for (const letter of letters) await harness.write('t', [letter.repeat(BATCH_BYTES)])
  const client = harness.newClient()
  const options = { client, codecs, reset: () => (reset === 'none' ? undefined : reset) }
  const consumer = new Consumer(options)
  consumer.assign([T0])
  consumer.seek(T0, 0)
  const poll = () => harness.pass(consumer.poll({ timeoutMs: 1000 }))
  const read = async () => lettersOf((await poll()).flatMap(({ records }) => records))
  return { ...harness, consumer, poll, read }
}

test('a failed prefetch does not make the partition look caught up', async () => {
  const { cluster, poll } = await startWithBacklog('abcd')
  respondAt(2, { errorCode: errors.NOT_LEADER_OR_FOLLOWER })
  await poll()
  await cluster.pass(1000)
  expect(await poll()).toMatchObject([{ nextOffset: 2, readableEnd: 4 }])
})

test('buffered records are not returned once the leader has reported their truncation', async () => {
  const { admin, cluster, read } = await startWithBacklog('abcd', 'none')
  let isTruncated = false
  editResponses('Fetch', async ({ responses }, { topics, maxWaitMs }) => {
    const [response] = responses[0].partitions
    isTruncated ||= topics[0].partitions[0].fetchOffset === 2
    if (!isTruncated) return
    Object.assign(response, { records: null, highWatermark: 1 })
    if (topics[0].partitions[0].fetchOffset > 1)
      response.divergingEpoch = { epoch: 0, endOffset: 1 }
    else await admin.sleep(maxWaitMs)
  })
  expect(await read()).toBe('a')
  await cluster.until(() => isTruncated)
  expect(await read()).toBe('')
})

sampledTest(2).each(['a seek', 'a new assignment'])(
  '%s discards the error of a prefetch',
  async (how) => {
    const { cluster, consumer, read } = await startWithBacklog('abcd', 'none')
    respondAt(1, { errorCode: errors.OFFSET_OUT_OF_RANGE })
    expect(await read()).toBe('a')
    await cluster.pass(1000)
    if (how === 'a new assignment') for (const all of [[], [T0]]) consumer.assign(all)
    consumer.seek(T0, 3)
    expect(await read()).toBe('d')
  },
)

test('a consumer recovers if a lagging broker names a deleted topic that it never saw', async () => {
  const { admin, cluster, create, newClient, pass, remove, write } = await startHarness()
  await create('t', 1)
  const deletedId = (await pass(admin.topic('t'))).topicId
  await remove('t')
  await create('t', 1)
  await write('t', 'a')
  const options = { codecs, reset: () => 'earliest' as const, metadataMaxAgeMs: 1000 }
  const consumer = new Consumer({ client: newClient(), ...options })
  consumer.assign([T0])
  let seen = ''
  void (async () => {
    for (;;) {
      for (const one of await consumer.poll({ timeoutMs: 1000 })) seen += lettersOf(one.records)
    }
  })()
  await cluster.until(() => seen === 'a')
  let isLagging = true
  editResponses('Metadata', ({ topics }) => {
    if (isLagging) topics[0].topicId = deletedId
    isLagging = false
  })
  await cluster.until(() => !isLagging)
  await write('t', 'b')
  await cluster.pass(60_000)
  expect(seen.at(-1)).toBe('b')
})

test('TopicFollower reads all partitions of a topic that `gone` adds again', async () => {
  const { cluster, create, newClient, remove, write } = await startHarness()
  await create('t', 1)
  await write('t', 'a')
  let seen = ''
  let release: (() => void) | undefined
  const follower: TopicFollower = new TopicFollower({
    client: newClient(),
    codecs,
    take: async (_, records) => {
      seen += lettersOf(records)
      if (release === undefined) await new Promise<void>((resolve) => (release = resolve))
    },
    gone: (topic) => follower.add(topic, new Map()),
  })
  follower.add('t', new Map())
  await cluster.until(() => seen === 'a')
  await remove('t')
  await create('t', 2)
  await write('t', 'b', 1)
  release!()
  await cluster.pass(3000)
  expect(seen).toBe('ab')
})
