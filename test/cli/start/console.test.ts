import { expect, test } from 'vitest'
import type { ConsolePortOptions } from '../../../src/cli/process/console-port.ts'
import { CLUSTER_NODE_VARIABLE } from '../../../src/cli/process/process-life.ts'
import { start } from '../../../src/cli/start/command.ts'
import type { StartBroker } from '../../../src/cli/start/running-broker.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { fakeContext } from '../fake-context.ts'

const startBroker: StartBroker = async ({ config }) => ({
  listeners: config.listeners.map(({ name }, i) => ({ name, host: 'localhost', port: 7000 + i })),
  nodeId: 1,
  dataDirectory: '/data',
  clusterId: 'MkU3OEVBNTcwNTJENDM2Qk',
  startedInMs: 5,
  stop: () => Promise.resolve(),
})

/**
 * Starts a broker with these arguments and stops it again. If `taken` is set, every port is already
 * in use.
 */
async function started(words: readonly string[], { taken = false, environment = {} } = {}) {
  const doors: ConsolePortOptions[] = []
  const closed: number[] = []
  const context = fakeContext({
    environment,
    openConsole: async (options) => {
      if (taken)
        throw new StartFailure("The console's port cannot be used: another program has it.")
      doors.push(options)
      return { port: options.port ?? 8092, close: () => void closed.push(1) }
    },
  })
  const running = start(context, words, startBroker)
  context.signal('SIGTERM')
  await running
  expect(closed).toHaveLength(doors.length)
  return { doors, out: context.printed.out }
}

test('serves the console by default and prints its URL', async () => {
  const { doors, out } = await started([])
  expect(out).toContain('  console    http://localhost:8092\n')
  expect(doors).toEqual([
    {
      host: '127.0.0.1',
      port: undefined,
      bootstrap: 'localhost:7000',
      queryNodes: expect.any(Function),
    },
  ])
})

test.each([
  [['--no-console'], {}],
  [['--set', 'samsa.profile=kafka'], {}],
  [[], { environment: { [CLUSTER_NODE_VARIABLE]: 'x' } }],
])('with %j %j, the broker runs without the console', async (words, options) => {
  const { doors, out } = await started(words, options)
  expect(doors).toEqual([])
  expect(out).toContain('is ready')
  expect(out).not.toContain('console')
})

test('starts without the console and says why if no default port is available', async () => {
  const { out } = await started([], { taken: true })
  expect(out).toContain('is ready')
  expect(out).toMatch(/WARN.*port cannot be used.*--console-port/)
  expect(out).not.toContain('  console  ')
})

test('uses the requested console port, or fails to start', async () => {
  const words = ['--console-port', '9000', '--set', 'samsa.profile=kafka']
  expect((await started(words)).doors).toMatchObject([{ port: 9000 }])
  await expect(started(words, { taken: true })).rejects.toThrow("The console's port cannot be used")
  await expect(started([...words, '--no-console'])).rejects.toThrow('cannot be used together')
})

test('requires a password if the console is reachable remotely, and prints it once', async () => {
  const container = ['--set', 'samsa.container=true']
  const { doors, out } = await started(container)
  const [, password] = /^ {2}password {3}(\S+) /m.exec(out) ?? []
  expect(doors).toMatchObject([{ host: '', token: password }])
  expect(password).toMatch(/^[\w-]{24}$/)
  const own = await started(container, { environment: { SAMSA_TOKEN: 'geheim' } })
  expect(own.doors).toMatchObject([{ token: 'geheim' }])
  expect(own.out).not.toContain('geheim')
})

test("gives a container's console the published address for the commands in its pages", async () => {
  const mapped = ['--set', 'advertised.listeners=PLAINTEXT://localhost:19092']
  const { doors } = await started([...mapped, '--set', 'samsa.container=true'])
  const published = { bootstrap: [{ host: 'localhost', port: 19_092 }] }
  expect(doors).toMatchObject([{ bootstrap: 'localhost:7000', published }])
})

test.each(['SASL_PLAINTEXT', 'SSL'])('logs why a %s broker has no console', async (protocol) => {
  const environment = {
    KAFKA_LISTENERS: `${protocol}://localhost:7000`,
    KAFKA_INTER_BROKER_LISTENER_NAME: protocol,
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
    KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
  }
  const { doors, out } = await started([], { environment })
  expect(doors).toEqual([])
  expect(out).toMatch(/needs a PLAINTEXT listener.*console \S+ localhost:7000 --command-config/)
  expect((await started(['--no-console'], { environment })).out).not.toContain('console')
})
