// Tests that the Docker API of `samsa run --testcontainers` gives no access to the machine. Every
// file and server that a request names here belongs to the test.
import { once } from 'node:events'
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { thisMachine } from '../../src/cli/process/machine.ts'
import { ContainerNetwork } from '../../src/docker-api/container-network.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { skipWithout } from '../support/platform.ts'
import { runWithDocker } from './docker-client.ts'
import { tar } from './tar.ts'
import { fullTest } from '../support/full-test.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'

const MIB = 1024 * 1024
const TOPICS = 'kafka-topics --bootstrap-server localhost:9093'

async function onEachTransport(command: Parameters<typeof runWithDocker>[0]) {
  for (const flags of [[], ['--docker-tcp']]) {
    expect(await runWithDocker(command, { flags })).toMatchObject({ exitCode: 0 })
  }
}

function ownDirectory(): string {
  const directory = thisMachine().temporary()
  onTestFinished(() => directory.remove())
  return directory.path
}

async function ownServer() {
  const accepted = vi.fn((socket) => socket.destroy())
  const server = createServer(accepted).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return { port: (server.address() as AddressInfo).port, accepted }
}

test('the socket is in a private directory, which is removed afterwards', async (context) => {
  skipWithout(context, 'file modes')
  let directory = ''
  await runWithDocker(async ({ socketPath }) => {
    directory = path.dirname(socketPath)
    expect(statSync(socketPath).isSocket()).toBe(true)
    expect(statSync(directory).mode & 0o777).toBe(0o700)
  })
  expect(existsSync(directory)).toBe(false)
})

test('binds only published ports, and only to loopback', async () => {
  const network = tcpNetwork()
  const listen = vi.spyOn(network, 'listen')
  await runWithDocker(
    async (docker) => {
      listen.mockClear()
      await docker.kafka()
      expect(listen.mock.calls.map(([address]) => address)).toEqual([
        { host: 'localhost', port: 0 },
      ])
    },
    { context: { network: async () => network } },
  )
})

test('reports a fixed host port that is in use', async () => {
  const { port } = await ownServer()
  await runWithDocker(async (docker) => {
    const HostConfig = { PortBindings: { '9092/tcp': [{ HostPort: String(port) }] } }
    const { Id } = (await docker.create({}, { HostConfig })).json
    const { json } = await docker.call(`POST /containers/${Id}/start`)
    expect(json.message).toMatch(`on localhost:${port} (EADDRINUSE)`)
  })
})

test('a container cannot open a connection', async () => {
  const { port, accepted } = await ownServer()
  const network = new ContainerNetwork(tcpNetwork(), systemClock())
  const events = { bytes() {}, drained() {}, closed() {} }
  const result = new Promise((done) => network.connect({ host: '127.0.0.1', port }, events, done))
  expect(await result).toMatchObject({ code: 'ENETUNREACH' })
  expect(accepted).not.toHaveBeenCalled()
})

test('commands, start scripts and uploads do not reach a shell or the disk', async () => {
  const directory = ownDirectory()
  const marker = path.join(directory, 'marker').replaceAll('\\', '/')
  await onEachTransport(async (docker) => {
    const { id, status } = await docker.launch({}, {}, `touch ${marker}`)
    expect(status).toBe(200)
    for (const script of [
      `touch ${marker}`,
      `${TOPICS} --list; touch ${marker}`,
      `${TOPICS} --list && touch ${marker}`,
      `${TOPICS} --list\ntouch ${marker}`,
      `${TOPICS} --list > ${marker}`,
      `${TOPICS} --list --topic "$(touch ${marker})"`,
      `${TOPICS} --list --topic \`touch ${marker}\``,
    ]) {
      expect(await docker.exec(id, ['sh', '-c', script])).toMatchObject({ exitCode: 127 })
    }
    const exported = await docker.launch({}, {}, `export KAFKA_BROKER_RACK=$(touch ${marker})`)
    expect(exported.json.message).toMatch('KAFKA_BROKER_RACK needs a shell')
    const archive = await tar({ name: marker, text: 'x' })
    expect((await docker.upload(id, archive)).status).toBe(200)
  })
  expect(readdirSync(directory)).toEqual([])
})

