// Starts the fixture for a check. Each instance of the program gets its own listener, so the broker
// knows the sender of every request, whatever its client library, client ID or operating system.
import { Client } from '../client/client.ts'
import { TransactionalProducer } from '../client/producer/transactional-producer.ts'
import { FIXTURE_CLIENT_ID } from '../telemetry/own-clients.ts'
import type { TestKafka } from '../testing/kafka.ts'
import { startBrokers } from '../testing/setup/start-brokers.ts'
import { createKafkaOn } from '../testing/setup/start-kafka.ts'
import type { StartedCluster } from '../testing/brokers/started.ts'
import type { TracedCluster } from '../testing/trace/fixture-trace.ts'

/** More than any scenario starts. */
const MAX_INSTANCES = 10
/** The timeline's lane for each listener. Client IDs are usually the same in all instances. */
const LANES = new Map(
  Array.from({ length: MAX_INSTANCES }, (_, i) => [listenerOf(i + 1), `Instance ${i + 1}`]),
)
const LISTENERS = ['PLAINTEXT', ...LANES.keys()]

const CONFIG = {
  listeners: LISTENERS.map((name) => `${name}://127.0.0.1:0`).join(','),
  'listener.security.protocol.map': LISTENERS.map((name) => `${name}:PLAINTEXT`).join(','),
  // Members of the consumer protocol learn of a rebalance from their next heartbeat.
  'group.consumer.min.heartbeat.interval.ms': '500',
  'group.consumer.heartbeat.interval.ms': '500',
  'group.consumer.assignment.interval.ms': '0',
  // Expiring a session advances the clock, which must not close the connections of the living.
  'connections.max.idle.ms': '86400000',
}

export interface CheckBroker {
  readonly kafka: TestKafka
  readonly started: StartedCluster
  /** The topics of the task. */
  readonly topics: readonly string[]
}

export async function startCheckBroker(
  topics: Readonly<Record<string, number>>,
): Promise<CheckBroker> {
  let started: StartedCluster | undefined
  const kafka = createKafkaOn(async (options) => (started = await startBrokers(options)), {
    topics,
    config: CONFIG,
    trace: true,
  })
  await kafka.start()
  const { tracer } = (started as TracedCluster).instruments.traffic
  tracer!.lanesByListener = LANES
  return { kafka, started: started!, topics: Object.keys(topics) }
}

export function listenerOf(instance: number): string {
  return `INSTANCE${instance}`
}

export function addressOf({ started }: CheckBroker, instance: number): string {
  const { port } = started.broker.listeners.find(({ name }) => name === listenerOf(instance))!
  return `127.0.0.1:${port}`
}

/** Writes a record in a transaction and aborts it. The record and the marker take two offsets. */
export async function produceAborted(
  { started: { instruments, port } }: CheckBroker,
  topic: string,
  record: { readonly partition: number; readonly key: Buffer; readonly value: Buffer | null },
): Promise<void> {
  const client = new Client({
    network: instruments.network.inner,
    clock: instruments.machineClock,
    bootstrap: [{ host: '127.0.0.1', port }],
    clientId: FIXTURE_CLIENT_ID,
  })
  try {
    const producer = await TransactionalProducer.open({ client, transactionalId: 'samsa-shop' })
    const whole = { ...record, headers: [], timestamp: instruments.clock.now() }
    await new Promise((delivered) => producer.send(topic, whole, delivered))
    await producer.abort()
    await producer.close()
  } finally {
    await client.close()
  }
}
