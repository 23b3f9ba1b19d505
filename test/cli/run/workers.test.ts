// Tests parallel test workers behind one port: which get their own broker, and which share one.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { connectClient, produce } from '../../../src/client/index.ts'
import { runCommand } from '../../../src/cli/commands.ts'
// Imported up front so that loading does not count against a test's timeout.
import '../../../src/cli/run/command.ts'
import { workerAmong } from '../../../src/cli/run/workers.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fullTest } from '../../support/full-test.ts'
import { connectMqtt } from '../../support/mqtt-client.ts'
import { fakeContext } from '../fake-context.ts'

const XDIST = 'python3 -u -c import sys;exec(eval(sys.stdin.readline()))'
const SERVER = { pid: 5, startTime: '5', parent: 1, command: 'node server.js' }
const PYTEST = { pid: 10, startTime: '1', parent: 1, command: 'python3 /bin/pytest -n 2' }
const gw = (pid) => [{ pid, startTime: '2', parent: 10, command: XDIST }, PYTEST]

const clients = []
afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.close()))
})

/**
 * Runs `use` in place of the command of `samsa run`. Its `as` helper temporarily impersonates a
 * process.
 */
async function inRun(use, words: readonly string[] = []) {
  let current: unknown = []
  const ended = new Set()
  const context = fakeContext({
    network: async () => tcpNetwork(),
    programs: async () => ({
      usesLsof: true,
      behind: async (connection) => (typeof current === 'function' ? current(connection) : current),
      isRunning: async ({ pid }) => !ended.has(pid),
    }),
    run: async (_, environment) => {
      const url = environment['SAMSA_CONTROL_URL']
      const sendRequest = async (method, path, body?: unknown) => {
        const response = await fetch(url + path, {
          method,
          ...(body === undefined ? {} : { body: JSON.stringify(body) }),
          // Each simulated process must use its own connections.
          headers: { 'content-type': 'application/json', connection: 'close' },
        })
        const text = await response.text()
        return text === '' ? undefined : JSON.parse(text.split('\n')[0]!)
      }
      const connect = async () => {
        const [host, port] = environment['KAFKA_BOOTSTRAP_SERVERS']!.split(':')
        const bootstrap = [{ host: host!, port: Number(port) }]
        const client = await connectClient({
          network: tcpNetwork(),
          clock: systemClock(),
          bootstrap,
        })
        clients.push(client)
        return client
      }
      const as = async (programs, run) => {
        current = programs
        return run()
      }
      await use({ sendRequest, connect, as, ended, environment })
      return 0
    },
  })
  const code = await runCommand(context, ['run', ...words, '--topic', 'orders:2', '--', 'pytest'])
  return { code, error: context.printed.error.replaceAll(/\s+/g, ' ') }
}

const topicsOf = async (client) => {
  const { topics } = await client.metadata(null)
  return topics.map(({ name, partitions }) => `${name}:${partitions.length}`).sort()
}
const portOf = async (client) => (await client.metadata([])).brokers[0].port

fullTest('each worker gets its own broker at the same address', async () => {
  const { code, error } = await inRun(async ({ sendRequest, connect, as }) => {
    // Topics that the runner creates are visible to all workers.
    const runner = await as([PYTEST], connect)
    await sendRequest('POST', '/topics', {
      name: 'prices',
      partitions: 3,
      config: { 'retention.ms': '7' },
    })
    const first = await as(gw(11), connect)
    const second = await as(gw(12), connect)
    expect(await portOf(first)).toBe(await portOf(runner))
    expect(await portOf(second)).not.toBe(await portOf(first))
    expect(await topicsOf(second)).toEqual(['orders:2', 'prices:3'])
    await as(gw(12), () =>
      sendRequest('POST', '/topics/orders/records', { value: 'of the second' }),
    )
    await as(gw(11), () => sendRequest('POST', '/reset'))
    expect(await as(gw(11), () => sendRequest('GET', '/topics/orders/records'))).toBeUndefined()
    const record = await as(gw(12), () => sendRequest('GET', '/topics/orders/records'))
    expect(record.value).toBe('of the second')
    // A child process of a worker uses that worker's broker.
    const child = [{ pid: 13, startTime: '3', parent: 12, command: 'service' }, ...gw(12)]
    expect(await as(child, () => sendRequest('GET', '/topics/orders/records'))).toEqual(record)
  })
  expect({ code, error }).toEqual({ code: 0, error: '' })
})

