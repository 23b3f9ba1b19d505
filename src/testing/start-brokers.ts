// In-memory brokers with the settings that suit a test: one, or several of one cluster.
import type { RunningBroker } from '../broker/assembly/running.ts'
import { type BrokerConfig, loadConfig } from '../config/load.ts'
import { usageFailure } from '../config/start-failure.ts'
import { refuseUnsupported } from '../config/supported.ts'
import type { Network } from '../net/network.ts'
import { silentLogger } from '../telemetry/log.ts'
import { isTestRunner } from '../test-runner.ts'
import { Access, CLIENTS } from './access.ts'
import { Instruments } from './instruments.ts'
import { Nodes } from './nodes.ts'
import type { StartKafkaOptions } from './start-kafka.ts'
import type { Started } from './started.ts'

/** Of use to a test: fewer logs to open, and every Fetch says whole what it asks for. */
const DEFAULTS = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'share.coordinator.state.topic.num.partitions=1',
  'max.incremental.fetch.session.cache.slots=0',
  'log.segment.delete.delay.ms=0',
  // Clients write their own time, which a test does not move.
  'samsa.record.age=arrival',
  // Nor is a record refused that a client wrote under fake timers, years ahead.
  'log.message.timestamp.after.max.ms=9223372036854775807',
]

/** `network` is the way for clients; default: TCP. Rejects with StartFailure. */
export async function startBrokers(
  options: StartKafkaOptions,
  network?: Network,
): Promise<Started> {
  const started = await startCluster(options, network)
  if (options.schemaRegistry !== true) return started
  try {
    const { startRegistry } = await import('./start-registry.ts')
    return { ...started, registry: await startRegistry(started, options, network) }
  } catch (error) {
    await (started.nodes?.stopAll() ?? started.broker.stop())
    throw error
  }
}

async function startCluster(options: StartKafkaOptions, network?: Network): Promise<Started> {
  const { brokers: count = 1, port = 0, log = silentLogger } = options
  const given = Object.entries(options.config ?? {}).map(([name, value]) => `${name}=${value}`)
  const configOf = (more: readonly string[], port?: number): BrokerConfig => {
    const set = [...DEFAULTS, ...more, ...given]
    const config = loadConfig(port === undefined ? { set } : { set, port })
    refuseUnsupported(config)
    for (const warning of config.warnings) log.warn(warning)
    return config
  }
  const instruments = new Instruments(network)
  const access = await Access.of(options, instruments.machineClock.now())
  if (access !== undefined && options.config?.['listeners'] !== undefined) {
    throw usageFailure('users and tls choose the listeners: leave `listeners` out of config.')
  }
  const started = (broker: RunningBroker): void => {
    if (isTestRunner()) broker.unref()
  }
  if (count === 1) {
    const config = access === undefined ? configOf([], port) : configOf(secured(access, port))
    const broker = await instruments.startBroker({ config, log, memory: true })
    started(broker)
    return { broker, instruments, access, port: broker.listeners[0]!.port }
  }
  const config = (settings: readonly string[]): BrokerConfig => configOf(settings)
  const nodes = await Nodes.start({ count, instruments, access, log, config, started })
  return { broker: nodes.running()[0]!, nodes, instruments, access, port: nodes.ports()[0]! }
}

function secured(access: Access, port: number): string[] {
  return [
    `listeners=${CLIENTS}://localhost:${port}`,
    `listener.security.protocol.map=${CLIENTS}:${access.protocol}`,
    `inter.broker.listener.name=${CLIENTS}`,
    ...access.settings(),
  ]
}
