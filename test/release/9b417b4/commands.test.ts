// Command lines written against 9b417b4, for what 5f1cce0 did not have: `samsa run`, a port for MQTT
// devices, transactions, clusters. They are not changed: what is typed here keeps working, and what is
// printed for programs keeps its form.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { build } from 'esbuild'
import { Kafka, logLevel } from 'kafkajs'
import { generate } from 'mqtt-packet'
import { afterAll, expect, test } from 'vitest'
import { pause, systemClock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import { runProgram } from '../../../src/cli/process/child.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { stablePort } from '../../apache/port.ts'
import { type FakeContext, fakeContext } from '../../cli/fake-context.ts'

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-'))
afterAll(() => rmSync(scratch, { recursive: true }))

function begin(words: readonly string[]): { context: FakeContext; ended: Promise<number> } {
  const context = fakeContext({
    fs: nodeFileSystem(),
    network: async () => tcpNetwork(),
    clock: systemClock(),
    random: systemRandom(),
    pause,
    run: runProgram,
  })
  return { context, ended: runCommand(context, words) }
}

async function run(line: string): Promise<string> {
  const { context, ended } = begin(line.split(' '))
  expect([line, await ended, context.printed.error]).toEqual([line, 0, ''])
  return context.printed.out
}

test('a command finds a broker, and its control port does everything', async () => {
  const suite = `(${suiteInAnyLanguage.toString()})()`
  const words = ['-t', 'prices', '--brokers', '1', '--set', 'num.partitions=2']
  const file = path.join(scratch, 'log.json')
  const command = ['--', 'node', '-e', suite, file]
  const { context, ended } = begin(['run', '--topic', 'orders:3', ...words, ...command])
  expect([await ended, context.printed]).toEqual([7, { out: '', error: '' }])
  const log = JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>
  expect(log).toEqual({
    isOneBroker: true,
    'GET /status': 200,
    'POST /topics': 204,
    'POST /topics/orders/records': 204,
    'POST /topics/orders/wait': { topic: 'orders', key: '7', value: '{"paid":true}' },
    'GET /topics/orders/records': 1,
    'POST /faults': 200,
    'GET /faults': 200,
    'DELETE /faults/1': 204,
    'DELETE /faults': 204,
    'POST /clock': 200,
    'GET /requests?api=Produce': 200,
    'POST /groups/none/wait': 408,
    'POST /brokers/2/stop': 400,
    'POST /brokers/2/restart': 400,
    'POST /topics/orders/leader': 204,
    'POST /reset': 204,
    'GET /openapi.json': 200,
  })
})

/** Runs in a process of its own, which knows nothing but its variables. */
async function suiteInAnyLanguage(): Promise<void> {
  const { argv, env, exit } = process
  const log: Record<string, unknown> = {}
  const ask = async (method: string, where: string, body?: object): Promise<string> => {
    const type = { 'content-type': 'application/json' }
    const sent = body === undefined ? {} : { headers: type, body: JSON.stringify(body) }
    const answer = await fetch(env['SAMSA_CONTROL_URL'] + where, { method, ...sent })
    log[`${method} ${where}`] = answer.status
    return answer.text()
  }
  const status = JSON.parse(await ask('GET', '/status'))
  log['isOneBroker'] = ['KAFKA_BOOTSTRAP_SERVERS', 'BOOTSTRAP_SERVERS', 'KAFKA_BROKERS'].every(
    (name) => env[name] === status.bootstrapServers,
  )
  await ask('POST', '/topics', { name: 'more', partitions: 2, config: { 'retention.ms': '1000' } })
  await ask('POST', '/topics/orders/records', [{ key: '7', value: { paid: true } }])
  const wanted = { key: '7', json: { paid: true }, count: 1, timeoutMs: 600_000 }
  const { topic, key, value } = JSON.parse(await ask('POST', '/topics/orders/wait', wanted))
  log['POST /topics/orders/wait'] = { topic, key, value }
  const lines = await ask('GET', '/topics/orders/records')
  log['GET /topics/orders/records'] = lines.trim().split('\n').length
  const rule = { api: 'Produce', topic: 'orders', times: 1, then: { error: 'NOT_ENOUGH_REPLICAS' } }
  await ask('POST', '/faults', rule)
  await ask('GET', '/faults')
  await ask('DELETE', '/faults/1')
  await ask('DELETE', '/faults')
  await ask('POST', '/clock', { advance: '1h', sessions: false })
  await ask('GET', '/requests?api=Produce')
  await ask('POST', '/groups/none/wait', { timeoutMs: 1 })
  await ask('POST', '/brokers/2/stop')
  await ask('POST', '/brokers/2/restart')
  await ask('POST', '/topics/orders/leader', { partition: 0, to: 1 })
  await ask('POST', '/reset')
  await ask('GET', '/openapi.json')
  process.getBuiltinModule('node:fs').writeFileSync(argv[1]!, JSON.stringify(log))
  exit(7)
}

test('devices and transactions write to one broker, and each is seen', async () => {
  const route = 'vehicles/+/obd => obd key={1}'
  const settings = ['--memory', '--port', '0', '--control-port', '0', '--log-format', 'json']
  const devices = ['--mqtt-port', '0', '--route', route, '--dead-letter-topic', 'dead']
  const broker = begin(['start', ...settings, ...devices])
  const ready = /^\{.*"message":"Ready".*\}$/m
  await expect.poll(() => broker.context.printed.out, { timeout: 600_000 }).toMatch(ready)
  const [line] = ready.exec(broker.context.printed.out)!
  const { listeners, mqttPort, controlPort } = JSON.parse(line) as Record<string, string>
  const at = /^\S+:\d+/.exec(listeners!)![0]
  expect(await run(`ready --wait 60 -b ${at}`)).toBe(`ready at ${at}\n`)
  expect((await fetch(`http://localhost:${controlPort}/status`)).status).toBe(200)

  const device = createConnection({ port: Number(mqttPort), host: 'localhost' })
  device.write(generate({ cmd: 'connect', clientId: 'v7', clean: true, keepalive: 0 }))
  const message = { cmd: 'publish', qos: 1, dup: false, retain: false, messageId: 1 } as const
  device.write(generate({ ...message, topic: 'vehicles/v7/obd', payload: '90' }))
  // CONNACK and PUBACK, of four bytes each: before them the command may say that it waits.
  while (device.bytesRead < 8) await once(device, 'data')
  expect(await run(`consume obd --wait --from-beginning --follow --max 1 -k = -b ${at}`)).toBe(
    'v7=90\n',
  )
  device.destroy()

  const kafka = new Kafka({ brokers: [at], logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ transactionalId: 'shop', maxInFlightRequests: 1 })
  await producer.connect()
  for (const [i, value] of ['paid', 'lost', 'open'].entries()) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ value }] })
    if (i === 0) await transaction.commit()
    if (i === 1) await transaction.abort()
  }
  expect(await run(`consume orders --from-beginning --committed -b ${at}`)).toBe('paid\n')
  const [open] = (await run(`transactions --json -b ${at}`)).trim().split('\n')
  expect(JSON.parse(open!)).toMatchObject({
    transactionalId: 'shop',
    transactionState: 'Ongoing',
    topics: [{ topic: 'orders', partitions: [0] }],
  })
  expect(await run(`transactions describe shop -b ${at}`)).toMatch(/orders-0/)
  await run(`transactions abort shop -b ${at}`)
  expect(await run(`transactions --json -b ${at}`)).toBe('')
  await producer.disconnect()
  broker.context.signal('SIGTERM')
  expect(await broker.ended).toBe(0)
})