test('workers share a broker if a server under test is already connected', async () => {
  const { error } = await inRun(async ({ connect, as }) => {
    const server = await as([SERVER], connect)
    const ports = [server, await as(gw(11), connect), await as(gw(12), connect)].map(portOf)
    expect(new Set(await Promise.all(ports)).size).toBe(1)
  })
  expect(error).toContain('share the first broker, because a process other than a worker')
})

test('an exited server does not force sharing, and a late server causes a warning', async () => {
  const { error } = await inRun(async ({ connect, as, ended }) => {
    await as([SERVER], connect)
    ended.add(SERVER.pid)
    const first = await as(gw(11), connect)
    const second = await as(gw(12), connect)
    expect(await portOf(second)).not.toBe(await portOf(first))
    await as([{ ...SERVER, pid: 6 }], connect)
  })
  expect(error).toMatch(
    /^samsa: 'node server.js' is not a test worker.* 'bin\/samsa run --shared' to give/,
  )
})

test('each worker gets a copy of the records that a script has written', async () => {
  const { error } = await inRun(
    async ({ sendRequest, connect, as, ended, environment }) => {
      const script = await as([SERVER], connect)
      const subject = async (path: string, request = {}) => {
        const headers = { 'content-type': 'application/json', connection: 'close' }
        const url = `${environment['SCHEMA_REGISTRY_URL']}/subjects/prices-value/${path}`
        return (await fetch(url, { headers, ...request })).json()
      }
      await subject('versions', { method: 'POST', body: JSON.stringify({ schema: '"int"' }) })
      await produce(script, 'prices', [{ key: null, value: Buffer.from('4') }])
      await script.close()
      ended.add(SERVER.pid)
      const price = () => sendRequest('GET', '/topics/prices/records')
      const original = await as(gw(11), price)
      expect(original.value).toBe('4')
      await as(gw(11), () => sendRequest('POST', '/reset'))
      expect(await as(gw(12), price)).toEqual(original)
      await as(gw(12), () => sendRequest('POST', '/reset'))
      expect(await as(gw(12), price)).toHaveProperty('error')
      expect(await as(gw(13), price)).toEqual(original)
      expect(await subject('versions/1')).toMatchObject({ id: 1, schema: '"int"' })
    },
    ['--schema-registry'],
  )
  expect(error).toBe('')
})

test('--shared gives all workers one broker', async () => {
  await inRun(
    async ({ connect, as }) => {
      const ports = [await as(gw(11), connect), await as(gw(12), connect)].map(portOf)
      expect(new Set(await Promise.all(ports)).size).toBe(1)
    },
    ['--shared'],
  )
})

test('stops the broker of an exited worker when the next worker connects', async () => {
  await inRun(async ({ sendRequest, connect, as, ended }) => {
    for (const pid of [11, 12]) await as(gw(pid), connect)
    ended.add(12)
    await as(gw(13), connect)
    expect(await sendRequest('GET', '/clusters')).toMatchObject([{ name: 'worker-13' }])
  })
})

test('recognizes workers by their command lines', () => {
  const isWorker = (command) =>
    workerAmong([{ pid: 2, startTime: '1', parent: 1, command }]) !== undefined
  const go = '/tmp/go-build364/b001/billing.test -test.paniconexit0 -test.timeout=10m0s'
  const java =
    'java -jar /app/target/surefire/surefirebooter-2026_6.jar /app/target/surefire x-jvmRun1'
  const node = 'node --conditions node /app/node_modules'
  expect(isWorker(XDIST)).toBe(true)
  expect(isWorker('[pytest-xdist running] test_a.py')).toBe(true)
  expect(isWorker(go)).toBe(true)
  expect(isWorker(java)).toBe(true)
  expect(isWorker(`${node}/jest-worker/build/workers/processChild.js`)).toBe(true)
  expect(isWorker(`${node}/vitest/dist/workers/forks.js`)).toBe(true)
  expect(isWorker(`${node}/jest-worker/build/processChild.js`)).toBe(true)
  expect(isWorker(`${node}/vitest/dist/workers/vmForks.js`)).toBe(true)
  expect(isWorker('node (vitest 2)')).toBe(true)
  expect(isWorker('node (vitest)')).toBe(false)
  for (const other of ['go test ./...', 'mvn test', 'pytest -n 2', 'node server.js', 'npx jest']) {
    expect(isWorker(other)).toBe(false)
  }
})

