// startKafka: its options, and the fixture that it gives to a test.
import { StartFailure } from '../config/start-failure.ts'
import { checkedOptions, replaceFlagsWithOptions } from '../config/start-options.ts'
import type { Logger } from '../../base/logger.ts'
import { checkUsers, type Users } from './access.ts'
import { checkTopics } from './arguments.ts'
import { TestKafka, type TopicDeclaration } from './kafka.ts'
import { startBrokers } from './start-brokers.ts'

/** Options of startKafka. */
export interface StartKafkaOptions {
  /** Topics to create, with their number of partitions: { orders: 3 }. `reset` empties them. */
  readonly topics?: Readonly<Record<string, TopicDeclaration>>
  /** How many brokers, which are nodes 1 to 7 of one cluster. Default: 1. */
  readonly brokers?: number
  /** Port for clients, of the only broker. Default: a free one. */
  readonly port?: number
  /** Kafka's configuration keys, such as { 'auto.create.topics.enable': 'false' }. */
  readonly config?: Readonly<Record<string, string>>
  /** Who may log in, with their passwords: { alice: 'secret' }. Default: nobody has to. Clients find
   * what they need in `clientSettings()`. */
  readonly users?: Users
  /** Clients connect over TLS, to a certificate that is made for them. Default: false. */
  readonly tls?: boolean
  /** Also starts a schema registry, at `schemaRegistryUrl`. Default: false. */
  readonly schemaRegistry?: boolean
  /** Receives the broker's log lines. Default: none are written. */
  readonly log?: Logger
}

const OPTIONS = {
  topics: 'object',
  brokers: 'number',
  port: 'number',
  config: 'object',
  users: 'object',
  tls: 'boolean',
  schemaRegistry: 'boolean',
  log: 'object',
} as const satisfies Record<keyof StartKafkaOptions, string>

export const OPTION_NAMES = Object.keys(OPTIONS)

/**
 * Starts a Kafka broker in this process, in memory and on a free port, and creates the topics.
 * Resolves when clients can connect; rejects with StartFailure, whose `sentence` says what to
 * change. A forgotten `stop()` keeps no test runner alive.
 */
export async function startKafka(options: StartKafkaOptions = {}): Promise<TestKafka> {
  const kafka = createKafka(options)
  await kafka.start()
  return kafka
}

/**
 * As startKafka, for hooks: nothing happens before `start()`.
 * `beforeAll(() => kafka.start())`, `afterAll(() => kafka.stop())`.
 */
export function createKafka(options: StartKafkaOptions = {}): TestKafka {
  return createKafkaOn(startBrokers, options)
}

/** As createKafka, for brokers on a network of their own. `start` resolves with a Started. */
export function createKafkaOn(
  start: (options: StartKafkaOptions) => Promise<object>,
  options: StartKafkaOptions,
): TestKafka {
  const given = checkedOptions('startKafka', OPTIONS, options)
  const { topics = {}, users = {} } = given
  checkTopics(topics)
  checkUsers(users)
  return new TestKafka(topics, async () => {
    try {
      return await start(given)
    } catch (error) {
      if (!(error instanceof StartFailure)) throw error
      throw new StartFailure(replaceFlagsWithOptions(error.message), error.exitCode, error.cause)
    }
  })
}
