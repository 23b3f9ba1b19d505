// Tests what the readers get from their common fetcher: prefetching, its limits, and log truncation.
import { afterEach, expect, test, vi } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { type Client, consume, Consumer, Link, TopicFollower } from '../../src/client/index.ts'
import { startHarness } from './cluster-harness.ts'
import { sampledTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'

const codecs = new Codecs()
const T0 = { topic: 't', partition: 0 }
/** A batch of this size fills a partition's share of a Fetch response. */
const BATCH_BYTES = 600_000
const lettersOf = (records) => records.map(({ value }) => String.fromCodePoint(value[0])).join('')

type Take = (letters: string) => Promise<void> | void

/** Each reader passes the first letters of the records of `t` to `take`, and waits for it. */
const READERS = {
  async Consumer(client: Client, take: Take) {
    const consumer = new Consumer({ client, codecs, reset: () => 'earliest' })
    consumer.assign([T0])
    for (;;) {
      for (const { records } of await consumer.poll({ timeoutMs: 1000 })) {
        await take(lettersOf(records))
      }
    }
  },
  async consume(client: Client, take: Take) {
    const options = { codecs, follow: true, onRetriableError: () => undefined }
    for await (const records of consume(client, 't', options)) await take(lettersOf(records))
  },
  async TopicFollower(client: Client, take: Take) {
    const options = { client, codecs, gone: () => undefined }
    const follower = new TopicFollower({ ...options, take: (_, all) => take(lettersOf(all)) })
    follower.add('t', new Map())
  },
}
const NAMES = ['Consumer', 'consume', 'TopicFollower'] as const

afterEach(() => void vi.restoreAllMocks())

/** Collects the partitions of all Fetch requests. `replace` may return a response to use instead. */
function watchFetches(replace?: (requested) => unknown) {
  const fetches: { partition: number; fetchOffset: number }[] = []
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
    if (request.api.name !== 'Fetch') return call.call(this, request)
    const requested = (request.draft as { topics: { partitions: never[] }[] }).topics[0]!.partitions
    fetches.push(...requested)
    return (replace?.(requested) as never) ?? call.call(this, request)
  })
  return () => fetches.map(({ fetchOffset }) => fetchOffset)
}

function errorResponse(partitionIndex: number, errorCode: number) {
  const partitions = [{ partitionIndex, errorCode }]
  return { errorCode: errors.NONE, responses: [{ topic: 't', partitions }] }
}

async function startWithBacklog(letters: string) {
  const harness = await startHarness()
  await harness.create('t', 1)
  for (const letter of letters) await harness.write('t', [letter.repeat(BATCH_BYTES)])
  return harness
}

test.each(sampleAt([0], NAMES))(
  '%s fetches two responses ahead of a blocked caller, not more',
  async (name) => {
    const { cluster, newClient } = await startWithBacklog('abcdef')
    const offsets = watchFetches()
    let seen = ''
    let release: (() => void) | undefined
    void READERS[name](newClient(), async (letters) => {
      seen += letters
      if (release === undefined) await new Promise<void>((resolve) => (release = resolve))
    })
    await cluster.pass(3000)
    expect([seen, offsets()]).toEqual(['a', [0, 1, 2]])
    release!()
    await cluster.pass(3000)
    expect(seen).toBe('abcdef')
  },
)

test('nothing is prefetched while fetchMaxBytes are buffered, and a seek discards the buffer', async () => {
  const { cluster, newClient, pass } = await startWithBacklog('abcdef')
  const offsets = watchFetches()
  const options = { codecs, reset: () => 'earliest' as const, fetchMaxBytes: BATCH_BYTES }
  const consumer = new Consumer({ client: newClient(), ...options })
  const poll = async () => lettersOf((await pass(consumer.poll({ timeoutMs: 1000 })))[0]!.records)
  consumer.assign([T0])
  expect(await poll()).toBe('a')
  await cluster.pass(3000)
  expect([offsets(), await pass(consumer.position(T0))]).toEqual([[0, 1], 1])
  consumer.seek(T0, 4)
  expect(await poll()).toBe('e')
})