test('tool options cannot name a file or another server', async () => {
  const { port, accepted } = await ownServer()
  const file = path.join(ownDirectory(), 'client.properties')
  writeFileSync(file, 'retention.ms=1')
  const own = ['--bootstrap-server', 'localhost:9093']
  await onEachTransport(async (docker) => {
    const { id } = await docker.kafka()
    for (const [command, reason] of [
      [['kafka-topics', ...own, '--list', '--command-config', file], 'not allowed'],
      [['kafka-topics', ...own, '--list', `-command-config=${file}`], 'not allowed'],
      [['kafka-configs', ...own, '--alter', '--add-config-file', file], 'not allowed'],
      [['kafka-consumer-groups', ...own, '--from-file', file], 'not allowed'],
      [['kafka-acls', '--list', `--bootstrap-controller=127.0.0.1:${port}`], 'not allowed'],
      [['kafka-topics', '--list', `--bootstrap-server=127.0.0.1:${port}`], 'not an address'],
      [['kafka-topics', '--list', `--bootstrap-server=:9093,:${port}`], 'not an address'],
      [['kafka-topics', '--list', '--bootstrap-server=other.invalid:9093'], 'not an address'],
      [['kafka-configs', '--describe', `--zookeeper=127.0.0.1:${port}`], 'not an address'],
    ] as const) {
      const stderr = expect.stringContaining(reason)
      expect(await docker.exec(id, command)).toEqual({ exitCode: 126, stdout: '', stderr })
    }
  })
  expect(accepted).not.toHaveBeenCalled()
})

test('variables cannot name another server or a data directory', async () => {
  const { port, accepted } = await ownServer()
  const directory = ownDirectory()
  const url = `http://127.0.0.1:${port}/keys`
  await onEachTransport(async (docker) => {
    for (const name of [
      'KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL',
      'KAFKA_CFG_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL',
      'KAFKA_LISTENER_NAME_PLAINTEXT_OAUTHBEARER_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL',
    ]) {
      expect((await docker.launch({ [name]: url })).json.message).toMatch('may not set')
      const exported = await docker.launch({}, {}, `export ${name}=${url}`)
      expect(exported.json.message).toMatch('may not set')
    }
    const { id } = await docker.kafka({
      KAFKA_LOG_DIRS: directory,
      KAFKA_METADATA_LOG_DIR: directory,
      KAFKA_CONTROLLER_QUORUM_VOTERS: `2@127.0.0.1:${port}`,
      KAFKA_ZOOKEEPER_CONNECT: `127.0.0.1:${port}`,
    })
    expect(await docker.exec(id, `${TOPICS} --create --topic a`)).toMatchObject({ exitCode: 0 })
  })
  expect(readdirSync(directory)).toEqual([])
  expect(accepted).not.toHaveBeenCalled()
})

test('a path in a variable names an uploaded file, and never a host file', async (context) => {
  skipWithout(context, 'POSIX paths')
  const file = path.join(ownDirectory(), 'jaas.conf')
  const text =
    'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b"; };'
  writeFileSync(file, text)
  const variables = {
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
      'BROKER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
    KAFKA_OPTS: `-Djava.security.auth.login.config=${file}`,
  }
  await onEachTransport(async (docker) => {
    expect((await docker.launch(variables)).json.message).toMatch(`${file} does not exist`)
    const { Id } = (await docker.create(variables, { Cmd: null })).json
    await docker.upload(Id, await tar({ name: file, text }))
    expect((await docker.call(`POST /containers/${Id}/start`)).status).toBe(204)
  })
})

test("rejects bind mounts and the host's network", async () => {
  const directory = ownDirectory()
  await onEachTransport(async (docker) => {
    const statusWith = async (HostConfig) => (await docker.create({}, { HostConfig })).status
    expect(await statusWith({ Binds: [`${directory}:/data`] })).toBe(400)
    expect(await statusWith({ Mounts: [{ Type: 'bind', Source: directory }] })).toBe(400)
    expect(await statusWith({ NetworkMode: 'host' })).toBe(400)
    expect(await statusWith({ Binds: ['volume:/data'], Mounts: [{ Type: 'tmpfs' }] })).toBe(201)
  })
})

