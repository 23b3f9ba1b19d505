// Detects that a changelog, a repartition topic or the topic of a global table is deleted or
// recreated while the application runs. It compares topic IDs. A store that outlived such a topic
// would produce results that no remaining record accounts for.
import { errors } from '../../../../protocol/errors.ts'
import { type Client, KafkaError } from '../../../client/index.ts'
import { TopicTracker } from '../../../client/connection/topic-tracker.ts'
import { StreamsError } from '../errors.ts'

/**
 * The number of metadata checks before a topic counts as recreated in a multi-broker cluster. One
 * broker may still report an earlier topic of that name, so others are asked too.
 */
const METADATA_CHECKS = 3
const RECHECK_MS = 500

export class TopicWatch {
  readonly #client: Client
  readonly #topics: readonly string[]
  readonly #tracker: TopicTracker

  private constructor(client: Client, topics: readonly string[]) {
    this.#client = client
    this.#topics = [...new Set(topics)]
    this.#tracker = new TopicTracker(client.clock)
  }

  /** Records the current IDs of the topics. Rejects with KafkaError, PeerError or ClientError. */
  static async open(client: Client, topics: readonly string[]): Promise<TopicWatch> {
    const watch = new TopicWatch(client, topics)
    for (const topic of topics) watch.#tracker.observe(await client.topic(topic), client)
    return watch
  }

  has(topic: string): boolean {
    return this.#topics.includes(topic)
  }

  /**
   * The `mayCreate` callback to use when producing to a watched topic. It always rejects, so the
   * producer retries or fails. Auto-creation would give the topic the broker's default partition
   * count and no compaction.
   */
  readonly rejectCreation = async (topic: string): Promise<never> => {
    await this.check()
    throw new KafkaError(errors.LEADER_NOT_AVAILABLE, `topic ${topic}`)
  }

  /**
   * Rejects with StreamsError if a topic was deleted or recreated, and with PeerError or
   * ClientError if the cluster cannot be queried.
   */
  async check(): Promise<void> {
    if (this.#topics.length === 0) return
    for (let look = 1; ; look++) {
      const { brokers, topics } = await this.#client.metadata(this.#topics)
      const statuses = topics.map((topic) => this.#tracker.observe(topic, this.#client))
      const gone = topics.filter((_, i) => statuses[i] !== 'unchanged')
      if (gone.length === 0) return
      const isConfirmed = brokers.length === 1 || look >= METADATA_CHECKS
      if (statuses.includes('deleted') || (statuses.includes('recreated') && isConfirmed))
        throw topicsDeletedError(gone.map(({ name }) => name!))
      this.#client.rotateBroker()
      await this.#client.sleep(RECHECK_MS)
    }
  }
}

function topicsDeletedError(topics: readonly string[]): StreamsError {
  const what = `these topics were deleted while the application was running: ${topics.join(', ')}`
  const hint =
    'its state is now outdated. Restart it. If a store has lost its state, start() says how to continue'
  return new StreamsError('MISSING_TOPIC', `${what}; ${hint}`)
}
