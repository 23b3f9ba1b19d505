// Tests `samsa run`: the environment that the command receives, and what happens when it exits.
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { environmentEntries } from '../../../src/config/environment.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { fakeContext } from '../fake-context.ts'

test('gives the command a broker and a control port, and mentions only an ignored variable', async () => {
  let seen
  const context = fakeContext({
    environment: { HOME: '/home/me', KAFKA_LISTENERS: 'PLAINTEXT://nowhere:1' },
    run: async (words, environment) => {
      const url = environment['SAMSA_CONTROL_URL']
      const status = await fetch(`${url}/status`)
      const created = await fetch(`${url}/topics/orders/records`)
      seen = { words, environment, status: await status.json(), created: created.status }
      return 7
    },
  })
  const words = ['run', '--topic', 'orders:3', '--', 'pytest', '--help', '-x']
  expect(await runCommand(context, words)).toBe(7)
  expect(context.printed).toEqual({
    out: '',
    error: expect.stringMatching(/^.* ignore KAFKA_LISTENERS.*\n$/),
  })
  const { environment, status } = seen
  expect(seen).toMatchObject({ words: ['pytest', '--help', '-x'], created: 200 })
  expect(environment.HOME).toBe('/home/me')
  const { bootstrapServers } = status
  for (const name of ['KAFKA_BOOTSTRAP_SERVERS', 'BOOTSTRAP_SERVERS', 'KAFKA_BROKERS']) {
    expect(environment[name]).toBe(bootstrapServers)
  }
  // None of these variables may configure a broker that the command itself starts.
  const { KAFKA_LISTENERS: _, ...own } = environment
  expect(environmentEntries(own)).toEqual([])
  await expect(fetch(`${environment['SAMSA_CONTROL_URL']}/status`)).rejects.toThrow()
})

test('explains where the command goes if it is missing', async () => {
  const context = fakeContext()
  expect(await runCommand(context, ['run', '--topic', 'a'])).toBe(2)
  expect(context.printed.error).toMatch(
    /Missing command\. Pass it after --, for example: .* run -- npm test\n$/,
  )
  expect(await runCommand(context, ['run', '--topic', 'a:b', '--', 'x'])).toBe(2)
  expect(context.printed.error).toMatch(
    "Invalid value 'a:b' for --topic: expected NAME or NAME:PARTITIONS.",
  )
})

test('passes credentials to the command and removes them afterwards', async () => {
  const files = new Map<string, string>()
  const removed = []
  const machine = {
    names: () => ['localhost'],
    absolute: (path) => path,
    changeDirectory: () => undefined,
    appendPrivateFile: () => undefined,
    writePrivateFile: (path, text) => void files.set(path, text),
    temporary: () => ({ path: '/tmp/samsa-1', remove: () => removed.push('/tmp/samsa-1') }),
  }
  let own
  const context = fakeContext({
    machine,
    run: async (_, environment) => {
      own = environment
      expect(removed).toEqual([])
      return 0
    },
  })
  const words = ['run', '--user', 'alice:a:b', '--user', 'bob:c', '--tls', '--', 'pytest']
  expect(await runCommand(context, words)).toBe(0)
  expect(own).toMatchObject({
    KAFKA_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKA_SASL_MECHANISM: 'PLAIN',
    KAFKA_SASL_USERNAME: 'alice',
    KAFKA_SASL_PASSWORD: 'a:b',
    KAFKA_SSL_CA_LOCATION: '/tmp/samsa-1/ca.pem',
    KAFKA_CLIENT_PROPERTIES: '/tmp/samsa-1/client.properties',
  })
  expect(environmentEntries(own)).toEqual([])
  expect(files.get('/tmp/samsa-1/ca.pem')).toMatch(/^-----BEGIN CERTIFICATE-----\n/)
  expect(files.get('/tmp/samsa-1/client.properties')).toContain('username="alice"')
  // The second folder is the one in which fixtures report their findings.
  expect(removed).toEqual(['/tmp/samsa-1', '/tmp/samsa-1'])
  expect(await runCommand(context, ['run', '--user', 'secret', '--', 'x'])).toBe(2)
  expect(context.printed.error).toMatch(/^samsa: Invalid value for --user: expected NAME:PASSWORD/m)
})

