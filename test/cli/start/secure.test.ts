// Tests `samsa start --secure` in combination with the other start options.
import path from 'node:path'
import { expect, test } from 'vitest'
import { bindFailure } from '../../../src/broker/lifecycle/start-failures.ts'
import { start } from '../../../src/cli/start/command.ts'
import { secureSetup } from '../../../src/cli/start/secure.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'

function machineContext() {
  const context = fakeContext({
    machine: {
      names: () => ['localhost'],
      absolute: (name) => path.posix.resolve('/home', name),
      changeDirectory: () => undefined,
      appendPrivateFile: () => undefined,
      writePrivateFile: (name, text) => writeFile(context.fs, name, Buffer.from(text)),
      temporary: () => ({ path: '/tmp', remove: () => undefined }),
    },
  })
  return context
}

async function started(words, context = machineContext()) {
  let listeners
  const running = start(context, ['--secure', ...words], async ({ config }) => {
    listeners = config.listeners
    const facts = { nodeId: 1, dataDirectory: null, clusterId: 'c', startedInMs: 1 }
    return { ...facts, listeners, stop: () => Promise.resolve() }
  })
  context.signal('SIGTERM')
  await running
  const ports = listeners.map(({ host, port, protocol }) => `${protocol} ${host}:${port}`)
  const file = (name) => readFile(context.fs, name)?.toString()
  return { ports, listeners, file, printed: context.printed.out }
}

test.each([
  [[], 9092, 9093],
  [['--port', '19092'], 19_092, 19_093],
  [['--port', '9093'], 9093, 9094],
  [['--port', '0'], 0, 0],
  [['--port', '19092', '--console-port', '19093'], 19_092, 19_094],
  [['--set', 'samsa.profile=kafka'], 9092, 9093],
  [['--memory', '--no-console', '--strict-config', '--log-level', 'warn'], 9092, 9093],
])('%j opens the plaintext port %i and the secure port %i', async (words, plain, secure) => {
  const { ports, printed } = await started(words)
  expect(ports).toEqual([`PLAINTEXT localhost:${plain}`, `SASL_SSL :${secure}`])
  expect(printed).toContain(`Port ${secure} requires TLS and a password`)
})

test.each([
  [['--set', 'listeners=PLAINTEXT://:9092'], 'cannot be combined with the listeners setting'],
  [
    ['--set', 'listeners=PLAINTEXT://:9092', '--port', '1'],
    'cannot be combined with the listeners setting',
  ],
  [
    ['--set', 'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SECURE:PLAINTEXT'],
    'Remove either listener.security.protocol.map',
  ],
  [['--set', 'listeners=SSL://:9092'], 'cannot be combined with the listeners setting'],
  [['--port', '65535'], 'needs a port above'],
])('rejects %j', async (words, sentence) => {
  await expect(started(words)).rejects.toThrow(sentence)
})

test.each([
  [[], '/home/samsa-data-secure'],
  [['--data-dir', 'kafka/'], '/home/kafka-secure'],
  [['--data-dir', '/srv/kafka'], '/srv/kafka-secure'],
  [['--set', 'samsa.container=true'], '/home/samsa-data-secure'],
])(
  'with %j, stores its files in %s and refers to them by absolute path',
  async (words, directory) => {
    const { file } = await started(words)
    expect(file(`${directory}/client.properties`)).toContain(`location=${directory}/ca.pem\n`)
  },
)

test('keeps the password that an earlier start saved', async () => {
  const context = machineContext()
  context.fs.mkdir('/kafka')
  context.addFile('/kafka/-secure/password', 'earlier\n')
  const { printed } = await started(['--data-dir', '/kafka/'], context)
  expect(printed).toContain('sasl.password=earlier')
})

test('escapes special characters in the password and directory for broker and clients', async () => {
  const password = `a"b\\n'ü`
  const context = machineContext()
  context.fs.mkdir('/jürgen-secure')
  context.addFile('/jürgen-secure/password', password)
  const { file, printed } = await started(['--data-dir', '/jürgen'], context)
  const properties = file('/jürgen-secure/client.properties')
  // Java reads the file as ISO 8859-1.
  expect(properties).toContain('location=/j\\u00fcrgen-secure/ca.pem')
  expect(properties).toContain(String.raw`password="a\\"b\\\\n'` + '\\u00fc";')
  expect(printed).toContain(String.raw`password: 'a"b\\n\'` + "ü'")
})

