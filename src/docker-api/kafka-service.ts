// Runs an in-memory broker for a Kafka container. The broker is a test fixture, so it takes part in
// the round of --chaos and reports findings.
import { createLogger } from '../../base/logger.ts'
import type { Environment } from '../config/environment.ts'
import type { BrokerConfig } from '../config/load.ts'
import type { Finding } from '../telemetry/finding.ts'
import { TestEnvironment } from '../testing/brokers/environment.ts'
import { type StandingHazards, withStandingHazards } from '../testing/hazards/standing-hazards.ts'
import { TestKafka, type TopicDeclaration } from '../testing/kafka.ts'
import { createKafkaOn } from '../testing/setup/start-kafka.ts'
import type { Started } from '../testing/brokers/started.ts'
import { topicsInEnvironment } from '../addons/seed/topic-option.ts'
import { brokerConfigOf } from './broker-config.ts'
import type { Container, Service } from './container.ts'
import { type Image, likeOf } from './images.ts'

export interface KafkaSettings {
  readonly hazards: StandingHazards
  /** The values of --set and --like. */
  readonly overrides: Readonly<Record<string, string>>
  readonly notify: (message: string) => void
  /** Receives the broker's findings when it stops. */
  readonly stopped: (findings: readonly Finding[]) => void
}

/** Rejects with StartFailure. */
export async function startKafkaService(
  container: Container,
  environment: Environment,
  { hazards, overrides, notify, stopped }: KafkaSettings,
): Promise<Service> {
  const { files, network, spec } = container
  const config = brokerConfigOf({ environment, files, overrides, like: likeOf(spec.image)?.like })
  const log = createLogger({ write: (line) => container.log.write(line) })
  for (const warning of config.warnings) log.warn(warning)
  const instruments = new TestEnvironment(network, { configFiles: files })
  const kafka = createKafkaOn(
    async (): Promise<Started> => {
      const broker = await instruments.startBroker({ config, log, memory: true })
      const { port } = config.listeners.find(({ isController }) => !isController)!
      return { broker, instruments, port }
    },
    withStandingHazards({ topics: topicsIn(environment) }, hazards),
  )
  try {
    await kafka.start()
  } catch (error) {
    await kafka.stop()
    throw error
  }
  const replacement = replacementText(spec.image, config.get('samsa.like'))
  notify(replacement)
  for (const line of [replacement, ...readyLines(config)]) log.info(line)
  return {
    toolNetwork: instruments.network.inner,
    stop: async () => {
      // Collect the findings first, as the clusters of the control port do.
      stopped(TestKafka.findingsSinceStart(kafka))
      await kafka.stop()
    },
  }
}

function topicsIn(environment: Environment): Record<string, TopicDeclaration> {
  return Object.fromEntries(
    topicsInEnvironment(environment).map(({ name, partitions, config }) => [
      name,
      { partitions, config: Object.fromEntries(config) },
    ]),
  )
}

function replacementText(image: Image, like: string | null): string {
  const text = `Replaced ${image.name} with a Samsa broker`
  if (like === null) return `${text}.`
  const fromTag = likeOf(image)
  const isTooOld = fromTag?.isTooOld === true && fromTag.like === like
  return isTooOld
    ? `${text}, like Apache Kafka ${like}. The image is older, but ${like} is the oldest ` +
        'release that --like supports.'
    : `${text}, like Apache Kafka ${like}.`
}

/** Returns the lines of Apache Kafka's log that tests wait for. */
function readyLines({ nodeId, listeners }: BrokerConfig): string[] {
  return [
    ...listeners.map(
      ({ host, port }) => `Awaiting socket connections on ${host || '0.0.0.0'}:${port}.`,
    ),
    `[BrokerLifecycleManager id=${nodeId}] Transitioning from RECOVERY to RUNNING.`,
    `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`,
    `[KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
  ]
}
