// Tests --other-containers with an engine that publishes its ports on another host than localhost.
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { type Docker, runWithDocker } from '../docker-client.ts'
import { sampledTest } from '../../support/full-test.ts'
import { fakeEngine, buildResponse } from './fake-engine.ts'
import { skipWithout } from '../../support/platform.ts'

const HOST = '127.0.0.2'
beforeEach((context) => skipWithout(context, '127.0.0.2'))

async function engineWithDatabase(isFixed = false) {
  const database = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket))
  await once(database.listen(0, HOST), 'listening')
  onTestFinished(() => void database.close())
  const { port } = database.address() as AddressInfo
  const Ports = { '5432/tcp': [{ HostIp: '0.0.0.0', HostPort: String(port) }], '1/tcp': null }
  const HostConfig = { PortBindings: isFixed ? Ports : {} }
  const { url } = await fakeEngine({
    'GET /containers/db/json': buildResponse(200, { HostConfig, NetworkSettings: { Ports } }),
    'GET /containers/json': buildResponse(200, [{ Ports: [{ PublicPort: port, Type: 'tcp' }] }]),
  })
  const run = (variables: object, command: (docker: Docker) => Promise<unknown>) => {
    const context = { environment: { DOCKER_HOST: url, ...variables } }
    return runWithDocker(command, { context, flags: ['--other-containers'] })
  }
  return { database, port, run }
}

async function mappedPort(docker: Docker): Promise<number> {
  const { Ports } = (await docker.call('GET /containers/db/json')).json.NetworkSettings
  return Number(Ports['5432/tcp'][0].HostPort)
}

const echo = (port: number, message: string) => text(connect(port, '127.0.0.1').end(message))

sampledTest(2).each(['TESTCONTAINERS_HOST_OVERRIDE', 'TC_HOST'])(
  'with %s, a real container is reachable on loopback until the run ends',
  async (variable) => {
    const { run } = await engineWithDatabase()
    let port = 0
    await run({ [variable]: HOST }, async (docker) => {
      port = await mappedPort(docker)
      expect(await echo(port, 'x'.repeat(3_000_000))).toHaveLength(3_000_000)
      expect(await mappedPort(docker)).toBe(port)
      const filters = encodeURIComponent('{"label":["com.docker.compose.project=shop"]}')
      const listed = await docker.call(`GET /containers/json?filters=${filters}`)
      expect(listed.json[0].Ports[0].PublicPort).toBe(port)
      expect((await docker.call('GET /containers/none/json')).status).toBe(404)
      await docker.kafka()
    })
    await expect(echo(port, '')).rejects.toThrow('ECONNREFUSED')
  },
)

test('a fixed host port keeps its number', async () => {
  const { run, port } = await engineWithDatabase(true)
  await run({ TC_HOST: HOST }, async (docker) => {
    expect(await mappedPort(docker)).toBe(port)
    expect(await echo(port, 'hello')).toBe('hello')
  })
})

test('reports a port that cannot be reached', async () => {
  const { run, port, database } = await engineWithDatabase()
  database.close()
  const { notices } = await run({ TC_HOST: HOST }, async (docker) => {
    await echo(await mappedPort(docker), '')
  })
  expect(notices).toContain(`port ${port} of ${HOST} (from TC_HOST): ECONNREFUSED`)
})

test('leaves the ports unchanged if the override is localhost', async () => {
  const { run, port } = await engineWithDatabase()
  await run({ TC_HOST: 'localhost' }, async (docker) => expect(await mappedPort(docker)).toBe(port))
})