test.each([
  ['ca.pem', undefined],
  ['ca.pem', ''],
  ['broker.pem', ''],
  ['password', '\n'],
])('recreates %s if it contains %j', async (name, text) => {
  const context = machineContext()
  await started([], context)
  const at = `/home/samsa-data-secure/${name}`
  const again = machineContext()
  again.fs.mkdir('/home')
  again.fs.mkdir('/home/samsa-data-secure')
  for (const each of ['ca.pem', 'broker.pem', 'names', 'password']) {
    const other = `/home/samsa-data-secure/${each}`
    const kept = other === at ? text : readFile(context.fs, other)!.toString()
    if (kept !== undefined) again.addFile(other, kept)
  }
  expect((await started([], again)).file(at)).toMatch(/\S{20}/)
})

test('the certificate includes the advertised host', async () => {
  const advertised = 'advertised.listeners=PLAINTEXT://localhost:9092,SECURE://kafka.example:443'
  const { file, listeners } = await started(['--port', '19092', '--set', advertised])
  expect(listeners.map((listener) => listener.advertised.port)).toEqual([19_092, 443])
  expect(file('/home/samsa-data-secure/names')).toBe('localhost\nkafka.example')
})

test('JSON log output stays valid JSON and contains no password', async () => {
  const { printed, file } = await started(['--log-format', 'json'])
  const lines = printed.trimEnd().split('\n')
  expect(lines.map((line) => JSON.parse(line))).toContainEqual(
    expect.objectContaining({ port: 9093, directory: '/home/samsa-data-secure' }),
  )
  expect(printed).not.toContain(file('/home/samsa-data-secure/password')!.trim())
})

test('suggests a fix for a port in use and for a directory that cannot be created', async () => {
  const taken = start(machineContext(), ['--secure'], ({ config }) =>
    Promise.reject(bindFailure(config.listeners[1]!, false, { code: 'EADDRINUSE' })),
  )
  await expect(taken).rejects.toThrow('move both ports with --port')
  const context = machineContext()
  context.addFile('/srv/file', '')
  await expect(started(['--data-dir', '/srv/file/kafka'], context)).rejects.toThrow(
    'Cannot store the certificate and password for --secure in /srv/file/kafka-secure',
  )
})

test('the secure port avoids the ports of the schema registry and the REST proxy', async () => {
  const options = { port: '19092', 'schema-registry-port': '19093', 'rest-port': '19094' }
  const { overrides } = await secureSetup(machineContext(), options, ({ defaultListeners, set }) =>
    loadConfig({ defaultListeners, set }),
  )
  expect(overrides.defaultListeners).toMatch(/:19095$/)
})

test('warns only when it replaces the CA', async () => {
  const context = machineContext()
  await started([], context)
  await started([], context)
  expect(context.printed.error).not.toContain('Replaced the CA')
  await started(
    ['--set', 'advertised.listeners=PLAINTEXT://localhost:9092,SECURE://moved:9093'],
    context,
  )
  expect(context.printed.error).toContain('Replaced the CA')
})

test('names the key that enables more mechanisms, until it is set', async () => {
  const setting = 'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256'
  const ignored = await started(['--set', setting])
  expect(ignored.printed).toContain('--set listener.name.secure.sasl.enabled.mechanisms=')
  const applied = await started(['--set', setting, '--set', `listener.name.secure.${setting}`])
  expect(applied.printed).not.toContain('only PLAIN')
})

test.each([[[]], [['password']]])('Git ignores the folder, which has %j', async (names) => {
  const context = machineContext()
  for (const name of names) context.addFile(`/home/samsa-data-secure/${name}`, 'chosen')
  const { file } = await started([], context)
  expect(file('/home/samsa-data-secure/.gitignore')).toBe('*\n')
})
