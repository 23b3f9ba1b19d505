// Tests --other-containers against a fake engine: which requests reach it, and what is removed.
import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { until } from '../../support/until.ts'
import { type Docker, IMAGE, runWithDocker } from '../docker-client.ts'
import { fakeEngine, buildResponse } from './fake-engine.ts'
import { skipWithout } from '../../support/platform.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

function forwardTo({ url }, command: (docker: Docker, clock: VirtualClock) => Promise<unknown>) {
  const clock = new VirtualClock()
  const context = { clock, environment: { DOCKER_HOST: url } }
  return runWithDocker((docker) => command(docker, clock), {
    context,
    flags: ['--other-containers'],
  })
}

const redis = (docker: Docker, Labels = {}) =>
  docker.call('POST /containers/create', { Image: 'redis', Labels })

test('contacts no engine without the option', async () => {
  const engine = await fakeEngine()
  await runWithDocker((docker) => redis(docker), {
    context: { environment: { DOCKER_HOST: engine.url } },
  })
  expect(engine.requests).toEqual([])
})

test('serves Kafka itself, and merges the lists of containers', async () => {
  const real = ['redis', IMAGE, 'testcontainers/ryuk:0.14.0'].map((Image) => ({ Id: Image, Image }))
  const engine = await fakeEngine({ 'GET /containers/json': buildResponse(200, real) })
  await forwardTo(engine, async (docker) => {
    await docker.call(`GET /images/${IMAGE}/json`)
    const { id } = await docker.kafka()
    await docker.exec(id, 'ls')
    expect(engine.requests).toEqual(['GET /_ping'])
    expect((await docker.call('GET /containers/json')).json).toMatchObject([{ Id: id }, real[0]])
    expect((await docker.call(`GET /containers/${id.slice(0, 2)}/json`)).status).toBe(404)
  })
})

sampledTest(2).for([
  [[], true],
  [['--kafka-image', 'redpandadata/redpanda'], false],
] as const)('with %j, passes Redpanda to the engine: %s', async ([more, isForwarded]) => {
  const engine = await fakeEngine()
  const Image = 'docker.redpanda.com/redpandadata/redpanda:v24.1.1'
  const { notices } = await runWithDocker(
    async (docker) => {
      const Cmd = ['redpanda', 'start']
      expect((await docker.call('POST /containers/create', { Image, Cmd })).status).toBe(201)
    },
    {
      context: { environment: { DOCKER_HOST: engine.url } },
      flags: ['--other-containers', ...more],
    },
  )
  expect(engine.requests.some((line) => line.includes('containers/create'))).toBe(isForwarded)
  expect(notices.includes('add --kafka-image docker.redpanda.com/')).toBe(isForwarded)
})

fullTest('streams large bodies, and reports an engine that has failed', async () => {
  const engine = await fakeEngine({
    'POST /build': (request, response) => request.pipe(response),
    'GET /info': (request) => request.socket.destroy(),
  })
  await forwardTo(engine, async (docker) => {
    const context = Buffer.alloc(3_000_000, 'context')
    expect((await docker.call('POST /build', context)).bytes.equals(context)).toBe(true)
    expect((await docker.call('GET /info')).json.message).toMatch('Docker or Podman is running')
  })
})

fullTest(
  'closes each connection itself, so that no write can fail after the response',
  async () => {
    const engine = await fakeEngine()
    engine.server.keepAliveTimeout = 0
    const [requested, closed] = [new Set(), []]
    engine.server.on('request', ({ headers, socket }) => {
      requested.add(headers.connection)
      closed.push(new Promise((resolve) => socket.once('close', resolve)))
    })
    await forwardTo(engine, async (docker) => {
      await redis(docker)
      await docker.call('POST /containers/id1/exec', { Cmd: ['true'] })
      await Promise.all(closed)
    })
    expect([...requested]).toEqual(['keep-alive'])
  },
)

test('keeps an upgraded connection open, and passes on its body and its half-close', async (context) => {
  // A named pipe has no half-close.
  skipWithout(context, 'Unix sockets')
  const engine = await fakeEngine()
  engine.server.on('upgrade', async (request, socket, head) => {
    socket.write('HTTP/1.1 101 UPGRADED\r\n\r\n')
    let input = (await text(request)) + head
    socket.on('data', (chunk) => (input += chunk)).on('end', () => socket.end(input))
  })
  await forwardTo(engine, async (docker, clock) => {
    const socket = connect(docker.socketPath)
    socket.write(
      'POST /exec/1/start HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2\r\n\r\n{}',
    )
    await once(socket, 'data')
    clock.advance(3_600_000)
    expect(await text(socket.end('input'))).toBe('{}input')
  })
})

test('removes only what the run has created, except reusable containers', async () => {
  const engine = await fakeEngine({
    'GET /networks/old': buildResponse(200, { Id: 'id2' }),
    'GET /volumes/old': buildResponse(200, {}),
    'POST /volumes/create': buildResponse(201, {}),
  })
  const { notices } = await forwardTo(engine, async (docker) => {
    for (const Name of ['new', 'old']) {
      await docker.call('POST /networks/create', { Name })
      await docker.call('POST /volumes/create', {
        Name,
        Labels: { 'org.testcontainers.sessionId': '1' },
      })
    }
    await docker.call('POST /volumes/create', { Name: 'cache' })
    await redis(docker)
    await redis(docker, { 'org.testcontainers.hash': '1' })
    await redis(docker, { 'com.docker.compose.replace': '1' })
    await docker.call('POST /containers/bystander/start')
  })
  expect(engine.removed()).toEqual(['/containers/id3', '/networks/id1', '/volumes/new'])
  expect(notices).toMatch('No Kafka container reached Samsa. All containers went to your engine.')
})

