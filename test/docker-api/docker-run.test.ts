// Tests the requests that `docker run` sends, and the Testcontainers libraries do not.
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { buffer, json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { demultiplexed, type Docker, IMAGE, runWithDocker } from './docker-client.ts'

async function create(docker: Docker, more = {}): Promise<string> {
  const created = await docker.call('POST /containers/create', { Image: IMAGE, ...more })
  expect(created.status).toBe(201)
  return `/containers/${created.json.Id}`
}

/** Resolves when the headers have arrived. Only then does `docker run` start the container. */
async function open({ socketPath }: Docker, path: string): Promise<IncomingMessage> {
  const sent = request({ socketPath, path, method: 'POST', agent: false }).end()
  return (await once(sent, 'response'))[0]
}

test('the network "default" is the bridge network', () =>
  runWithDocker(async (docker) => {
    const path = await create(docker, { NetworkingConfig: { EndpointsConfig: { default: {} } } })
    const { Networks } = (await docker.call(`GET ${path}/json`)).json.NetworkSettings
    expect(Object.keys(Networks)).toEqual(['bridge'])
  }))

test('a wait request ends when its condition is met', () =>
  runWithDocker(async (docker) => {
    const path = await create(docker)
    expect((await docker.call(`POST ${path}/wait`)).json).toEqual({ StatusCode: 0 })
    expect((await docker.call(`POST ${path}/wait?condition=x`)).status).toBe(400)
    const exit = await open(docker, `${path}/wait?condition=next-exit`)
    const removal = await open(docker, `${path}/wait?condition=removed`)
    await docker.call(`POST ${path}/start`)
    const stop = await open(docker, `${path}/wait`)
    expect([exit.complete, stop.complete]).toEqual([false, false])
    await docker.call(`POST ${path}/stop`)
    for (const response of [exit, stop]) expect(await json(response)).toEqual({ StatusCode: 0 })
    expect(removal.complete).toBe(false)
    await docker.call(`DELETE ${path}`)
    expect(await json(removal)).toEqual({ StatusCode: 0 })
  }))

test('--rm removes a container that fails to start', () =>
  runWithDocker(async (docker) => {
    const Env = ['KAFKA_NUM_PARTITIONS=x']
    const path = await create(docker, { Env, HostConfig: { AutoRemove: true } })
    const removal = await open(docker, `${path}/wait?condition=removed`)
    expect((await docker.call(`POST ${path}/start`)).status).toBe(400)
    expect(await json(removal)).toEqual({ StatusCode: 1 })
  }))

test('an attached client gets the log until the container exits', () =>
  runWithDocker(async (docker) => {
    const path = await create(docker)
    const output = await open(docker, `${path}/attach?stream=1&stdout=1`)
    for (const action of ['start', 'stop']) await docker.call(`POST ${path}/${action}`)
    expect(demultiplexed(await buffer(output)).stdout).toContain('Kafka Server started')
  }))
