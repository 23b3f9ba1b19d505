// The seed of a test fixture, with its project's schemas. It is written at the start and after each
// reset.
import { type Logger, silentLogger } from '../../../base/logger.ts'
import { systemRandom } from '../../../base/random.ts'
import { applySeed } from '../../addons/seed/apply.ts'
import type { Seed } from '../../addons/seed/seed.ts'
import type { Client } from '../../client/client.ts'
import type { StartKafkaOptions } from '../arguments/start-options.ts'
import type { StartedCluster } from './started.ts'

export class FixtureSeed {
  readonly #seed: Seed
  readonly #log: Logger

  constructor(seed: Seed, log: Logger = silentLogger) {
    this.#seed = seed
    this.#log = log
  }

  /** Adds the schema registry and the users that the seed needs to the fixture's options. */
  extend(options: StartKafkaOptions): StartKafkaOptions {
    const { schemas, users: seeded } = this.#seed
    const { users = {} } = options
    // The seed's users alone do not enable authentication. `users` is spread twice, so that its
    // first user stays the default and its passwords take precedence.
    const hasLogin = Object.keys(users).length > 0
    return {
      ...options,
      ...(schemas.length > 0 && { schemaRegistry: true }),
      ...(hasLogin && { users: { ...users, ...Object.fromEntries(seeded), ...users } }),
    }
  }

  declares(topic: string): boolean {
    return this.#seed.topics.some(({ name }) => name === topic)
  }

  recordCountOf(topic: string): number {
    return this.#seed.topics.find(({ name }) => name === topic)?.data?.records.length ?? 0
  }

  get subjects(): string[] {
    return this.#seed.schemas.map(({ subject }) => subject)
  }

  get topics(): string[] {
    return this.#seed.topics.map(({ name }) => name)
  }

  async apply(
    client: Client,
    { broker, instruments, nodes, registry }: StartedCluster,
  ): Promise<void> {
    // Wait until all brokers have dropped the topics that a reset deleted.
    await nodes?.syncMetadata()
    await applySeed(client, this.#seed, {
      log: {
        ...silentLogger,
        info: (message, facts) => this.#log.info(message, facts),
        warn: (message) => instruments.warnOnce(message),
      },
      random: systemRandom(),
      nowMs: instruments.machineClock.now(),
      registry: registry?.serve,
      isDurable: broker.dataDirectory !== null,
      syncMetadata: () => nodes?.syncMetadata(),
    })
  }
}
