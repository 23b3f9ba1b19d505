// Tests how the reader behind search and export handles a leader that keeps returning an error.
import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { readNewestFirst } from '../../../src/addons/console/newest-first.ts'
import { connectClient, produce } from '../../../src/client/index.ts'
import { FakeCluster } from '../../client/fake-cluster.ts'

/** Starts reading a partition of three batches, which takes two fetches. */
async function start() {
  const cluster = await FakeCluster.start(1)
  const partition = cluster.topic('t', [0])[0]!
  const { network, clock } = cluster
  const options = { network, clock, bootstrap: [cluster.address()], requestTimeoutMs: 2000 }
  const client = await cluster.run(connectClient(options))
  const record = { timestamp: 1, key: null, value: Buffer.from('v'), partition: 0 }
  for (let i = 0; i < 3; i++) await cluster.run(produce(client, 't', [record]))
  const reader = readNewestFirst(client, 't', [{ partition: 0, start: 0, end: 3 }])
  const next = () => cluster.run(Promise.race([reader.next(), client.sleep(10_000)]))
  /** Makes fetches fail with a retriable error for `ms`. */
  const failFor = (ms: number): void => {
    partition.fetchErrorCode = errors.KAFKA_STORAGE_ERROR
    clock.at(clock.monotonic() + ms, () => delete partition.fetchErrorCode)
  }
  return { clock, next, failFor }
}

test('rejects with the fetch error once it has lasted for the request timeout', async () => {
  const { clock, next, failFor } = await start()
  const startedAt = clock.monotonic()
  failFor(60_000)
  await expect(next()).rejects.toThrow('fetch t-0: KAFKA_STORAGE_ERROR')
  expect(clock.monotonic() - startedAt).toBeCloseTo(2000, -2)
})

test('each outage has its own timeout', async () => {
  const { next, failFor } = await start()
  failFor(1500)
  expect(await next()).toMatchObject({ value: { from: 0 } })
  failFor(1500)
  expect(await next()).toMatchObject({ value: { from: 2 } })
  expect(await next()).toMatchObject({ done: true })
})