fullTest('does not blame DOCKER_HOST when the engine lacks an image', async () => {
  const { notices } = await forwardTo(await fakeEngine(), (docker) =>
    docker.call('GET /images/postgres:17/json'),
  )
  expect(notices).toMatch("The command reached Samsa's Docker API")
  expect(notices).not.toMatch('DOCKER_HOST')
})

test('removes a container whose creation finishes after the run', async () => {
  let respond: (() => void) | undefined
  const engine = await fakeEngine({
    'POST /containers/create': (...call) =>
      (respond = () => buildResponse(201, { Id: 'late' })(...call)),
    'DELETE /containers/late': (request) => request.socket.destroy(),
  })
  const { notices } = await forwardTo(engine, async (docker) => {
    redis(docker).catch(() => respond!())
    await until('the request', 60_000, () => respond !== undefined)
  })
  expect(engine.removed()).toEqual(['/containers/late'])
  expect(notices).toMatch('Cannot remove the container late: ')
})

test("removes a session's containers when the session has ended", async () => {
  const engine = await fakeEngine()
  await forwardTo(engine, async (docker, clock) => {
    const ryuk = {
      Image: 'testcontainers/ryuk',
      HostConfig: { PortBindings: { '8080/tcp': [{}] } },
    }
    const port = await docker.start((await docker.call('POST /containers/create', ryuk)).json.Id)
    for (const session of ['1', '2']) await redis(docker, { session })
    await text(connect(port, '127.0.0.1').end('label=session%3D1\n'))
    await until('the removal', 60_000, () => {
      clock.advance(10_000)
      return engine.removed().length > 0
    })
    await redis(docker)
    expect(engine.removed()).toEqual(['/containers/id1'])
  })
})

test("rejects Compose's requests for Kafka before anything changes", async () => {
  const Labels = { 'com.docker.compose.project': 'shop' }
  const engine = await fakeEngine({
    'GET /containers/json': buildResponse(200, [{ Image: IMAGE, Labels }]),
  })
  await forwardTo(engine, async (docker) => {
    for (const { json } of [
      await docker.call(`GET /images/${IMAGE}/json`, undefined, { 'user-agent': 'compose/v2.29' }),
      await docker.call('GET /containers/json?filters={"label":["com.docker.compose.project"]}'),
      await docker.create({}, { Labels }),
    ]) {
      expect(json.message).toMatch(/in a Compose project.*--port/)
    }
  })
  expect(engine.requests).toEqual(['GET /_ping', 'GET /containers/json'])
})

test("names --relay-image if the relay's image cannot be pulled", async () => {
  const engine = await fakeEngine({
    'GET /networks/shop': buildResponse(200, { Id: 'abc', Name: 'shop' }),
    'POST /images/create': buildResponse(200, { error: 'no route' }),
  })
  await forwardTo(engine, async (docker) => {
    const { json } = await docker.create({}, { HostConfig: { NetworkMode: 'shop' } })
    await expect(docker.start(json.Id)).rejects.toThrow(/no route\. .*--relay-image/)
  })
})

const SESSION = { 'org.testcontainers.sessionId': '1' }

fullTest("removes a session's volume whose name the engine has generated", async () => {
  const engine = await fakeEngine({
    'POST /volumes/create': buildResponse(201, { Name: 'generated' }),
  })
  await forwardTo(engine, (docker) => docker.call('POST /volumes/create', { Labels: SESSION }))
  expect(engine.removed()).toEqual(['/volumes/generated'])
})

sampledTest(5).for([
  ['keeps a recreated volume', SESSION, { Labels: null }, []],
  [
    "keeps another session's volume",
    SESSION,
    { Labels: { 'org.testcontainers.sessionId': '2' } },
    [],
  ],
  ['removes a volume with its original labels', SESSION, { CreatedAt: 'later' }, ['/volumes/data']],
  ['removes a volume whose labels the engine has dropped', {}, {}, ['/volumes/data']],
  ['keeps the successor of a volume without labels', {}, { CreatedAt: 'later' }, []],
] as const)('%s', async ([, Labels, change, removed]) => {
  const volume = { Name: 'data', CreatedAt: 'first', Labels }
  const routes = {
    'POST /volumes/create': (request, response) => {
      routes['GET /volumes/data'] = buildResponse(200, volume)
      buildResponse(201, volume)(request, response)
    },
  }
  const engine = await fakeEngine(routes)
  await forwardTo(engine, async (docker) => {
    await docker.call('POST /volumes/create', { Name: 'data', Labels: SESSION })
    Object.assign(volume, change)
  })
  expect(engine.removed()).toEqual(removed)
})

fullTest('keeps a network that a remaining container uses', async () => {
  const engine = await fakeEngine({
    'GET /containers/json': (request, response) =>
      buildResponse(200, request.url!.includes('id1') ? [{ Names: ['/db'] }] : [])(
        request,
        response,
      ),
  })
  const { notices } = await forwardTo(engine, async (docker) => {
    for (const Name of ['used', 'unused']) await docker.call('POST /networks/create', { Name })
  })
  expect(engine.removed()).toEqual(['/networks/id2'])
  expect(notices).toMatch('Cannot remove the network id1: the container db still uses it.')
})

test('lists a real container by its published port while Kafka runs', async () => {
  const engine = await fakeEngine({
    'GET /containers/json': buildResponse(200, [{ Image: 'redis' }]),
  })
  await forwardTo(engine, async (docker) => {
    const { id, port } = await docker.kafka()
    const list = (on: number) => docker.call(`GET /containers/json?filters={"publish":["${on}"]}`)
    expect((await list(6379)).json).toEqual([{ Image: 'redis' }])
    expect((await list(port)).json[0].Id).toBe(id)
  })
})
