// Keeps a reader's schemas until their IDs may have another meaning. A cluster that restarts
// without its data has a registry that gives the old IDs to other schemas, and topics with new IDs.
import type { SchemaRecords } from './schema-records.ts'

const MAX_TOPICS = 10_000

export class SchemaCache {
  records: SchemaRecords
  readonly #create: () => SchemaRecords
  /** The IDs of the topics whose records were decoded with the cached schemas. */
  readonly #topicIds = new Map<string, string>()

  /** `create` must return an object with a new registry client. */
  constructor(create: () => SchemaRecords) {
    this.#create = create
    this.records = create()
  }

  /** Replaces `records` if the topic has a new ID. Call it before decoding the topic's records. */
  checkTopic(topic: string, id: string | undefined): void {
    const known = this.#topicIds.get(topic)
    if (id === undefined || id === known) return
    if (known !== undefined || this.#topicIds.size === MAX_TOPICS) {
      this.#topicIds.clear()
      this.records = this.#create()
    }
    this.#topicIds.set(topic, id)
  }
}
