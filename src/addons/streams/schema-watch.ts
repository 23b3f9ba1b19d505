// Stops an application before it reads or writes with outdated schema IDs. A cluster that restarts
// without its data has topics with new IDs, and a registry that gives the old IDs to other schemas.
import { errors } from '../../../protocol/errors.ts'
import { KafkaError } from '../../client/index.ts'
import { messageOf, StreamsError } from './errors.ts'
import type { Topology } from './topology.ts'

/** The key under which a `schemaSerde` has its registry client's `findOutdated`. */
export const FIND_OUTDATED = Symbol('findOutdated')

type FindOutdated = () => Promise<string | undefined>

export class SchemaWatch {
  readonly #finders = new Set<FindOutdated>()
  readonly #topicIds = new Map<string, string>()

  constructor(topology: Topology) {
    for (const node of topology.whole().nodes) {
      for (const serde of node.kind === 'processor' ? [] : [node.key, node.value])
        if (FIND_OUTDATED in serde) this.#finders.add(serde[FIND_OUTDATED] as FindOutdated)
    }
  }

  /** Remembers the first ID of a topic. */
  note(topic: string, topicId: string): void {
    if (this.#finders.size > 0 && !this.#topicIds.has(topic)) this.#topicIds.set(topic, topicId)
  }

  needsCheck(topic: string, topicId: string): boolean {
    this.note(topic, topicId)
    return (this.#topicIds.get(topic) ?? topicId) !== topicId
  }

  /**
   * Rejects with StreamsError if the topic was recreated and a schema ID has lost its meaning, and
   * with a retriable KafkaError if a registry is unavailable.
   */
  readonly check = async (topic: string, topicId: string): Promise<void> => {
    if (!this.needsCheck(topic, topicId)) return
    for (const find of this.#finders) {
      const problem = await find().catch((error: unknown) => {
        throw new KafkaError(errors.NETWORK_EXCEPTION, messageOf(error))
      })
      if (problem === undefined) continue
      const advice = 'Restart the application, so that schemaSerde fetches its schemas again'
      throw new StreamsError('CHANGED', `topic ${topic} was recreated. ${problem}. ${advice}`)
    }
    this.#topicIds.set(topic, topicId)
  }
}