test('a cluster is started, watched and hurt', async () => {
  const program = path.join(scratch, 'samsa.cjs')
  await build({
    stdin: {
      contents: "import { main } from './src/cli/main.ts'; void main()",
      resolveDir: path.resolve('.'),
      loader: 'ts',
    },
    bundle: true,
    platform: 'node',
    packages: 'external',
    define: { 'import.meta.url': '__url' },
    banner: { js: `const __url = ${JSON.stringify(import.meta.url)};` },
    outfile: program,
  })
  const port = await stablePort()
  const directory = path.join(scratch, 'one')
  const words = ['--nodes', '1', '--port', `${port}`, '--json', '--data-dir', directory]
  const launcher = spawn(process.execPath, [program, 'cluster', 'start', ...words], {
    env: { ...process.env, NODE_PATH: path.resolve('node_modules') },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const ended = new Promise((resolve) => launcher.once('close', resolve))
  const [ready] = (await once(launcher.stdout, 'data')) as [Buffer]
  expect(JSON.parse(String(ready))).toMatchObject({
    event: 'ready',
    nodes: [{ id: 1, address: `localhost:${port}`, state: 'running', votes: true }],
  })
  const tell = async (line: string): Promise<unknown> =>
    JSON.parse(await run(`cluster ${line} --json --data-dir ${directory}`))
  expect(await tell('status')).toMatchObject({ controller: { id: 1 } })
  expect(await tell('pause 1')).toMatchObject({ event: 'paused', node: 1 })
  expect(await tell('resume 1')).toMatchObject({ event: 'resumed', node: 1 })
  expect(await tell('kill 1')).toMatchObject({ event: 'killed', node: 1 })
  expect(await tell('restart 1')).toMatchObject({ event: 'restarted', node: 1 })
  expect(await tell('stop')).toMatchObject({ event: 'stopped' })
  expect(await ended).toBe(0)
})
