// The types that 9f0bcf9e exported from samsa and samsa/testing, as a suite of that release uses
// them. `npm run check` fails when one of them is removed or changes incompatibly.
import type { Logger, RunningBroker, StartBrokerOptions } from 'samsa'
import type {
  AdvanceOptions,
  FaultRule,
  SeenRequestOf,
  StartKafkaOptions,
  TestKafka,
  UseKafkaOptions,
  WaitOptions,
} from 'samsa/testing'
import type { RemoteKafka } from 'samsa/testing/remote'

export const embedded = (log: Logger): Required<StartBrokerOptions> => ({
  memory: true,
  port: 0,
  dataDir: 'data',
  config: {},
  log,
  failed: () => undefined,
})

export const options = (log: Logger): Required<StartKafkaOptions> => ({
  topics: { orders: 3, prices: { partitions: 1, config: { 'cleanup.policy': 'compact' } } },
  brokers: 3,
  port: 0,
  config: {},
  users: { alice: 'secret' },
  tls: true,
  schemaRegistry: true,
  log,
})

export const inHooks: UseKafkaOptions = { brokers: 3, schemaRegistry: true, reset: false }
export const wait: WaitOptions = { timeoutMs: 1, signal: AbortSignal.abort() }
export const advance: AdvanceOptions = { sessions: true }
export const throttle: FaultRule = { api: 'Produce', then: { throttle: '2s' } }

export const portOf = (broker: RunningBroker): number => broker.listeners[0]!.port
export const registryOf = (kafka: TestKafka): string | undefined =>
  kafka.hasSchemaRegistry ? kafka.schemaRegistryUrl : undefined
export const commitsOf = (kafka: TestKafka): readonly SeenRequestOf<'OffsetCommit'>[] =>
  kafka.requests('OffsetCommit')

export async function lagAfterRestart(kafka: TestKafka | RemoteKafka): Promise<number> {
  await kafka.moveLeader('orders', 0, 2)
  await kafka.stopBroker(2)
  await kafka.restartBroker(2)
  await kafka.waitForNoLag('billing', wait)
  return kafka.lag('billing')
}

export const untilReading = (kafka: TestKafka): Promise<void> => kafka.waitForGroup('billing', wait)
