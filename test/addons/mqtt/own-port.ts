// Runs the built-in MQTT port with a broker, on an in-memory network and file system.
import { seededRandom } from '../../../base/random.ts'
import type { Guard } from '../../../src/addons/mqtt/port/guard.ts'
import { openMqttPort, type RunningMqttPort } from '../../../src/addons/mqtt/port/port.ts'
import { parseAnyRoute } from '../../../src/addons/mqtt/routes.ts'
import { type Client, produce } from '../../../src/client/index.ts'
import type { Network, Socket } from '../../../src/net/network.ts'
import { type HarnessOptions, BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing, recordsOf } from '../../support/broker-client.ts'
import { TestDevice } from './test-device.ts'

const PORT = 1883

/** Wraps a network. `kill` permanently closes its connections, as if their process were killed. */
export function mortal(inner: Network) {
  const sockets: Socket[] = []
  let isDead = false
  const network: Network = {
    listen: (address, accept) =>
      inner.listen(address, (socket) => {
        sockets.push(socket)
        return accept(socket)
      }),
    connect(address, events, connected) {
      inner.connect(isDead ? { host: 'localhost', port: 1 } : address, events, (result) => {
        if (!(result instanceof Error)) sockets.push(result)
        connected(result)
      })
    },
  }
  const kill = (): void => {
    isDead = true
    for (const socket of sockets) socket.destroy()
  }
  return { network, kill }
}

const kills = new WeakMap<RunningMqttPort, () => void>()

async function open(
  bench: BrokerHarness,
  said: string[],
  routes: readonly string[],
  guard?: Guard,
) {
  const { clock } = bench
  const { network, kill } = mortal(bench.network)
  const port = await passing(
    bench,
    openMqttPort({
      network,
      clock,
      guard,
      origins: ['https://named.example'],
      random: seededRandom(3),
      address: { host: 'localhost', port: PORT },
      bootstrap: [{ host: 'localhost', port: 9092 }],
      routes: routes.map((route) => parseAnyRoute(route, '--route')),
      deadLetterTopic: 'dead',
      log: (_level, message) => said.push(message),
    }),
  )
  kills.set(port, kill)
  return port
}

export async function start(
  routes: readonly string[] = ['cars/+/obd => obd key={1}'],
  prepare: (bench: BrokerHarness, client: Client) => Promise<unknown> = () => Promise.resolve(),
  guard?: Guard,
  options: HarnessOptions = {},
) {
  const bench = await BrokerHarness.start(options)
  const said: string[] = []
  const client = await clientOf(bench)
  await prepare(bench, client)
  const port = await open(bench, said, routes, guard)
  return {
    bench,
    port,
    said,
    client,
    device: () => new TestDevice(bench, PORT),
    values: async (topic: string) =>
      (await passing(bench, recordsOf(client, topic))).map(({ value }) => String(value)),
    /** Restarts the port, and calls `meanwhile` while it is down. */
    restart: async (
      running: RunningMqttPort,
      how: 'stop' | 'kill' = 'stop',
      meanwhile = (): Promise<unknown> => Promise.resolve(),
      newRoutes = routes,
    ) => {
      if (how === 'kill') kills.get(running)!()
      await passing(bench, running.stop())
      await meanwhile()
      return open(bench, said, newRoutes, guard)
    },
    /** Produces Kafka records. Each line is `KEY VALUE`, or only a key for a null value. */
    write: (topic: string, lines: readonly string[], headers: Record<string, string> = {}) =>
      passing(bench, produce(client, topic, recordsFrom(lines, headers))),
    /** Advances virtual time by `ms`. */
    pass: (ms: number) => passing(bench, client.sleep(ms)),
  }
}

export function recordsFrom(lines: readonly string[], named: Record<string, string> = {}) {
  const headers = Object.entries(named).map(([key, value]) => ({ key, value: Buffer.from(value) }))
  return lines.map((line) => {
    const [key, value] = line.split(' ')
    return {
      key: key === '' ? null : Buffer.from(key!),
      value: value === undefined ? null : Buffer.from(value),
      headers,
    }
  })
}
