// Runs `samsa run --testcontainers` with a function in place of the command. The function gets a
// small Docker client that sends what the Testcontainers libraries send. No such library is loaded.
import assert from 'node:assert/strict'
import { request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { systemClock } from '../../base/clock.ts'
import { Client } from '../../src/client/index.ts'
import { runCommand } from '../../src/cli/commands.ts'
import type { CommandContext } from '../../src/cli/shared/context.ts'
import { thisMachine } from '../../src/cli/process/machine.ts'
import type { Environment } from '../../src/config/environment.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { type FakeContext, fakeContext } from '../cli/fake-context.ts'
import { tar } from './tar.ts'

export const IMAGE = 'apache/kafka:3.9.1'
export const SCRIPT = '/tmp/testcontainers_start.sh'

const VARIABLES = {
  KAFKA_LISTENERS: 'CONTROLLER://0.0.0.0:9094,PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
  KAFKA_NODE_ID: '1',
}

interface RunOptions {
  /** Additional options of `samsa run`. */
  readonly flags?: readonly string[]
  readonly context?: Partial<CommandContext>
  readonly files?: Readonly<Record<string, string>>
}

/** Resolves with the exit code, and with standard error on one line. */
export async function runWithDocker(
  command: (docker: Docker, context: FakeContext) => Promise<unknown>,
  { flags = [], context: more = {}, files = {} }: RunOptions = {},
) {
  const context: FakeContext = fakeContext({
    machine: thisMachine(),
    network: async () => tcpNetwork(),
    clock: systemClock(),
    run: async (_, environment) => {
      await command(new Docker(environment), context)
      return 0
    },
    ...more,
  })
  for (const [path, text] of Object.entries(files)) context.addFile(path, text)
  const exitCode = await runCommand(context, ['run', '--testcontainers', ...flags, '--', 'tests'])
  return { exitCode, notices: context.printed.error.replaceAll(/\s+/g, ' ') }
}

export class Docker {
  readonly environment: Environment
  readonly socketPath: string = ''
  readonly port: string | undefined

  constructor(environment: Environment) {
    this.environment = environment
    this.port = /^tcp:\/\/127\.0\.0\.1:(\d+)$/.exec(environment['DOCKER_HOST']!)?.[1]
    if (this.port !== undefined) return
    const [, scheme, path] = /^(unix|npipe):\/\/(.*samsa-.*)$/.exec(environment['DOCKER_HOST']!)!
    this.socketPath = scheme === 'unix' ? path : path.replaceAll('/', '\\')
  }

  /** `route` is a method and a path. An object is sent as JSON. */
  call(route: string, body?: object | string, headers = {}) {
    const [method, path] = route.split(' ')
    const { port, socketPath } = this
    const target = port === undefined ? { socketPath } : { host: '127.0.0.1', port }
    const options = { ...target, method, path: `/v1.44${path}`, headers }
    return new Promise<{ status: number; bytes: Buffer; json }>((resolve, reject) => {
      const sent = request({ ...options, agent: false }, (response) => {
        const isJson = response.headers['content-type'] === 'application/json'
        buffer(response).then((bytes) => {
          resolve({ status: response.statusCode!, bytes, json: isJson && JSON.parse(`${bytes}`) })
        }, reject)
      })
      sent.on('error', reject).on('upgrade', (_, socket, head) => {
        buffer(socket).then((rest) => {
          resolve({ status: 101, bytes: Buffer.concat([head, rest]), json: false })
        }, reject)
      })
      sent.end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body))
    })
  }

  /** Creates a Kafka container as the Java module does. `more` replaces fields of the request. */
  create(variables: Record<string, string> = {}, more = {}) {
    return this.call('POST /containers/create', {
      Image: IMAGE,
      Env: Object.entries({ ...VARIABLES, ...variables }).map((pair) => pair.join('=')),
      Cmd: ['sh', '-c', `while [ ! -f ${SCRIPT} ]; do sleep 0.1; done; ${SCRIPT}`],
      HostConfig: { PortBindings: { '9092/tcp': [{ HostIp: '0.0.0.0', HostPort: '' }] } },
      ...more,
    })
  }

  /** Starts a container, and resolves with the host port of its first published port. */
  async start(id: string): Promise<number> {
    const started = await this.call(`POST /containers/${id}/start`)
    assert.equal(started.status, 204, started.json.message)
    const { Ports } = (await this.call(`GET /containers/${id}/json`)).json.NetworkSettings
    return Number(Ports[Object.keys(Ports)[0]][0].HostPort)
  }

  upload(id: string, archive: Buffer) {
    return this.call(`PUT /containers/${id}/archive?path=/`, archive)
  }

  /** Creates and starts a Kafka container, and uploads its start script followed by `lines`. */
  async launch(variables: Record<string, string> = {}, more = {}, lines = '') {
    const id: string = (await this.create(variables, more)).json.Id
    const port = await this.start(id)
    const listeners = `PLAINTEXT://localhost:${port},BROKER://$(hostname -i | cut -d' ' -f1):9093`
    const text = `#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS=${listeners}\n${lines}\n`
    return { id, port, ...(await this.upload(id, await tar({ name: SCRIPT, text }))) }
  }

  /** Like `launch`, but the broker must start. */
  async kafka(variables: Record<string, string> = {}, more = {}) {
    const launched = await this.launch(variables, more)
    assert.equal(launched.status, 200, launched.json.message)
    return launched
  }

  /** A string is split at its spaces. */
  async exec(id: string, command: string | readonly string[], headers = {}) {
    const Cmd = typeof command === 'string' ? command.split(' ') : command
    const { Id } = (await this.call(`POST /containers/${id}/exec`, { Cmd })).json
    const { bytes } = await this.call(`POST /exec/${Id}/start`, {}, headers)
    const { ExitCode: exitCode } = (await this.call(`GET /exec/${Id}/json`)).json
    return { exitCode, ...demultiplexed(bytes) }
  }
}

export function demultiplexed(frames: Buffer) {
  const streams = ['', '', '']
  for (let at = 0; at < frames.length; at += 8 + frames.readUInt32BE(at + 4)) {
    streams[frames[at]] += frames.toString('utf8', at + 8, at + 8 + frames.readUInt32BE(at + 4))
  }
  return { stdout: streams[1], stderr: streams[2] }
}

export async function withClient<Result>(port: number, use: (client: Client) => Promise<Result>) {
  const bootstrap = [{ host: 'localhost', port }]
  const client = new Client({
    network: tcpNetwork(),
    clock: systemClock(),
    bootstrap,
    clientId: 'app',
  })
  try {
    return await use(client)
  } finally {
    await client.close()
  }
}
