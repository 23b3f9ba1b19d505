// The guards of a broker that a fixture has not started itself.
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { connectClient, produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'

async function startRun() {
  const first = await startKafka({ topics: ['orders'] })
  const clusters = new Clusters(first)
  const port = await openControlPort({ clusters }, { host: '127.0.0.1', port: 0 }, '1')
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await port.stop()
    await clusters.stopOthers()
    await first.stop()
  })
  const controlUrl = `http://127.0.0.1:${port.address.port}`
  const post = (path, body = {}, headers = {}) =>
    fetch(controlUrl + path, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    })
  return { first, clusters, controlUrl, post }
}

async function write({ bootstrapServers }, topic: string) {
  const bootstrap = [{ host: '127.0.0.1', port: Number(bootstrapServers.split(':')[1]) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  await produce(client, topic, [{ key: null, value: null }])
  await client.close()
}

test.each([
  ['in the process', 'remoteKafka()'],
  ['behind the control port', 'Pass these options to `samsa run`'],
])("a second broker %s fails reads if the application uses the run's", async (where, advice) => {
  const { first, clusters, controlUrl, post } = await startRun()
  vi.stubEnv('SAMSA_CONTROL_URL', controlUrl)
  vi.stubEnv('SAMSA_RUN_ROUND', '{"format":1,"rules":[],"folder":"missing/folder"}')
  const topics = ['invoices']
  await post('/clusters', { name: 'b', topics, replacesFirst: true })
  const isOwn = where === 'in the process'
  const kafka = isOwn ? await startKafka({ topics }) : (await clusters.named('b')).kafka
  onTestFinished(() => kafka.stop())
  await write(first, 'unrelated')
  expect(await kafka.records('invoices')).toEqual([])

  await write(first, 'invoices')
  await expect(kafka.records('invoices')).rejects.toThrow(advice)
  await expect(kafka.waitFor('invoices', { timeoutMs: 0 })).rejects.toThrow(advice)
  await expect(kafka.waitForNoLag()).rejects.toThrow(advice)

  await write(kafka, 'invoices')
  expect(await kafka.records('invoices')).toHaveLength(1)
})

test('an additional cluster does not depend on the clients of the first', async () => {
  const { first, clusters, post } = await startRun()
  await post('/clusters', { name: 'b', topics: ['orders'] })
  await write(first, 'orders')
  expect(await (await clusters.named('b')).kafka.records('orders')).toEqual([])
})

test('rejects the reset of a parallel worker before it deletes anything', async () => {
  const { first, controlUrl, post } = await startRun()
  const worker = (id: string) => {
    vi.stubEnv('VITEST_POOL_ID', id)
    return remoteKafka({ controlUrl, bootstrapServers: '' })
  }
  await worker('1').reset()
  // The next file of the same worker.
  await worker('1').reset()
  await first.produce('orders', 'kept')
  await expect(worker('2').reset()).rejects.toThrow('--no-file-parallelism')
  expect(await worker('2').records('orders')).toHaveLength(1)
  // A caller that is no worker, such as a global set-up.
  expect((await post('/reset')).status).toBe(204)
})

test('accepts the reset of a worker that follows one that has exited', async () => {
  const { post } = await startRun()
  const reset = async (id: string) =>
    (await post('/reset', {}, { 'samsa-worker': id, connection: 'close' })).status
  expect(await reset('1')).toBe(204)
  await expect.poll(() => reset('2'), { timeout: 60_000 }).toBe(204)
})
