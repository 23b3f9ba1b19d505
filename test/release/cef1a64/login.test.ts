// Programs and command lines written against cef1a64, for what 9b417b4 did not have: logins, TLS,
// ACLs, further clusters behind a control port, the remote fixture. They are not changed: what they
// name keeps working.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import { startKafka } from 'samsa/testing'
import { remoteKafka } from 'samsa/testing/remote'
import { expect, onTestFinished, test } from 'vitest'
import { pause, systemClock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { stablePort } from '../../apache/port.ts'
import { type FakeContext, fakeContext } from '../../cli/fake-context.ts'

const PATIENT = { timeoutMs: 300_000 }

function begin(line: string): { context: FakeContext; ended: Promise<number> } {
  const context = fakeContext({
    fs: nodeFileSystem(),
    network: async () => tcpNetwork(),
    clock: systemClock(),
    random: systemRandom(),
    pause,
  })
  return { context, ended: runCommand(context, line.split(' ')) }
}

async function run(line: string): Promise<string> {
  const { context, ended } = begin(line)
  expect([line, await ended]).toEqual([line, 0])
  return context.printed.out
}

test('users log in over TLS, and may do what ACLs allow them', async () => {
  const kafka = await startKafka({
    users: { alice: 'secret', bob: 'other' },
    tls: true,
    topics: { orders: 1 },
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:alice',
    },
  })
  const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-'))
  onTestFinished(async () => {
    await kafka.stop()
    rmSync(scratch, { recursive: true })
  })
  const { java, librdkafka } = kafka.clientSettings()
  expect(librdkafka).toMatchObject({ 'security.protocol': 'SASL_SSL', 'sasl.username': 'alice' })
  const file = path.join(scratch, 'client.properties')
  const lines = Object.entries(java).map(([key, text]) => `${key}=${text.replaceAll('\n', '\\n')}`)
  writeFileSync(file, lines.join('\n'))
  const asAlice = `--bootstrap-server ${kafka.bootstrapServers} --command-config ${file}`

  const bob = kafka.clientSettings({ user: 'bob', mechanism: 'SCRAM-SHA-512' })
  const producer = new Kafka({ ...bob.kafkajs, logLevel: logLevel.NOTHING }).producer()
  await producer.connect()
  const order = { topic: 'orders', messages: [{ value: 'tea' }] }
  await expect(producer.send(order)).rejects.toThrow(/authoriz/i)
  await run(`kafka acls ${asAlice} --add --allow-principal User:bob --producer --topic orders`)
  await producer.send(order)
  await producer.disconnect()

  await run(`ready ${asAlice}`)
  expect(await run(`topics list ${asAlice}`)).toContain('orders')
  expect(await run(`consume orders --from-beginning ${asAlice}`)).toBe('tea\n')
  expect(await run(`kafka acls ${asAlice} --list`)).toContain('principal=User:bob')
  expect(await run(`kafka features ${asAlice} describe`)).toContain('Feature: metadata.version')
  expect(await run(`kafka share-groups ${asAlice} --list`)).toBe('')
  expect(await run(`kafka streams-groups ${asAlice} --list`)).toBe('')
})

test('a suite in another process drives the broker, and starts further ones', async () => {
  const [port, control] = [await stablePort(), await stablePort()]
  const broker = begin(`start --memory --no-console --port ${port} --control-port ${control}`)
  const bootstrapServers = `127.0.0.1:${port}`
  await run(`ready --wait 300 -b ${bootstrapServers}`)
  const controlUrl = `http://127.0.0.1:${control}`
  const answers = (): Promise<boolean> => fetch(`${controlUrl}/status`).then(({ ok }) => ok)
  await expect.poll(answers, { timeout: PATIENT.timeoutMs }).toBe(true)

  const kafka = remoteKafka({ controlUrl, bootstrapServers })
  await kafka.createTopic('orders', 2)
  await kafka.produce('orders', { key: '7', value: { paid: true } })
  const order = await kafka.waitFor('orders', ({ key }) => key === '7', PATIENT)
  expect(order.json()).toEqual({ paid: true })
  const fault = await kafka.faults.add({ api: 'Produce', then: { error: 'NOT_ENOUGH_REPLICAS' } })
  expect(await kafka.faults.list()).toMatchObject([{ id: fault.id, fired: 0 }])
  await kafka.faults.clear()
  await kafka.clock.advance('8d')
  expect(await kafka.records('orders')).toEqual([])
  expect((await kafka.clientSettings()).kafkajs.brokers).toHaveLength(1)
  await kafka.reset()

  const body = JSON.stringify({ name: 'second', topics: { prices: 1 } })
  const start = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
  expect((await fetch(`${controlUrl}/clusters`, start)).status).toBe(200)
  expect(await (await fetch(`${controlUrl}/clusters`)).json()).toMatchObject([{ name: 'second' }])
  expect((await fetch(`${controlUrl}/clusters/second`, { method: 'DELETE' })).status).toBe(204)
  broker.context.signal('SIGTERM')
  expect(await broker.ended).toBe(0)
})
