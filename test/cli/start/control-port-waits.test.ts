// Tests that a plain wait on the control port of `samsa start` skips the seed without a reset.
import { expect, test } from 'vitest'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { freePorts } from '../../support/port.ts'
import { repository } from '../project/harness.ts'

test("skips the seed's records, also those that an earlier start has stored", async () => {
  const port = await freePorts(2)
  const { ok } = await repository({
    'seed/seed.yaml': 'topics: { orders: { records: orders.csv } }',
    'seed/orders.csv': 'value\nseeded\n',
  })
  const controlUrl = `http://127.0.0.1:${port + 1}`
  const kafka = remoteKafka({ controlUrl, bootstrapServers: `localhost:${port}` })
  const start = `start --detach --no-console --seed seed --port ${port} --control-port ${port + 1}`
  await ok(start)
  await expect(kafka.waitFor('orders', { timeoutMs: 0 })).rejects.toThrow('No new record arrived')
  await ok('stop')
  await ok(start)
  await ok('produce orders', { input: 'sent' })
  expect((await kafka.waitFor('orders', { timeoutMs: 60_000 })).value).toBe('sent')
})