test('each worker has its own registry at SCHEMA_REGISTRY_URL, which its reset clears', async () => {
  const { code, error } = await inRun(
    async ({ sendRequest, as, environment }) => {
      const registry = async (path, body?: object) => {
        const sent = body && { method: 'POST', body: JSON.stringify(body) }
        const options = { ...sent, headers: { connection: 'close' } }
        return (await fetch(environment.SCHEMA_REGISTRY_URL + path, options)).json()
      }
      for (const pid of [11, 12]) {
        await as(gw(pid), () => registry(`/subjects/of-${pid}/versions`, { schema: '"int"' }))
      }
      expect(await as(gw(12), () => registry('/subjects'))).toEqual(['of-12'])
      await as(gw(12), () => sendRequest('POST', '/reset'))
      expect(await as(gw(12), () => registry('/subjects'))).toEqual([])
      expect(await as(gw(11), () => registry('/subjects'))).toEqual(['of-11'])
    },
    ['--schema-registry'],
  )
  expect([code, error]).toEqual([0, ''])
})

fullTest('each worker has its own MQTT port at MQTT_URL, which its reset clears', async () => {
  const { code, error } = await inRun(
    async ({ sendRequest, as, environment }) => {
      expect(environment.DEVICES).toBe(new URL(environment.MQTT_URL).port)
      const connect = () => connectMqtt(environment.MQTT_URL, { clientId: 'same' })
      const [first, second] = [await as(gw(11), connect), await as(gw(12), connect)]
      await first.publish('a', 'first', true)
      await second.publish('a', 'second', true)
      await as(gw(12), () => sendRequest('POST', '/reset'))
      for (const device of [first, second]) {
        await device.subscribe('a')
        await device.publish('a', 'end')
      }
      expect(await first.until('a end')).toEqual(['a first', 'a end'])
      expect(await second.until('a end')).toEqual(['a end'])
      expect(await sendRequest('GET', '/topics/orders/records')).toMatchObject({ value: 'end' })
    },
    ['--route', 'a => orders', '--env', 'DEVICES={mqtt-port}'],
  )
  expect([code, error]).toEqual([0, ''])
})

test("recognizes Django's workers, but not other multiprocessing children", () => {
  const workerIn = (...commands) =>
    workerAmong(commands.map((command, pid) => ({ pid, startTime: '1', parent: pid + 1, command })))
      ?.pid
  const django = 'python manage.py test shop --parallel 3'
  const spawned = 'python -c from multiprocessing.spawn import spawn_main; … --multiprocessing-fork'
  const server = 'python -c from multiprocessing.forkserver import main; main(3, 4, [])'
  const shell = `/bin/sh -c (${django})`
  expect(workerIn('service', django, django, `uv run ${django}`, shell, shell)).toBe(1)
  expect(workerIn(spawned, 'python /bin/django-admin test --parallel')).toBe(0)
  expect(workerIn(server, server, 'python -m django test --parallel=12')).toBe(0)
  expect(workerIn(django, `uv run ${django}`)).toBeUndefined()
  for (const other of ['manage.py test', 'manage.py test --parallel 1', 'pytest']) {
    expect(workerIn(`python ${other}`, `python ${other}`)).toBeUndefined()
    expect(workerIn(spawned, `python ${other}`)).toBeUndefined()
  }
})

test('a missing lsof is reported once, and does not fail --strict', async () => {
  const { code, error } = await inRun(
    async ({ connect, as }) => {
      const failure = Promise.reject(new Error('lsof is missing'))
      failure.catch(() => {})
      for (let i = 0; i < 2; i++)
        expect(await topicsOf(await as(failure, connect))).toEqual(['orders:2'])
    },
    ['--strict'],
  )
  expect(code).toBe(0)
  expect(error.split('samsa: ')).toEqual([
    '',
    expect.stringMatching(/^lsof is missing.*share one broker.*PATH.*--shared/),
  ])
})

test('the search can tell a waiting client from a port probe that has closed', async () => {
  const searches = []
  const result = await inRun(async ({ sendRequest, connect, as, environment }) => {
    const [host, port] = environment['KAFKA_BOOTSTRAP_SERVERS'].split(':')
    await as(
      (connection) => (searches.push(connection), []),
      async () => {
        const probe = createConnection({ host, port: Number(port) })
        await once(probe.end().resume(), 'close')
        await expect.poll(() => searches[0]?.isOpen(), { timeout: 60_000 }).toBe(false)
        await connect()
        expect(searches[1].isOpen()).toBe(true)
        await sendRequest('POST', '/reset')
        expect(searches.at(-1).isOpen()).toBe(true)
      },
    )
  })
  expect(result).toEqual({ code: 0, error: '' })
})