sampledTest(2).each(['Consumer', 'consume'] as const)(
  '%s returns the buffered records before the error of a later Fetch',
  async (name) => {
    const { newClient, pass } = await startWithBacklog('abcd')
    watchFetches(([{ fetchOffset }]) =>
      fetchOffset === 2 ? errorResponse(0, errors.CORRUPT_MESSAGE) : undefined,
    )
    const client = newClient()
    let seen = ''
    const reading = READERS[name](client, (letters) => {
      seen += letters
      return client.sleep(500)
    })
    await expect(pass(reading)).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
    expect(seen).toBe('ab')
  },
)

test('consume leaves no waiting Fetch on the client while its caller works', async () => {
  const { cluster, newClient, pass } = await startWithBacklog('a')
  const offsets = watchFetches()
  await pass(consume(newClient(), 't', { codecs, follow: true }).next())
  await cluster.pass(1000)
  expect(offsets()).toEqual([0])
})

test('consume stops at the initial end offset although more records have arrived', async () => {
  const { newClient, write, pass } = await startWithBacklog('abcd')
  const reader = consume(newClient(), 't', { codecs })
  let seen = lettersOf((await pass(reader.next())).value)
  await write('t', 'xy')
  const rest = async () => {
    for await (const records of reader) seen += lettersOf(records)
  }
  await pass(rest())
  expect(seen).toBe('abcd')
})

sampledTest(3).each(NAMES)(
  '%s rewinds to where the logs diverge after an unclean election',
  async (name) => {
    const set = ['unclean.leader.election.enable=true']
    const { cluster, write, newClient } = await startHarness({ nodes: 3, set })
    await cluster.createTopic('t', [2, 3])
    await write('t', 'ab')
    await cluster.stop(3)
    await write('t', 'cd')
    let seen = ''
    let release: (() => void) | undefined
    void READERS[name](newClient(), async (letters) => {
      seen += letters
      if (release === undefined) await new Promise<void>((resolve) => (release = resolve))
    })
    await cluster.until(() => seen === 'abcd')
    await cluster.stop(2)
    cluster.boot(3)
    await cluster.running(3)
    await write('t', 'xyz')
    release!()
    await cluster.pass(5000)
    expect(seen).toBe('abcdxyz')
  },
)

test('a failing partition does not delay the other partitions of its leader', async () => {
  const { cluster, create, write, newClient } = await startHarness()
  await create('t', 2)
  watchFetches((requested) =>
    requested.some(({ partition }) => partition === 1)
      ? errorResponse(1, errors.KAFKA_STORAGE_ERROR)
      : undefined,
  )
  let seen = ''
  void READERS.TopicFollower(newClient(), (letters) => void (seen += letters))
  await cluster.pass(10_000)
  for (const letter of 'abcde') {
    await write('t', letter)
    await cluster.pass(50)
    expect(seen.at(-1)).toBe(letter)
  }
})

test('partitions that are fetched to their end count towards the buffer limit', async () => {
  const { cluster, create, write, newClient, pass } = await startHarness()
  await create('t', 8)
  for (let partition = 0; partition < 8; partition++) {
    await write('t', ['a'.repeat(BATCH_BYTES)], partition)
  }
  const requests = vi.fn()
  watchFetches(requests)
  const reader = consume(newClient(), 't', { codecs, maxBytes: BATCH_BYTES })
  let seen = lettersOf((await pass(reader.next())).value)
  await cluster.pass(3000)
  expect(requests).toHaveBeenCalledTimes(2)
  const rest = async () => {
    for await (const records of reader) seen += lettersOf(records)
  }
  await pass(rest())
  expect(seen).toHaveLength(8)
})
