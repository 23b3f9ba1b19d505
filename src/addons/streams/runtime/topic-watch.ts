// Detects that a changelog, a repartition topic or the topic of a global table is deleted or
// recreated while the application runs. It compares topic IDs. A store that outlived such a topic
// would produce results that no remaining record accounts for.
import { errors } from '../../../../protocol/errors.ts'
import { type Client, KafkaError } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'

/**
 * The number of metadata checks before a topic counts as deleted in a multi-broker cluster. One
 * broker may not know about a new topic yet, so others are asked too.
 */
const METADATA_CHECKS = 3
const RECHECK_MS = 500

export class TopicWatch {
  readonly #client: Client
  /** The topic IDs at startup, by topic name. */
  readonly #ids: ReadonlyMap<string, string>

  private constructor(client: Client, ids: ReadonlyMap<string, string>) {
    this.#client = client
    this.#ids = ids
  }

  /** Records the current IDs of the topics. Rejects with KafkaError, PeerError or ClientError. */
  static async open(client: Client, topics: readonly string[]): Promise<TopicWatch> {
    const ids = new Map<string, string>()
    for (const topic of topics) ids.set(topic, (await client.topic(topic)).topicId)
    return new TopicWatch(client, ids)
  }

  has(topic: string): boolean {
    return this.#ids.has(topic)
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
    if (this.#ids.size === 0) return
    for (let look = 1; ; look++) {
      const { brokers, topics } = await this.#client.metadata([...this.#ids.keys()])
      const gone = topics.filter(({ name, errorCode, topicId }) =>
        errorCode === errors.NONE
          ? topicId !== this.#ids.get(name!)
          : errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION,
      )
      if (gone.length === 0) return
      if (brokers.length === 1 || look === METADATA_CHECKS)
        throw topicsDeletedError(gone.map(({ name }) => name!))
      this.#client.rotateBroker()
      await this.#client.sleep(RECHECK_MS)
    }
  }
}

function topicsDeletedError(topics: readonly string[]): StreamsError {
  const what = `these topics were deleted while the application was running: ${topics.join(', ')}`
  const hint =
    'its state is now outdated. Restart it to continue from the data that remains on the cluster'
  return new StreamsError('MISSING_TOPIC', `${what}; ${hint}`)
}
