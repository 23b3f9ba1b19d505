// Describes where the records of a dump come from, for `samsa consume --json` and the console's
// download. A description has no address, so it can hold no credentials. copies.ts reads it.
import { errors } from '../../../protocol/errors.ts'
import type { DumpSource } from '../../client/records/record-json.ts'
import type { TopicFingerprints } from '../registry/serde/index.ts'
import { isSchemaError } from '../registry/serde/schema-errors.ts'
import { SCHEMAS_TOPIC } from '../registry/serde/schema-evidence.ts'
import { type RecordToDecode, schemaKeyIn } from '../registry/serde/topic-decoder.ts'

export interface MetadataClient {
  metadata(topics: readonly string[]): Promise<{
    readonly clusterId: string | null
    readonly topics: readonly { readonly errorCode: number; readonly topicId: string }[]
  }>
}

export type ClusterIdentity = Pick<DumpSource, 'cluster' | 'registry'>

export async function identityOf(client: MetadataClient): Promise<ClusterIdentity> {
  const { clusterId: cluster, topics } = await client.metadata([SCHEMAS_TOPIC])
  return { cluster, registry: topics.find(({ errorCode }) => errorCode === errors.NONE)?.topicId }
}

export function hasSchemaId(record: RecordToDecode): boolean {
  return (schemaKeyIn(record, 'key') ?? schemaKeyIn(record, 'value')) !== undefined
}

export class DumpSources {
  readonly #client: MetadataClient
  #identity: ClusterIdentity | undefined
  #fingerprints: TopicFingerprints | undefined
  readonly #onOutage: ((error: Error) => void) | undefined

  /** A dump is complete without fingerprints, so a registry that fails is only reported. */
  constructor(
    client: MetadataClient,
    fingerprints: TopicFingerprints | undefined,
    onOutage?: (error: Error) => void,
  ) {
    this.#client = client
    this.#fingerprints = fingerprints
    this.#onOutage = onOutage
  }

  /** Returns the source of each record: `ofTopic`, with what its schema IDs stand for. */
  async of(ofTopic: DumpSource, records: readonly RecordToDecode[]): Promise<DumpSource[]> {
    if (!records.some(hasSchemaId)) return records.map(() => ofTopic)
    this.#identity ??= await identityOf(this.#client)
    const withRegistry = { ...ofTopic, registry: this.#identity.registry }
    if (this.#fingerprints === undefined) return records.map(() => withRegistry)
    const sources: DumpSource[] = []
    let last = ofTopic
    for (const record of records) {
      const source = hasSchemaId(record) ? await this.#withSchemas(withRegistry, record) : ofTopic
      // The same object lets the writer reuse its text.
      const isSame =
        source.registry === last.registry &&
        source.keySchema === last.keySchema &&
        source.valueSchema === last.valueSchema
      sources.push((last = isSame ? last : source))
    }
    return sources
  }

  async #withSchemas(ofTopic: DumpSource, record: RecordToDecode): Promise<DumpSource> {
    if (this.#fingerprints === undefined) return ofTopic
    try {
      const keySchema = await this.#fingerprints.of('key', record)
      return { ...ofTopic, keySchema, valueSchema: await this.#fingerprints.of('value', record) }
    } catch (error) {
      if (!isSchemaError(error)) throw error
      this.#fingerprints = undefined
      this.#onOutage?.(error)
      return ofTopic
    }
  }
}
