// Finds out why Kafka does not complete a request, and what the user can do about it. It asks for
// metadata itself, because the client retries a missing or offline topic without reporting it.
import { errors } from '../../../protocol/errors.ts'
import { asError, isRetriableError, KafkaError } from '../../client/errors.ts'
import type { Client, TopicMetadata } from '../../client/index.ts'

export interface Cause {
  /** Causes with the same key count as one. */
  readonly key: string
  /** The reason and the remedy. */
  readonly text: string
}

export const NO_RESPONSE: Cause = {
  key: 'unreachable',
  text: "Kafka is not responding. Check the brokers' logs and the network",
}

const REMEDIES: Readonly<Record<number, string>> = {
  [errors.UNKNOWN_TOPIC_OR_PARTITION]: 'Create the topic, or correct its name',
  [errors.TOPIC_AUTHORIZATION_FAILED]: 'Add an ACL for the topic',
  [errors.GROUP_AUTHORIZATION_FAILED]:
    "Add an ACL to read the group named after the bridge's client ID",
  [errors.UNKNOWN_MEMBER_ID]:
    "Stop the group's other consumers, or start samsa mqtt with another --client-id",
  [errors.LEADER_NOT_AVAILABLE]: 'Start a broker that has an in-sync replica',
  [errors.NOT_ENOUGH_REPLICAS]: 'Start the missing brokers, or lower min.insync.replicas',
  [errors.THROTTLING_QUOTA_EXCEEDED]: "Raise the client's quota",
}

export function causeOf(error: Error): Cause {
  if (error instanceof KafkaError) {
    const remedy = REMEDIES[error.errorCode] ?? "Check the brokers' logs"
    return { key: error.code, text: `${error.message}. ${remedy}` }
  }
  if (!isRetriableError(error)) return { key: error.name, text: error.message }
  return { ...NO_RESPONSE, text: `${error.message}. Check that Kafka is running at that address` }
}

export class TopicProbe {
  readonly #client: Client
  #topics = new Map<string | null, TopicMetadata>()
  #failure: Cause | undefined
  #isPending = false

  constructor(client: Client) {
    // A request that hangs blocks the later ones on its connection.
    this.#client = client.fork()
  }

  /** Requests new metadata, unless the previous request is still pending. Never rejects. */
  async refresh(names: readonly string[]): Promise<void> {
    if (this.#isPending) return void (this.#failure = NO_RESPONSE)
    this.#isPending = true
    try {
      const { topics } = await this.#client.metadata(names)
      // Other users of the client expect a cached topic to have its leaders.
      for (const name of names) this.#client.invalidateTopic(name)
      this.#topics = new Map(topics.map((topic) => [topic.name, topic]))
      this.#failure = undefined
    } catch (error) {
      this.#failure = causeOf(asError(error))
    }
    this.#isPending = false
  }

  /** Returns undefined if the latest metadata shows no problem with the cluster or the topic. */
  causeFor(name: string | null): Cause | undefined {
    const topic = this.#topics.get(name)
    if (this.#failure !== undefined || topic === undefined) return this.#failure
    const { errorCode, partitions } = topic
    if (errorCode !== errors.NONE) {
      const state = errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION ? 'missing' : 'unavailable'
      return causeOf(new KafkaError(errorCode, `The topic is ${state}`))
    }
    const offline = partitions.find(({ leaderId }) => leaderId < 0)?.partitionIndex
    if (offline === undefined) return undefined
    return causeOf(new KafkaError(errors.LEADER_NOT_AVAILABLE, `Partition ${offline} is offline`))
  }
}