test("Samsa's commands inside samsa run use its broker, user and CA", async () => {
  const inner = fakeContext()
  const machine = {
    names: () => ['localhost'],
    absolute: (path) => path,
    changeDirectory: () => undefined,
    appendPrivateFile: () => undefined,
    writePrivateFile: inner.addFile,
    temporary: () => ({ path: '/secrets', remove: () => undefined }),
  }
  const outer = fakeContext({
    machine,
    run: (words, environment) => {
      const tcp = tcpNetwork()
      const connect: typeof tcp.connect = (address, ...rest) => {
        // Never the default port, where a developer's broker may run.
        expect(environment['KAFKA_BROKERS']).toContain(`:${address.port}`)
        tcp.connect(address, ...rest)
      }
      const seams = { network: async () => ({ ...tcp, connect }), clock: systemClock() }
      return runCommand({ ...inner, ...seams, environment }, words)
    },
  })
  const options = ['--shared', '--user', 'alice:secret', '--tls', '--topic', 'only-in-this-run']
  expect(await runCommand(outer, ['run', ...options, '--', 'topics', 'list'])).toBe(0)
  expect(inner.printed).toEqual({ out: 'only-in-this-run\n', error: '' })
})

test('a nested samsa run does not pass on the credentials of the outer one', async () => {
  let seen
  const context = fakeContext({
    environment: { SAMSA_RUN_COMMAND_CONFIG: '/outer/client.properties' },
    run: async (_, environment) => {
      seen = environment
      return 0
    },
  })
  await runCommand(context, ['run', '--', 'x'])
  expect(seen.SAMSA_RUN_COMMAND_CONFIG).toBeUndefined()
})

test('run --help shows the options before --', async () => {
  const context = fakeContext()
  await runCommand(context, ['run', '--help'])
  expect(context.printed.out).toContain('Usage: samsa run [OPTIONS] -- COMMAND...\n')
})

test('exports the variables that Spring Boot and Quarkus read', async () => {
  let own
  const context = fakeContext({
    run: async (_, environment) => {
      own = environment
      return 0
    },
  })
  await runCommand(context, ['run', '--user', 'alice:secret', '--schema-registry', '--', 'mvn'])
  expect(own.SPRING_KAFKA_BOOTSTRAP_SERVERS).toBe(own.KAFKA_BOOTSTRAP_SERVERS)
  for (const prefix of ['SPRING_KAFKA_PROPERTIES', 'MP_MESSAGING_CONNECTOR_SMALLRYE_KAFKA']) {
    expect(own).toMatchObject({
      [`${prefix}_SECURITY_PROTOCOL`]: 'SASL_PLAINTEXT',
      [`${prefix}_SASL_JAAS_CONFIG`]: expect.stringContaining('username="alice" password="secret"'),
      [`${prefix}_SCHEMA_REGISTRY_URL`]: own.SCHEMA_REGISTRY_URL,
      [`${prefix}_BASIC_AUTH_USER_INFO`]: 'alice:secret',
    })
  }
  expect(environmentEntries(own)).toEqual([])
})

const PROXY = 'http://proxy.invalid:3128'
const LOOPBACK = 'localhost,127.0.0.1'

test.each([
  [{}, undefined, undefined],
  [{ http_proxy: PROXY }, LOOPBACK, LOOPBACK],
  [{ HTTPS_PROXY: PROXY, NO_PROXY: '.corp' }, `.corp,${LOOPBACK}`, `.corp,${LOOPBACK}`],
  [{ All_Proxy: PROXY, NO_PROXY: 'a', no_proxy: 'localhost' }, `a,${LOOPBACK}`, LOOPBACK],
  [{ http_proxy: PROXY, no_proxy: '*' }, '*', '*'],
])('exempts loopback from the proxy in %j', async (environment, upper, lower) => {
  let seen
  const run = async (_, given) => ((seen = given), 0)
  await runCommand(fakeContext({ environment, run }), ['run', '--', 'pytest'])
  expect([seen.NO_PROXY, seen.no_proxy]).toEqual([upper, lower])
})
