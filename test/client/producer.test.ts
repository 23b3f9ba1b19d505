import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../base/random.ts'
import { errors } from '../../protocol/errors.ts'
import { type Client, Producer } from '../../src/client/index.ts'
import type { ProducerOptions } from '../../src/client/index.ts'
import type { Network, SocketEvents } from '../../src/net/network.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { clientOf, passing, recordsOf } from '../support/broker-client.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'

function passedOn(events: SocketEvents): SocketEvents {
  return {
    bytes: (chunk) => events.bytes(chunk),
    drained: () => events.drained(),
    ended: () => events.ended?.(),
    closed: (error) => events.closed(error),
  }
}

/**
 * Returns a network that breaks a connection when `breaks` returns true, and loses the incoming
 * bytes.
 */
function breaking(network: Network, breaks: () => boolean): Network {
  return {
    listen: (address, accept) => network.listen(address, accept),
    connect(address, events, connected) {
      let destroy: () => void = () => undefined
      const bytes = (chunk: Buffer): void => (breaks() ? destroy() : events.bytes(chunk))
      const watched = { ...passedOn(events), bytes }
      network.connect(address, watched, (result) => {
        if (!(result instanceof Error)) destroy = () => result.destroy()
        connected(result)
      })
    },
  }
}

async function start(set: string[] = [], breaks: () => boolean = () => false) {
  const bench = await BrokerHarness.start({ set })
  const client = await clientOf(bench, breaking(bench.network, breaks))
  return { bench, client }
}

function sendAll(
  producer: Producer,
  topic: string,
  records: readonly (readonly [string, string])[],
): Promise<(string | null)[]> {
  return Promise.all(
    records.map(
      ([key, value]) =>
        new Promise<string | null>((resolve) => {
          const record = { timestamp: 1, key: Buffer.from(key), value: Buffer.from(value) }
          producer.send(topic, record, (error) => resolve(error?.message ?? null))
        }),
    ),
  )
}

async function readAll(client: Client, topic: string): Promise<string[]> {
  const records = await recordsOf(client, topic)
  return records.map(({ key, value }) => `${String(key)} ${String(value)}`)
}

test('records with several keys arrive once and in order, and each callback is called', async () => {
  const { bench, client } = await start()
  const producer = new Producer({ client })
  const records = Array.from({ length: 2000 }, (_, i) => [`k${i % 7}`, `${i}`] as const)
  const told = await passing(bench, sendAll(producer, 't', records))
  expect(told).toEqual(records.map(() => null))
  const found = await passing(bench, readAll(client, 't'))
  expect(found).toHaveLength(2000)
  for (let key = 0; key < 7; key++) {
    const mine = found.filter((line) => line.startsWith(`k${key} `))
    expect(mine).toEqual(records.filter(([k]) => k === `k${key}`).map(([k, v]) => `${k} ${v}`))
  }
})

test.each(sampleAt([0], [1, 2, 3, 4]))(
  'lost responses do not lose, duplicate or reorder records (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    let left = 0
    const { bench, client } = await start(
      [],
      () => left > 0 && randomBelow(random, 3) === 0 && left-- > 0,
    )
    const retriableErrors: boolean[] = []
    const options: ProducerOptions = {
      client,
      onRetriableError: (error) => retriableErrors.push(error !== null),
    }
    const producer = new Producer(options)
    left = 20
    const records = Array.from({ length: 300 }, (_, i) => [`k${i % 5}`, `${i}`] as const)
    for (let from = 0; from < records.length; from += 50) {
      const part = records.slice(from, from + 50)
      expect(await passing(bench, sendAll(producer, 't', part))).toEqual(part.map(() => null))
    }
    left = 0
    const found = await passing(bench, readAll(client, 't'))
    for (let key = 0; key < 5; key++) {
      const mine = found.filter((line) => line.startsWith(`k${key} `))
      expect(mine).toEqual(records.filter(([k]) => k === `k${key}`).map(([k, v]) => `${k} ${v}`))
    }
    expect(retriableErrors[0]).toBe(true)
    expect(retriableErrors.at(-1)).toBe(false)
  },
)

