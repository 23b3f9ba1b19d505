// Samsa's own MQTT port before a broker on memory seams.
import { seededRandom } from '../../base/random.ts'
import type { Guard } from '../../src/mqtt/guard.ts'
import { openMqttPort, type RunningMqttPort } from '../../src/mqtt/port.ts'
import { parseRoute } from '../../src/mqtt/routes.ts'
import type { Client } from '../../src/client/index.ts'
import { BrokerBench } from '../support/broker-bench.ts'
import { clientOf, passing, recordsOf } from '../support/broker-client.ts'
import { TestDevice } from './test-device.ts'

const PORT = 1883

function open(bench: BrokerBench, said: string[], routes: readonly string[], guard?: Guard) {
  const { clock, network } = bench
  return passing(
    bench,
    openMqttPort({
      network,
      clock,
      guard,
      random: seededRandom(3),
      address: { host: 'localhost', port: PORT },
      bootstrap: [{ host: 'localhost', port: 9092 }],
      routes: routes.map((route) => parseRoute(route, '--route')),
      deadLetterTopic: 'dead',
      say: (_level, message) => said.push(message),
    }),
  )
}

export async function start(
  routes: readonly string[] = ['cars/+/obd => obd key={1}'],
  prepare: (bench: BrokerBench, client: Client) => Promise<unknown> = () => Promise.resolve(),
  guard?: Guard,
) {
  const bench = await BrokerBench.start()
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
    restart: async (running: RunningMqttPort) => {
      await passing(bench, running.stop())
      return open(bench, said, routes, guard)
    },
  }
}
