// Finds the `source` of each line that `samsa consume --json` prints.
import { printableLines } from '../../../base/printable.ts'
import { DumpSources, hasSchemaId } from '../../addons/record-files/dump-sources.ts'
import type { Client, ConsumedRecord } from '../../client/index.ts'
import type { DumpSource } from '../../client/records/record-json.ts'
import type { CommandContext } from '../shared/context.ts'
import { openSchemas } from '../shared/record-schemas.ts'

interface SourceTopic {
  /** A recreated topic may belong to another cluster, whose schema IDs differ. */
  readonly id: string | undefined
  readonly source: DumpSource
  schemas?: DumpSources
}

export class Sources {
  readonly #context: CommandContext
  readonly #client: Client
  readonly #registryUrl: string | undefined
  readonly #topics = new Map<string, SourceTopic>()

  constructor(context: CommandContext, client: Client, registryUrl: string | undefined) {
    this.#context = context
    this.#client = client
    this.#registryUrl = registryUrl
  }

  async of(name: string, records: readonly ConsumedRecord[]): Promise<DumpSource[]> {
    const topic = await this.#topic(name, records)
    // The formats take a while to load, and most topics do not need them.
    if (topic.schemas === undefined && records.some(hasSchemaId))
      topic.schemas = await this.#open(name)
    return topic.schemas?.of(topic.source, records) ?? records.map(() => topic.source)
  }

  async #topic(name: string, records: readonly ConsumedRecord[]): Promise<SourceTopic> {
    const client = this.#client
    const known = this.#topics.get(name)
    const cached = client.cachedTopic(name)
    const isSame = known !== undefined && (cached?.topicId ?? known.id) === known.id
    const partitions = records.reduce(
      (max, { partition }) => Math.max(max, partition + 1),
      Math.max(cached?.partitions.length ?? 0, isSame ? known.source.partitions : 0),
    )
    if (isSame && partitions === known.source.partitions) return known
    const { clusterId: cluster, topics } = await client.metadata([name])
    const [found] = topics
    const source = { cluster, partitions: Math.max(partitions, found?.partitions.length ?? 0) }
    this.#topics.set(name, { id: found?.topicId, source })
    return this.#topics.get(name)!
  }

  async #open(topic: string): Promise<DumpSources> {
    if (this.#registryUrl === undefined) return new DumpSources(this.#client, undefined)
    const context = this.#context
    const { formats, connect } = (await openSchemas(context, {
      'schema-registry': this.#registryUrl,
    }))!
    const records = new formats.SchemaRecords(connect!())
    return new DumpSources(
      this.#client,
      new formats.TopicFingerprints(records, topic),
      ({ message }) =>
        context.error(`samsa: The dump will not name its schemas. ${printableLines(message)}\n`),
    )
  }
}