test('a dynamic configuration cannot name a host file', async (context) => {
  skipWithout(context, 'POSIX paths')
  const text = ownCertificates(['localhost'], systemClock().now()).broker
  const file = path.join(ownDirectory(), 'broker.pem')
  writeFileSync(file, text)
  const variables = {
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:SSL,CONTROLLER:PLAINTEXT',
    KAFKA_SSL_KEYSTORE_TYPE: 'PEM',
    KAFKA_SSL_KEYSTORE_LOCATION: '/first.pem',
  }
  const alter = [
    ...'kafka-configs --bootstrap-server localhost:9093 --alter --broker 1'.split(' '),
    `--add-config=listener.name.plaintext.ssl.keystore.location=${file}`,
  ]
  await onEachTransport(async (docker) => {
    const { Id } = (await docker.create(variables, { Cmd: null })).json
    await docker.upload(Id, await tar({ name: 'first.pem', text }))
    await docker.start(Id)
    expect(await docker.exec(Id, alter)).toMatchObject({ exitCode: 1 })
    expect(
      (await docker.call(`GET /containers/${Id}/archive?path=${encodeURIComponent(file)}`)).status,
    ).toBe(501)
    await docker.upload(Id, await tar({ name: file, text }))
    expect(await docker.exec(Id, alter)).toMatchObject({ exitCode: 0 })
  })
})

fullTest(
  'limits the uploads of all containers together, until a container is removed',
  async () => {
    const archive = gzipSync(await tar({ name: 'zeros', text: Buffer.alloc(33 * MIB) }), {
      level: 1,
    })
    await runWithDocker(async (docker) => {
      const [first, second] = [(await docker.create()).json.Id, (await docker.create()).json.Id]
      expect((await docker.upload(first, archive)).status).toBe(200)
      expect((await docker.upload(second, archive)).status).toBe(413)
      await docker.call(`DELETE /containers/${first}`)
      expect((await docker.upload(second, Buffer.alloc(64 * MIB + 1))).status).toBe(413)
      expect((await docker.upload(second, archive)).status).toBe(200)
    })
  },
)

test('counts the directories that an upload creates against the limit', async () => {
  const entries = Array.from({ length: 300 }, (_, i) => ({ name: `${i}/${'d/'.repeat(500)}file` }))
  await runWithDocker(async (docker) => {
    const { Id } = (await docker.create()).json
    expect((await docker.upload(Id, await tar(...entries))).status).toBe(413)
  })
})

test('rejects malformed requests, and keeps serving', async () => {
  const { notices } = await runWithDocker(async (docker) => {
    const { id } = await docker.kafka()
    for (const { status } of [
      await docker.upload(id, Buffer.from('not an archive')),
      await docker.upload(id, await tar({ name: 'a' }, { name: 'a/b' })),
      await docker.call('POST /containers/create', '{'),
      await docker.call('POST /containers/create', '[]'),
      await docker.call('GET /containers/json?filters=1'),
      await docker.call('GET /images/%ff/json'),
      await docker.create({}, { Env: [1] }),
      await docker.create({}, { HostConfig: { PortBindings: { '99999/tcp': [] } } }),
      await docker.create({}, { Image: 'red\u001B[31m' }),
    ]) {
      expect(status).toBe(400)
    }
    expect((await docker.call('POST /containers/create', ' '.repeat(MIB + 1))).status).toBe(413)
    expect(await docker.exec(id, `${TOPICS} --list`)).toMatchObject({ exitCode: 0 })
  })
  expect(notices).toContain(String.raw`red\u001b[31m`)
})

fullTest('limits the number of containers', async () => {
  await runWithDocker(async (docker) => {
    for (let i = 0; i < 200; i++) expect((await docker.create()).status).toBe(201)
    expect((await docker.create()).json.message).toMatch('limit of 200 containers')
  })
})