/**
 * Rewrites some responses to report a sequence error, as a broker does that has lost the producer's
 * state. Assumes Produce v13 responses for one partition.
 */
function forgetting({ network, clock }: BrokerHarness, forgets: () => boolean): Network {
  const [topicIdAt, errorCodeAt, length] = [10, 31, 80]
  return {
    listen: (address, accept) => network.listen(address, accept),
    connect(address, events, connected) {
      const bytes = (chunk: Buffer): void => {
        const isProduced = chunk.length < length && chunk.length > errorCodeAt + 10
        if (isProduced && chunk[topicIdAt - 1] === 2 && chunk[topicIdAt + 16] === 2 && forgets()) {
          chunk.writeInt16BE(errors.OUT_OF_ORDER_SEQUENCE_NUMBER, errorCodeAt)
        }
        // Delays the response for longer than the retry backoff.
        const late = Buffer.from(chunk)
        clock.at(clock.monotonic() + 25, () => events.bytes(late))
      }
      network.connect(address, { ...passedOn(events), bytes }, connected)
    },
  }
}

test.each(sampleAt([0], [1, 2, 3]))(
  'a producer whose state the broker lost keeps all records in order (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    const bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
    let forgotten = 0
    const network = forgetting(bench, () => randomBelow(random, 3) === 0 && ++forgotten > 0)
    const producer = new Producer({ client: await clientOf(bench, network) })
    const sent: Promise<(string | null)[]>[] = []
    for (let i = 0; i < 200; i++) {
      sent.push(sendAll(producer, 't', [['k', `${i}`]]))
      // New records are sent while others are waiting for a retry.
      await passing(
        bench,
        new Promise((resolve) => bench.clock.at(bench.clock.monotonic() + 7, () => resolve(null))),
      )
    }
    expect((await passing(bench, Promise.all(sent))).flat()).toEqual(sent.map(() => null))
    expect(forgotten).toBeGreaterThan(10)
    const found = await passing(bench, readAll(await clientOf(bench), 't'))
    expect([...new Set(found)]).toEqual(sent.map((_, i) => `k ${i}`))
  },
)

test('an oversized record fails alone, and the records around it arrive', async () => {
  const { bench, client } = await start(['message.max.bytes=2000'])
  const producer = new Producer({ client })
  const large = 'x'.repeat(3000)
  const records = Array.from({ length: 20 }, (_, i) => ['k', i === 7 ? large : `${i}`] as const)
  const told = await passing(bench, sendAll(producer, 't', records))
  expect(told.filter((error) => error !== null)).toEqual([
    expect.stringContaining('MESSAGE_TOO_LARGE'),
  ])
  expect(told[7]).not.toBeNull()
  const found = await passing(bench, readAll(client, 't'))
  expect(found).toEqual(records.filter((_, i) => i !== 7).map(([k, v]) => `${k} ${v}`))
})

test('an invalid topic name is rejected without affecting other topics', async () => {
  const { bench, client } = await start()
  const producer = new Producer({ client })
  const rejected = await passing(bench, sendAll(producer, 'a b', [['k', 'v']]))
  expect(rejected).toEqual([expect.stringContaining('INVALID_TOPIC_EXCEPTION')])
  expect(await passing(bench, sendAll(producer, 't', [['k', 'v']]))).toEqual([null])
})

test('close fails pending records and all later ones', async () => {
  const { bench, client } = await start()
  const producer = new Producer({ client })
  const sent = sendAll(producer, 't', [['k', 'v']])
  producer.close()
  expect(await passing(bench, sent)).toEqual([
    'The producer was closed before the record was acknowledged',
  ])
  expect(await passing(bench, sendAll(producer, 't', [['k', 'v']]))).toEqual([
    'The producer is closed',
  ])
})

fullTest('close fails each of 200,000 records that are queued for one partition', async () => {
  const { bench, client } = await start(['num.partitions=1'])
  const producer = new Producer({ client })
  await passing(bench, sendAll(producer, 't', [['k', 'v']]))
  const record = { timestamp: 1, key: null, value: null }
  let failed = 0
  for (let i = 0; i < 200_000; i++) producer.send('t', record, (error) => error && failed++)
  producer.close()
  expect(failed).toBe(200_000)
})
